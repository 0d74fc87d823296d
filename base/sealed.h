/* Objects that are stored encrypted: their metadata begins with these bytes, and its rest is
 * base/object_meta.h's. Whoever takes their bytes for content, or writes other metadata
 * (where the data key is), destroys them. So a node shows them only to readers that say that they
 * know such objects: programs of earlier releases are refused (FEATURES_SEALED). */
#ifndef CATENA_BASE_SEALED_H
#define CATENA_BASE_SEALED_H

#include "base/slice.h"

static const uint8_t sealed_meta_magic[4] = {'S', '3', 0, 2};

static inline bool meta_is_sealed(struct slice meta)
{
    return slice_starts_with(meta, slice_of(sealed_meta_magic, sizeof sealed_meta_magic));
}

/* A part is encrypted in blocks (tools/shared/seal.h), each of which adds a nonce and a tag. */
enum { SEALED_BLOCK_BYTES = 65536, SEALED_BLOCK_EXTRA_BYTES = 28 };

/* The plaintext bytes of an encrypted part. Whether a part can have this size is not checked. */
static inline uint64_t sealed_content_bytes(uint64_t stored)
{
    uint64_t rest = stored % (SEALED_BLOCK_BYTES + SEALED_BLOCK_EXTRA_BYTES);
    return (stored / (SEALED_BLOCK_BYTES + SEALED_BLOCK_EXTRA_BYTES) * SEALED_BLOCK_BYTES) +
           (rest > SEALED_BLOCK_EXTRA_BYTES ? rest - SEALED_BLOCK_EXTRA_BYTES : 0);
}

#endif
