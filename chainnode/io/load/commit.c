#include "chainnode/io/load/commit.h"

#include "base/generic/u64.h"
#include "base/store/kv_read_ahead.h"
#include "base/store/kv_store.h"
#include "base/store/store_writer.h"
#include "base/system/clock.h"
#include "chainnode/io/families.h"
#include "chainnode/io/node.h"
#include "chainnode/io/settings.h"

/* Shares of the disk wait. A commit takes further chunks for at most the first. It waits for each
 * at most the second, which is about the time that the disk needs for the one before. */
enum { OPEN_SHARE = 4, GAP_SHARE = 32 };

static uint64_t chunk_bytes_of(const struct kv_batch *const *batches, size_t count)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < count; i++)
        for (const struct kv_op *op = batches[i]->ops; op < batches[i]->ops + batches[i]->count;
             op++)
            if (op->family == CN_FAMILY_CHUNKS)
                bytes += buf_slice(op->payload).length;
    return bytes;
}

struct commit {
    struct node *node;
    const struct kv_batch *const *batches;
    size_t count;
    uint64_t begun_us;
    uint64_t chunks_us;   /* when chunks were last added */
    uint64_t chunk_bytes; /* of all its batches */
};

/* Keeps a commit on a slow disk open while chunks arrive (D226). */
static size_t grow_commit(void *context)
{
    struct commit *commit = context;
    uint64_t wait_us = atomic_load(&commit->node->disk_wait_us);
    uint64_t now_us = clock_monotonic_us();
    if (wait_us <= CN_SLOW_DISK_US || commit->chunk_bytes < FAMILIES_EXTERNAL_BYTES_MIN ||
        now_us >= commit->begun_us + (wait_us / OPEN_SHARE))
        return commit->count;
    uint64_t until_us = commit->chunks_us + (wait_us / GAP_SHARE);
    size_t count = store_writer_grow(commit->node->writer, u64_excess(until_us, now_us));
    uint64_t bytes = chunk_bytes_of(commit->batches + commit->count, count - commit->count);
    if (bytes > 0)
        commit->chunks_us = clock_monotonic_us();
    commit->chunk_bytes += bytes;
    atomic_fetch_sub(&commit->node->batches_waiting, count - commit->count);
    commit->count = count;
    return count;
}

enum err commit_write(struct node *node, struct commit_cost *cost,
                      const struct kv_batch *const *batches, size_t count, char *ret_text,
                      size_t text_size)
{
    struct commit commit = {.node = node, .batches = batches, .count = count};
    commit.chunk_bytes = chunk_bytes_of(batches, count);
    commit.begun_us = commit.chunks_us = clock_monotonic_us();
    enum err err = kv_store_write_growing(node->store, batches, count, grow_commit, &commit,
                                          ret_text, text_size);
    if (err != ERR_OK)
        return err;
    if (commit.chunk_bytes >= FAMILIES_EXTERNAL_BYTES_MIN) {
        commit_cost_note(cost, commit.chunk_bytes, clock_monotonic_us() - commit.begun_us);
        atomic_store(&node->disk_wait_us, commit_cost_wait_us(cost, node->settings->pending_bytes));
    }
    kv_read_ahead_wanted(node->store, batches, commit.count);
    return ERR_OK;
}
