/* The state of the journal layer. Only for this folder. */
#ifndef CATENA_BASE_STORE_KV_JOURNAL_INTERNAL_H
#define CATENA_BASE_STORE_KV_JOURNAL_INTERNAL_H

#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>

#include "base/store/journal/journal.h"
#include "base/store/journal_layer/kv_journal.h"
#include "base/store/journal_layer/kv_journal_body.h"
#include "base/store/memtable/kv_held.h"
#include "base/store/memtable/kv_recent.h"
#include "base/text.h"

struct kv_journal {
    /* These do not change after the opening. */
    struct kv_rocksdb *db;
    struct kv_headroom *headroom;
    struct kv_journal_options options;
    bool is_read_only;
    bool is_on_disk;          /* the store had a journal when it was opened */
    struct kv_recent *recent; /* NULL: no family is read soon */
    /* Exists with `recent`, for long records. Most of them are replaced by short ones when their
     * values are moved (D79), and would only push those out of `recent`. */
    struct kv_recent *recent_long;

    /* Set once, when all that follows is ready. Before that, only the writing thread uses it. */
    atomic_bool is_active;
    atomic_uint guards; /* every write is synced as long as there are some */

    /* Held while something is written, and protects this block. Taken before `mutex`. */
    pthread_mutex_t writing;
    struct journal *log; /* NULL in a read-only store */
    unsigned
        small_buffers;    /* so many families, counted from the first, still flush by themselves */
    bool is_flushing;     /* a flush may be running, or has failed */
    uint64_t table_bytes; /* about what RocksDB has got since the segment began */
    uint64_t checkpoint_at; /* a checkpoint is due when the log has written so many bytes */
    uint64_t needed;        /* the oldest segment with records that no SST file has */
    struct kv_journal_body body;
    struct kv_bases *bases;
    struct kv_rocksdb_op *ops; /* of the batch that is being applied; reused, as is `passed` */
    uint32_t op_capacity;
    struct kv_rocksdb_batch passed; /* the part of that batch that RocksDB gets */

    /* Protects the records in memory, and keeps them as new as RocksDB's. */
    pthread_mutex_t mutex;
    struct kv_rows *rows; /* short-lived records; in a read-only store, all that SST files lack */
    struct kv_held *held;

    /* As kv_journal_stats. */
    struct {
        atomic_uint_fast64_t segments;
        atomic_uint_fast64_t written_bytes;
        uint64_t replayed_bytes;
        uint64_t replay_us;
    } stats;

    /* What is staged; the writing thread's. */
    struct kv_rocksdb_batch batch;
    const struct kv_op **added; /* the operations on short-lived families */
    size_t added_count;
    uint32_t added_capacity;
    struct kv_journal_copy *copies; /* the payloads in `batch` that the segment has already */
    size_t copy_count;
    uint32_t copy_capacity;
    size_t *news; /* which operations of `batch` put a new key, counted from 0 */
    size_t new_count;
    uint32_t new_capacity;
};

/* Cheaper than kv_journal_is_active, for the paths of every read and write. */
static inline bool is_active(const struct kv_journal *journal)
{
    return atomic_load_explicit(&journal->is_active, memory_order_acquire);
}

static inline bool has_policy(const struct kv_journal *journal, unsigned family,
                              enum kv_journal_policy policy)
{
    return journal->options.policies[family] == policy;
}

static inline const char *journal_directory(const struct kv_journal *journal, char path[PATH_MAX])
{
    return text_format(path, PATH_MAX, "%s/journal", kv_rocksdb_directory(journal->db));
}

/* Returns `err`. If that is an error, ret_text gets what has failed and why. */
static inline enum err explain(enum err err, const char *what, char *ret_text, size_t text_size)
{
    if (err != ERR_OK && ret_text != NULL)
        text_format(ret_text, text_size, "the WAL %s: %s", what, err_text(err));
    return err;
}

/* With `writing`, after the log has changed. */
static inline void publish_stats(struct kv_journal *journal)
{
    atomic_store_explicit(&journal->stats.segments, journal_segments(journal->log),
                          memory_order_relaxed);
    atomic_store_explicit(&journal->stats.written_bytes, journal_written_bytes(journal->log),
                          memory_order_relaxed);
}

/* ---- records in memory (kv_journal_read.c) ---- */

/* Some or all of the family's records may be in memory. */
bool kv_journal_may_have(const struct kv_journal *journal, unsigned family);
/* The records of [from, to) that are in memory; NULL: the family has none there. If RocksDB has
 * others that can change, *ret_snapshot gets them as of the same moment. Both are the caller's. */
struct kv_rows_list *kv_journal_list(struct kv_journal *journal, unsigned family, struct slice from,
                                     struct slice to, struct kv_rocksdb_snapshot *ret_snapshot);

/* ---- records that are held back from RocksDB (kv_journal_held.c); all with `writing` ---- */

/* With the mutex. Each operation of an encoded batch goes to RocksDB, or is held back. The first
 * new_count of journal->news are of this batch. */
enum err kv_journal_apply(struct kv_journal *journal, struct slice batch, size_t new_count,
                          char *ret_text, size_t text_size);
bool kv_journal_holds_much(const struct kv_journal *journal);
/* RocksDB gets all that was held back. It must before the flush that makes a segment needless, or
 * those records would be in neither. */
enum err kv_journal_hand_over(struct kv_journal *journal, char *ret_text, size_t text_size);

/* ---- replaying (kv_journal_replay.c) ---- */

/* Applies the journal in `directory`: to RocksDB and to memory, in a read-only store only to
 * memory. Errors as journal_settle and journal_read. */
enum err kv_journal_replay(struct kv_journal *journal, const char *directory,
                           struct journal_end *ret_end, char *ret_text, size_t text_size);

/* ---- segments (kv_journal_checkpoint.c) ---- */

/* What a segment should hold. */
uint64_t kv_journal_segment_bytes(const struct kv_journal *journal);
/* Begins a new segment with the records in memory, and copies the vital ones (kv_vital.h). Errors
 * as journal_begin, or ERR_CORRUPT and ERR_IO from reading those: then nothing has changed. */
enum err kv_journal_begin_segment(struct kv_journal *journal, uint64_t oldest);

#endif
