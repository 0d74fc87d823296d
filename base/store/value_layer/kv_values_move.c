/* Moving values out of the records that hold them whole (D79): those of recent puts, and those of a
 * store from before the upgrade. A move is an ordinary write that changes no value, so it may be
 * lost or left out. A recent value is moved before the next flush, which then drops the whole
 * version of its record: it never reaches an SST file. */
#include <stdlib.h>

#include "base/store/journal_layer/kv_walk.h"
#include "base/store/reclaim/kv_reclaim.h"
#include "base/store/space/kv_headroom.h"
#include "base/store/value_layer/kv_values_internal.h"
#include "base/text.h"

/* With the number of a family: how far it is converted. The value is a state, then the next key. */
#define PROGRESS_KEY KV_VALUES_COUNTS_KEY "converted/"
enum { CONVERTING = 0, CONVERTED = 1 };

enum {
    /* One move, and its sync, per so many bytes or records of puts. */
    MOVE_BYTES = 2 << 20,
    MOVE_RECORDS = 1024,
    SCAN_BYTES_MIN = 512, /* that looking at a record counts as */
    SPARE_RESERVES = 2,   /* conversion leaves so much space to clients */
};

/* ---- one move ---- */

static enum err stage_move(struct kv_values *values, unsigned family, struct slice key,
                           struct slice value, bool is_old)
{
    struct kv_values_parts parts;
    if (!kv_values_divide(values, family, key, value, &parts))
        return ERR_OK;
    if (is_old)
        kv_reclaim_note(values->reclaim, family, key, value.length);
    struct kv_values_key moved = {.family = family, .key = key};
    return kv_values_put_divided(values, &moved, parts, is_old);
}

/* `err` is the result of staging. Returns that of the whole write. */
static enum err commit_move(struct kv_values *values, enum err err, char *ret_text,
                            size_t text_size)
{
    if (err == ERR_OK)
        err = kv_values_sync(values);
    bool is_staged = err == ERR_OK;
    if (is_staged)
        err = kv_journal_commit(values->journal, false, ret_text, text_size);
    else if (ret_text != NULL)
        text_format(ret_text, text_size, "moving values to the value log: %s", err_text(err));
    kv_journal_discard(values->journal);
    kv_reclaim_written(values->reclaim);
    (void)kv_values_finish(values, err, is_staged, false);
    return err;
}

/* Without space or descriptors the values stay where they are. */
static enum err unless_passing(enum err err)
{
    return err == ERR_NO_SPACE || err == ERR_SHORTAGE ? ERR_OK : err;
}

/* ---- recent puts ---- */

static int compare_keys(const void *a, const void *b)
{
    const struct kv_op *left = a;
    const struct kv_op *right = b;
    if (left->family != right->family)
        return left->family < right->family ? -1 : 1;
    return slice_compare(left->key, right->key);
}

/* Each record is read again: it may have been replaced or deleted since. */
static enum err stage_unmoved(struct kv_values *values, struct kv_batch *keys)
{
    enum err err = ERR_OK;
    qsort(keys->ops, keys->count, sizeof *keys->ops, compare_keys);
    for (size_t i = 0; i < keys->count && err == ERR_OK; i++) {
        const struct kv_op *op = &keys->ops[i];
        struct buf *row = NULL;
        if (i == 0 || compare_keys(op - 1, op) != 0)
            (void)kv_journal_get(values->journal, NULL, op->family, op->key, &row);
        if (row != NULL)
            err = stage_move(values, op->family, op->key, buf_slice(row), false);
        buf_unref(row);
    }
    return err;
}

enum err kv_values_move(struct kv_values *values, bool is_flush_next, uint64_t *appended,
                        char *ret_text, size_t text_size)
{
    if (is_flush_next)
        kv_values_measure(values);
    struct kv_batch *keys = values->unmoved;
    if (keys == NULL ||
        !(is_flush_next || values->unmoved_bytes >= MOVE_BYTES || keys->count >= MOVE_RECORDS))
        return ERR_OK;
    enum err err = ERR_OK;
    uint64_t live_bytes = value_log_live_bytes(values->log);
    if (!values->is_frozen && kv_values_claim(values, values->unmoved_bytes))
        err = commit_move(values, stage_unmoved(values, keys), ret_text, text_size);
    if (value_log_live_bytes(values->log) > live_bytes)
        *appended += value_log_live_bytes(values->log) - live_bytes;
    kv_batch_free(keys);
    values->unmoved = NULL;
    values->unmoved_bytes = 0;
    return unless_passing(err);
}

/* ---- the records of an older release ---- */

/* The old copies stay until a compaction drops them, so converting takes space at first. */
static bool has_spare_space(struct kv_values *values, uint64_t bytes)
{
    return kv_values_share(values) <= KV_RECLAIM_SHARE_DEFAULT &&
           kv_reclaim_share(values->reclaim) <= KV_RECLAIM_SHARE_DEFAULT &&
           kv_headroom_usable_bytes(values->headroom) / SPARE_RESERVES >
               kv_headroom_reserve_bytes(values->headroom) + bytes &&
           kv_values_claim(values, bytes);
}

/* Stages the moves of the records from `from` on, and the progress with them. *ret_unreadable: the
 * scan has failed, and nothing may be committed. */
static enum err stage_conversion(struct kv_values *values, struct slice progress_key,
                                 struct slice from, uint64_t bytes_max, bool *ret_unreadable)
{
    struct kv_walk walk;
    struct slice key;
    struct slice row;
    enum err err = ERR_OK;
    kv_walk_open(&walk, values->journal, values->converting, from, slice_of(NULL, 0));
    bool has_row = kv_walk_next(&walk, &key, &row);
    for (uint64_t bytes = 0; has_row && err == ERR_OK && bytes <= bytes_max;) {
        err = stage_move(values, values->converting, key, row, true);
        bytes += SCAN_BYTES_MIN + row.length;
        has_row = kv_walk_next(&walk, &key, &row);
    }
    const uint8_t state = has_row ? CONVERTING : CONVERTED;
    const struct slice progress[] = {slice_of(&state, 1), has_row ? key : slice_of(&state, 0)};
    kv_rocksdb_batch_put_parts(values->batch, values->counts.family, progress_key, progress, 2);
    *ret_unreadable = kv_walk_close(&walk, ERR_IO, NULL, 0) != ERR_OK;
    return err;
}

/* A family that cannot be read waits for the next start, which follows the repair of its files. */
static enum err convert_from(struct kv_values *values, struct slice progress_key, struct slice from,
                             uint64_t bytes_max, char *ret_text, size_t text_size)
{
    bool is_unreadable = false;
    enum err err = stage_conversion(values, progress_key, from, bytes_max, &is_unreadable);
    if (err != ERR_OK || !is_unreadable)
        return commit_move(values, err, ret_text, text_size);
    (void)commit_move(values, ERR_CORRUPT, NULL, 0);
    values->converting++;
    return ERR_OK;
}

enum err kv_values_convert(struct kv_values *values, uint64_t bytes_max, bool *ret_more,
                           char *ret_text, size_t text_size)
{
    *ret_more = false;
    while (values->converting < KV_FAMILIES_MAX && values->head_bytes[values->converting] == NULL)
        values->converting++;
    if (values->converting == KV_FAMILIES_MAX || !values->counts.is_on || values->is_frozen)
        return ERR_OK;
    char name[sizeof PROGRESS_KEY + 8];
    struct slice key =
        slice_of_text(text_format(name, sizeof name, PROGRESS_KEY "%u", values->converting));
    struct buf *stored = NULL;
    enum err err = ERR_OK;
    bool is_readable =
        kv_journal_get(values->journal, NULL, values->counts.family, key, &stored) == ERR_OK;
    struct slice progress = buf_slice(stored);
    if (!is_readable || (progress.length > 0 && progress.data[0] == CONVERTED)) {
        values->converting++;
        *ret_more = true;
    } else if (has_spare_space(values, bytes_max)) {
        struct slice from =
            progress.length > 0 ? slice_of(progress.data + 1, progress.length - 1) : progress;
        err = convert_from(values, key, from, bytes_max, ret_text, text_size);
        *ret_more = err == ERR_OK;
    }
    buf_unref(stored);
    return unless_passing(err);
}
