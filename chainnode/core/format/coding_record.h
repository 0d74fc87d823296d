/* Coding records: what a chain knows about the erasure coding of its chunks (R97-R99, D122).
 *
 * They are inline objects in CN_SPACE_CODING, with their kind in place of a bucket. A name has all
 * that the counts need (R46), and ends with the `owner` that assigns it to a half of a split.
 *
 *   kind                name                   value
 *   PASS                "pass"                 struct cn_pass_record
 *   PASS                "decoded"              unused; its version says when a run was last decoded
 *   QUEUED              struct cn_queued       struct cn_coding_value, with spans
 *   BEGUN, DEAD         struct cn_attempt      struct cn_coding_value, without items
 *   CODED               struct cn_attempt      struct cn_coding_value, with a stub for each chunk
 */
#ifndef CATENA_CHAINNODE_CORE_FORMAT_CODING_RECORD_H
#define CATENA_CHAINNODE_CORE_FORMAT_CODING_RECORD_H

#include "chainnode/core/types/cn_rows.h"
#include "chainnode/core/types/spaces.h"
#include "wire/stripe.h"

enum cn_coding_kind {
    CN_CODING_QUEUED,
    CN_CODING_DEAD,
    CN_CODING_BEGUN,
    CN_CODING_CODED,
    CN_CODING_PASS, /* last, so that it shows that a scan has not ended early */
    /* These have counts but no records. The first three are by bucket, the last is by group. */
    CN_COUNT_QUEUED,
    CN_COUNT_CODED,
    CN_COUNT_FRAGMENTS,
    CN_COUNT_GROUP,
    CN_CODING_KINDS
};

enum {
    CN_RUN_CHUNKS_MAX = 64, /* a run never crosses a multiple of this index */
    CN_QUEUED_SPANS_MAX = 1024,
    CN_SPAN_BYTES = 32,
    CN_CODING_KIND_SHIFT = 56,
    CN_CODING_COUNTS_MAX = 3,
};

static inline uint64_t cn_coding_bucket(unsigned kind)
{
    return cn_in_space(CN_SPACE_CODING, (uint64_t)kind << CN_CODING_KIND_SHIFT);
}

static inline unsigned cn_coding_kind_of(uint64_t bucket)
{
    return (unsigned)(cn_without_space(bucket) >> CN_CODING_KIND_SHIFT);
}

/* ---- keys. The decoders return false for any other key of OBJECTS. ---- */

/* An attempt to code a run: the chunks [first, end) of an upload. Sorted by upload and end. */
struct cn_attempt {
    struct id128 upload;
    uint32_t first;
    uint32_t end;
    struct origin begun; /* the position of its BEGUN record, which identifies it */
    uint64_t group;
    struct erasure_shape shape;
    uint64_t bucket;
    uint32_t bytes; /* of the chunks */
    uint64_t owner; /* pl_key_hash of the object */
};

/* Chunks of one value that are to be brought in line with the policy. Sorted by bucket and time. */
struct cn_queued {
    uint64_t bucket;
    uint64_t written_ms;
    struct id128 upload; /* of the first span */
    uint32_t first;      /* the first chunk of that span */
    uint64_t bytes;      /* of all spans */
    uint64_t owner;
};

/* Sorts before all records of the kind. */
struct cn_key cn_key_coding(uint32_t chain, unsigned kind);
struct cn_key cn_key_pass(uint32_t chain);
struct cn_key cn_key_decoded(uint32_t chain);
struct cn_key cn_key_attempt(uint32_t chain, enum cn_coding_kind kind,
                             const struct cn_attempt *attempt);
bool cn_attempt_key_decode(struct slice key, struct cn_attempt *ret_attempt);
struct cn_key cn_key_queued(uint32_t chain, const struct cn_queued *queued);
bool cn_queued_key_decode(struct slice key, struct cn_queued *ret_queued);

/* The bucket and the key by which an update names the record. */
uint64_t cn_coding_key_bucket(struct slice key);
struct slice cn_coding_key_name(struct slice key);

/* Without its digest. */
struct wire_stripe cn_attempt_stripe(const struct cn_attempt *attempt, uint32_t index);

/* A count to which a record adds, besides that of its own kind. */
struct cn_coding_count {
    uint64_t id; /* cn_coding_bucket of a CN_COUNT_*, plus the bucket or group */
    uint64_t bytes;
};
/* Returns how many there are. */
unsigned cn_coding_counts(struct slice key,
                          struct cn_coding_count ret_counts[CN_CODING_COUNTS_MAX]);

/* ---- values. A decoded one points into its bytes. ---- */

struct cn_coding_value {
    bool is_decoding; /* CODED: some stubs may have been replaced by their chunks again (R102) */
    uint64_t object_bytes; /* QUEUED: the size of the whole object */
    struct slice key;      /* of the object */
    struct slice items;
};
struct buf *cn_coding_value_encode(const struct cn_coding_value *value);
bool cn_coding_value_decode(struct slice bytes, struct cn_coding_value *ret_value);
/* The same for a stored record, whose checksum it verifies. `ret_version` may be NULL. */
bool cn_coding_record_decode(struct slice record, struct cn_coding_value *ret_value,
                             struct origin *ret_version);

/* The stub of chunk `index` among the items of a CODED record; empty unless it is intact. */
struct slice cn_coded_stub(const struct cn_attempt *attempt, struct slice items, uint32_t index,
                           struct wire_stub *ret_stub);

/* The chunks [first, end) of an upload. */
struct cn_span {
    struct id128 upload;
    uint32_t first;
    uint32_t end;
    uint32_t chunk_bytes;
    uint32_t last_bytes; /* the size of the last chunk */
};
void cn_span_encode(const struct cn_span *span, uint8_t out[CN_SPAN_BYTES]);
/* Takes the first span off the items of a QUEUED record. False: there is none. */
bool cn_span_next(struct slice *items, struct cn_span *ret_span);
/* The size of its chunks before `end`, which is above `first`. */
uint64_t cn_span_bytes(const struct cn_span *span, uint32_t end);

/* How far existing objects have been queued. Policies are taken in the order of their versions. */
struct cn_pass_record {
    uint64_t version;     /* all policies with a lower one are done */
    struct cn_key cursor; /* the next record for the policy with that version; empty: the first */
};
struct buf *cn_pass_record_encode(const struct cn_pass_record *pass);
bool cn_pass_record_decode(uint32_t chain, struct slice bytes, struct cn_pass_record *ret_pass);

#endif
