/* The erasure code, against arithmetic that does not use ISA-L. */
#include <string.h>

#include "base/erasure.h"
#include "base/prng.h"
#include "tests/unit/base/suite.h"

enum { BYTES = 301, GUARD = 0xa5 }; /* odd, so that no two fragments are aligned alike */

static uint8_t fragments[BOUND_FRAGMENTS][BYTES];

static uint8_t times(unsigned a, unsigned b)
{
    unsigned product = 0;
    for (; b != 0; b >>= 1, a = (a << 1) ^ ((a & 0x80) != 0 ? 0x11d : 0))
        product ^= (b & 1) != 0 ? a : 0;
    return (uint8_t)product;
}

static void encode_by_definition(struct erasure_shape shape)
{
    struct prng prng;
    prng_init(&prng, 1);
    memset(fragments, 0, sizeof fragments);
    for (unsigned j = 0; j < shape.data; j++) {
        for (unsigned at = 0; at < BYTES; at++)
            fragments[j][at] = (uint8_t)prng_below(&prng, 256);
        for (unsigned p = shape.data; p < erasure_width(shape); p++) {
            unsigned inverse = 1;
            while (times(inverse, p ^ j) != 1)
                inverse++;
            for (unsigned at = 0; at < BYTES; at++)
                fragments[p][at] ^= times(inverse, fragments[j][at]);
        }
    }
}

/* `lost` is a bit set. */
static bool recovers(struct erasure_shape shape, unsigned lost, size_t length)
{
    uint8_t results[BOUND_FRAGMENTS][BYTES];
    const uint8_t *known[BOUND_FRAGMENTS] = {0};
    uint8_t *wanted[BOUND_FRAGMENTS] = {0};
    memset(results, GUARD, sizeof results);
    for (unsigned i = 0; i < erasure_width(shape); i++) {
        if ((lost >> i & 1) != 0)
            wanted[i] = results[i];
        else
            known[i] = fragments[i];
    }
    erasure_compute(shape, known, wanted, length);
    for (unsigned i = 0; i < erasure_width(shape); i++)
        if (wanted[i] != NULL &&
            (memcmp(results[i], fragments[i], length) != 0 || results[i][length] != GUARD))
            return false;
    return true;
}

START_TEST(the_parity_of_every_shape_is_that_of_the_definition)
{
    for (struct erasure_shape shape = {2, 1}; shape.data <= BOUND_DATA_FRAGMENTS; shape.data++) {
        for (shape.parity = 1; shape.parity <= BOUND_PARITY_FRAGMENTS; shape.parity++) {
            encode_by_definition(shape);
            ck_assert(recovers(shape, ~0u << shape.data, BYTES - 1));
        }
    }
}
END_TEST

START_TEST(any_m_fragments_may_be_lost)
{
    static const struct erasure_shape shapes[] = {{2, 1}, {2, 4}, {4, 2}, {8, 3}, {12, 4}, {16, 4}};
    for (size_t i = 0; i < sizeof shapes / sizeof shapes[0]; i++) {
        encode_by_definition(shapes[i]);
        for (unsigned lost = 0; lost < 1u << erasure_width(shapes[i]); lost++)
            if (__builtin_popcount(lost) <= shapes[i].parity)
                ck_assert(recovers(shapes[i], lost, 100));
    }
}
END_TEST

START_TEST(any_length_works_and_nothing_is_written_beyond_it)
{
    const struct erasure_shape shape = {5, 4};
    encode_by_definition(shape);
    for (size_t length = 0; length < BYTES; length++)
        for (unsigned count = 1; count <= shape.parity; count++)
            ck_assert(recovers(shape, (1u << count) - 1, length));
}
END_TEST

SUITE_MAIN("base_erasure", the_parity_of_every_shape_is_that_of_the_definition,
           any_m_fragments_may_be_lost, any_length_works_and_nothing_is_written_beyond_it)
