#include "tools/shared/wraps.h"

#include "base/contract.h"

_Static_assert(SEAL_KEY_ID_BYTES + SEAL_WRAPPED_BYTES == (int)SEALED_WRAP_BYTES, "a wrap has both");

struct slice wraps_collect(struct slice meta, uint8_t *out)
{
    size_t length = 0;
    size_t offset = 0;
    struct slice wrap;
    bool has_next = sealed_wraps_primary(meta, &wrap);
    while (has_next) {
        memcpy(out + length, wrap.data, wrap.length);
        length += wrap.length;
        has_next = sealed_wraps_next_added(meta, &offset, &wrap);
    }
    return slice_of(out, length);
}

enum wraps_result wraps_open(const struct key_ring *ring, struct slice wraps,
                             uint8_t ret_key[SEAL_KEY_BYTES])
{
    enum wraps_result result = WRAPS_NO_KEY;
    for (size_t at = 0; at < wraps.length; at += SEALED_WRAP_BYTES) {
        const uint8_t *wrapping = key_ring_find(ring, wraps.data + at);
        if (wrapping == NULL)
            continue;
        if (seal_unwrap(wrapping, wraps.data + at + SEAL_KEY_ID_BYTES, ret_key))
            return WRAPS_OPENED;
        result = WRAPS_CORRUPT;
    }
    return result;
}

void wraps_make(const struct key_ring *ring, const uint8_t key[SEAL_KEY_BYTES],
                uint8_t ret_wrap[SEALED_WRAP_BYTES])
{
    uint8_t again[SEAL_KEY_BYTES];
    seal_key_id(key_ring_key(ring, 0), ret_wrap);
    seal_wrap(key_ring_key(ring, 0), key, ret_wrap + SEAL_KEY_ID_BYTES);
    enum wraps_result result = wraps_open(ring, slice_of(ret_wrap, SEALED_WRAP_BYTES), again);
    POST(result == WRAPS_OPENED && memcmp(again, key, sizeof again) == 0);
    explicit_bzero(again, sizeof again);
}
