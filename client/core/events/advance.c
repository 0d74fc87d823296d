#include "client/core/events/advance.h"

#include "base/contract.h"
#include "client/core/ops/op_admin.h"
#include "client/core/ops/op_changes.h"
#include "client/core/ops/op_get.h"
#include "client/core/ops/op_hold.h"
#include "client/core/ops/op_list.h"
#include "client/core/ops/op_multi_get.h"
#include "client/core/ops/op_parts.h"
#include "client/core/ops/op_stripe.h"
#include "client/core/ops/op_transaction.h"
#include "client/core/ops/op_txn_step.h"
#include "client/core/ops/op_update.h"
#include "client/core/outcome/chunk_search.h"
#include "client/core/outcome/finish.h"
#include "client/core/outcome/group_outcome.h"
#include "client/core/outcome/outage.h"
#include "client/core/routing/ask.h"
#include "client/core/routing/bucket.h"
#include "client/core/routing/holder.h"
#include "client/core/routing/reader.h"
#include "client/core/routing/route.h"
#include "client/core/send/fence.h"
#include "client/core/send/request.h"
#include "client/core/send/session.h"
#include "client/core/send/window.h"
#include "client/core/state/effects.h"
#include "client/core/state/map.h"
#include "client/core/state/peer.h"
#include "client/core/state/submit.h"
#include "client/core/state/upload.h"
#include "placement/placement.h"

enum {
    CL_CHAINS_GRACE_US = 3000000, /* how long an operation waits for a cluster without chains */
    CL_OPEN_GRACE_US = 3000000,   /* for the first map, once every master has failed */
};

/* No map, no chains, or no row for this chain yet. A cluster without chains is not waited for until
 * the deadline: that can be for ever. */
static void wait_for_map(struct cl_core *core, struct op *op)
{
    op_wait(op, OP_WAIT_MAP);
    bool is_bare = core->map.is_installed && core->map.chain_count == 0;
    if (is_bare)
        op->next_us = op->submitted_us + CL_CHAINS_GRACE_US;
    op_note_reason(op, ERR_NOT_READY, "%s",
                   is_bare                  ? "the cluster has no chains yet"
                   : core->map.is_installed ? "the map does not name the chain's replicas yet"
                                            : "no map was received yet");
}

static void wait_for_peer(struct cl_core *core, struct op *op, uint32_t target)
{
    char name[BOUND_ADDRESS_BYTES + 64];
    const struct peer *peer = peer_find(core, target);
    op_wait(op, OP_WAIT_PEER);
    op->target = target;
    op_note_reason(op, ERR_UNREACHABLE, "%s: %s", peer_describe(core, target, name, sizeof name),
                   peer != NULL && peer->has_failed ? peer->down_text : "not connected");
}

/* False: the server is too old for the operation, which has ended. */
static bool is_understood(struct cl_core *core, struct op *op, const struct peer *peer)
{
    uint32_t needed = submit_features(&op->in);
    if (peer->features >= needed)
        return true;
    char name[BOUND_ADDRESS_BYTES + 64];
    op_note_reason(op, ERR_UNSUPPORTED,
                   "%s runs older software; this needs feature level %u: upgrade all masters and "
                   "nodes",
                   peer_describe(core, peer->id, name, sizeof name), needed);
    op_fail(core, op,
            op_has_session(op) && op->unsettled > 0 ? ERR_OUTCOME_UNKNOWN : ERR_UNSUPPORTED);
    return false;
}

/* NULL: the operation waits for the connection, or has ended. */
static struct peer *reach(struct cl_core *core, struct op *op, uint32_t target)
{
    struct peer *peer = peer_node(core, target);
    if (peer == NULL || !peer_want(core, peer)) {
        wait_for_peer(core, op, target);
        return NULL;
    }
    return is_understood(core, op, peer) ? peer : NULL;
}

/* False: the operation waits for an earlier copy or for its turn, or has ended. */
static bool may_send(struct cl_core *core, struct op *op, struct peer *peer, uint32_t part)
{
    if (request_await(core, op, peer, part))
        return false;
    enum window_entry entry = window_enter(core, op, peer);
    if (entry == WINDOW_TOO_LATE)
        op_fail(core, op, ERR_BUSY);
    return entry == WINDOW_ENTERED;
}

/* R173: keys that are prepared while another chain is down would be blocked for nothing. */
static bool step_is_due(struct cl_core *core, struct op *step)
{
    if (step->group->op != NULL && step->group->phase == GROUP_NUMBERING) {
        uint32_t target = route_target(core, step);
        struct peer *peer = peer_node(core, target);
        if (peer == NULL || !peer_want(core, peer)) {
            wait_for_peer(core, step, target);
            return false;
        }
    }
    return txn_step_may_send(core, step);
}

/* R168: a probe goes on only if a write could be sent too. The write floor does not count: it is
 * the same for every client, and reads work below it. */
static bool reaches_head(struct cl_core *core, struct op *op, const struct cl_row *row)
{
    if (row->frozen) {
        op_wait(op, OP_WAIT_MAP);
        op_note_reason(op, ERR_NOT_READY, "the chain is quiesced");
        return false;
    }
    return row->members_count == 0 || reach(core, op, row->members[0].node) != NULL;
}

/* False: it waits for the chunk before it, or it is the commit of an upload that has failed. A
 * commit that may have run is still sent again, to learn its outcome. */
static bool is_in_order(struct cl_core *core, struct op *op, const struct cl_row *row)
{
    if (op->verdict != ERR_OK && op->unsettled == 0) {
        op_fail(core, op, op->verdict);
        return false;
    }
    if (upload_may_send(op, row->members[0].node))
        return true;
    upload_wait_in_order(op);
    return false;
}

static void advance_keyed(struct cl_core *core, struct op *op)
{
    if (!op->is_routed) {
        if (!op->in.is_probe && !bucket_resolve(core, op))
            return;
        if (op->internal != OP_INTERNAL_FENCE)
            op->chain = pl_chain(op->bucket_id, op->in.key, core->map.chains_founded,
                                 core->map.chain_count);
        op->is_routed = true;
    }
    const struct cl_row *row = map_row(core, op->chain);
    if (row == NULL || !map_has_halves(core, op->chain)) {
        wait_for_map(core, op);
        return;
    }
    if (outage_ends_op(core, op, op->chain) || (op->in.is_probe && !reaches_head(core, op, row)))
        return;
    if (op->upload != NULL && !is_in_order(core, op, row))
        return;
    if (op_has_session(op) && !session_number(core, op))
        return;
    if (op->in.kind == CL_OP_TXN_STEP && !step_is_due(core, op))
        return;
    reader_choose(core, op);
    struct peer *peer = reach(core, op, route_target(core, op));
    uint32_t part =
        (op->chain << 8) | op->in.txn_step; /* a split or an abort changes the message */
    if (peer == NULL || !may_send(core, op, peer, part))
        return;
    struct wire_message message = {0};
    if (op->in.kind == CL_OP_PARTS_LIST)
        parts_fill(core, op, row, &message);
    else if (op_is_read(op))
        get_fill(core, op, row, &message);
    else if (op->in.kind == CL_OP_TXN_STEP)
        txn_step_fill(core, op, row, &message);
    else
        update_fill(core, op, row, &message);
    request_send(core, op, peer, row->epoch, part, &message);
    if (op->upload != NULL)
        upload_sent(core, op);
}

/* An unreachable holder is not waited for: the read uses parity instead. */
static void advance_fragment(struct cl_core *core, struct op *op)
{
    if (op->stripe == NULL || holder_is_unreachable(core, op->target)) {
        op_fail(core, op, op->stripe == NULL ? ERR_CANCELLED : ERR_UNREACHABLE);
        return;
    }
    struct peer *peer = reach(core, op, op->target);
    if (peer == NULL || !may_send(core, op, peer, 0))
        return;
    struct wire_message message = {0};
    get_fill_fragment(op, &message);
    request_send(core, op, peer, 0, 0, &message);
}

static void advance_chunk(struct cl_core *core, struct op *op)
{
    if (op->stripe != NULL && stripe_advance(core, op))
        return;
    const struct cl_row *row = map_row(core, op->chain);
    if (row == NULL) {
        wait_for_map(core, op);
        return;
    }
    uint32_t asked = op->asked;
    uint32_t tries = op->tries;
    struct peer *peer = chunk_choose(core, op, row);
    if (peer == NULL) {
        wait_for_peer(core, op, 0);
        op_note_reason(op, ERR_UNREACHABLE, "no replica of chain %u that may have it is connected",
                       op->chain);
        return;
    }
    if (request_await(core, op, peer, op->chain))
        return;
    if (window_enter(core, op, peer) != WINDOW_ENTERED) {
        op->asked = asked; /* it was not, and is the one to ask when the turn comes */
        op->tries = tries;
        return;
    }
    struct wire_message message = {0};
    get_fill(core, op, row, &message);
    request_send(core, op, peer, row->epoch, op->chain, &message);
    reader_count_chunk(core, peer, op);
}

static void advance_changes(struct cl_core *core, struct op *op)
{
    if (changes_are_scattered(core, op)) {
        op_fail(core, op, ERR_WRONG_EPOCH);
        return;
    }
    if (!changes_have_rows(core, op)) {
        wait_for_map(core, op);
        return;
    }
    struct peer *peer = reach(core, op, route_target(core, op));
    if (peer == NULL || !may_send(core, op, peer, 0))
        return;
    struct wire_message message = {0};
    changes_fill(core, op, &message);
    request_send(core, op, peer, 0, 0, &message);
}

static void advance_admin(struct cl_core *core, struct op *op)
{
    struct peer *peer = route_master(core);
    if (peer == NULL) {
        op_wait(op, OP_WAIT_PEER);
        op->target = 0;
        op_note_reason(op, ERR_UNREACHABLE, "no master is connected");
        return;
    }
    if (!is_understood(core, op, peer) || !may_send(core, op, peer, 0))
        return;
    struct wire_message message = {0};
    admin_fill(op, &message);
    request_send(core, op, peer, 0, 0, &message);
}

static void advance_map(struct cl_core *core, struct op *op)
{
    if (core->map.is_installed && core->map.version >= op->in.version) {
        op_fail(core, op, ERR_OK);
        return;
    }
    op_wait(op, OP_WAIT_MAP);
    if (!core->map.is_installed)
        op->next_us = op->submitted_us + CL_OPEN_GRACE_US;
}

/* The masters of every release tell it only in this text. */
static bool settles_for_no_map(const struct cl_core *core, const struct op *op)
{
    return op->in.may_lack_quorum && strstr(core->map_refusal, "there is no quorum") != NULL;
}

void advance_map_overdue(struct cl_core *core, struct op *op)
{
    char text[8];
    bool all_failed;
    (void)cl_core_masters_text(core, text, sizeof text, &all_failed);
    if (all_failed)
        op_fail(core, op, ERR_UNREACHABLE);
    else if (settles_for_no_map(core, op))
        op_fail(core, op, ERR_OK);
    else
        op->next_us = core->now_us + CL_OPEN_GRACE_US / 8;
}

/* It is a step of an operation that has ended. */
static bool is_abandoned(const struct op *op)
{
    return (op->internal == OP_INTERNAL_FENCE && op->fence == NULL) ||
           (op->internal == OP_INTERNAL_STEP && group_step_is_abandoned(op));
}

void op_advance(struct cl_core *core, struct op *op)
{
    if (op->in.kind == CL_OP_MAP) {
        advance_map(core, op);
    } else if (op->in.kind == CL_OP_TIMER) {
        op_wait(op, OP_WAIT_TIME);
    } else if (op->in.kind == CL_OP_HOLD) {
        hold_advance(core, op);
    } else if (is_abandoned(op)) {
        op_fail(core, op, ERR_CANCELLED);
    } else if (op_asks_leader(op)) {
        advance_admin(core, op);
    } else if (core->map.chain_count == 0) {
        wait_for_map(core, op);
    } else if (op_asks_list(op)) {
        list_advance(core, op);
    } else if (op->in.kind == CL_OP_CHUNK) {
        advance_chunk(core, op);
    } else if (op->in.kind == CL_OP_FRAGMENT) {
        advance_fragment(core, op);
    } else if (op->in.kind == CL_OP_CHANGES) {
        advance_changes(core, op);
    } else if (op->in.kind == CL_OP_FENCE) {
        if (!fence_advance(core, op))
            op_fail(core, op, op->verdict);
    } else if (op->in.kind == CL_OP_TRANSACTION) {
        transaction_advance(core, op);
    } else if (op->in.kind == CL_OP_MULTI_GET) {
        multi_get_advance(core, op);
    } else {
        advance_keyed(core, op);
    }
}

void op_submit(struct cl_core *core, const struct cl_submit *submit)
{
    PRE(submit->op != 0 && map_get(&core->ops_by_number, submit->op) == NULL);
    const char *why = "";
    bool is_full = core->ops_count - core->fetches_count >= core->options.ops_max &&
                   submit->kind != CL_OP_TIMER && submit->kind != CL_OP_HOLD;
    struct op *op = op_new(core, submit);
    enum err err = op_has_members(op) ? group_create(op, &why) : submit_check(submit, &why);
    (void)map_put(&core->ops_by_number, submit->op, op);
    if (err != ERR_OK) {
        op_note_reason(op, err, "%s", why);
        op_fail(core, op, err);
        return;
    }
    if (is_full) {
        op_fail(core, op, ERR_BUSY);
        return;
    }
    if (submit->kind == CL_OP_STAGE)
        upload_enter(core, op);
    else if (submit->chunk_count != 0 && submit->kind == CL_OP_PUT)
        upload_follow(core, op);
    else if (submit->kind == CL_OP_CHUNK && submit->coded != NULL)
        stripe_submit(core, op);
}

void op_run_ready(struct cl_core *core)
{
    while (!list_is_empty(&core->ready) || window_wake(core)) {
        struct op *op = CONTAINER_OF(core->ready.next, struct op, ready);
        list_remove(&op->ready);
        /* Whatever op_advance does leaves another state behind. */
        op->state = OP_WAIT_BACKOFF;
        op_advance(core, op);
        if (op->state != OP_READY && op->state != OP_ENDED) {
            timer_note(core, op->next_us);
            timer_note(core, op->in.deadline_us);
            ask_if_alone(core, op);
        }
    }
}
