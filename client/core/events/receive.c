#include "client/core/events/receive.h"

#include "base/text.h"
#include "client/core/events/map_install.h"
#include "client/core/events/reroute.h"
#include "client/core/ops/op_admin.h"
#include "client/core/ops/op_changes.h"
#include "client/core/ops/op_get.h"
#include "client/core/ops/op_list.h"
#include "client/core/ops/op_parts.h"
#include "client/core/ops/op_stripe.h"
#include "client/core/ops/op_txn_step.h"
#include "client/core/ops/op_update.h"
#include "client/core/outcome/retry.h"
#include "client/core/routing/route.h"
#include "client/core/routing/watch.h"
#include "client/core/send/request.h"
#include "client/core/send/window.h"
#include "client/core/state/group.h"
#include "client/core/state/peer.h"

static void receive_chunk(struct cl_core *core, struct request *request,
                          const struct wire_message *message)
{
    const struct wire_coded_chunk *coded = message->u.chunk.coded;
    if (request->op->in.kind == CL_OP_FRAGMENT) {
        get_receive_fragment(core, request, message);
    } else if (message->u.chunk.coded_count == 0) {
        get_receive_chunk(core, request, message);
    } else {
        /* In this order: a new address closes a connection, which frees its requests. */
        stripe_receive(core, request, coded);
        if (map_install_addresses(core, coded->nodes, coded->nodes_count))
            reroute_all(core);
    }
}

/* NULL: it answers a request that has been given up, or none. */
static struct request *take_answer(struct cl_core *core, struct peer *peer, uint64_t id)
{
    struct request *request = map_get(&core->requests, id);
    if (request == NULL || request->peer != peer) {
        window_settle(core, peer, id);
        return NULL;
    }
    request_answered(core, request);
    return request;
}

static void receive_answer(struct cl_core *core, struct peer *peer,
                           const struct wire_message *message)
{
    struct request *request = take_answer(core, peer, wire_message_request(message));
    if (request == NULL)
        return;
    struct op *op = request->op;
    bool is_expected = false;
    window_moved(core, request);
    switch ((unsigned)message->type) {
    case WIRE_UPDATED:
        is_expected = op_is_update(op);
        if (op->in.kind == CL_OP_TXN_STEP)
            txn_step_receive(core, request, &message->u.updated);
        else if (is_expected)
            update_receive(core, request, &message->u.updated);
        break;
    case WIRE_OBJECT:
        is_expected = op->in.kind == CL_OP_GET || op->in.kind == CL_OP_STAT;
        if (is_expected)
            get_receive_object(core, request, message);
        break;
    case WIRE_CHUNK:
        is_expected = op->in.kind == CL_OP_CHUNK || op->in.kind == CL_OP_FRAGMENT;
        if (is_expected)
            receive_chunk(core, request, message);
        break;
    case WIRE_PARTS_LISTED:
        is_expected = op->in.kind == CL_OP_PARTS_LIST;
        if (is_expected)
            parts_receive(core, request, &message->u.parts_listed);
        break;
    case WIRE_LISTED:
        is_expected = op_asks_list(op);
        if (is_expected)
            list_receive(core, request, message);
        break;
    case WIRE_CHANGED:
        is_expected = op->in.kind == CL_OP_CHANGES;
        if (is_expected)
            changes_receive(core, request, &message->u.changed);
        break;
    case WIRE_ADMIN_REPLY:
        is_expected = op_asks_leader(op);
        if (is_expected)
            admin_receive(core, request, message);
        break;
    default:
        break;
    }
    if (!is_expected)
        core->stats.nonsense++;
}

static void receive_refused(struct cl_core *core, struct peer *peer,
                            const struct wire_refused *refused)
{
    bool is_exact = err_is_valid(refused->exactly) && refused->exactly != ERR_OK;
    uint32_t number = is_exact ? refused->exactly : refused->err;
    enum err err = err_is_valid(number) && number != ERR_OK ? (enum err)number : ERR_PROTOCOL;
    bool is_newer = map_install_refusal(core, refused);
    if (peer->watch_request != 0 && refused->request == peer->watch_request) {
        if (refused->text.length > 0)
            text_format(core->map_refusal, sizeof core->map_refusal, "%.*s",
                        (int)refused->text.length, (const char *)refused->text.data);
        core->map_refusal_by = peer->id;
        watch_answered(core, peer, false);
        return;
    }
    struct request *request = take_answer(core, peer, refused->request);
    if (request == NULL)
        return;
    if (err == ERR_BUSY)
        window_refused(core, request);
    if (err == ERR_NOT_LEADER || err == ERR_NO_LEADER)
        route_note_leader(core, peer, false, refused->leader, refused->leader_address);
    if (request->op->internal == OP_INTERNAL_STEP) {
        member_of(request->op)->blamed_part = refused->part;
        member_of(request->op)->absence = refused->absence;
        if (refused->wall_ms != 0)
            group_take_time(core, request->op->group, refused->wall_ms);
    }
    retry_refused(core, request, err, refused->text, is_newer);
}

/* R222. If all nodes have swapped addresses, only their hellos can tell a client without a master.
 * An answer under a name proves nothing, because DNS may be stale. */
void receive_other_hello(struct cl_core *core, uint32_t peer_id, const struct wire_hello *hello)
{
    const struct peer *peer = peer_find(core, peer_id);
    if (peer == NULL || hello->role != WIRE_ROLE_NODE || peer_has_master(core) ||
        (peer->address[0] != '[' && peer->address[strspn(peer->address, "0123456789.:")] != '\0'))
        return;
    const struct wire_node_info found = {.node = hello->id,
                                         .incarnation = hello->incarnation,
                                         .address = slice_of_text(peer->address)};
    if (map_install_addresses(core, &found, 1))
        reroute_all(core);
}

void receive_message(struct cl_core *core, uint32_t peer_id, const struct wire_message *message)
{
    struct peer *peer = peer_find(core, peer_id);
    if (peer == NULL || !peer->is_up)
        return;
    switch ((unsigned)message->type) {
    case WIRE_CONFIG:
        map_receive_config(core, peer, &message->u.config);
        break;
    case WIRE_REFUSED:
        receive_refused(core, peer, &message->u.refused);
        break;
    case WIRE_ROWS:
        (void)map_install_rows(core, message->u.rows.rows, message->u.rows.rows_count);
        break;
    case WIRE_UPDATED:
    case WIRE_OBJECT:
    case WIRE_CHUNK:
    case WIRE_LISTED:
    case WIRE_PARTS_LISTED:
    case WIRE_CHANGED:
    case WIRE_ADMIN_REPLY:
        receive_answer(core, peer, message);
        break;
    default:
        core->stats.nonsense++;
        break;
    }
}
