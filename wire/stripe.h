/* Stripes: how a chunk is cut into fragments, and the stub that describes them (D125).
 *
 * All fragments of a stripe have F = ceil(size / k) bytes. Data fragment i has the bytes
 * [i * F, (i + 1) * F) of the chunk, padded with zeros; base/erasure.h defines the parity.
 *
 * A stub takes the place of the chunk's record, and precedes each stored fragment. All is
 * big-endian:
 *
 *   u64       digest: hash of the rest, with seed 1
 *   u8        format, 1
 *   u8, u8    k and m
 *   u32       size of the chunk
 *   u64       the writer's checksum of the chunk
 *   u64       group
 *   u64, u64  attempt
 *   u64       owner
 *   u64, u64  upload
 *   u32       index
 *   u64 ...   checksum of each fragment, by number
 *
 * The digest is part of the stripe's name, so a name fixes the bytes of every fragment. */
#ifndef CATENA_WIRE_STRIPE_H
#define CATENA_WIRE_STRIPE_H

#include "base/contract.h"
#include "base/erasure.h"
#include "wire/chunk_blocks.h"
#include "wire/messages.h"

struct wire_stub {
    struct wire_stripe stripe;
    struct erasure_shape shape;
    uint32_t size;
    uint64_t checksum;
    uint64_t checksums[BOUND_FRAGMENTS];
};

/* Computes stub->stripe.digest from the other fields. */
void wire_stub_seal(struct wire_stub *stub);
/* The stub is sealed or was decoded. The result points into `out`. */
struct slice wire_stub_encode(const struct wire_stub *stub, uint8_t out[WIRE_STUB_BYTES_MAX]);
/* False: `bytes` are not exactly an intact stub. An intact chunk record never is. */
bool wire_stub_parse(struct slice bytes, struct wire_stub *ret_stub);
/* The same, and it has to be the stub of this chunk. */
bool wire_stub_decode(struct slice bytes, struct wire_chunk_id id, struct wire_stub *ret_stub);
/* The length of the stub with which `bytes` seem to begin, or 0. It is not verified. */
size_t wire_stub_length(struct slice bytes);
/* The length of the stub of `stripe` with which `bytes` begin; 0 if they do not. */
size_t wire_stub_of_stripe(struct slice bytes, const struct wire_stripe *stripe,
                           struct wire_stub *ret_stub);

static inline uint32_t wire_fragment_bytes(const struct wire_stub *stub)
{
    uint32_t fragments = stub->shape.data;
    PRE(fragments > 0);
    return (stub->size + fragments - 1) / fragments;
}

/* Fragments rotate over the `width` slots from stripe to stripe, so that all holders serve reads.
 */
unsigned wire_fragment_slot(const struct wire_stripe *stripe, unsigned width, unsigned number);
unsigned wire_fragment_number(const struct wire_stripe *stripe, unsigned width, unsigned slot);
uint64_t wire_slot_checksum(const struct wire_stub *stub, unsigned slot);
/* Whether `bytes` are the fragment that belongs in `slot`, which may be any number. */
bool wire_fragment_verify(const struct wire_stub *stub, unsigned slot, struct slice bytes);

/* A stripe's name within its group: upload, attempt, owner, index and digest. The names of one
 * attempt share their first WIRE_ATTEMPT_NAME_BYTES. */
enum { WIRE_ATTEMPT_NAME_BYTES = 40 };
void wire_stripe_name_put(uint8_t out[WIRE_STRIPE_NAME_BYTES], const struct wire_stripe *stripe);
struct wire_stripe wire_stripe_name_get(uint64_t group, const uint8_t in[WIRE_STRIPE_NAME_BYTES]);
bool wire_stripe_same_attempt(const struct wire_stripe *a, const struct wire_stripe *b);
bool wire_stripe_equal(const struct wire_stripe *a, const struct wire_stripe *b);

#endif
