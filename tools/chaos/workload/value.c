#include "tools/chaos/workload/value.h"

#include <stdbool.h>
#include <string.h>

#include "base/prng.h"

/* A word with the value and the length, then words that follow from these. */
static uint64_t head_of(uint32_t value, size_t length)
{
    return (uint64_t)value << 32 | (uint32_t)length;
}

void value_fill(uint32_t value, void *bytes, size_t length)
{
    uint8_t *to = bytes;
    struct prng prng;
    uint64_t word = head_of(value, length);
    prng_init(&prng, word);
    for (size_t at = 0; at < length; at += sizeof word) {
        memcpy(to + at, &word, length - at < sizeof word ? length - at : sizeof word);
        word = prng_next(&prng);
    }
}

uint32_t value_parse(const void *bytes, size_t length)
{
    const uint8_t *from = bytes;
    struct prng prng;
    uint64_t word = 0;
    if (length < VALUE_BYTES_MIN)
        return 0;
    memcpy(&word, from, sizeof word);
    uint32_t value = (uint32_t)(word >> 32);
    if (word != head_of(value, length))
        return 0;
    prng_init(&prng, word);
    bool is_same = true;
    for (size_t at = 0; is_same && at < length; at += sizeof word) {
        is_same =
            memcmp(from + at, &word, length - at < sizeof word ? length - at : sizeof word) == 0;
        word = prng_next(&prng);
    }
    return is_same ? value : 0;
}

size_t value_length(const void *bytes)
{
    uint64_t word = 0;
    memcpy(&word, bytes, sizeof word);
    return (uint32_t)word;
}
