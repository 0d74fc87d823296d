#include "config_master/core/state/trust.h"

#include "base/contract.h"
#include "base/features.h"
#include "base/text.h"
#include "config_master/core/admin/apply.h"
#include "config_master/core/leader/context.h"

enum { REVOCATION_BYTES_MIN = 34, DAY_MS = 86400000 };

/* ---- what nodes and clients hear ---- */

void cm_trust_tell(const struct cm_state *state, struct wire_message *message, uint64_t from)
{
    const struct cm_trust *trust = &state->trust;
    struct wire_config *config = &message->u.config;
    if (trust->version <= from)
        return;
    struct wire_serial *serials =
        cm_message_alloc(message, trust->revocation_count * sizeof *serials);
    for (uint32_t i = 0; i < trust->revocation_count; i++)
        serials[i].serial = trust->revocations[i].serial;
    config->trust_version = trust->version;
    config->tls_only = cm_state_setting(state, CM_TLS_ONLY_SETTING, 0) != 0;
    config->revoked = serials;
    config->revoked_count = trust->revocation_count;
}

/* ---- CERTIFICATE_REVOKE, CERTIFICATE_LIST ---- */

static bool cm_trust_is_holder(struct slice holder)
{
    for (size_t i = 0; i < holder.length; i++)
        if (holder.data[i] < ' ' || holder.data[i] > '~')
            return false;
    return holder.length <= BOUND_HOLDER_BYTES;
}

void cm_op_certificate_revoke(struct cm_core *core, struct cm_request *request)
{
    struct slice serial = cm_request_name(request);
    if (core->state->features < FEATURES_TRUST) {
        cm_request_reply(core, request, ERR_UNSUPPORTED, 0, 0,
                         "certificates are revoked from feature level %u on; `catena status` says "
                         "what that waits for",
                         FEATURES_TRUST);
        return;
    }
    if (serial.length != 16 || id128_is_none(id128_get(serial.data)) ||
        !cm_trust_is_holder(cm_request_text(request))) {
        cm_request_reply(core, request, ERR_INVALID, 0, 0, "that is no certificate's number");
        return;
    }
    struct cm_item item = {.kind = CM_ITEM_CERTIFICATE_REVOKE};
    item.u.certificate_revoke.serial = id128_get(serial.data);
    item.u.certificate_revoke.revoked_ms = request->wall_ms;
    item.u.certificate_revoke.ends_s = request->a;
    item.u.certificate_revoke.holder = cm_request_text(request);
    cm_request_propose(core, request, &item);
}

/* One that has ended counts nowhere any more. A day later: clocks differ. */
static void drop_ended(struct cm_trust *trust, uint64_t now_ms)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < trust->revocation_count; i++) {
        uint64_t ends_s = trust->revocations[i].ends_s;
        if (ends_s == 0 || ends_s + DAY_MS / 1000 >= now_ms / 1000)
            trust->revocations[kept++] = trust->revocations[i];
    }
    trust->revocation_count = kept;
}

void cm_apply_certificate_revoke(struct cm_apply *apply, const struct cm_item *item,
                                 struct cm_answer *answer)
{
    struct cm_trust *trust = &apply->state->trust;
    struct slice holder = item->u.certificate_revoke.holder;
    for (uint32_t i = 0; i < trust->revocation_count; i++)
        if (id128_equal(trust->revocations[i].serial, item->u.certificate_revoke.serial)) {
            answer->value = trust->version;
            return;
        }
    if (trust->revocation_count == BOUND_REVOCATIONS)
        drop_ended(trust, item->u.certificate_revoke.revoked_ms);
    if (trust->revocation_count == BOUND_REVOCATIONS) {
        cm_answer_refuse(answer, ERR_TOO_LARGE,
                         "%u certificates are revoked, which is the limit: make a new authority "
                         "and new certificates",
                         BOUND_REVOCATIONS);
        return;
    }
    struct cm_revocation *made = &trust->revocations[trust->revocation_count++];
    *made = (struct cm_revocation){
        .serial = item->u.certificate_revoke.serial,
        .revoked_ms = item->u.certificate_revoke.revoked_ms,
        .ends_s = item->u.certificate_revoke.ends_s,
    };
    if (holder.length > 0 && cm_trust_is_holder(holder))
        memcpy(made->holder, holder.data, holder.length);
    cm_apply_trust(apply);
    answer->value = trust->version;
}

void cm_apply_trust(struct cm_apply *apply)
{
    apply->state->trust.version = apply->index;
    apply->state->version = apply->index; /* nodes and clients have to hear of it */
}

void cm_op_certificate_list(struct cm_core *core, struct cm_request *request)
{
    cm_request_read(core, request);
}

void cm_op_certificate_list_ready(struct cm_core *core, struct cm_request *request)
{
    const struct cm_trust *trust = &core->state->trust;
    struct wire_message *message = cm_request_answer(core, request);
    struct wire_revocation *items =
        cm_message_alloc(message, trust->revocation_count * sizeof *items);
    for (uint32_t i = 0; i < trust->revocation_count; i++)
        items[i] = (struct wire_revocation){
            .serial = trust->revocations[i].serial,
            .revoked_ms = trust->revocations[i].revoked_ms,
            .ends_s = trust->revocations[i].ends_s,
            .holder = slice_of_text(trust->revocations[i].holder),
        };
    message->u.admin_reply.value = trust->version;
    message->u.admin_reply.revocations = items;
    message->u.admin_reply.revocations_count = trust->revocation_count;
}

/* ---- snapshots ---- */

void cm_trust_write(struct cm_writer *writer, const struct cm_trust *trust)
{
    cm_write_u64(writer, trust->version);
    cm_write_u32(writer, trust->revocation_count);
    for (uint32_t i = 0; i < trust->revocation_count; i++) {
        const struct cm_revocation *item = &trust->revocations[i];
        cm_write_u64(writer, item->serial.high);
        cm_write_u64(writer, item->serial.low);
        cm_write_u64(writer, item->revoked_ms);
        cm_write_u64(writer, item->ends_s);
        cm_write_bytes(writer, slice_of_text(item->holder));
    }
}

void cm_trust_read(struct cm_reader *reader, struct cm_trust *trust)
{
    trust->version = cm_read_u64(reader);
    uint32_t count = cm_read_count(reader, BOUND_REVOCATIONS, REVOCATION_BYTES_MIN);
    for (uint32_t i = 0; i < count && !reader->failed; i++) {
        struct cm_revocation *item = &trust->revocations[i];
        item->serial.high = cm_read_u64(reader);
        item->serial.low = cm_read_u64(reader);
        item->revoked_ms = cm_read_u64(reader);
        item->ends_s = cm_read_u64(reader);
        struct slice holder = cm_read_bytes(reader, BOUND_HOLDER_BYTES);
        if (!cm_trust_is_holder(holder))
            reader->failed = true;
        else if (holder.length > 0)
            memcpy(item->holder, holder.data, holder.length);
    }
    trust->revocation_count = reader->failed ? 0 : count;
}
