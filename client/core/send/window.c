#include "client/core/send/window.h"

#include "base/contract.h"
#include "client/core/routing/route.h"
#include "client/core/state/backoff.h"
#include "client/core/state/peer.h"

/* An estimate for a range: a chunk without a block table comes whole. */
static uint64_t answer_bytes(const struct cl_submit *in)
{
    uint64_t blocks = in->range.length + 2 * (uint64_t)WIRE_BLOCK_BYTES;
    return in->range.length != 0 && blocks < in->size ? blocks : in->size;
}

static uint64_t bytes_of(const struct op *op)
{
    switch ((unsigned)op->in.kind) {
    case CL_OP_STAGE:
        return buf_slice(op->in.payload).length;
    case CL_OP_CHUNK:
    case CL_OP_FRAGMENT:
        return answer_bytes(&op->in);
    default:
        return 0;
    }
}

static bool has_room(const struct peer *peer, const struct op *op)
{
    return flow_has_room(&peer->flow, peer->window_used, bytes_of(op));
}

bool window_enter(struct cl_core *core, struct op *op, struct peer *peer)
{
    if (bytes_of(op) == 0)
        return true;
    bool may_go = (op->has_turn || list_is_empty(&peer->window_ops)) && has_room(peer, op);
    op->has_turn = false;
    if (may_go)
        return true;
    op_wait(op, OP_WAIT_WINDOW);
    op->target = peer->id;
    op->has_waited = true;
    list_append(&peer->window_ops, &op->window_node);
    if (list_is_empty(&peer->window_node))
        list_append(&core->windows, &peer->window_node);
    return false;
}

void window_take(struct cl_core *core, struct request *request)
{
    struct op *op = request->op;
    request->window_bytes = bytes_of(op);
    request->sent_us = core->now_us;
    request->peer->window_used += request->window_bytes;
    if (op->has_waited) {
        op->in.deadline_us = core->now_us + op->patience_us;
        op->has_waited = false;
    }
}

/* Refused or lost after a while in the line, where the server worked on others: that was none of
 * the operation's own time. Without this a new head that is ready in a second would come too late
 * for whoever had waited long. What is refused at once gains nothing. */
static void give_time_back(const struct cl_core *core, struct op *op, const struct request *request)
{
    uint64_t moved_us = request->peer->window_moved_us;
    if (moved_us <= request->sent_us)
        return;
    uint64_t most_us = core->now_us + op->patience_us;
    uint64_t until_us = op->in.deadline_us + moved_us - request->sent_us;
    if (until_us > most_us)
        until_us = most_us;
    if (until_us > op->in.deadline_us)
        op->in.deadline_us = until_us;
}

void window_give(const struct cl_core *core, struct request *request)
{
    PRE(request->peer->window_used >= request->window_bytes);
    request->peer->window_used -= request->window_bytes;
    if (request->window_bytes > 0)
        give_time_back(core, request->op, request);
}

void window_moved(struct cl_core *core, const struct request *request)
{
    struct peer *peer = request->peer;
    if (request->window_bytes == 0)
        return;
    peer->window_moved_us = core->now_us;
    if (request->id > peer->window_answered)
        peer->window_answered = request->id;
    if (core->message->type == WIRE_CHUNK && core->message->u.chunk.coded_count > 0)
        return; /* a stub says nothing about how fast the server sends chunks */
    flow_answered(&peer->flow, core->now_us, request->sent_us, request->window_bytes,
                  !list_is_empty(&peer->window_ops));
}

/* One of each server: whoever is woken takes its room before the next one is looked at. */
bool window_wake(struct cl_core *core)
{
    bool has_woken = false;
    LIST_FOREACH_SAFE (node, &core->windows) {
        struct peer *peer = CONTAINER_OF(node, struct peer, window_node);
        struct list_node *first = list_first(&peer->window_ops);
        if (first == NULL) {
            list_remove(&peer->window_node);
            continue;
        }
        struct op *op = CONTAINER_OF(first, struct op, window_node);
        if (!has_room(peer, op))
            continue;
        op->has_turn = true;
        op_wake(core, op);
        has_woken = true;
    }
    return has_woken;
}

/* The newest copy of a chunk that was sent, if the server has not answered any that left later. */
static const struct request *copy_in_line(const struct op *op)
{
    struct list_node *last = op->state == OP_WAIT_ANSWER ? list_last(&op->requests) : NULL;
    if (last == NULL)
        return NULL;
    const struct request *newest = CONTAINER_OF(last, struct request, by_op);
    bool is_in_line = newest->window_bytes > 0 && newest->id > newest->peer->window_answered;
    return is_in_line ? newest : NULL;
}

uint64_t window_copy_us(const struct cl_core *core, const struct op *op)
{
    const struct request *copy = copy_in_line(op);
    return copy == NULL ? 0 : copy->peer->window_moved_us + backoff_attempt_us(core, op);
}

bool window_excuses(struct cl_core *core, struct op *op)
{
    const struct request *copy = copy_in_line(op);
    bool is_behind = op->state == OP_WAIT_ORDER; /* the one before it has a limit */
    if (op->state != OP_WAIT_WINDOW && !is_behind && copy == NULL)
        return false;
    char name[BOUND_ADDRESS_BYTES + 64];
    uint32_t target = is_behind ? route_target(core, op) : op->target;
    const struct peer *peer = peer_find(core, target);
    uint64_t until_us = peer == NULL ? 0 : peer->window_moved_us + op->patience_us;
    if (until_us <= core->now_us) {
        /* If most of the time went on earlier attempts, their failure is the reason. */
        bool is_recent_retry = copy != NULL && op->last_err != ERR_OK &&
                               core->now_us - copy->sent_us < op->patience_us / 2;
        if (!is_recent_retry)
            op_note_reason(op, ERR_TIMEOUT, "%s has not answered within that time",
                           peer_describe(core, target, name, sizeof name));
        return false;
    }
    op->in.deadline_us = until_us;
    op->has_waited = copy == NULL;
    return true;
}
