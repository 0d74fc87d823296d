/* The store interface that cores are given: ordered families of byte keys, atomic batches.
 *
 * A core *reads* synchronously through `struct kv` (metadata only: bulk payload never passes
 * through a core) and *writes* by filling a `struct kv_batch` that it emits as an effect. The
 * driver applies batches in the order they were emitted, each atomically, and reports each as done
 * exactly once and in order. After a crash the surviving state is some prefix of the emitted
 * batches that includes every batch up to the last one reported done with `sync`.
 *
 * A read has three outcomes (R132). It answers. Or it returns ERR_CORRUPT: these records cannot be
 * read, and the caller decides what that means. Or it *fails*, which says nothing about any record:
 * that is also noted in `failure`, whose owner drops whatever was concluded meanwhile. So callers
 * use the functions below, never the operations that read, and never discard a result.
 *
 * Reads see a prefix of the emitted batches: at least those reported done, perhaps more. Two
 * implementations: RocksDB (base/store/kv_store.h) and memory (tests/lib/kv_memory.h);
 * both pass tests/lib/kv_conformance. */
#ifndef CATENA_BASE_KV_H
#define CATENA_BASE_KV_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"

enum { KV_FAMILIES_MAX = 16 };

struct kv_iterator;

/* A store may keep the end of a value, or all of it, outside of its record, where reading it costs
 * a disk access. The bytes in the record are the value's *head*, the others its *rest*. Two stores
 * may divide the same value differently. */
struct kv_rest {
    size_t bytes;      /* 0: the head is the whole value */
    uint64_t checksum; /* if there is a rest: checksum_bytes of the whole value, as it was put */
};

/* How many leading bytes of a value of `length` bytes must stay in its record. `start` is the
 * beginning of the value: at least the part before the payload of its put. */
typedef size_t kv_head_bytes_fn(struct slice key, struct slice start, size_t length);

/* A walk over the keys of all values in a store's value log, in no order, and whether a record
 * still points to them or not. Set the first two fields, and free `segments` with mem_free. */
struct kv_log_walk {
    void (*visit)(void *context, unsigned family, struct slice key);
    void *context;
    bool has_begun;
    uint64_t *segments; /* those that are left; the current one is last */
    size_t count;
    uint64_t offset;
};

struct kv_ops {
    /* ERR_OK and one reference in *ret_value (NULL there = absent); ERR_CORRUPT; ERR_NOT_READY
     * from a store that must not wait; any other error is a failure. */
    enum err (*get)(void *context, unsigned family, struct slice key, struct buf **ret_value);
    /* An iterator over [from, to) of a family, at a consistent snapshot. Empty `to` = no end. */
    struct kv_iterator *(*iterate)(void *context, unsigned family, struct slice from,
                                   struct slice to);
    /* False at the end (or on an error: see iterator_err). Slices valid until the next call. */
    bool (*iterator_next)(struct kv_iterator *iterator, struct slice *ret_key,
                          struct slice *ret_value);
    /* Continue at the first key >= key (still below `to`): for skipping ahead. */
    void (*iterator_seek)(struct kv_iterator *iterator, struct slice key);
    enum err (*iterator_err)(struct kv_iterator *iterator);
    /* NULL: the store has no such rows. See kv_iterator_pass_damaged. */
    bool (*iterator_pass_damaged)(struct kv_iterator *iterator, struct slice *ret_key);
    void (*iterator_free)(struct kv_iterator *iterator);
    /* As iterate; what the walk says of values means nothing, and they are not read. NULL: iterate
     * is as good. */
    struct kv_iterator *(*iterate_keys)(void *context, unsigned family, struct slice from,
                                        struct slice to);
    /* After iterator_err was ERR_CORRUPT: a number that identifies the corrupt block at which the
     * walk failed. NULL: the store cannot tell its corrupt blocks apart. */
    uint64_t (*iterator_corrupt_block)(struct kv_iterator *iterator);
    /* As get and iterate, with heads in place of values. All three are NULL in a store whose
     * records hold whole values. */
    enum err (*get_head)(void *context, unsigned family, struct slice key, struct buf **ret_head,
                         struct kv_rest *ret_rest);
    struct kv_iterator *(*iterate_heads)(void *context, unsigned family, struct slice from,
                                         struct slice to);
    /* What the last iterator_next has left out; nothing if the iterator reads whole values. */
    struct kv_rest (*iterator_rest)(struct kv_iterator *iterator);
    /* Whether [from, to) has a record, by a seek backwards from `to`, which is not empty. So it
     * does not depend on how far a walk comes. Reads no value. Errors as iterator_err. NULL in a
     * store that must not wait, and in others that serve only the reads of clients. */
    enum err (*has_last)(void *context, unsigned family, struct slice from, struct slice to,
                         bool *ret_has);
    /* Visits the next few keys, and waits for the disk. False: the walk is at its end. It leaves
     * out what it cannot read. NULL: the store has no value log. */
    bool (*walk_log)(void *context, struct kv_log_walk *walk);
};

struct kv {
    const struct kv_ops *ops;
    void *context;
    enum err *failure; /* if not NULL, the first read below that fails stores its error there */
};

/* For the functions below. Returns the error that their callers see. */
enum err kv_note_failure(const struct kv *kv, enum err err);

static inline enum err kv_note_err(const struct kv *kv, enum err err)
{
    return err == ERR_OK ? ERR_OK : kv_note_failure(kv, err);
}

static inline enum err kv_iterator_err(const struct kv *kv, struct kv_iterator *iterator)
{
    return kv_note_err(kv, kv->ops->iterator_err(iterator));
}

/* False at the end, and after an error: kv_iterator_err tells which. */
static inline bool kv_iterator_next(const struct kv *kv, struct kv_iterator *iterator,
                                    struct slice *ret_key, struct slice *ret_value)
{
    if (kv->ops->iterator_next(iterator, ret_key, ret_value))
        return true;
    if (kv->failure != NULL)
        (void)kv_iterator_err(kv, iterator);
    return false;
}

/* *ret_value is NULL when the key is not there, and after an error. */
static inline enum err kv_get(const struct kv *kv, unsigned family, struct slice key,
                              struct buf **ret_value)
{
    *ret_value = NULL;
    return kv_note_err(kv, kv->ops->get(kv->context, family, key, ret_value));
}

static inline struct kv_iterator *kv_iterate(const struct kv *kv, unsigned family,
                                             struct slice from, struct slice to)
{
    return kv->ops->iterate(kv->context, family, from, to);
}

static inline struct kv_iterator *kv_iterate_keys(const struct kv *kv, unsigned family,
                                                  struct slice from, struct slice to)
{
    return kv->ops->iterate_keys != NULL ? kv->ops->iterate_keys(kv->context, family, from, to)
                                         : kv_iterate(kv, family, from, to);
}

/* As kv_get, but reads only the record. So it does not notice a corrupt rest. */
static inline enum err kv_get_head(const struct kv *kv, unsigned family, struct slice key,
                                   struct buf **ret_head, struct kv_rest *ret_rest)
{
    *ret_head = NULL;
    *ret_rest = (struct kv_rest){0};
    return kv->ops->get_head != NULL
               ? kv_note_err(kv, kv->ops->get_head(kv->context, family, key, ret_head, ret_rest))
               : kv_get(kv, family, key, ret_head);
}

static inline struct kv_iterator *kv_iterate_heads(const struct kv *kv, unsigned family,
                                                   struct slice from, struct slice to)
{
    return kv->ops->iterate_heads != NULL ? kv->ops->iterate_heads(kv->context, family, from, to)
                                          : kv_iterate(kv, family, from, to);
}

static inline struct kv_rest kv_iterator_rest(const struct kv *kv, struct kv_iterator *iterator)
{
    return kv->ops->iterator_rest != NULL ? kv->ops->iterator_rest(iterator) : (struct kv_rest){0};
}

/* After iterator_next was false: true, and its key, if the walk stopped at a row that is there and
 * whose value alone cannot be read (bit rot in a file of values). The row is passed: iterator_next
 * goes on behind it. Who does not ask stays in front of it, with ERR_CORRUPT of iterator_err. */
static inline bool kv_iterator_pass_damaged(const struct kv *kv, struct kv_iterator *iterator,
                                            struct slice *ret_key)
{
    return kv->ops->iterator_pass_damaged != NULL &&
           kv->ops->iterator_pass_damaged(iterator, ret_key);
}

/* One walk over the rows [from, to) of a family, all of them or up to the first error:
 *
 *     struct kv_scan rows = kv_scan_begin(kv, family, from, to);
 *     while (kv_scan_next(&rows))
 *         ... rows.key, rows.value; rows.err = ERR_CORRUPT ends it ...
 *     return kv_scan_end(&rows);
 */
struct kv_scan {
    const struct kv *kv;
    struct kv_iterator *iterator;
    struct slice key; /* valid until the next call */
    struct slice value;
    enum err err;
};

struct kv_scan kv_scan_begin(const struct kv *kv, unsigned family, struct slice from,
                             struct slice to);
/* A scan that reads only records: its `value` is the head. */
struct kv_scan kv_scan_heads(const struct kv *kv, unsigned family, struct slice from,
                             struct slice to);
bool kv_scan_next(struct kv_scan *scan);
/* The length and the checksum_bytes of the current record's whole value, in either kind of scan. */
size_t kv_scan_length(const struct kv_scan *scan);
uint64_t kv_scan_checksum(const struct kv_scan *scan);
/* The next row is the first with a key >= that one. */
void kv_scan_seek(struct kv_scan *scan, struct slice key);
/* What the caller found, else what the store says: rows may be missing because of an error. */
enum err kv_scan_end(struct kv_scan *scan);
/* Instead of kv_scan_end, for a caller to whom it does not matter if corruption hid records. */
void kv_scan_abandon(struct kv_scan *scan);

/* A range is deleted with the rest of its batch, as one. Only where a store keeps large values
 * outside of its rows, and the range has more rows than this, some of them may be gone before: a
 * crash then finds the batches before this one, less those rows. So who deletes such a range does
 * it again after a restart, by an order that the same batch removes (purges, aborted uploads). */
enum { KV_RANGE_ROWS_MAX = 16384 };

enum kv_op_kind {
    KV_OP_PUT,
    KV_OP_DELETE,
    KV_OP_SINGLE_DELETE, /* cheaper; only in a family without KV_OP_DELETE whose keys are never put
                            while they are there */
    KV_OP_DELETE_RANGE,  /* [key, value): the end key travels as the value */
};

struct kv_op {
    enum kv_op_kind kind;
    unsigned family;
    struct slice key;    /* points into the batch's arena */
    struct slice value;  /* points into the batch's arena: the first part of the value */
    struct buf *payload; /* owned reference or NULL: the second part of the value, not copied */
    bool is_new;         /* of a put: see kv_batch_put_new */
    bool is_growing;     /* of a put: see kv_batch_note_growing */
    bool is_cold;        /* for drivers: nobody is expected to read the value here soon */
    bool is_long_lived;  /* for drivers: keep the value apart from those that may die young */
    uint8_t heir_family; /* these two: see kv_batch_name_heir */
    uint16_t heir_key_length;
    const uint8_t *heir_key; /* points into the batch's arena; NULL: the put has no heir */
};

struct kv_wanted {
    unsigned family;
    struct slice key; /* points into the batch's arena */
    bool is_head_enough;
};

/* Filled by one core, handed over, read by one driver, freed by the driver. */
struct kv_batch {
    struct kv_op *ops;
    size_t count;
    size_t capacity;
    size_t bytes; /* keys, values and payloads */
    struct kv_arena *arena;
    struct kv_wanted *wanted; /* see kv_batch_want_value */
    size_t wanted_count;
};

struct kv_batch *kv_batch_new(void);
void kv_batch_free(struct kv_batch *batch);
/* Key and value are copied; payload (may be NULL) is referenced and follows the value. */
void kv_batch_put(struct kv_batch *batch, unsigned family, struct slice key, struct slice value,
                  struct buf *payload);
/* For who knows that the key has no row: if it is deleted soon, a store need write neither. Where
 * it has one after all, that may be there again after the deletion. */
void kv_batch_put_new(struct kv_batch *batch, unsigned family, struct slice key,
                      struct slice value);
/* A hint about the put that was added last: its record will be deleted, and the same batch will
 * then put the same payload under this key. A store may use that to write the payload only once. */
void kv_batch_name_heir(struct kv_batch *batch, unsigned family, struct slice key);
/* A hint about the put that was added last: its payload probably begins like that of a recent put
 * with this hint. A store may log only the bytes that differ, in a format of feature level 10. */
void kv_batch_note_growing(struct kv_batch *batch);
/* A hint: the key's value will be read once this batch is done. A driver may load it first. */
void kv_batch_want_value(struct kv_batch *batch, unsigned family, struct slice key);
/* The same for the head of the value alone, which is in the record. */
void kv_batch_want_head(struct kv_batch *batch, unsigned family, struct slice key);
void kv_batch_delete(struct kv_batch *batch, unsigned family, struct slice key);
void kv_batch_single_delete(struct kv_batch *batch, unsigned family, struct slice key);
void kv_batch_delete_range(struct kv_batch *batch, unsigned family, struct slice from,
                           struct slice to);

#endif
