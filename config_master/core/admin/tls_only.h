/* The setting "tls-only": every process of the cluster refuses plain connections (D42). Whoever
 * would be shut out by that is found before, from what masters and nodes say of themselves. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_TLS_ONLY_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_TLS_ONLY_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"

/* SETTING_SET of tls-only. False: it was refused, for somebody would be shut out. */
bool cm_tls_only_may(struct cm_core *core, struct cm_request *request);
/* Who takes plain connections, into an ADMIN_REPLY. */
void cm_tls_only_status(const struct cm_core *core, struct wire_message *message);

#endif
