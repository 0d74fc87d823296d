/* The body of a journal record: operations on rows that live in memory, then a batch of RocksDB.
 *
 *   count u32, then each: kind u8, family u8, lengths of key, value and payload u32, their bytes
 *   length of the batch u64, count u32 of payloads that lie elsewhere, then each: where in the
 *   batch u64, length u32, where in the segment u64
 *   the batch as RocksDB has it, without those payloads
 *
 * So the value of an update is written once: its pending row has it, and the row of the object
 * that follows says where. A put whose kind has the bit 0x80 has a splice in place of its payload
 * (kv_journal_splice.h). */
#ifndef CATENA_BASE_STORE_KV_JOURNAL_BODY_H
#define CATENA_BASE_STORE_KV_JOURNAL_BODY_H

#include "base/codec.h"
#include "base/kv.h"
#include "base/store/journal_layer/kv_journal_splice.h"

/* A payload that the batch has and that lies in the segment already. */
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
/* Where in the body the payload or the splice of this operation will lie if it is added next. */
uint64_t kv_journal_body_next_place(const struct kv_journal_body *body, const struct kv_op *op);
/* Adds a put. Returns where in the body the splice lies, with KV_PLACE_SPLICE. */
uint64_t kv_journal_body_add_splice(struct kv_journal_body *body, const struct kv_op *op,
                                    const struct kv_splice *splice);
void kv_journal_body_end(struct kv_journal_body *body, struct slice batch,
                         const struct kv_journal_copy *copies, size_t count);

struct kv_journal_op {
    enum kv_op_kind kind;
    unsigned family;
    struct slice key;
    struct slice value; /* KV_OP_DELETE_RANGE: the end */
    struct slice payload;
    struct buf *spliced; /* NULL, or the buffer that holds `payload`: the caller's reference */
};

struct kv_journal_reader {
    struct codec input;
    struct slice segment;
    uint32_t operations; /* that are left */
};

struct kv_journal_reader kv_journal_reader_of(struct slice body, struct slice segment);
bool kv_journal_reader_next(struct kv_journal_reader *reader, struct kv_journal_op *ret_op);
/* After the last operation: the batch, in a buffer of the caller's. ERR_CORRUPT. */
enum err kv_journal_reader_batch(struct kv_journal_reader *reader, struct buf **ret_batch);

#endif
