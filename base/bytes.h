/* Big-endian integers in row keys and values, so that byte order is number order. */
#ifndef CATENA_BASE_BYTES_H
#define CATENA_BASE_BYTES_H

#include <stdint.h>
#include <string.h>

/* Whole words: gcc does not turn a loop over the bytes into one load or store. */
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
#define BYTES_BIG_ENDIAN(bits, value) __builtin_bswap##bits(value)
#else
#define BYTES_BIG_ENDIAN(bits, value) (value)
#endif

static inline void bytes_put_u32(uint8_t *out, uint32_t value)
{
    value = BYTES_BIG_ENDIAN(32, value);
    memcpy(out, &value, sizeof value);
}

static inline void bytes_put_u64(uint8_t *out, uint64_t value)
{
    value = BYTES_BIG_ENDIAN(64, value);
    memcpy(out, &value, sizeof value);
}

static inline uint32_t bytes_get_u32(const uint8_t *in)
{
    uint32_t value;
    memcpy(&value, in, sizeof value);
    return BYTES_BIG_ENDIAN(32, value);
}

static inline uint64_t bytes_get_u64(const uint8_t *in)
{
    uint64_t value;
    memcpy(&value, in, sizeof value);
    return BYTES_BIG_ENDIAN(64, value);
}

#endif
