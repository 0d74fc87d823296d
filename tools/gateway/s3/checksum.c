#include "tools/gateway/s3/checksum.h"

#include <openssl/evp.h>
#include <pthread.h>
#include <stdlib.h>
#if defined(__x86_64__)
#include <immintrin.h>
#endif

#include "base/hash.h"
#include "tools/gateway/text/encode.h"

static const struct {
    const char *name;
    const char *header;
    size_t bytes;
    uint64_t polynomial; /* reflected */
} kinds[GW_CHECKSUM_COUNT] = {
    [GW_CHECKSUM_NONE] = {"", "", 0, 0},
    [GW_CHECKSUM_CRC32] = {"CRC32", "x-amz-checksum-crc32", 4, 0xedb88320u},
    [GW_CHECKSUM_CRC32C] = {"CRC32C", "x-amz-checksum-crc32c", 4, 0x82f63b78u},
    [GW_CHECKSUM_CRC64NVME] = {"CRC64NVME", "x-amz-checksum-crc64nvme", 8, 0x9a6c9329ac4bc9b5u},
    [GW_CHECKSUM_SHA1] = {"SHA1", "x-amz-checksum-sha1", 20, 0},
    [GW_CHECKSUM_SHA256] = {"SHA256", "x-amz-checksum-sha256", 32, 0},
    [GW_CHECKSUM_MD5] = {"MD5", "x-amz-checksum-md5", 16, 0},
    [GW_CHECKSUM_SHA512] = {"SHA512", "x-amz-checksum-sha512", 64, 0},
    [GW_CHECKSUM_XXHASH64] = {"XXHASH64", "x-amz-checksum-xxhash64", 8, 0},
    [GW_CHECKSUM_XXHASH3] = {"XXHASH3", "x-amz-checksum-xxhash3", 8, 0},
    [GW_CHECKSUM_XXHASH128] = {"XXHASH128", "x-amz-checksum-xxhash128", 16, 0},
};

struct gw_checksum {
    enum gw_checksum_kind kind;
    uint64_t crc;
    EVP_MD_CTX *digest;
    struct hash_stream *hash;
};

enum { LANES = 8, BLOCK_BYTES = 16, STRIDE_BYTES = 4 * BLOCK_BYTES };
static uint64_t tables[GW_CHECKSUM_CRC64NVME + 1][LANES][256];
static pthread_once_t tables_once = PTHREAD_ONCE_INIT;

/* ---- by carry-less multiplication: every object has a CRC, unless its client wants another ----
 * Sixteen bytes are a polynomial that stands for all before them. It moves up by some distance when
 * each half is multiplied by what its place is worth there, modulo the CRC's polynomial (Gopal et
 * al., "Fast CRC Computation for Generic Polynomials Using PCLMULQDQ Instruction", Intel 2009).
 * Four such sums take turns, since one would wait for its own products. */
#if defined(__x86_64__)

static __m128i by_a_block[GW_CHECKSUM_CRC64NVME + 1];
static __m128i by_a_stride[GW_CHECKSUM_CRC64NVME + 1];

/* The highest of the 64 bits is x^0. */
static long long power_of_x(unsigned kind, unsigned exponent)
{
    size_t bits = 8 * kinds[kind].bytes;
    uint64_t value = 1ull << (bits - 1);
    for (; exponent > 0; exponent--)
        value = (value & 1) != 0 ? value >> 1 ^ kinds[kind].polynomial : value >> 1;
    return (long long)(value << (64 - bits));
}

/* Bits are reflected, which makes each product one place too low. */
static __m128i factors(unsigned kind, unsigned distance_bytes)
{
    return _mm_set_epi64x(power_of_x(kind, 8 * distance_bytes - 1),
                          power_of_x(kind, 8 * distance_bytes + 64 - 1));
}

static void make_folds(void)
{
    for (unsigned kind = GW_CHECKSUM_CRC32; kind <= GW_CHECKSUM_CRC64NVME; kind++) {
        by_a_block[kind] = factors(kind, BLOCK_BYTES);
        by_a_stride[kind] = factors(kind, STRIDE_BYTES);
    }
}

static __m128i block_at(const uint8_t *bytes, size_t index)
{
    return _mm_loadu_si128((const __m128i *)(const void *)(bytes + index * BLOCK_BYTES));
}

__attribute__((target("pclmul"))) static __m128i move_onto(__m128i sum, __m128i by, __m128i next)
{
    __m128i low = _mm_clmulepi64_si128(sum, by, 0x00);
    __m128i high = _mm_clmulepi64_si128(sum, by, 0x11);
    return _mm_xor_si128(_mm_xor_si128(low, next), high);
}

/* Takes whole strides from *bytes, of which there has to be one; `block` stands for all of them. */
__attribute__((target("pclmul"))) static void fold(enum gw_checksum_kind kind, uint64_t crc,
                                                   struct slice *bytes, uint8_t block[BLOCK_BYTES])
{
    const uint8_t *cursor = bytes->data;
    size_t rest = bytes->length - STRIDE_BYTES;
    __m128i a = _mm_xor_si128(block_at(cursor, 0), _mm_set_epi64x(0, (long long)crc));
    __m128i b = block_at(cursor, 1);
    __m128i c = block_at(cursor, 2);
    __m128i d = block_at(cursor, 3);
    __m128i by = by_a_stride[kind];
    for (cursor += STRIDE_BYTES; rest >= STRIDE_BYTES;
         cursor += STRIDE_BYTES, rest -= STRIDE_BYTES) {
        a = move_onto(a, by, block_at(cursor, 0));
        b = move_onto(b, by, block_at(cursor, 1));
        c = move_onto(c, by, block_at(cursor, 2));
        d = move_onto(d, by, block_at(cursor, 3));
    }
    by = by_a_block[kind];
    _mm_storeu_si128((__m128i *)(void *)block,
                     move_onto(move_onto(move_onto(a, by, b), by, c), by, d));
    *bytes = slice_of(cursor, rest);
}

#endif

/* tables[k][i][b]: what byte b does to the remainder when i more bytes follow it. */
static void make_tables(void)
{
#if defined(__x86_64__)
    make_folds();
#endif
    for (unsigned kind = GW_CHECKSUM_CRC32; kind <= GW_CHECKSUM_CRC64NVME; kind++) {
        for (unsigned byte = 0; byte < 256; byte++) {
            uint64_t crc = byte;
            for (unsigned bit = 0; bit < 8; bit++)
                crc = (crc & 1) != 0 ? crc >> 1 ^ kinds[kind].polynomial : crc >> 1;
            tables[kind][0][byte] = crc;
        }
        for (unsigned lane = 1; lane < LANES; lane++) {
            for (unsigned byte = 0; byte < 256; byte++) {
                uint64_t crc = tables[kind][lane - 1][byte];
                tables[kind][lane][byte] = crc >> 8 ^ tables[kind][0][crc & 255];
            }
        }
    }
}

static uint64_t crc_update(enum gw_checksum_kind kind, uint64_t crc, struct slice bytes)
{
#if defined(__x86_64__)
    if (bytes.length >= STRIDE_BYTES && __builtin_cpu_supports("pclmul") != 0) {
        uint8_t block[BLOCK_BYTES];
        fold(kind, crc, &bytes, block);
        crc = crc_update(kind, 0, slice_of(block, sizeof block));
    }
#endif
    uint64_t(*const table)[256] = tables[kind];
    const uint8_t *cursor = bytes.data;
    size_t rest = bytes.length;
    for (; rest >= LANES; rest -= LANES, cursor += LANES) {
        for (unsigned i = 0; i < LANES; i++)
            crc ^= (uint64_t)cursor[i] << (8 * i);
        crc = table[7][crc & 255] ^ table[6][crc >> 8 & 255] ^ table[5][crc >> 16 & 255] ^
              table[4][crc >> 24 & 255] ^ table[3][crc >> 32 & 255] ^ table[2][crc >> 40 & 255] ^
              table[1][crc >> 48 & 255] ^ table[0][crc >> 56];
    }
    for (; rest > 0; rest--)
        crc = crc >> 8 ^ table[0][(crc ^ *cursor++) & 255];
    return crc;
}

/* Fetched once: what EVP_sha256() and the like name is looked up again with every use. */
static EVP_MD *digests[GW_CHECKSUM_COUNT];
static pthread_once_t methods_once = PTHREAD_ONCE_INIT;

static void fetch_methods(void)
{
    digests[GW_CHECKSUM_MD5] = EVP_MD_fetch(NULL, "MD5", NULL);
    digests[GW_CHECKSUM_SHA1] = EVP_MD_fetch(NULL, "SHA1", NULL);
    digests[GW_CHECKSUM_SHA256] = EVP_MD_fetch(NULL, "SHA256", NULL);
    digests[GW_CHECKSUM_SHA512] = EVP_MD_fetch(NULL, "SHA512", NULL);
}

bool gw_checksum_is_linear(enum gw_checksum_kind kind)
{
    return kind >= GW_CHECKSUM_CRC32 && kind <= GW_CHECKSUM_CRC64NVME;
}

static bool is_xxhash(enum gw_checksum_kind kind)
{
    return kind >= GW_CHECKSUM_XXHASH64 && kind <= GW_CHECKSUM_XXHASH128;
}

struct gw_checksum *gw_checksum_new(enum gw_checksum_kind kind)
{
    struct gw_checksum *sum = gw_zalloc(sizeof *sum);
    sum->kind = kind;
    if (gw_checksum_is_linear(kind)) {
        pthread_once(&tables_once, make_tables);
        sum->crc = kind == GW_CHECKSUM_CRC64NVME ? UINT64_MAX : UINT32_MAX;
    } else if (is_xxhash(kind)) {
        sum->hash = hash_stream_new(kind == GW_CHECKSUM_XXHASH64  ? HASH_XXH64
                                    : kind == GW_CHECKSUM_XXHASH3 ? HASH_XXH3_64
                                                                  : HASH_XXH3_128);
    } else {
        pthread_once(&methods_once, fetch_methods);
        sum->digest = EVP_MD_CTX_new();
        if (sum->digest == NULL || digests[kind] == NULL ||
            EVP_DigestInit_ex2(sum->digest, digests[kind], NULL) != 1)
            abort(); /* only without memory, or with an OpenSSL that lacks the digest */
    }
    return sum;
}

void gw_checksum_update(struct gw_checksum *sum, struct slice bytes)
{
    if (gw_checksum_is_linear(sum->kind))
        sum->crc = crc_update(sum->kind, sum->crc, bytes);
    else if (is_xxhash(sum->kind))
        hash_stream_update(sum->hash, bytes);
    else if (EVP_DigestUpdate(sum->digest, bytes.data, bytes.length) != 1)
        abort();
}

static void store(uint64_t crc, uint8_t *value, size_t bytes)
{
    for (size_t i = 0; i < bytes; i++)
        value[i] = (uint8_t)(crc >> (8 * (bytes - 1 - i)));
}

size_t gw_checksum_final(struct gw_checksum *sum, uint8_t value[GW_CHECKSUM_BYTES_MAX])
{
    size_t bytes = kinds[sum->kind].bytes;
    if (gw_checksum_is_linear(sum->kind))
        store(~sum->crc, value, bytes);
    else if (is_xxhash(sum->kind))
        (void)hash_stream_value(sum->hash, value);
    else if (EVP_DigestFinal_ex(sum->digest, value, NULL) != 1)
        abort();
    return bytes;
}

void gw_checksum_free(struct gw_checksum *sum)
{
    if (sum == NULL)
        return;
    EVP_MD_CTX_free(sum->digest);
    hash_stream_free(sum->hash);
    free(sum);
}

size_t gw_checksum_bytes(enum gw_checksum_kind kind)
{
    return kinds[kind].bytes;
}

const char *gw_checksum_name(enum gw_checksum_kind kind)
{
    return kinds[kind].name;
}

const char *gw_checksum_header(enum gw_checksum_kind kind)
{
    return kinds[kind].header;
}

enum gw_checksum_kind gw_checksum_by_name(const char *name)
{
    for (int i = GW_CHECKSUM_CRC32; i < GW_CHECKSUM_COUNT; i++) {
        if (gw_is_equal_ignoring_case(kinds[i].name, name))
            return (enum gw_checksum_kind)i;
    }
    return GW_CHECKSUM_NONE;
}

enum gw_checksum_kind gw_checksum_by_header(const char *header)
{
    if (!gw_starts_with_ignoring_case(header, "x-amz-checksum-"))
        return GW_CHECKSUM_NONE;
    for (int i = GW_CHECKSUM_CRC32; i < GW_CHECKSUM_COUNT; i++) {
        if (gw_is_equal_ignoring_case(kinds[i].header, header))
            return (enum gw_checksum_kind)i;
    }
    return GW_CHECKSUM_NONE;
}

const char *gw_checksum_type_name(enum gw_checksum_type type)
{
    return type == GW_CHECKSUM_COMPOSITE ? "COMPOSITE" : "FULL_OBJECT";
}

char *gw_checksum_element(enum gw_checksum_kind kind, char *name)
{
    return text_format(name, 32, "Checksum%s", gw_checksum_name(kind));
}

/* ---- combining ---- */

static uint64_t load(const uint8_t *value, size_t bytes)
{
    uint64_t crc = 0;
    for (size_t i = 0; i < bytes; i++)
        crc = crc << 8 | value[i];
    return crc;
}

/* a * b modulo the polynomial; reflected, so that the highest bit is x^0. */
static uint64_t multiply(uint64_t a, uint64_t b, uint64_t one, uint64_t polynomial)
{
    uint64_t product = 0;
    for (uint64_t bit = one; bit != 0; bit >>= 1) {
        if ((a & bit) != 0)
            product ^= b;
        b = (b & 1) != 0 ? b >> 1 ^ polynomial : b >> 1;
    }
    return product;
}

void gw_checksum_combine(enum gw_checksum_kind kind, uint8_t first[GW_CHECKSUM_BYTES_MAX],
                         const uint8_t second[GW_CHECKSUM_BYTES_MAX], uint64_t second_length)
{
    size_t bytes = kinds[kind].bytes;
    uint64_t polynomial = kinds[kind].polynomial;
    uint64_t one = 1ull << (8 * bytes - 1);
    uint64_t shift = one;
    uint64_t power = one >> 8; /* x^8 */
    for (uint64_t rest = second_length; rest > 0; rest >>= 1) {
        if ((rest & 1) != 0)
            shift = multiply(shift, power, one, polynomial);
        power = multiply(power, power, one, polynomial);
    }
    uint64_t crc = multiply(shift, load(first, bytes), one, polynomial) ^ load(second, bytes);
    store(crc, first, bytes);
}
