#include "tools/bench/values.h"

#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "tools/bench/keys.h"

enum { OFFSETS = 1 << 20, BLOCK_BYTES = 4096, NONCE_START = 8, NONCE_END = 16 };
_Static_assert((int)VALUES_GENERATION_MAX < OFFSETS, "no two generations share an offset");

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

void bench_fill(uint8_t *bytes, uint64_t length, uint64_t seed)
{
    for (uint64_t i = 0; i < length; i += sizeof(uint64_t)) {
        uint64_t word = bench_random(&seed);
        memcpy(bytes + i, &word, smaller(length - i, sizeof word));
    }
}

size_t values_name(uint64_t size_bytes, uint32_t key, char name[VALUES_NAME_SIZE])
{
    return (size_t)snprintf(name, VALUES_NAME_SIZE, "bench-%llu-%08u",
                            (unsigned long long)size_bytes, key);
}

void values_init(struct values *values, uint64_t size_bytes)
{
    *values = (struct values){.size_bytes = size_bytes, .pool = mem_alloc(size_bytes + OFFSETS)};
    bench_fill(values->pool, size_bytes + OFFSETS, 1);
}

void values_release(struct values *values)
{
    mem_free(values->pool);
}

static const uint8_t *pattern(const struct values *values, uint64_t key)
{
    return values->pool + (bench_random(&key) + values->generation) % OFFSETS;
}

void values_make(const struct values *values, uint32_t key, uint64_t nonce, uint8_t *ret_value)
{
    memcpy(ret_value, pattern(values, key), values->size_bytes);
    for (uint64_t at = NONCE_START; at < values->size_bytes; at += BLOCK_BYTES)
        memcpy(ret_value + at, &nonce, smaller(values->size_bytes - at, sizeof nonce));
}

bool values_match(const struct values *values, uint32_t key, uint64_t offset, struct slice bytes)
{
    const uint8_t *expected = pattern(values, key);
    uint64_t end = offset + bytes.length;
    if (end > values->size_bytes)
        return false;
    for (uint64_t at = offset; at < end;) {
        uint64_t block = at - at % BLOCK_BYTES;
        uint64_t nonce = block + NONCE_START + (at < block + NONCE_END ? 0 : BLOCK_BYTES);
        if (at < nonce &&
            memcmp(expected + at, bytes.data + (at - offset), smaller(nonce, end) - at) != 0)
            return false;
        at = nonce + (NONCE_END - NONCE_START);
    }
    return true;
}
