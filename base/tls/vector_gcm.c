#include "base/tls/vector_gcm.h"

#include <stddef.h>

#ifdef CATENA_HAS_IPSEC_MB

#include <dlfcn.h>
#include <intel-ipsec-mb.h>
#include <openssl/core_dispatch.h>
#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/provider.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

enum { KEY_BYTES = 16, NONCE_BYTES = 12, TAG_BYTES = 16 };

/* Only its table of functions is used, so all threads share it. */
static IMB_MGR *library;

/* ---- the cipher, as TLS 1.3 uses it: for each record a nonce, one header, data, the tag ---- */

enum phase {
    PHASE_NO_NONCE, /* also after each record: a nonce that was used twice gives the key away */
    PHASE_NONCE,
    PHASE_DATA,
};

struct cipher {
    struct gcm_key_data key;
    struct gcm_context_data record;
    uint8_t nonce[NONCE_BYTES];
    uint8_t tag[TAG_BYTES];
    enum phase phase;
    bool is_encrypting;
    bool has_key;
    bool has_tag; /* of this record */
};

static void *cipher_new(void *provider)
{
    (void)provider;
    struct cipher *cipher = aligned_alloc(_Alignof(struct cipher), sizeof *cipher);
    return cipher == NULL ? NULL : memset(cipher, 0, sizeof *cipher);
}

static void cipher_free(void *cipher)
{
    OPENSSL_cleanse(cipher, sizeof(struct cipher));
    free(cipher);
}

static int cipher_set(void *context, const OSSL_PARAM *params)
{
    struct cipher *cipher = context;
    size_t nonce_bytes = 0;
    const OSSL_PARAM *length = OSSL_PARAM_locate_const(params, OSSL_CIPHER_PARAM_AEAD_IVLEN);
    if (length != NULL &&
        (!OSSL_PARAM_get_size_t(length, &nonce_bytes) || nonce_bytes != NONCE_BYTES))
        return 0;
    const OSSL_PARAM *tag = OSSL_PARAM_locate_const(params, OSSL_CIPHER_PARAM_AEAD_TAG);
    if (tag == NULL)
        return 1;
    if (cipher->is_encrypting || tag->data == NULL || tag->data_size != TAG_BYTES)
        return 0;
    memcpy(cipher->tag, tag->data, TAG_BYTES);
    cipher->has_tag = true;
    return 1;
}

static bool tell(OSSL_PARAM *params, const char *name, size_t value)
{
    OSSL_PARAM *param = OSSL_PARAM_locate(params, name);
    return param == NULL || OSSL_PARAM_set_size_t(param, value);
}

static int cipher_describe(OSSL_PARAM *params)
{
    return tell(params, OSSL_CIPHER_PARAM_MODE, EVP_CIPH_GCM_MODE) &&
           tell(params, OSSL_CIPHER_PARAM_AEAD, 1) &&
           tell(params, OSSL_CIPHER_PARAM_CUSTOM_IV, 1) &&
           tell(params, OSSL_CIPHER_PARAM_BLOCK_SIZE, 1) &&
           tell(params, OSSL_CIPHER_PARAM_KEYLEN, KEY_BYTES) &&
           tell(params, OSSL_CIPHER_PARAM_IVLEN, NONCE_BYTES);
}

static int cipher_get(void *context, OSSL_PARAM *params)
{
    const struct cipher *cipher = context;
    OSSL_PARAM *tag = OSSL_PARAM_locate(params, OSSL_CIPHER_PARAM_AEAD_TAG);
    if (tag != NULL)
        return cipher->is_encrypting && cipher->has_tag &&
               OSSL_PARAM_set_octet_string(tag, cipher->tag, TAG_BYTES);
    return tell(params, OSSL_CIPHER_PARAM_IVLEN, NONCE_BYTES) &&
           tell(params, OSSL_CIPHER_PARAM_KEYLEN, KEY_BYTES) &&
           tell(params, OSSL_CIPHER_PARAM_AEAD_TAGLEN, TAG_BYTES);
}

/* Key and nonce may each be NULL: they come in calls of their own. */
static bool begin(struct cipher *cipher, bool is_encrypting, const uint8_t *key, size_t key_bytes,
                  const uint8_t *nonce, size_t nonce_bytes)
{
    cipher->is_encrypting = is_encrypting;
    cipher->phase = PHASE_NO_NONCE;
    cipher->has_tag = false;
    if ((key != NULL && key_bytes != KEY_BYTES) || (nonce != NULL && nonce_bytes != NONCE_BYTES))
        return false;
    if (key != NULL) {
        IMB_AES128_GCM_PRE(library, key, &cipher->key);
        cipher->has_key = true;
    }
    if (nonce != NULL && cipher->has_key) {
        memcpy(cipher->nonce, nonce, NONCE_BYTES);
        cipher->phase = PHASE_NONCE;
    }
    return true;
}

static int cipher_begin_encrypting(void *cipher, const uint8_t *key, size_t key_bytes,
                                   const uint8_t *nonce, size_t nonce_bytes,
                                   const OSSL_PARAM *params)
{
    return begin(cipher, true, key, key_bytes, nonce, nonce_bytes) && cipher_set(cipher, params);
}

static int cipher_begin_decrypting(void *cipher, const uint8_t *key, size_t key_bytes,
                                   const uint8_t *nonce, size_t nonce_bytes,
                                   const OSSL_PARAM *params)
{
    return begin(cipher, false, key, key_bytes, nonce, nonce_bytes) && cipher_set(cipher, params);
}

/* Without `out` the bytes are the header, which is authenticated and not encrypted. */
static int cipher_update(void *context, uint8_t *out, size_t *ret_length, size_t size,
                         const uint8_t *in, size_t length)
{
    struct cipher *cipher = context;
    if (cipher->phase != (out == NULL ? PHASE_NONCE : PHASE_DATA) || (out != NULL && size < length))
        return 0;
    if (out == NULL)
        IMB_AES128_GCM_INIT(library, &cipher->key, &cipher->record, cipher->nonce, in, length);
    else if (cipher->is_encrypting)
        IMB_AES128_GCM_ENC_UPDATE(library, &cipher->key, &cipher->record, out, in, length);
    else
        IMB_AES128_GCM_DEC_UPDATE(library, &cipher->key, &cipher->record, out, in, length);
    cipher->phase = PHASE_DATA;
    *ret_length = length;
    return 1;
}

static int cipher_end(void *context, uint8_t *out, size_t *ret_length, size_t size)
{
    (void)out;
    (void)size;
    struct cipher *cipher = context;
    if (cipher->phase != PHASE_DATA)
        return 0;
    cipher->phase = PHASE_NO_NONCE;
    *ret_length = 0;
    if (cipher->is_encrypting) {
        IMB_AES128_GCM_ENC_FINALIZE(library, &cipher->key, &cipher->record, cipher->tag, TAG_BYTES);
        cipher->has_tag = true;
        return 1;
    }
    uint8_t tag[TAG_BYTES];
    IMB_AES128_GCM_DEC_FINALIZE(library, &cipher->key, &cipher->record, tag, TAG_BYTES);
    return cipher->has_tag && CRYPTO_memcmp(tag, cipher->tag, TAG_BYTES) == 0;
}

/* ---- the provider ---- */

static const OSSL_ALGORITHM *provider_query(void *provider, int operation, int *ret_no_cache)
{
    (void)provider;
    static const OSSL_DISPATCH cipher[] = {
        {OSSL_FUNC_CIPHER_NEWCTX, (void (*)(void))cipher_new},
        {OSSL_FUNC_CIPHER_FREECTX, (void (*)(void))cipher_free},
        {OSSL_FUNC_CIPHER_ENCRYPT_INIT, (void (*)(void))cipher_begin_encrypting},
        {OSSL_FUNC_CIPHER_DECRYPT_INIT, (void (*)(void))cipher_begin_decrypting},
        {OSSL_FUNC_CIPHER_UPDATE, (void (*)(void))cipher_update},
        {OSSL_FUNC_CIPHER_FINAL, (void (*)(void))cipher_end},
        {OSSL_FUNC_CIPHER_GET_PARAMS, (void (*)(void))cipher_describe},
        {OSSL_FUNC_CIPHER_GET_CTX_PARAMS, (void (*)(void))cipher_get},
        {OSSL_FUNC_CIPHER_SET_CTX_PARAMS, (void (*)(void))cipher_set},
        {0, NULL},
    };
    static const OSSL_ALGORITHM ciphers[] = {
        {"AES-128-GCM:id-aes128-GCM", "provider=catena", cipher, NULL},
        {NULL, NULL, NULL, NULL},
    };
    *ret_no_cache = 0;
    return operation == OSSL_OP_CIPHER ? ciphers : NULL;
}

static int provider_init(const OSSL_CORE_HANDLE *core, const OSSL_DISPATCH *offered,
                         const OSSL_DISPATCH **ret_functions, void **ret_provider)
{
    (void)core;
    (void)offered;
    static const OSSL_DISPATCH functions[] = {
        {OSSL_FUNC_PROVIDER_QUERY_OPERATION, (void (*)(void))provider_query},
        {0, NULL},
    };
    *ret_functions = functions;
    *ret_provider = NULL;
    return 1;
}

/* ---- whether it is used ---- */

static bool load_library(void)
{
    const uint64_t wanted = IMB_FEATURE_VAES | IMB_FEATURE_VPCLMULQDQ | IMB_FEATURE_AVX512_SKX;
    unsigned (*version)(void);
    IMB_MGR *(*make)(uint64_t flags);
    void (*init)(IMB_MGR *);
    void *file = dlopen("libIPSec_MB.so.1", RTLD_LAZY | RTLD_LOCAL);
    if (file == NULL)
        return false;
    /* POSIX: a function's address may be stored through void *. */
    *(void **)&version = dlsym(file, "imb_get_version");
    *(void **)&make = dlsym(file, "alloc_mb_mgr");
    *(void **)&init = dlsym(file, "init_mb_mgr_avx512");
    /* Its structs differ between releases that have the same file name. */
    if (version == NULL || make == NULL || init == NULL || version() != IMB_VERSION_NUM)
        return false;
    library = make(0);
    if (library == NULL || (library->features & wanted) != wanted)
        return false;
    init(library);
    return library->imb_errno == 0;
}

static OSSL_LIB_CTX *context;

static void make_context(void)
{
    if (OPENSSL_version_major() != 3 || OPENSSL_version_minor() != 0 ||
        OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CONFIG, NULL) != 1 ||
        EVP_default_properties_is_fips_enabled(NULL) || !__builtin_cpu_supports("vpclmulqdq") ||
        !load_library())
        return;
    context = OSSL_LIB_CTX_new();
    if (context != NULL && OSSL_PROVIDER_load(context, "default") != NULL &&
        OSSL_PROVIDER_add_builtin(context, "catena", provider_init) == 1 &&
        OSSL_PROVIDER_load(context, "catena") != NULL)
        return;
    OSSL_LIB_CTX_free(context);
    context = NULL;
    ERR_clear_error();
}

OSSL_LIB_CTX *vector_gcm_context(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, make_context);
    return context;
}

#else

OSSL_LIB_CTX *vector_gcm_context(void)
{
    return NULL;
}

#endif
