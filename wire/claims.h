/* A lock as it is stored and shown (R57): its claims in the order of their arrival. Those that hold
 * it come first.
 *
 *   offset  bytes
 *   0       16     owner
 *   16      16     token (epoch, lsn); zeros: the claim waits
 *   32      4      ttl_ms
 *   36      1      WIRE_CLAIM_*
 *   37      1      length of the note
 *   38             the note */
#ifndef CATENA_WIRE_CLAIMS_H
#define CATENA_WIRE_CLAIMS_H

#include "wire/messages.h"

enum {
    WIRE_CLAIM_FIXED_BYTES = 38,
    WIRE_CLAIM_BYTES_MAX = WIRE_CLAIM_FIXED_BYTES + (int)BOUND_LOCK_NOTE_BYTES
};

struct wire_claim {
    struct id128 owner;
    struct origin token;
    uint32_t ttl_ms;
    uint8_t flags;
    struct slice note; /* decoded: points into the bytes */
};

/* `out` has room for WIRE_CLAIM_BYTES_MAX. Returns the bytes written. */
size_t wire_claim_encode(const struct wire_claim *claim, uint8_t *out);
/* Takes the first claim from *rest. False at the end; if bytes are left then, they are no claim. */
bool wire_claim_next(struct slice *rest, struct wire_claim *ret_claim);

#endif
