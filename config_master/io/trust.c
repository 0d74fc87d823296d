/* A master obeys what it has applied, as nodes and clients obey what it tells them (D42). */
#include "base/buf.h"
#include "base/daemon/log.h"
#include "base/daemon/tls_only.h"
#include "base/tls/tls.h"
#include "config_master/core/state/cm_state.h"
#include "config_master/io/master.h"

void master_trust_look(struct master *master)
{
    const struct cm_state *state = cm_core_state(server_core(master->server));
    const struct cm_trust *trust = &state->trust;
    if (trust->version == master->trust_version)
        return;
    master->trust_version = trust->version;
    bool is_only = cm_state_setting(state, CM_TLS_ONLY_SETTING, 0) != 0;
    struct id128 *serials = mem_alloc((trust->revocation_count + 1) * sizeof *serials);
    for (uint32_t i = 0; i < trust->revocation_count; i++)
        serials[i] = trust->revocations[i].serial;
    tls_trust(master->settings->own.tls, trust->version, is_only, serials, trust->revocation_count);
    mem_free(serials);
    tls_only_note(&master->settings->own, is_only);
    log_info("trust", "revoked=%u tls_only=%s", trust->revocation_count,
             is_only ? "true" : "false");
}
