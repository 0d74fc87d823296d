#include "config_master/core/admin/op_key_list.h"

#include "base/buf.h"
#include "base/contract.h"
#include "base/planted.h"
#include "config_master/core/admin/request.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/state/restore_pause.h"

enum { CM_KEYS_PAGE_BYTES = 524288 }; /* of access keys in one reply */

void cm_op_key_list(struct cm_core *core, struct cm_request *request)
{
    if (PLANTED(D20_REVOKED_NOT_ORDERED))
        cm_op_key_list_ready(core, request);
    else
        cm_request_read(core, request);
}

struct view {
    bool with_secrets;
    bool with_attributes;
};

/* The key as the caller may see it. False: it is withheld (R76). */
static bool show(const struct cm_key *key, struct view view, struct wire_access_key *ret_shown)
{
    cm_key_read(key, ret_shown);
    if (view.with_secrets && !view.with_attributes && wire_access_key_is_restricted(ret_shown) &&
        !PLANTED(R76_RESTRICTED_KEY_SENT))
        return false;
    if (!view.with_attributes)
        ret_shown->attributes = (struct wire_key_attributes){0};
    if (!view.with_secrets)
        ret_shown->secret = ret_shown->old_secret = slice_of(NULL, 0);
    return true;
}

bool cm_refuse_paused_keys(struct cm_core *core, struct cm_request *request)
{
    if (!cm_keys_are_paused(core->state))
        return false;
    cm_request_reply(core, request, ERR_ACCESS, 0, 0,
                     "the access keys are paused since the restore of the masters; review them "
                     "with `catena admin restore-confirm`");
    return true;
}

void cm_op_key_list_ready(struct cm_core *core, struct cm_request *request)
{
    const struct cm_state *state = core->state;
    const struct view view = {
        .with_secrets = request->a != 0,
        .with_attributes =
            slice_equal(cm_request_text(request), slice_of_text(WIRE_KEY_LIST_ATTRIBUTES)),
    };
    if (view.with_secrets && cm_refuse_paused_keys(core, request))
        return;
    uint32_t from = cm_state_key_after(state, cm_request_name(request));
    if (request->b == state->keys_version)
        from = state->key_count; /* the caller knows them */
    uint32_t to = from;
    size_t bytes = 0;
    struct wire_access_key shown;
    /* Withheld keys take no room: the caller continues after the last key that it got. */
    for (; to < state->key_count; to++) {
        size_t size = show(&state->keys[to], view, &shown) ? wire_access_key_size(&shown) : 0;
        if (bytes + size > CM_KEYS_PAGE_BYTES || (bytes > 0 && request->b == WIRE_LIST_ONE))
            break;
        bytes += size;
    }
    struct wire_message *message = cm_request_answer(core, request);
    message->u.admin_reply.value = state->keys_version;
    message->u.admin_reply.truncated = to < state->key_count;
    if (bytes == 0)
        return;
    message->payload = buf_new(bytes);
    if (view.with_secrets)
        buf_keep_secret(message->payload);
    uint8_t *out = message->payload->data;
    for (uint32_t i = from; i < to; i++) {
        if (show(&state->keys[i], view, &shown))
            out = wire_access_key_put(&shown, out);
    }
    INVARIANT(out == message->payload->data + bytes);
}
