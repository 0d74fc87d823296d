/* Opens the wraps of a version's data key (base/sealed_wraps.h) with a key ring. Pure. */
#ifndef CATENA_TOOLS_SHARED_WRAPS_H
#define CATENA_TOOLS_SHARED_WRAPS_H

#include "base/sealed_wraps.h"
#include "tools/shared/key_ring.h"

enum wraps_result {
    WRAPS_OPENED,
    WRAPS_NO_KEY,  /* the ring has the key of none of the wraps */
    WRAPS_CORRUPT, /* it has one, but no wrap can be opened */
};

/* Copies the wraps of `meta` to `out`, one after the other and the primary one first. `out` has
 * room for meta.length bytes. Empty: the value is not encrypted under a gateway's key. */
struct slice wraps_collect(struct slice meta, uint8_t *out);
/* Gets the data key from the first of these wraps that the ring opens. */
enum wraps_result wraps_open(const struct key_ring *ring, struct slice wraps,
                             uint8_t ret_key[SEAL_KEY_BYTES]);
/* Wraps the data key with the ring's first key, and checks that the result opens. */
void wraps_make(const struct key_ring *ring, const uint8_t key[SEAL_KEY_BYTES],
                uint8_t ret_wrap[SEALED_WRAP_BYTES]);

#endif
