#include <openssl/hmac.h>

#include "tests/unit/base/suite.h"
#include "tools/shared/digest.h"

START_TEST(an_hmac_does_not_depend_on_the_keys_before_it)
{
    static const struct {
        uint8_t last; /* byte of the key */
        size_t length;
    } keys[] = {{0, 32}, {0, 32}, {1, 32}, {1, 32}, {1, 33}, {1, 32},
                {1, 31}, {0, 32}, {0, 0},  {0, 32}, {2, 32}, {2, 32}};
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        uint8_t key[40] = {0};
        uint8_t digest[32];
        uint8_t wanted[32];
        const uint8_t message[] = {(uint8_t)i};
        key[keys[i].length > 0 ? keys[i].length - 1 : 0] = keys[i].last;
        gw_hmac_sha256(slice_of(key, keys[i].length), slice_of(message, 1), digest);
        ck_assert_ptr_nonnull(
            HMAC(EVP_sha256(), key, (int)keys[i].length, message, 1, wanted, NULL));
        ck_assert_mem_eq(digest, wanted, sizeof wanted);
    }
}
END_TEST

/* The first vector of the reference implementation, after another key and message. */
START_TEST(siphash_is_that_of_its_authors)
{
    static const uint8_t other[16] = {1};
    static const uint8_t key[16] = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15};
    static const uint8_t wanted[16] = {0xa3, 0x81, 0x7f, 0x04, 0xba, 0x25, 0xa8, 0xe6,
                                       0x6d, 0xf6, 0x72, 0x14, 0xc7, 0x55, 0x02, 0x93};
    uint8_t digest[16];
    gw_siphash(other, slice_of_text("name"), digest);
    gw_siphash(key, slice_of_text(""), digest);
    ck_assert_mem_eq(digest, wanted, sizeof wanted);
}
END_TEST

SUITE_MAIN("gw_digest", an_hmac_does_not_depend_on_the_keys_before_it,
           siphash_is_that_of_its_authors)
