/* What the files of base/store/kv_journal* share; nobody else includes it.
 *
 * The body of a record: operations on rows that live in memory, then a batch of RocksDB.
 *
 *   count u32, then each: kind u8, family u8, lengths of key, value and payload u32, their bytes
 *   length of the batch u64, count u32 of payloads that lie elsewhere, then each: where in the
 *   batch u64, length u32, where in the segment u64
 *   the batch as RocksDB has it, without those payloads
 *
 * So the value of an update is written once: its pending row has it, and the row of the object
 * that follows says where. */
#ifndef CATENA_BASE_STORE_KV_JOURNAL_H
#define CATENA_BASE_STORE_KV_JOURNAL_H

#include <pthread.h>

#include "base/store/journal/journal.h"
#include "base/store/kv_store_internal.h"
#include "base/store/memtable/kv_held.h"
#include "base/text.h"

/* ---- bodies (kv_journal_body.c) ---- */

/* A payload that store->batch has and that lies in the segment already. */
struct kv_journal_copy {
    uint64_t at; /* in the batch */
    uint32_t length;
    uint64_t place;
};

struct kv_journal_body {
    uint8_t *bytes; /* reused */
    size_t length;
    size_t capacity;
};

void kv_journal_body_begin(struct kv_journal_body *body, size_t operations);
/* Returns where in the body the payload lies. */
uint64_t kv_journal_body_add(struct kv_journal_body *body, enum kv_op_kind kind, unsigned family,
                             struct slice key, struct slice value, struct slice payload);
void kv_journal_body_end(struct kv_journal_body *body, struct slice batch,
                         const struct kv_journal_copy *copies, size_t count);

struct kv_journal_op {
    enum kv_op_kind kind;
    unsigned family;
    struct slice key;
    struct slice value; /* KV_OP_DELETE_RANGE: the end */
    struct slice payload;
};

struct kv_journal_reader {
    struct slice rest;
    struct slice segment;
    uint32_t operations; /* that are left */
    bool is_broken;
};

struct kv_journal_reader kv_journal_reader_of(struct slice body, struct slice segment);
bool kv_journal_reader_next(struct kv_journal_reader *reader, struct kv_journal_op *ret_op);
/* After the last operation: the batch, in a buffer of the caller's. ERR_CORRUPT. */
enum err kv_journal_reader_batch(struct kv_journal_reader *reader, struct buf **ret_batch);

/* One operation of a batch of RocksDB's after the other; *at begins at 0. False: the end, or with
 * *ret_is_broken something else. The family is RocksDB's number. */
bool kv_journal_batch_next(struct slice batch, size_t *at, struct kv_journal_op *ret_op,
                           bool *ret_is_broken);

/* ---- the journal of a store ---- */

struct kv_journal {
    struct journal *log; /* NULL: the store is only read */
    /* Held while something is written. Taken before `mutex`. */
    pthread_mutex_t writing;
    unsigned small_buffers; /* families whose buffers are still those from before the journal */
    bool is_flushing;       /* tables are being written, or have failed to be */
    uint64_t table_bytes;   /* about what RocksDB has in memory since the segment began */
    uint64_t turn_at;       /* with so much written the next segment begins */
    uint64_t needed;        /* the oldest segment with rows that no table has */
    struct kv_journal_body body;
    struct kv_journal_op *ops; /* of the batch that is applied; reused, as is `passed` */
    size_t op_capacity;
    rocksdb_writebatch_t *passed; /* what RocksDB gets of it */

    pthread_mutex_t mutex; /* of the rows, and that they are as new as RocksDB's */
    struct kv_rows *rows;  /* of short life; in a store that is only read, all that tables lack */
    struct kv_held *held;

    /* As of kv_store_journal, for threads that never wait for the disk. */
    struct {
        atomic_uint_fast64_t segments;
        atomic_uint_fast64_t written_bytes;
        uint64_t replayed_bytes;
        uint64_t replay_us;
    } figures;

    /* The group that is being filled. */
    const struct kv_op **added;
    size_t added_count;
    size_t added_capacity;
    struct kv_journal_copy *copies;
    size_t copy_count;
    size_t copy_capacity;
    int *news; /* which operations of store->batch put a new key, counted from 0 */
    size_t new_count;
    size_t new_capacity;
};

struct kv_journal *kv_journal_new(void);
void kv_journal_free(struct kv_journal *journal); /* NULL is allowed */
/* What a segment should hold. */
uint64_t kv_journal_segment_bytes(const struct kv_store *store);
/* A new segment that begins with the rows in memory; see journal_begin. */
enum err kv_journal_begin_segment(struct kv_store *store, struct kv_journal *journal,
                                  uint64_t oldest);
/* RocksDB writes out all that it has. */
enum err kv_journal_flush(struct kv_store *store, bool wait, char *ret_text, size_t text_size);
const char *kv_journal_directory(const struct kv_store *store, struct text *path);

/* ---- rows that are held back from RocksDB (kv_journal_held.c); all with `writing` ---- */

/* RocksDB's number of the family becomes ours. False: there is no such family. */
bool kv_journal_find_family(const struct kv_store *store, struct kv_journal_op *op);
/* With the mutex. Each operation of a batch of RocksDB's goes there, or is held back. The first
 * new_count of journal->news are of this batch. */
enum err kv_journal_apply(struct kv_store *store, struct slice batch, size_t new_count,
                          char *ret_text, size_t text_size);
bool kv_journal_holds_much(const struct kv_journal *journal);
/* RocksDB gets all that was held back. It must before it writes the tables that make a segment
 * needless: else those rows would be in neither. */
enum err kv_journal_hand_over(struct kv_store *store, char *ret_text, size_t text_size);

#endif
