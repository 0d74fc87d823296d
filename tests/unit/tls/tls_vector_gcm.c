/* The cipher of base/tls/vector_gcm.c beside OpenSSL's own, called as TLS 1.3 calls it. */
#include <openssl/evp.h>
#include <openssl/provider.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/prng.h"
#include "base/tls/vector_gcm.h"
#include "tests/unit/base/suite.h"

enum { RECORD_BYTES = 16384 + 256 };

struct record {
    uint8_t nonce[12];
    uint8_t header[5];
    uint8_t tag[16];
    int length;
    uint8_t bytes[RECORD_BYTES];
};

static const uint8_t key[16] = "sixteen bytes .";

static EVP_CIPHER_CTX *open_cipher(const char *provider, bool is_sending)
{
    bool is_ours = strcmp(provider, "catena") == 0;
    EVP_CIPHER *cipher = EVP_CIPHER_fetch(is_ours ? vector_gcm_context() : NULL, "id-aes128-GCM",
                                          VECTOR_GCM_PROPERTIES);
    ck_assert_str_eq(OSSL_PROVIDER_get0_name(EVP_CIPHER_get0_provider(cipher)), provider);
    EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
    ck_assert_int_eq(EVP_CipherInit_ex(context, cipher, NULL, NULL, NULL, is_sending), 1);
    ck_assert_int_eq(EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_IVLEN, 12, NULL), 1);
    ck_assert_int_eq(EVP_CipherInit_ex(context, NULL, NULL, key, NULL, -1), 1);
    EVP_CIPHER_free(cipher);
    return context;
}

static bool pass_data(EVP_CIPHER_CTX *context, struct record *r)
{
    int length = 0;
    return EVP_CipherUpdate(context, NULL, &length, r->header, sizeof r->header) == 1 &&
           EVP_CipherUpdate(context, r->bytes, &length, r->bytes, r->length) == 1 &&
           length == r->length && EVP_CipherFinal_ex(context, r->bytes + length, &length) == 1;
}

static bool pass(EVP_CIPHER_CTX *context, struct record *r)
{
    bool is_sending = EVP_CIPHER_CTX_is_encrypting(context) == 1;
    return EVP_CipherInit_ex(context, NULL, NULL, NULL, r->nonce, is_sending) == 1 &&
           (is_sending || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, 16, r->tag) == 1) &&
           pass_data(context, r) &&
           (!is_sending || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, 16, r->tag) == 1);
}

static struct record record_of(struct prng *prng, int length)
{
    struct record r;
    for (size_t i = 0; i < sizeof r; i++)
        ((uint8_t *)&r)[i] = (uint8_t)prng_next(prng);
    r.length = length;
    return r;
}

/* The vectors have a path for each number of blocks up to some kilobytes. */
START_TEST(records_of_any_length_are_those_of_openssl)
{
    EVP_CIPHER_CTX *sending = open_cipher("catena", true);
    EVP_CIPHER_CTX *receiving = open_cipher("catena", false);
    EVP_CIPHER_CTX *theirs = open_cipher("default", true);
    struct prng prng;
    prng_init(&prng, 1);
    struct record plain = record_of(&prng, 0);
    for (; plain.length <= RECORD_BYTES; plain.length += plain.length < 2500 ? 1 : 37) {
        memcpy(plain.nonce, &plain.length, sizeof plain.length);
        struct record sent = plain;
        struct record wanted = plain;
        ck_assert(pass(sending, &sent) && pass(theirs, &wanted));
        ck_assert(memcmp(sent.tag, wanted.tag, sizeof sent.tag) == 0);
        ck_assert(memcmp(sent.bytes, wanted.bytes, RECORD_BYTES) == 0);
        ck_assert(pass(receiving, &sent));
        ck_assert(memcmp(sent.bytes, plain.bytes, RECORD_BYTES) == 0);
    }
    EVP_CIPHER_CTX_free(sending);
    EVP_CIPHER_CTX_free(receiving);
    EVP_CIPHER_CTX_free(theirs);
}
END_TEST

START_TEST(a_record_with_any_bit_changed_is_refused)
{
    EVP_CIPHER_CTX *sending = open_cipher("default", true);
    EVP_CIPHER_CTX *receiving = open_cipher("catena", false);
    struct prng prng;
    prng_init(&prng, 2);
    struct record sent = record_of(&prng, 100);
    ck_assert(pass(sending, &sent));
    struct record r;
    const struct {
        uint8_t *bytes;
        size_t length;
    } parts[] = {{r.nonce, 12}, {r.header, 5}, {r.tag, 16}, {r.bytes, 100}};
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        for (size_t bit = 0; bit < parts[i].length * 8; bit++) {
            r = sent;
            parts[i].bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
            ck_assert(!pass(receiving, &r));
        }
    }
    r = sent;
    ck_assert(pass(receiving, &r));
    r = sent; /* the tag of the record before does not count, though it is the same */
    ck_assert_int_eq(EVP_CipherInit_ex(receiving, NULL, NULL, NULL, r.nonce, 0), 1);
    ck_assert(!pass_data(receiving, &r));
    EVP_CIPHER_CTX_free(sending);
    EVP_CIPHER_CTX_free(receiving);
}
END_TEST

START_TEST(nothing_is_encrypted_without_a_new_nonce)
{
    EVP_CIPHER_CTX *sending = open_cipher("catena", true);
    struct record r = {.length = 10};
    ck_assert(!pass_data(sending, &r));
    ck_assert(pass(sending, &r));
    ck_assert(!pass_data(sending, &r));
    EVP_CIPHER_CTX_free(sending);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {records_of_any_length_are_those_of_openssl,
                                  a_record_with_any_bit_changed_is_refused,
                                  nothing_is_encrypted_without_a_new_nonce};
    if (vector_gcm_context() != NULL)
        return suite_run("vector_gcm", tests, sizeof tests / sizeof tests[0]);
    (void)puts("skipped: OpenSSL's own cipher is used on this machine");
    return 77;
}
