#include "base/erasure.h"

#include <isa-l/erasure_code.h>
#include <limits.h>
#include <string.h>

#include "base/contract.h"

enum { TABLE_BYTES = 32 }; /* that ISA-L expands one coefficient to */

/* out = row * matrix, with k columns each. */
static void multiply(const uint8_t *row, const uint8_t *matrix, size_t k, uint8_t *out)
{
    memset(out, 0, k);
    for (size_t i = 0; i < k; i++)
        for (size_t j = 0; j < k; j++)
            out[j] ^= gf_mul(row[i], matrix[(i * k) + j]);
}

void erasure_compute(struct erasure_shape shape, const uint8_t *const *known,
                     uint8_t *const *wanted, size_t length)
{
    PRE(erasure_shape_is_valid(shape) && length <= INT_MAX);
    const size_t k = shape.data;
    const size_t width = erasure_width(shape);
    uint8_t generator[BOUND_FRAGMENTS * BOUND_DATA_FRAGMENTS];
    gf_gen_cauchy1_matrix(generator, (int)width, (int)k);

    /* The inverse of the sources' rows turns the sources into the data. */
    uint8_t *sources[BOUND_DATA_FRAGMENTS];
    uint8_t rows[BOUND_DATA_FRAGMENTS * BOUND_DATA_FRAGMENTS];
    uint8_t inverse[sizeof rows];
    size_t count = 0;
    for (size_t i = 0; i < width && count < k; i++) {
        if (known[i] == NULL)
            continue;
        memcpy(rows + (count * k), generator + (i * k), k);
        sources[count++] = (uint8_t *)known[i]; /* ISA-L only reads them */
    }
    PRE(count == k);
    int is_singular = gf_invert_matrix(rows, inverse, (int)k);
    INVARIANT(is_singular == 0);

    uint8_t *targets[BOUND_PARITY_FRAGMENTS];
    count = 0;
    for (size_t i = 0; i < width; i++) {
        if (wanted[i] == NULL)
            continue;
        PRE(count < shape.parity);
        multiply(generator + (i * k), inverse, k, rows + (count * k));
        targets[count++] = wanted[i];
    }
    if (count == 0 || length == 0)
        return;
    _Alignas(64) uint8_t tables[TABLE_BYTES * BOUND_DATA_FRAGMENTS * BOUND_PARITY_FRAGMENTS];
    ec_init_tables((int)k, (int)count, rows, tables);
    ec_encode_data((int)length, (int)k, (int)count, tables, sources, targets);
}
