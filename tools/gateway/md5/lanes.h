/* The compression function of MD5 (RFC 1321) for several messages at once, one in each lane of a
 * vector. Each step of MD5 waits for the one before, so one message leaves most of a processor
 * idle, and eight take about as long. The same for SHA-256 (FIPS 180-4), whose blocks have the
 * same size. Padding and single messages are OpenSSL's (streams.c). */
#ifndef CATENA_TOOLS_GATEWAY_MD5_LANES_H
#define CATENA_TOOLS_GATEWAY_MD5_LANES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { MD5_LANES = 8, MD5_BLOCK_BYTES = 64 };

/* Ordered: a processor that has one has those before it. */
enum md5_vectors { MD5_VECTORS_NONE, MD5_VECTORS_AVX2, MD5_VECTORS_AVX512 };

struct md5_lane {
    uint32_t state[4];
    const uint8_t *bytes; /* at any alignment */
};

struct sha256_lane {
    uint32_t state[8];
    const uint8_t *bytes;
};

/* The best of this processor. */
enum md5_vectors md5_vectors_best(void);
/* False if the processor has instructions for SHA-256, with which OpenSSL needs no company. */
bool sha256_lanes_pay(void);
/* Advances the states of 1 to MD5_LANES lanes by `length` bytes each, which are whole blocks.
 * vectors: not NONE, and no better than the best. */
void md5_lanes_compress(enum md5_vectors vectors, struct md5_lane *lanes, size_t count,
                        size_t length);
/* The same. It needs MD5_VECTORS_AVX512: without its rotations, lanes are too slow. */
void sha256_lanes_compress(struct sha256_lane *lanes, size_t count, size_t length);

#endif
