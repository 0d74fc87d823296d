#include "client/core/send/window.h"

#include "base/contract.h"
#include "base/generic/u64.h"
#include "client/core/routing/route.h"
#include "client/core/state/effects.h"
#include "client/core/state/peer.h"
#include "client/core/state/upload.h"

enum { PAUSE_MAX_US = 2000000, AVERAGED_VALUES = 4, FIRST_TURN_CHUNKS = 4 };

/* ---- shares ---- */

struct share {
    struct window *window; /* NULL: it takes none */
    uint64_t bytes;
};

/* An estimate for a range: a chunk without a block table comes whole. */
static uint64_t answer_bytes(const struct cl_submit *in)
{
    uint64_t blocks = in->range.length + (2 * (uint64_t)WIRE_BLOCK_BYTES);
    return in->range.length != 0 && blocks < in->size ? blocks : in->size;
}

static struct share share_of_value(const struct op *op, struct window *window, uint64_t bytes)
{
    bool counts = bytes >= CL_WINDOWED_VALUE_BYTES && op->internal == OP_NOT_INTERNAL;
    return counts ? (struct share){window, bytes} : (struct share){0};
}

static struct share share_of(const struct op *op, struct peer *peer)
{
    switch ((unsigned)op->in.kind) {
    case CL_OP_STAGE:
        return (struct share){&peer->windows[WINDOW_CHUNKS_OUT], buf_slice(op->in.payload).length};
    case CL_OP_CHUNK:
    case CL_OP_FRAGMENT:
        return (struct share){&peer->windows[WINDOW_CHUNKS_IN], answer_bytes(&op->in)};
    case CL_OP_PUT:
        return share_of_value(op, &peer->windows[WINDOW_VALUES_OUT],
                              buf_slice(op->in.payload).length);
    case CL_OP_GET:
        return share_of_value(op, &peer->windows[WINDOW_VALUES_IN], peer->value_bytes);
    default:
        return (struct share){0};
    }
}

static bool is_chunk(const struct op *op)
{
    return op->in.kind == CL_OP_STAGE || op->in.kind == CL_OP_CHUNK ||
           op->in.kind == CL_OP_FRAGMENT;
}

/* When the window last moved. Bytes on a slow link count too, but they may be those of other
 * requests, so not for ever. */
static uint64_t progress_us(const struct window *window)
{
    uint64_t limit_us = u64_max(window->moved_us, window->begun_us) + CL_SLOW_LINK_US;
    return u64_max(window->moved_us, u64_min(window->peer->slow_link_us, limit_us));
}

/* ---- requests that were given up ---- */

/* An answer to a read that is not arriving loads no link, and other replicas may have to be read
 * meanwhile. What was written loads the chain until it is answered. */
static uint64_t debt_end_us(const struct cl_core *core, const struct window *window,
                            const struct window_debt *debt)
{
    uint64_t end_us = debt->sent_us + core->options.resend_us;
    if (window->kind == WINDOW_CHUNKS_OUT || window->kind == WINDOW_VALUES_OUT)
        return end_us;
    return u64_min(end_us,
                   u64_max(debt->sent_us, progress_us(window)) + core->options.attempt_bulk_us);
}

static void forgive_debts(struct cl_core *core, struct window *window)
{
    LIST_FOREACH_SAFE (node, &window->debts) {
        struct window_debt *debt = CONTAINER_OF(node, struct window_debt, node);
        uint64_t end_us = debt_end_us(core, window, debt);
        if (end_us > core->now_us) {
            timer_note(core, end_us);
            return;
        }
        peer_drop_debt(window, debt);
    }
}

/* ---- turns ---- */

static bool has_room(struct cl_core *core, struct share share)
{
    struct window *window = share.window;
    if (core->now_us < window->paused_until_us) {
        timer_note(core, window->paused_until_us);
        return false;
    }
    if (!flow_has_room(&window->flow, window->used, share.bytes))
        forgive_debts(core, window);
    return flow_has_room(&window->flow, window->used, share.bytes);
}

static void note_overload(const struct cl_core *core, struct op *op, const struct peer *peer)
{
    char name[BOUND_ADDRESS_BYTES + 64];
    op_note_reason(op, ERR_BUSY, "more is queued for %s than it or its link can handle in time",
                   peer_describe(core, peer->id, name, sizeof name));
}

/* In a queue that is longer than the timeout, each request would leave just before its deadline,
 * and the server would work only for callers that have given up. */
static bool is_too_late(const struct cl_core *core, const struct op *op,
                        const struct window *window)
{
    return !is_chunk(op) && op->unsettled == 0 && !list_is_empty(&window->ops) &&
           core->now_us + (2 * window->took_us) > op->in.deadline_us &&
           core->now_us - op->submitted_us > op->patience_us / 4;
}

/* Whether a chunk belongs to the turn of the one before it, and so goes to the front of the queue.
 */
static bool continues_turn(const struct cl_core *core, const struct op *op, struct share share)
{
    const struct window *window = share.window;
    if (op->in.kind != CL_OP_STAGE)
        return false;
    switch (window->flow.limit) {
    case FLOW_LINK:
        break;
    case FLOW_SHARED_LINK: /* R189: a short upload needs only one turn */
        return op->in.index > 0 && op->in.index < FIRST_TURN_CHUNKS &&
               share.bytes * FIRST_TURN_CHUNKS <= BOUND_CHUNK_BYTES;
    case FLOW_DISK: /* R196 */
        return id128_equal(window->staging, op->in.upload) &&
               (window->turn_bytes + share.bytes) * core->uploads.count <=
                   flow_round_bytes(&window->flow);
    }
    return false;
}

enum window_entry window_enter(struct cl_core *core, struct op *op, struct peer *peer)
{
    struct share share = share_of(op, peer);
    struct window *window = share.window;
    bool has_turn = op->has_turn;
    op->has_turn = false;
    if (share.bytes == 0)
        return WINDOW_ENTERED;
    if (has_turn && is_too_late(core, op, window)) {
        note_overload(core, op, peer);
        return WINDOW_TOO_LATE;
    }
    if ((has_turn || list_is_empty(&window->ops)) && has_room(core, share))
        return WINDOW_ENTERED;
    op_wait(op, OP_WAIT_WINDOW);
    op->target = peer->id;
    op->has_waited = is_chunk(op);
    if (continues_turn(core, op, share))
        list_insert_before(window->ops.next, &op->window_node);
    else
        list_append(&window->ops, &op->window_node);
    if (list_is_empty(&window->node))
        list_append(&core->windows, &window->node);
    return WINDOW_WAITS;
}

/* One of each window: whoever is woken takes its room before the next one is looked at. */
bool window_wake(struct cl_core *core)
{
    bool has_woken = false;
    LIST_FOREACH_SAFE (node, &core->windows) {
        struct window *window = CONTAINER_OF(node, struct window, node);
        if (list_is_empty(&window->ops)) {
            list_remove(&window->node);
            continue;
        }
        struct op *op = CONTAINER_OF(list_first(&window->ops), struct op, window_node);
        /* A GET may have ceased to take a share while it waited. */
        if (!has_room(core, (struct share){window, share_of(op, window->peer).bytes}))
            continue;
        op->has_turn = true;
        op_wake(core, op);
        has_woken = true;
    }
    return has_woken;
}

/* ---- requests ---- */

static void note_staged(struct cl_core *core, const struct op *op, struct share share)
{
    if (op->in.index > 0 && !id128_equal(core->staging, op->in.upload))
        core->mixed_us = core->now_us;
    if (!id128_equal(share.window->staging, op->in.upload))
        share.window->turn_bytes = 0;
    core->staging = share.window->staging = op->in.upload;
    share.window->turn_bytes += share.bytes;
}

void window_take(struct cl_core *core, struct request *request)
{
    struct op *op = request->op;
    struct share share = share_of(op, request->peer);
    if (share.bytes == 0)
        return;
    request->window = share.window;
    request->window_bytes = share.bytes;
    if (share.window->used == 0)
        share.window->begun_us = core->now_us;
    if (op->in.kind == CL_OP_STAGE)
        note_staged(core, op, share);
    share.window->used += share.bytes;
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
    uint64_t moved_us = request->window->moved_us;
    if (moved_us <= request->sent_us)
        return;
    uint64_t until_us =
        u64_min(op->in.deadline_us + moved_us - request->sent_us, core->now_us + op->patience_us);
    op->in.deadline_us = u64_max(op->in.deadline_us, until_us);
}

void window_give(const struct cl_core *core, struct request *request)
{
    struct window *window = request->window;
    if (window == NULL)
        return;
    PRE(window->used >= request->window_bytes);
    if (is_chunk(request->op))
        give_time_back(core, request->op, request);
    if (request->is_answered || !request->peer->is_up) {
        window->used -= request->window_bytes;
        return;
    }
    struct window_debt *debt = mem_alloc(sizeof *debt);
    *debt = (struct window_debt){
        .request = request->id, .bytes = request->window_bytes, .sent_us = request->sent_us};
    list_append(&window->debts, &debt->node);
}

/* An upload that is alone needs a chunk on each link of its chain, however long that takes. */
static bool shares_slow_link(const struct cl_core *core, const struct window *window)
{
    uint64_t since_us = u64_min(core->slow_link_us, core->mixed_us);
    return window->kind == WINDOW_CHUNKS_OUT && since_us != 0 &&
           core->now_us < since_us + FLOW_MEMORY_US;
}

static void note_answer(const struct cl_core *core, struct window *window, uint64_t request,
                        uint64_t sent_us, uint64_t bytes)
{
    window->moved_us = core->now_us;
    window->answered = u64_max(window->answered, request);
    window->answered_sent_us = u64_max(window->answered_sent_us, sent_us);
    if (core->message->type == WIRE_CHUNK && core->message->u.chunk.coded_count > 0)
        return; /* a stub says nothing about how fast the server sends chunks */
    window->took_us = core->now_us - sent_us;
    bool is_staged = window->kind == WINDOW_CHUNKS_OUT && core->message->type == WIRE_UPDATED;
    const struct flow_answer answer = {
        .sent_us = sent_us,
        .bytes = bytes,
        .disk_wait_us = is_staged ? core->message->u.updated.disk_wait_us : 0,
        .is_full = !list_is_empty(&window->ops),
        .shares_slow_link = shares_slow_link(core, window),
    };
    flow_answered(&window->flow, core->now_us, &answer);
}

void window_moved(struct cl_core *core, const struct request *request)
{
    struct peer *peer = request->peer;
    if (request->op->in.kind == CL_OP_GET)
        peer->value_bytes = ((peer->value_bytes * (AVERAGED_VALUES - 1)) +
                             buf_slice(core->message->payload).length) /
                            AVERAGED_VALUES;
    if (request->window != NULL)
        note_answer(core, request->window, request->id, request->sent_us, request->window_bytes);
}

/* The payload has crossed the link in vain. A pause as long as that took leaves the link to the
 * work that the server has admitted. */
void window_refused(struct cl_core *core, const struct request *request)
{
    struct window *window = request->window;
    if (window == NULL)
        return;
    flow_refused(&window->flow, core->now_us, request->sent_us);
    if (request->op->in.kind == CL_OP_STAGE)
        window->paused_until_us =
            core->now_us + u64_min(core->now_us - request->sent_us, PAUSE_MAX_US);
}

void window_settle(struct cl_core *core, struct peer *peer, uint64_t request)
{
    for (struct window *window = peer->windows; window < peer->windows + WINDOW_KINDS; window++) {
        LIST_FOREACH (node, &window->debts) {
            struct window_debt *debt = CONTAINER_OF(node, struct window_debt, node);
            if (debt->request != request)
                continue;
            if (core->message->type != WIRE_REFUSED)
                note_answer(core, window, request, debt->sent_us, debt->bytes);
            peer_drop_debt(window, debt);
            return;
        }
    }
}

/* ---- deadlines ---- */

/* The commit of an upload takes no share, but waits behind the chunks of other uploads. */
static bool is_commit(const struct op *op)
{
    return op->in.kind == CL_OP_PUT && !id128_is_none(op->in.upload);
}

uint64_t window_progress_us(const struct request *request)
{
    const struct peer *peer = request->peer;
    const struct window *window =
        is_commit(request->op) ? &peer->windows[WINDOW_CHUNKS_OUT] : request->window;
    uint64_t since_us =
        u64_max(request->sent_us, u64_min(peer->slow_link_us, request->sent_us + CL_SLOW_LINK_US));
    bool is_in_line = window != NULL && request->id > window->answered;
    return is_in_line ? u64_max(since_us, window->moved_us) : since_us;
}

static uint32_t awaited_target(const struct cl_core *core, const struct op *op)
{
    return op->state == OP_WAIT_ORDER ? route_target(core, op) : op->target;
}

/* When the queue in which the operation waits has last moved. 0: never. */
static uint64_t queue_moved_us(const struct cl_core *core, const struct op *op)
{
    if (op->state == OP_WAIT_ANSWER) {
        const struct request *newest = op_newest_request(op);
        uint64_t moved_us = newest == NULL ? 0 : window_progress_us(newest);
        return newest == NULL || moved_us == newest->sent_us ? 0 : moved_us;
    }
    struct peer *peer = peer_find(core, awaited_target(core, op));
    const struct window *window = peer == NULL ? NULL : share_of(op, peer).window;
    return window == NULL ? 0 : progress_us(window);
}

/* The link to a head can be fast, as on the same host, while that head's link to its successor is
 * full. This client's other links are the only sign of that, so they count for an upload. */
static uint64_t transfer_moved_us(const struct cl_core *core, const struct op *op)
{
    uint64_t link_us = u64_min(core->slow_link_us, op->submitted_us + CL_SLOW_LINK_US);
    bool is_upload = op->in.kind == CL_OP_STAGE || is_commit(op);
    return u64_max(queue_moved_us(core, op), is_upload ? link_us : 0);
}

static void note_why_unsent(const struct cl_core *core, struct op *op)
{
    char name[BOUND_ADDRESS_BYTES + 64];
    uint32_t target = awaited_target(core, op);
    uint64_t moved_us = queue_moved_us(core, op);
    if (moved_us != 0 && moved_us + op->patience_us > core->now_us)
        note_overload(core, op, peer_find(core, target));
    else
        op_note_reason(op, ERR_TIMEOUT, "%s has not answered within that time",
                       peer_describe(core, target, name, sizeof name));
}

bool window_excuses(struct cl_core *core, struct op *op)
{
    /* R181. The chunk has a deadline of its own, which was looked at first. */
    const struct op *chunk = is_commit(op) && op->upload != NULL ? upload_chunk_before(op) : NULL;
    uint64_t deadline_us = chunk != NULL && op->verdict == ERR_OK ? chunk->in.deadline_us : 0;
    bool is_unsent = op->state == OP_WAIT_WINDOW || op->state == OP_WAIT_ORDER;
    bool is_queued = (is_chunk(op) || is_commit(op)) && (is_unsent || op->state == OP_WAIT_ANSWER);
    uint64_t moved_us = is_queued ? transfer_moved_us(core, op) : 0;
    if (moved_us != 0)
        deadline_us = u64_max(deadline_us, moved_us + op->patience_us);
    if (deadline_us <= core->now_us) {
        if (is_unsent)
            note_why_unsent(core, op);
        return false;
    }
    op->in.deadline_us = deadline_us;
    return true;
}
