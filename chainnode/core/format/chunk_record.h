/* Records of the family CHUNKS. wire/chunk_blocks.h has their format.
 *
 * A *placeholder* is a record without bytes. It stands for a chunk that was corrupt where it was
 * copied from, so resyncs, splits and deletions treat that chunk like any other (R59). No reader
 * takes it for data.
 *
 * A *stub* (wire/stripe.h) stands for a chunk that is erasure coded. It is copied and deleted like
 * the chunk, and counts as intact. */
#ifndef CATENA_CHAINNODE_CORE_CHUNK_RECORD_H
#define CATENA_CHAINNODE_CORE_CHUNK_RECORD_H

#include "base/id128.h"
#include "base/kv.h"
#include "wire/chunk_blocks.h"
#include "wire/stripe.h"

enum { CN_CHUNK_CHECKSUM_BYTES = WIRE_CHUNK_CHECKSUM_BYTES };

struct cn_chunk_name {
    uint32_t chain;
    struct id128 upload;
    uint32_t index;
};

/* False: `key` is not the key of a chunk. */
bool cn_chunk_name_of(struct slice key, struct cn_chunk_name *ret_name);
/* The record has bytes that match its checksum, or is an intact stub. */
bool cn_chunk_is_intact(struct slice record);
bool cn_chunk_is_stub(struct slice record);
struct slice cn_chunk_placeholder(void);
/* Reads and verifies a chunk. ERR_OK with a reference in *ret_record, ERR_NOT_FOUND, ERR_CORRUPT
 * (also for a placeholder), or another error of the store. */
enum err cn_chunk_read(const struct kv *kv, struct cn_chunk_name name, struct buf **ret_record);
/* The same, but returns the chunk's bytes and the writer's checksum instead of the record.
 * ERR_UNSUPPORTED: the record is a stub. */
enum err cn_chunk_read_bytes(const struct kv *kv, struct cn_chunk_name name, struct buf **ret_bytes,
                             uint64_t *ret_checksum);

enum cn_chunk_form { CN_CHUNK_ABSENT, CN_CHUNK_BYTES, CN_CHUNK_STUB, CN_CHUNK_UNREADABLE };
/* Reads the record only if it is short enough to be a stub, so BYTES may be corrupt. */
enum cn_chunk_form cn_chunk_form_of(const struct kv *kv, struct cn_chunk_name name,
                                    struct wire_stub *ret_stub);

/* The key in META that lists a chunk as corrupt: "d/" and the chunk's key. */
enum { CN_BAD_KEY_BYTES = 26 };
struct slice cn_bad_key(struct cn_chunk_name name, uint8_t key[CN_BAD_KEY_BYTES]);
bool cn_bad_key_decode(struct slice key, struct cn_chunk_name *ret_name);
/* A scan over these keys for the chains [first, end). */
struct kv_scan cn_bad_keys_scan(const struct kv *kv, uint32_t first, uint32_t end);

#endif
