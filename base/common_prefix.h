/* Compares two byte strings that are expected to begin alike. */
#ifndef CATENA_BASE_COMMON_PREFIX_H
#define CATENA_BASE_COMMON_PREFIX_H

#include "base/slice.h"

/* How many leading bytes are the same in both. */
static inline size_t common_prefix_bytes(struct slice a, struct slice b)
{
    enum { STRIDE_BYTES = 256 };
    size_t limit = a.length < b.length ? a.length : b.length;
    size_t at = 0;
    while (limit - at >= STRIDE_BYTES && memcmp(a.data + at, b.data + at, STRIDE_BYTES) == 0)
        at += STRIDE_BYTES;
    while (at < limit && a.data[at] == b.data[at])
        at++;
    return at;
}

#endif
