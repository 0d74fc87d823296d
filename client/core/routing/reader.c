#include "client/core/routing/reader.h"

#include "base/hash.h"
#include "base/planted.h"
#include "client/core/state/peer.h"

enum {
    COUNTED = 16384,    /* reads after which what was counted is worth half */
    READ_BYTES = 16384, /* so many bytes of a chunk count as one more read */
    SILENT_US = 1000000,
    UPDATED_US = 20000, /* a key that was being updated is left to its tail for so long */
};

bool reader_is_free(const struct op *op)
{
    return (op->in.kind == CL_OP_GET || op->in.kind == CL_OP_STAT) && !op->in.want_lock &&
           !op->in.want_absence && !op->in.is_probe;
}

void reader_count(struct cl_core *core, struct peer *peer)
{
    peer->reads_sent++;
    if (++core->reads_counted < COUNTED)
        return;
    core->reads_counted = 0;
    size_t cursor = 0;
    struct peer *each;
    while ((each = map_next(&core->peers, &cursor, NULL)) != NULL)
        each->reads_sent /= 2;
}

static uint64_t *updated_us(struct cl_core *core, const struct op *op)
{
    return &core->updated_us[hash_bytes(op->in.key, op->bucket_id) % CL_UPDATED_KEYS];
}

/* NULL: it is not to be asked now. */
static struct peer *well(struct cl_core *core, uint32_t node)
{
    struct peer *peer = peer_node(core, node);
    bool is_well = peer != NULL && core->now_us >= peer->silent_until_us && peer_want(core, peer);
    return is_well ? peer : NULL;
}

/* The member that had the fewest reads lately; of equal ones that nearest to the tail. */
static const struct peer *least_asked(struct cl_core *core, const struct cl_row *row)
{
    const struct peer *least = NULL;
    for (uint32_t i = row->members_count; i-- > 0;) {
        const struct peer *peer = well(core, row->members[i].node);
        if (peer != NULL && (least == NULL || peer->reads_sent < least->reads_sent))
            least = peer;
    }
    return least;
}

/* The one that is asked for now, until it had many more reads than another. */
static const struct peer *present_reader(struct cl_core *core, const struct cl_row *row,
                                         const struct peer *tail)
{
    uint32_t lead = core->options.reads_lead;
    const struct peer *present = row->reader == 0 ? tail : well(core, row->reader);
    if (present != NULL && tail != NULL && tail->reads_sent <= present->reads_sent)
        present = tail;
    if (present != NULL && present->reads_sent <= lead)
        return present;
    const struct peer *least = least_asked(core, row);
    bool is_over =
        present == NULL || (least != NULL && present->reads_sent > least->reads_sent + lead);
    return is_over ? least : present;
}

void reader_choose(struct cl_core *core, struct op *op)
{
    struct cl_row *row = &core->map.rows[op->chain];
    op->reader = 0;
    if (!reader_is_free(op) || !row->any_replica || op->wants_tail)
        return;
    uint32_t last = row->members[row->members_count - 1].node;
    const struct peer *tail = well(core, last);
    const struct peer *known = peer_find(core, last);
    if (tail == NULL && (known == NULL || (!known->is_up && !known->has_failed)))
        return; /* it is being dialed */
    const struct peer *present = present_reader(core, row, tail);
    row->reader = present == NULL || present == tail ? 0 : present->id;
    if (core->now_us >= *updated_us(core, op))
        op->reader = row->reader;
}

bool reader_failed(struct cl_core *core, struct op *op, enum err err)
{
    if (!reader_is_free(op))
        return false;
    struct peer *peer = peer_find(core, op->target);
    if (err == ERR_TIMEOUT && peer != NULL)
        peer->silent_until_us = core->now_us + SILENT_US;
    op->wants_tail = op->reader != 0;
    if (op->wants_tail && err == ERR_WRONG_ROLE)
        *updated_us(core, op) = core->now_us + UPDATED_US;
    op->reader = 0;
    return op->wants_tail;
}

/* ---- chunks ---- */

static bool has_queue(const struct peer *peer)
{
    return !list_is_empty(&peer->windows[WINDOW_CHUNKS_IN].ops);
}

bool reader_is_better(const struct cl_core *core, const struct cl_row *row,
                      const struct peer *other, const struct peer *later)
{
    bool is_later_silent = core->now_us < later->silent_until_us;
    if (is_later_silent != (core->now_us < other->silent_until_us))
        return is_later_silent;
    if (other->is_local != later->is_local)
        return other->is_local;
    if (!row->any_replica)
        return false;
    if (has_queue(other) != has_queue(later))
        return has_queue(later);
    return later->reads_sent > other->reads_sent + core->options.reads_lead;
}

void reader_count_chunk(struct cl_core *core, struct peer *peer, const struct op *op)
{
    uint32_t reads =
        (uint32_t)(op->in.range.length != 0 ? op->in.range.length : op->in.size) / READ_BYTES;
    peer->reads_sent += reads;
    core->reads_counted += reads;
    reader_count(core, peer);
}

/* For as long as the unanswered requests keep their shares of its window (send/window.h). */
void reader_chunk_is_late(struct cl_core *core, struct op *op)
{
    struct peer *peer = peer_find(core, op->reader);
    if (peer == NULL || PLANTED(R180_SILENT_ASKED_AGAIN))
        return;
    peer->silent_until_us = core->now_us + core->options.attempt_bulk_us;
    LIST_FOREACH_SAFE (node, &peer->windows[WINDOW_CHUNKS_IN].ops)
        op_wake(core, CONTAINER_OF(node, struct op, window_node));
}
