/* The names of a load's objects, and values that a later run can verify, in whole or in part.
 *
 * A value depends on its key's number and on a generation. Each block of 4 KiB also holds a nonce
 * of 8 bytes, which differs for every put so that no server can deduplicate it. Verification skips
 * the nonces, so it notices an older value of the same key only if that has another generation. */
#ifndef CATENA_TOOLS_BENCH_VALUES_H
#define CATENA_TOOLS_BENCH_VALUES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

enum { VALUES_NAME_SIZE = 40, VALUES_GENERATION_MAX = 1000000 };

struct values {
    uint64_t size_bytes;
    uint32_t generation; /* 0 after values_init; the owner may set it */
    uint8_t *pool;       /* random bytes; each key's value begins at its own offset */
};

/* Repeatable bytes that do not compress. */
void bench_fill(uint8_t *bytes, uint64_t length, uint64_t seed);

/* Writes the key and returns its length. Keys below 10^8 sort by their numbers. */
size_t values_name(uint64_t size_bytes, uint32_t key, char name[VALUES_NAME_SIZE]);

void values_init(struct values *values, uint64_t size_bytes);
void values_release(struct values *values);
/* Writes size_bytes bytes. */
void values_make(const struct values *values, uint32_t key, uint64_t nonce, uint8_t *ret_value);
/* Whether the key's value has these bytes at the offset. */
bool values_match(const struct values *values, uint32_t key, uint64_t offset, struct slice bytes);

#endif
