#include "tools/shared/digest.h"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <pthread.h>
#include <stdlib.h>

enum hmac_kind { HMAC_SHA1, HMAC_SHA256, HMAC_KINDS };
enum { SIGNING_KEY_BYTES = 32 };
/* OpenSSL before 3.0.3 does not begin a new message unless it is given a key. */
enum { KEEPS_KEY_VERSION = 0x30000030 };

static const struct {
    const char *name;
    size_t bytes;
} hmac_kinds[HMAC_KINDS] = {[HMAC_SHA1] = {"SHA1", 20}, [HMAC_SHA256] = {"SHA256", 32}};

/* Fetched once: what EVP_sha256() and the like name is looked up again with every use. */
static EVP_MD *sha256_method;
static EVP_MAC *hmac_method;
static pthread_key_t scratch_key;
static pthread_once_t methods_once = PTHREAD_ONCE_INIT;

/* Contexts of one thread. Whoever takes one has begun and ended before anybody else of the thread
 * does. */
struct scratch {
    EVP_MD_CTX *sha256;
    EVP_MAC_CTX *hmacs[HMAC_KINDS]; /* made when they are first needed */
    EVP_MAC_CTX *siphash;           /* the same */
    /* The key that the HMAC of SHA-256 has, if it is of this length. */
    uint8_t key[SIGNING_KEY_BYTES];
    bool has_key;
};

static void free_scratch(void *context)
{
    struct scratch *scratch = context;
    EVP_MD_CTX_free(scratch->sha256);
    for (unsigned i = 0; i < HMAC_KINDS; i++)
        EVP_MAC_CTX_free(scratch->hmacs[i]);
    EVP_MAC_CTX_free(scratch->siphash);
    explicit_bzero(scratch->key, sizeof scratch->key);
    free(scratch);
}

static void fetch_methods(void)
{
    sha256_method = EVP_MD_fetch(NULL, "SHA256", NULL);
    hmac_method = EVP_MAC_fetch(NULL, "HMAC", NULL);
    if (sha256_method == NULL || hmac_method == NULL ||
        pthread_key_create(&scratch_key, free_scratch) != 0)
        abort();
}

static struct scratch *scratch(void)
{
    pthread_once(&methods_once, fetch_methods);
    struct scratch *scratch = pthread_getspecific(scratch_key);
    if (scratch != NULL)
        return scratch;
    scratch = calloc(1, sizeof *scratch);
    if (scratch == NULL || (scratch->sha256 = EVP_MD_CTX_new()) == NULL ||
        pthread_setspecific(scratch_key, scratch) != 0)
        abort();
    return scratch;
}

void gw_sha256(struct slice bytes, uint8_t digest[32])
{
    EVP_MD_CTX *context = scratch()->sha256;
    if (EVP_DigestInit_ex2(context, sha256_method, NULL) != 1 ||
        EVP_DigestUpdate(context, bytes.data, bytes.length) != 1 ||
        EVP_DigestFinal_ex(context, digest, NULL) != 1)
        abort();
}

static EVP_MAC_CTX *hmac_of(struct scratch *scratch, enum hmac_kind kind)
{
    if (scratch->hmacs[kind] == NULL) {
        char *name = (char *)(uintptr_t)hmac_kinds[kind].name; /* only read */
        const OSSL_PARAM options[] = {
            OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, name, 0),
            OSSL_PARAM_construct_end()};
        scratch->hmacs[kind] = EVP_MAC_CTX_new(hmac_method);
        if (scratch->hmacs[kind] == NULL ||
            EVP_MAC_CTX_set_params(scratch->hmacs[kind], options) != 1)
            abort();
    }
    return scratch->hmacs[kind];
}

/* Without `is_new_key`, the context keeps the key that it has. */
static void mac(EVP_MAC_CTX *context, struct slice key, bool is_new_key, struct slice bytes,
                uint8_t *digest, size_t length)
{
    static const uint8_t empty[1];
    const uint8_t *data = key.length > 0 ? key.data : empty;
    if (EVP_MAC_init(context, is_new_key ? data : NULL, is_new_key ? key.length : 0, NULL) != 1 ||
        EVP_MAC_update(context, bytes.data, bytes.length) != 1 ||
        EVP_MAC_final(context, digest, &length, length) != 1)
        abort();
}

/* Taking a key costs two of the six blocks of a signature, and requests come in runs of one key. */
void gw_hmac_sha256(struct slice key, struct slice bytes, uint8_t digest[32])
{
    struct scratch *own = scratch();
    bool fits = key.length == sizeof own->key && OpenSSL_version_num() >= KEEPS_KEY_VERSION;
    bool is_new_key = !fits || !own->has_key || CRYPTO_memcmp(own->key, key.data, key.length) != 0;
    own->has_key = fits;
    if (fits)
        memcpy(own->key, key.data, key.length);
    else
        explicit_bzero(own->key, sizeof own->key);
    mac(hmac_of(own, HMAC_SHA256), key, is_new_key, bytes, digest, hmac_kinds[HMAC_SHA256].bytes);
}

void gw_hmac_sha1(struct slice key, struct slice bytes, uint8_t digest[20])
{
    mac(hmac_of(scratch(), HMAC_SHA1), key, true, bytes, digest, hmac_kinds[HMAC_SHA1].bytes);
}

static EVP_MAC *siphash_method; /* NULL: no provider has it */
static pthread_once_t siphash_once = PTHREAD_ONCE_INIT;

/* The FIPS provider has none, and the order of a table needs no approved algorithm. */
static void fetch_siphash(void)
{
    siphash_method = EVP_MAC_fetch(NULL, "SIPHASH", "-fips");
    if (siphash_method == NULL)
        ERR_clear_error();
}

void gw_siphash(const uint8_t key[16], struct slice bytes, uint8_t digest[16])
{
    pthread_once(&siphash_once, fetch_siphash);
    if (siphash_method == NULL) {
        uint8_t whole[32];
        gw_hmac_sha256(slice_of(key, 16), bytes, whole);
        memcpy(digest, whole, 16);
        return;
    }
    struct scratch *own = scratch();
    if (own->siphash == NULL && (own->siphash = EVP_MAC_CTX_new(siphash_method)) == NULL)
        abort();
    mac(own->siphash, slice_of(key, 16), true, bytes, digest, 16);
}
