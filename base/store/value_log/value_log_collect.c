/* Choosing the segment to collect, and what follows from a walk through it. */
#include "base/contract.h"
#include "base/generic/u64.h"
#include "base/store/value_log/value_log_internal.h"

uint64_t value_log_garbage_bytes(const struct value_log *log)
{
    uint64_t others = log->live_bytes + log->dying_bytes + log->pinned_bytes;
    return log->total_bytes > others ? log->total_bytes - others : 0;
}

/* Garbage per byte copied, times age: a young segment is still losing values, so waiting pays, and
 * an old one is not. After the cost-benefit policy of Sprite LFS. Only the first segment of each
 * rank is a candidate. Returns the rank, or 0. */
static unsigned best_rank(const struct value_log *log, unsigned share)
{
    unsigned best = 0;
    uint64_t best_score = 0;
    for (unsigned rank = VALUE_LOG_SHARE_MAX; rank >= VALUE_LOG_SHARE_MAX / share; rank--) {
        struct list_node *first = list_first(&log->ranks[rank]);
        if (first == NULL)
            continue;
        if (rank == VALUE_LOG_SHARE_MAX || share == VALUE_LOG_SHARE_MAX)
            return rank;
        uint64_t age = log->next_id - CONTAINER_OF(first, struct segment, node)->id;
        uint64_t score = age * rank * VALUE_LOG_SHARE_MAX / (VALUE_LOG_SHARE_MAX - rank);
        if (score > best_score) {
            best = rank;
            best_score = score;
        }
    }
    return best;
}

static void begin_collection(struct value_log *log, struct segment *segment, unsigned rank)
{
    log->collection = (struct collection){.walk = log->collection.walk, .rank = rank};
    segment_walk_begin(&log->collection.walk, segment, 0);
}

bool value_log_choose(struct value_log *log, unsigned share)
{
    PRE(share > 0 && share <= VALUE_LOG_SHARE_MAX);
    if (log->collection.walk.segment != NULL)
        return true;
    unsigned rank = best_rank(log, share);
    if (rank > 0)
        begin_collection(log, CONTAINER_OF(log->ranks[rank].next, struct segment, node), rank);
    else if (log->largest_bytes > log->oversized_bytes)
        begin_collection(log, log->largest, 0);
    return log->collection.walk.segment != NULL;
}

uint64_t value_log_largest_bytes(const struct value_log *log)
{
    return u64_max(log->segment_bytes, log->largest_bytes);
}

void value_log_collect_cancel(struct value_log *log)
{
    log->collection.walk.segment = NULL;
}

uint64_t value_log_collect_bytes(const struct value_log *log)
{
    return log->collection.walk.segment->live_bytes;
}

uint64_t value_log_collect_yield(const struct value_log *log, uint64_t bytes)
{
    return bytes * log->collection.rank / VALUE_LOG_SHARE_MAX;
}

bool value_log_collect_next(struct value_log *log, struct value_log_record *ret_record)
{
    struct collection *collection = &log->collection;
    enum err err = segment_walk_next(log, &collection->walk, ret_record);
    collection->is_at_end = err != ERR_OK && err != ERR_SHORTAGE;
    if (collection->is_at_end && err != ERR_NOT_FOUND)
        collection->has_skipped = true;
    return err == ERR_OK;
}

enum err value_log_collect_read(struct value_log *log, struct value_log_record *record,
                                struct slice *ret_value)
{
    return segment_walk_read(log, &log->collection.walk, record, ret_value);
}

void value_log_collect_skip(struct value_log *log)
{
    log->collection.has_skipped = true;
}

/* The segment goes only if the walk and the count agree that it is empty. If they disagree, it
 * stays until the next start has counted the rows. */
void value_log_collect_done(struct value_log *log, uint64_t copied_bytes)
{
    struct collection *collection = &log->collection;
    struct segment *segment = collection->walk.segment;
    log->collected_bytes += copied_bytes;
    collection->step_offset = collection->walk.offset;
    if (segment == NULL || !collection->is_at_end)
        return;
    collection->walk.segment = NULL;
    if (collection->has_skipped != (segment->live_bytes > 0))
        log->has_wrong_count = true;
    if (!collection->has_skipped)
        segment->is_unverified = false;
    segment->is_kept = true;
    segment_settle(log, segment);
}

void value_log_collect_back(struct value_log *log)
{
    log->collection.walk.offset = log->collection.step_offset;
    log->collection.is_at_end = false;
}
