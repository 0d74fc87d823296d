#include "wire/claims.h"

#include "base/bytes.h"
#include "base/contract.h"

_Static_assert(WIRE_CLAIM_BYTES_MAX <= BOUND_INLINE_BYTES / BOUND_LOCK_CLAIMS,
               "a lock is one inline value");

size_t wire_claim_encode(const struct wire_claim *claim, uint8_t *out)
{
    PRE(claim->note.length <= BOUND_LOCK_NOTE_BYTES);
    id128_put(out, claim->owner);
    bytes_put_u64(out + 16, claim->token.epoch);
    bytes_put_u64(out + 24, claim->token.lsn);
    bytes_put_u32(out + 32, claim->ttl_ms);
    out[36] = claim->flags;
    out[37] = (uint8_t)claim->note.length;
    if (claim->note.length > 0)
        memcpy(out + WIRE_CLAIM_FIXED_BYTES, claim->note.data, claim->note.length);
    return WIRE_CLAIM_FIXED_BYTES + claim->note.length;
}

bool wire_claim_next(struct slice *rest, struct wire_claim *ret_claim)
{
    const uint8_t *in = rest->data;
    if (rest->length < WIRE_CLAIM_FIXED_BYTES || in[37] > BOUND_LOCK_NOTE_BYTES)
        return false;
    size_t used = WIRE_CLAIM_FIXED_BYTES + (size_t)in[37];
    if (rest->length < used)
        return false;
    *ret_claim = (struct wire_claim){
        .owner = id128_get(in),
        .token = {.epoch = bytes_get_u64(in + 16), .lsn = bytes_get_u64(in + 24)},
        .ttl_ms = bytes_get_u32(in + 32),
        .flags = in[36],
        .note = slice_of(in + WIRE_CLAIM_FIXED_BYTES, in[37]),
    };
    *rest = slice_of(in + used, rest->length - used);
    return true;
}
