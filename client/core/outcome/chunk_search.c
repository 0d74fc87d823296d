#include "client/core/outcome/chunk_search.h"

#include "client/core/outcome/finish.h"
#include "client/core/routing/ask.h"
#include "client/core/routing/reader.h"
#include "client/core/send/split.h"
#include "client/core/state/backoff.h"
#include "client/core/state/map.h"
#include "client/core/state/peer.h"

_Static_assert(BOUND_CHAIN_MEMBERS < 32, "members are counted in 32 bits");

/* Places are those of one row; under another one everything is asked anew. */
static void begin_row(struct op *op, const struct cl_row *row)
{
    if (op->chunk_epoch == row->epoch)
        return;
    op->chunk_epoch = row->epoch;
    op->asked = op->damaged = op->absent = 0;
}

static uint32_t place_of(const struct cl_row *row, uint32_t node)
{
    uint32_t place = 0;
    while (place < row->members_count && row->members[place].node != node)
        place++;
    return place;
}

/* Of the connected replicas that are not in `excluded`. Those that could be better are dialed. */
static struct peer *best_of(struct cl_core *core, const struct op *op, const struct cl_row *row,
                            uint32_t excluded)
{
    /* The tail is the first to know how a chunk is stored now. */
    bool wants_stub = op->in.only_asks || op->stripe != NULL;
    struct peer *best = NULL;
    for (uint32_t i = row->members_count; i-- > 0;) {
        struct peer *peer =
            (excluded & (1u << i)) != 0 ? NULL : peer_node(core, row->members[i].node);
        if (peer == NULL || !peer_want(core, peer))
            continue;
        if (best == NULL || reader_is_better(core, row, peer, best))
            best = peer;
        if (wants_stub ||
            (best->is_local && !row->any_replica && core->now_us >= best->silent_until_us))
            break;
    }
    return best;
}

/* It has waited in the window of this replica, and would begin again at the end of another. */
static struct peer *keep_turn(const struct cl_core *core, const struct op *op,
                              const struct cl_row *row, uint32_t excluded)
{
    uint32_t place = place_of(row, op->target);
    if (!op->has_turn || place == row->members_count || (excluded & (1u << place)) != 0)
        return NULL;
    struct peer *peer = peer_find(core, op->target);
    return peer != NULL && peer->is_up && row->any_replica ? peer : NULL;
}

struct peer *chunk_choose(struct cl_core *core, struct op *op, const struct cl_row *row)
{
    begin_row(op, row);
    uint32_t refused = op->damaged | op->absent;
    struct peer *peer = keep_turn(core, op, row, refused | op->asked);
    if (peer == NULL)
        peer = best_of(core, op, row, refused | op->asked);
    if (peer == NULL) {
        peer = best_of(core, op, row, refused);
        if (peer == NULL)
            return NULL;
        op->asked = 0;
        op->tries++;
    }
    op->asked |= 1u << place_of(row, peer->id);
    const struct peer *tail = peer_find(core, row->members[row->members_count - 1].node);
    bool spares_tail = op->attempts == 0 && tail != NULL && tail != peer && tail->is_up;
    op->reader = spares_tail ? peer->id : 0;
    return peer;
}

bool chunk_wants(const struct cl_core *core, const struct op *op, const struct peer *peer)
{
    const struct cl_row *row = map_row(core, op->chain);
    if (op->tries == 0 || row == NULL || row->epoch != op->chunk_epoch)
        return false;
    uint32_t place = place_of(row, peer->id);
    return place < row->members_count &&
           ((op->asked | op->damaged | op->absent) & (1u << place)) == 0;
}

bool chunk_lost_its_server(const struct cl_core *core, const struct op *op)
{
    const struct cl_row *row = map_row(core, op->chain);
    return op->state == OP_WAIT_ANSWER && row != NULL &&
           place_of(row, op->target) == row->members_count;
}

/* The chain was split after its object was read: the chunk may have gone with the other half. */
static bool go_to_half(struct cl_core *core, struct op *op)
{
    uint32_t half = split_next_half(core, op->in.chain, op->chain);
    if (half == 0)
        return false;
    op->chain = half;
    op->chunk_epoch = 0;
    op_wake(core, op);
    return true;
}

/* No member has it. But a chunk is read without an epoch, so nobody says that the row is old: they
 * may be former members, or have given it to a half that is not known here (R52). So they are asked
 * for their rows, and the search is made once more. False: that was the second one. */
static bool search_on(struct cl_core *core, struct op *op)
{
    if (!op->has_asked_rows)
        ask_about(core, op->chain);
    if (go_to_half(core, op))
        return true;
    if (op->has_asked_rows)
        return false;
    op->has_asked_rows = true;
    op->chain = op->in.chain;
    op->chunk_epoch = 0;
    op->failures = 0;
    backoff_begin(core, op, false);
    return true;
}

void chunk_refused(struct cl_core *core, struct op *op, uint32_t node, enum err err,
                   bool is_awaited)
{
    const struct cl_row *row = map_row(core, op->chain);
    bool is_absent = err == ERR_NOT_FOUND || err == ERR_NO_KEY || err == ERR_UPLOAD_GONE;
    if (row != NULL && (is_absent || err == ERR_CORRUPT)) {
        begin_row(op, row);
        uint32_t place = place_of(row, node);
        if (place < row->members_count)
            *(is_absent ? &op->absent : &op->damaged) |= 1u << place;
        bool is_last = (op->absent | op->damaged) == (1u << row->members_count) - 1;
        if (is_last && op->damaged == 0 && search_on(core, op))
            return;
        if (is_last) {
            op_fail(core, op, op->damaged != 0 ? ERR_CORRUPT : ERR_NOT_FOUND);
            return;
        }
    }
    if (is_awaited)
        backoff_begin(core, op, !is_absent);
}
