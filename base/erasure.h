/* A systematic Reed-Solomon code over GF(2^8), computed by ISA-L (D125).
 *
 * Fragments are numbered from 0: first the data, then the parity. Parity fragment p is the sum of
 * d[j] / (p XOR j) over the data fragments j, modulo x^8 + x^4 + x^3 + x^2 + 1. This Cauchy matrix
 * is part of the on-disk format. The code detects no errors: callers verify what they get. */
#ifndef CATENA_BASE_ERASURE_H
#define CATENA_BASE_ERASURE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bounds.h"

struct erasure_shape {
    uint8_t data;
    uint8_t parity;
};

static inline bool erasure_shape_is_valid(struct erasure_shape shape)
{
    return shape.data >= 2 && shape.data <= BOUND_DATA_FRAGMENTS && shape.parity >= 1 &&
           shape.parity <= BOUND_PARITY_FRAGMENTS;
}

static inline unsigned erasure_width(struct erasure_shape shape)
{
    return (unsigned)shape.data + shape.parity;
}

/* Encodes or decodes: fills each wanted[i] that is not NULL from the first shape.data entries of
 * `known` that are not NULL. Both arrays are indexed by fragment number, and at most shape.parity
 * fragments are wanted. Each pointer has `length` bytes at any alignment: whole fragments, or the
 * same range of each. Allocates nothing, and may be called from any thread. */
void erasure_compute(struct erasure_shape shape, const uint8_t *const *known,
                     uint8_t *const *wanted, size_t length);

#endif
