/* The write path: the order in which the layers see a group of batches. */
#include <time.h>

#include "base/contract.h"
#include "base/store/journal_layer/kv_journal.h"
#include "base/store/kv_ranges.h"
#include "base/store/kv_store_internal.h"
#include "base/store/reclaim/kv_reclaim.h"
#include "base/store/space/kv_headroom.h"
#include "base/store/space/kv_space.h"
#include "base/store/space/kv_values_disk.h"
#include "base/store/value_layer/kv_values.h"
#include "base/system/clock.h"
#include "base/text.h"

enum { SHORTAGE_RETRY_NS = 20000000, SHORTAGE_US_MAX = 60000000 };

static enum err stage_op(struct kv_store *store, const struct kv_group *group,
                         const struct kv_op *op)
{
    PRE(op->family < store->family_count);
    bool is_in_memory = kv_journal_keeps(store->journal, op->family);
    if (!is_in_memory)
        kv_reclaim_note_op(store->reclaim, op);
    if (kv_values_has(store->values, op->family))
        return kv_values_stage(store->values, op);
    if (kv_values_writes_divided(store->values, op->family))
        return kv_values_stage_divided(store->values, op);
    if (op->kind == KV_OP_DELETE_RANGE && !is_in_memory)
        return kv_ranges_delete(store, group, op);
    kv_journal_stage(store->journal, op);
    return ERR_OK;
}

struct write {
    const struct kv_batch *const *batches;
    size_t count;
    bool sync;
    kv_store_grow_fn *grow; /* NULL: no more batches come */
    void *context;
};

static uint64_t bytes_of(const struct write *write)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < write->count; i++)
        bytes += write->batches[i]->bytes;
    return bytes;
}

static enum err stage_all(struct kv_store *store, struct write *write)
{
    enum err err = ERR_OK;
    struct kv_group group = {.batches = write->batches};
    for (group.batch = 0; group.batch < write->count && err == ERR_OK; group.batch++) {
        const struct kv_batch *batch = write->batches[group.batch];
        for (group.op = 0; group.op < batch->count && err == ERR_OK; group.op++)
            err = stage_op(store, &group, &batch->ops[group.op]);
        if (err == ERR_OK && write->grow != NULL && group.batch + 1 == write->count)
            write->count = write->grow(write->context);
    }
    if (err == ERR_OK && store->values != NULL)
        err = kv_values_sync(store->values);
    return err;
}

/* Forgets what was staged before an error. */
static void discard(struct kv_store *store, enum err err)
{
    kv_journal_discard(store->journal);
    if (store->values != NULL)
        (void)kv_values_finish(store->values, err, false, false);
}

static bool release_ballast(struct kv_store *store, uint64_t bytes)
{
    struct kv_values_disk *disk = kv_values_own_disk(store->values);
    return disk != NULL ? kv_values_disk_release(disk, bytes)
                        : kv_headroom_release(store->headroom, bytes);
}

/* Without a descriptor nothing was applied yet, and the burst of connections that took them all
 * will end: the writes wait for it, as for a slow disk. Nor was anything applied if large values
 * found the disk full: they were accepted before that was known, and get space from the ballast. */
static enum err stage_with_retries(struct kv_store *store, struct write *write)
{
    const struct timespec period = {.tv_nsec = SHORTAGE_RETRY_NS};
    uint64_t end_us = clock_monotonic_us() + SHORTAGE_US_MAX;
    for (;;) {
        enum err err = stage_all(store, write);
        if (err == ERR_OK)
            return ERR_OK;
        bool may_pass = err == ERR_NO_SPACE ? release_ballast(store, bytes_of(write))
                                            : err == ERR_SHORTAGE && clock_monotonic_us() < end_us;
        discard(store, err);
        if (!may_pass)
            return err;
        (void)nanosleep(&period, NULL);
    }
}

static void admit(struct kv_store *store, uint64_t bytes)
{
    if (kv_headroom_admit(store->headroom, bytes))
        kv_reclaim_yield(store->reclaim);
}

static enum err write_group(struct kv_store *store, struct write *write, char *ret_text,
                            size_t text_size)
{
    bool sync = write->sync;
    uint64_t first_bytes = bytes_of(write);
    admit(store, first_bytes);
    enum err err = stage_with_retries(store, write);
    if (err != ERR_OK) {
        if (ret_text != NULL)
            text_format(ret_text, text_size, "large values: %s", err_text(err));
        return err;
    }
    err = kv_journal_commit(store->journal, sync, ret_text, text_size);
    kv_reclaim_written(store->reclaim);
    uint64_t appended =
        store->values == NULL ? 0 : kv_values_finish(store->values, err, true, sync);
    if (err == ERR_OK && store->values != NULL)
        err = kv_values_move(store->values, kv_journal_is_checkpoint_due(store->journal), &appended,
                             ret_text, text_size);
    if (err == ERR_OK)
        err = kv_journal_checkpoint_if_due(store->journal, ret_text, text_size);
    if (err == ERR_OK && store->values != NULL)
        err = kv_values_collect_after(store->values, appended, ret_text, text_size);
    kv_space_changed(false);
    if (err == ERR_OK && bytes_of(write) > first_bytes)
        admit(store, bytes_of(write) - first_bytes);
    return err;
}

static enum err write_locked(struct kv_store *store, struct write write, char *ret_text,
                             size_t text_size)
{
    (void)pthread_mutex_lock(&store->writing);
    enum err err = write_group(store, &write, ret_text, text_size);
    (void)pthread_mutex_unlock(&store->writing);
    return err;
}

enum err kv_store_write_many(struct kv_store *store, const struct kv_batch *const *batches,
                             size_t count, bool sync, char *ret_text, size_t text_size)
{
    const struct write write = {.batches = batches, .count = count, .sync = sync};
    return write_locked(store, write, ret_text, text_size);
}

enum err kv_store_write_growing(struct kv_store *store, const struct kv_batch *const *batches,
                                size_t count, kv_store_grow_fn *grow, void *context, char *ret_text,
                                size_t text_size)
{
    const struct write write = {
        .batches = batches, .count = count, .sync = true, .grow = grow, .context = context};
    return write_locked(store, write, ret_text, text_size);
}

enum err kv_store_write(struct kv_store *store, const struct kv_batch *batch, bool sync,
                        char *ret_text, size_t text_size)
{
    return kv_store_write_many(store, &batch, 1, sync, ret_text, text_size);
}
