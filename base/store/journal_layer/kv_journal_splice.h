/* Splices: a payload that begins like an earlier one of the same segment is written as the place of
 * that one and the bytes that differ (D143). Only for this folder.
 *
 *   place of the earlier payload u64, bytes taken from it u32, count u32 of the own bytes, those
 *
 * A *place* is an offset in the segment. With KV_PLACE_SPLICE a splice lies there, otherwise the
 * payload itself. Nothing outside the segment is needed to read a splice. */
#ifndef CATENA_BASE_STORE_KV_JOURNAL_SPLICE_H
#define CATENA_BASE_STORE_KV_JOURNAL_SPLICE_H

#include "base/buf.h"

#define KV_PLACE_SPLICE (UINT64_C(1) << 63)

enum {
    KV_SPLICE_HEADER_BYTES = 16,
    KV_SPLICE_DEPTH_MAX = 1024, /* splices that rest on each other; bounds the work of a replay */
};

struct kv_splice {
    uint64_t earlier; /* a place */
    uint32_t shared_bytes;
    struct slice own;
};

void kv_splice_encode_header(const struct kv_splice *splice, uint8_t out[KV_SPLICE_HEADER_BYTES]);
/* False: no splice lies at the offset. Otherwise its payload has *ret_length bytes. */
bool kv_splice_length(struct slice segment, uint64_t offset, size_t *ret_length);
/* Copies the first `length` bytes of the payload at a place. False: the segment is malformed. */
bool kv_place_read(struct slice segment, uint64_t place, size_t length, uint8_t *out);

/* The payloads of the current segment that later ones may be spliced onto. Each is referenced. */
struct kv_bases;

struct kv_bases *kv_bases_new(void);
void kv_bases_free(struct kv_bases *bases);
/* Before another segment begins. */
void kv_bases_clear(struct kv_bases *bases);
/* `payload` is about to be written at `offset`, and becomes a base. True: write *ret_splice, which
 * points into the payload. False: write the payload. */
bool kv_bases_splice(struct kv_bases *bases, struct buf *payload, uint64_t offset,
                     struct kv_splice *ret_splice);

#endif
