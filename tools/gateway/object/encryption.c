#include "tools/gateway/object/encryption.h"

#include <sys/prctl.h>

#include "base/features.h"
#include "base/sealed_wraps.h"
#include "base/system/host.h"
#include "tools/gateway/auth/buckets.h"
#include "tools/gateway/object/sink.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/text/encode.h"

#define PREFIX "x-amz-server-side-encryption"
#define SOURCE_PREFIX "x-amz-copy-source-server-side-encryption"

/* ---- keys of the file ---- */

void gateway_ring_replace(struct gateway *gateway, struct key_ring *ring)
{
    (void)prctl(PR_SET_DUMPABLE, 0); /* a core dump would hold the keys */
    pthread_mutex_lock(&gateway->keys_mutex);
    struct key_ring *old = gateway->ring;
    gateway->ring = ring;
    pthread_mutex_unlock(&gateway->keys_mutex);
    key_ring_free(old);
}

/* id NULL: the one for new objects, whose id is returned. */
static bool take_master_key(struct gateway *gateway, const uint8_t *id,
                            uint8_t ret_key[SEAL_KEY_BYTES], uint8_t ret_id[SEAL_KEY_ID_BYTES])
{
    pthread_mutex_lock(&gateway->keys_mutex);
    const struct key_ring *ring = gateway->ring;
    const uint8_t *key = ring == NULL ? NULL
                         : id == NULL ? key_ring_key(ring, 0)
                                      : key_ring_find(ring, id);
    if (key != NULL) {
        memcpy(ret_key, key, SEAL_KEY_BYTES);
        seal_key_id(key, ret_id);
    }
    pthread_mutex_unlock(&gateway->keys_mutex);
    return key != NULL;
}

static const char no_keys[] =
    "This gateway has no keys to encrypt with: start it with --encryption-keys.";

static bool has_keys(struct gateway *gateway)
{
    pthread_mutex_lock(&gateway->keys_mutex);
    bool has_some = gateway->ring != NULL;
    pthread_mutex_unlock(&gateway->keys_mutex);
    return has_some;
}

/* ---- headers ---- */

static enum s3_error read_method(struct s3 *s3, const char *method, const char **ret_detail)
{
    bool is_known = strcmp(method, "AES256") == 0;
    if (is_known && has_keys(s3->gateway)) {
        s3->encryption.by = SEALED_BY_MASTER;
        return S3_OK;
    }
    s3_name(s3, "Header", PREFIX);
    *ret_detail = no_keys;
    if (is_known)
        return S3_NotImplemented;
    if (gw_starts_with(method, "aws:")) {
        *ret_detail = "There is no key management service here. AES256 encrypts with the keys of "
                      "the gateway.";
        return S3_NotImplemented;
    }
    *ret_detail = "The encryption method specified is not supported. The valid value is AES256.";
    return S3_InvalidArgument;
}

/* The three headers of SSE-C; all or none. */
static enum s3_error read_customer_key(const struct gw_request *request, const char *prefix,
                                       uint8_t key[SEAL_KEY_BYTES], char *ret_md5, bool *ret_has,
                                       const char **ret_detail)
{
    char name[80];
    size_t length = 0;
    uint8_t digest[GW_CHECKSUM_BYTES_MAX];
    const char *algorithm =
        gw_header(request, text_format(name, sizeof name, "%s-customer-algorithm", prefix));
    const char *text =
        gw_header(request, text_format(name, sizeof name, "%s-customer-key", prefix));
    const char *md5 =
        gw_header(request, text_format(name, sizeof name, "%s-customer-key-md5", prefix));
    *ret_has = algorithm != NULL || text != NULL || md5 != NULL;
    if (!*ret_has)
        return S3_OK;
    *ret_detail = "Requests specifying Server Side Encryption with Customer provided keys must "
                  "provide a valid encryption algorithm: AES256.";
    if (algorithm == NULL)
        return S3_InvalidArgument;
    if (strcmp(algorithm, "AES256") != 0)
        return S3_InvalidEncryptionAlgorithmError;
    *ret_detail = "Requests specifying Server Side Encryption with Customer provided keys must "
                  "provide an appropriate secret key.";
    if (text == NULL)
        return S3_InvalidArgument;
    *ret_detail = "The secret key was invalid for the specified algorithm: it has 32 bytes, in "
                  "base64.";
    if (!gw_base64_decode(text, key, SEAL_KEY_BYTES, &length) || length != SEAL_KEY_BYTES)
        return S3_InvalidArgument;
    *ret_detail = "Requests specifying Server Side Encryption with Customer provided keys must "
                  "provide the client calculated MD5 of the secret key.";
    if (md5 == NULL)
        return S3_InvalidArgument;
    struct gw_checksum *checksum = gw_checksum_new(GW_CHECKSUM_MD5);
    gw_checksum_update(checksum, slice_of(key, SEAL_KEY_BYTES));
    (void)gw_checksum_final(checksum, digest);
    gw_checksum_free(checksum);
    gw_base64_encode(digest, 16, ret_md5);
    *ret_detail = "The calculated MD5 hash of the key did not match the hash that was provided.";
    if (strcmp(md5, ret_md5) != 0)
        return S3_InvalidArgument;
    (void)prctl(PR_SET_DUMPABLE, 0); /* as in gateway_ring_replace */
    *ret_detail = NULL;
    return S3_OK;
}

/* Headers of KMS, which nobody would look at. */
static enum s3_error refuse_others(struct s3 *s3, const char **ret_detail)
{
    static const char *const names[] = {PREFIX "-aws-kms-key-id", PREFIX "-context"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (gw_header(s3->request, names[i]) == NULL)
            continue;
        *ret_detail = "There is no key management service here.";
        s3_name(s3, "Header", names[i]);
        return S3_NotImplemented;
    }
    return S3_OK;
}

/* Most requests say nothing of it, and should not pay for it. */
static bool is_mentioned(const struct gw_request *request)
{
    for (size_t i = 0; i < request->header_count; i++) {
        if (gw_starts_with_ignoring_case(request->headers[i].name, PREFIX) ||
            gw_starts_with_ignoring_case(request->headers[i].name, SOURCE_PREFIX))
            return true;
    }
    return false;
}

enum s3_error encryption_read(struct s3 *s3, const char **ret_detail)
{
    struct encryption *encryption = &s3->encryption;
    if (!is_mentioned(s3->request))
        return S3_OK;
    const char *method = gw_header(s3->request, PREFIX);
    char source_md5[ENCRYPTION_MD5_SIZE];
    enum s3_error error = refuse_others(s3, ret_detail);
    if (error == S3_OK)
        error = read_customer_key(s3->request, PREFIX, encryption->key, encryption->md5,
                                  &encryption->has_key, ret_detail);
    if (error == S3_OK)
        error = read_customer_key(s3->request, SOURCE_PREFIX, encryption->source_key, source_md5,
                                  &encryption->has_source_key, ret_detail);
    if (error != S3_OK)
        return error;
    *ret_detail = PREFIX " and a customer's key exclude each other.";
    if (method != NULL && encryption->has_key)
        return S3_InvalidArgument;
    *ret_detail = PREFIX " header is not supported for this operation.";
    if (method != NULL && !gw_obeys_header(s3->route.operation, GW_INPUT_SSE_S3))
        return S3_InvalidArgument;
    *ret_detail = NULL;
    if (method != NULL)
        return read_method(s3, method, ret_detail);
    if (encryption->has_key)
        encryption->by = SEALED_BY_CUSTOMER;
    return S3_OK;
}

/* ---- the bucket's default, and whether the cluster is ready ---- */

static void take_default(struct s3 *s3, struct gw_bucket_terms *terms)
{
    if (terms != NULL && terms->is_encrypted)
        s3->encryption.by = SEALED_BY_MASTER;
    s3->encryption.is_settled = true;
    gw_bucket_terms_drop(terms);
}

static bool is_sse_c_known_allowed(struct s3 *s3)
{
    struct gw_bucket_terms *terms = NULL;
    bool is_allowed = gw_bucket_terms_recall(s3->gateway, s3->route.bucket, &terms) &&
                      (terms == NULL || !terms->blocks_sse_c);
    gw_bucket_terms_drop(terms);
    return is_allowed;
}

bool encryption_is_settled(struct s3 *s3)
{
    struct encryption *encryption = &s3->encryption;
    struct gw_bucket_terms *terms = NULL;
    if (!encryption->is_settled && encryption->by == SEALED_BY_NOBODY &&
        gw_bucket_terms_recall(s3->gateway, s3->route.bucket, &terms))
        take_default(s3, terms);
    if (encryption->by == SEALED_BY_MASTER)
        encryption->is_settled = atomic_load(&s3->gateway->may_seal);
    else if (encryption->by == SEALED_BY_CUSTOMER && !encryption->is_settled)
        encryption->is_settled = atomic_load(&s3->gateway->may_seal) && is_sse_c_known_allowed(s3);
    return encryption->is_settled;
}

static enum s3_error check_sse_c(struct s3 *s3, const char **ret_detail)
{
    struct gw_bucket_terms *terms = NULL;
    enum catena_status status = gw_bucket_terms_load(s3->gateway, s3->route.bucket, &terms);
    bool is_blocked = terms != NULL && terms->blocks_sse_c;
    gw_bucket_terms_drop(terms);
    if (!is_blocked)
        return s3_error_of_status(status);
    *ret_detail = "This bucket blocks uploads with customer-provided keys (SSE-C). Upload without "
                  "one, or set BlockedEncryptionTypes to NONE with PutBucketEncryption.";
    return S3_AccessDenied;
}

static enum s3_error ask_default(struct s3 *s3)
{
    struct gw_bucket_terms *terms = NULL;
    enum catena_status status = gw_bucket_terms_load(s3->gateway, s3->route.bucket, &terms);
    if (status == CATENA_OK)
        take_default(s3, terms);
    return s3_error_of_status(status);
}

/* Programs of earlier releases would serve the stored bytes as content, until every node refuses
 * them (base/features.h). */
static enum s3_error check_cluster(struct gateway *gateway, const char **ret_detail)
{
    bool is_ready = false;
    if (atomic_load(&gateway->may_seal))
        return S3_OK;
    enum catena_status status = gateway_has_level(gateway, FEATURES_SEALED, &is_ready);
    if (status != CATENA_OK)
        return s3_error_of_status(status);
    atomic_store(&gateway->may_seal, is_ready);
    *ret_detail = "Encryption begins when the cluster has feature level 3: catena status says what "
                  "it waits for.";
    return is_ready ? S3_OK : S3_NotImplemented;
}

enum s3_error encryption_settle(struct s3 *s3, const char **ret_detail)
{
    struct encryption *encryption = &s3->encryption;
    if (encryption_is_settled(s3))
        return S3_OK;
    enum s3_error error = encryption->by == SEALED_BY_NOBODY ? ask_default(s3) : S3_OK;
    if (encryption->by == SEALED_BY_CUSTOMER)
        error = check_sse_c(s3, ret_detail);
    if (error == S3_OK && encryption->by != SEALED_BY_NOBODY)
        error = check_cluster(s3->gateway, ret_detail);
    encryption->is_settled = error == S3_OK;
    return error;
}

enum s3_error encryption_check(struct s3 *s3, const char **ret_detail)
{
    *ret_detail = no_keys;
    return has_keys(s3->gateway) ? check_cluster(s3->gateway, ret_detail) : S3_NotImplemented;
}

/* ---- storing ---- */

enum s3_error encryption_make_key(struct s3 *s3, struct sealed *ret_sealed,
                                  uint8_t ret_key[SEAL_KEY_BYTES], const char **ret_detail)
{
    uint8_t wrapping[SEAL_KEY_BYTES];
    *ret_sealed = (struct sealed){.by = s3->encryption.by};
    if (s3->encryption.by == SEALED_BY_CUSTOMER) {
        memcpy(wrapping, s3->encryption.key, sizeof wrapping);
    } else if (!take_master_key(s3->gateway, NULL, wrapping, ret_sealed->key_id)) {
        *ret_detail = no_keys;
        s3_name(s3, "Header", PREFIX);
        return S3_NotImplemented;
    }
    random_fill(ret_key, SEAL_KEY_BYTES);
    seal_wrap(wrapping, ret_key, ret_sealed->wrapped);
    explicit_bzero(wrapping, sizeof wrapping);
    return S3_OK;
}

enum s3_error encryption_begin(struct s3 *s3, const char **ret_detail)
{
    struct sealed sealed;
    uint8_t key[SEAL_KEY_BYTES];
    if (s3->encryption.by == SEALED_BY_NOBODY)
        return S3_OK;
    enum s3_error error = encryption_make_key(s3, &sealed, key, ret_detail);
    if (error == S3_OK)
        sink_seal(&s3->sink, &sealed, key);
    explicit_bzero(key, sizeof key);
    return error;
}

enum s3_error encryption_begin_part(struct s3 *s3, const struct gw_meta *upload,
                                    const char **ret_detail)
{
    uint8_t key[SEAL_KEY_BYTES];
    enum s3_error error = encryption_find_key(s3, upload, ENCRYPTION_OBJECT, key, ret_detail);
    if (error == S3_OK && s3->encryption.has_key) /* the upload may be older than the block */
        error = check_sse_c(s3, ret_detail);
    if (error == S3_OK && upload->is_sealed)
        sink_seal(&s3->sink, upload->sealed, key);
    explicit_bzero(key, sizeof key);
    return error;
}

/* ---- reading ---- */

static enum s3_error unwrap_with_customers(const struct encryption *encryption,
                                           const struct sealed *sealed, enum encryption_side side,
                                           uint8_t *key, const char **ret_detail)
{
    bool is_object = side == ENCRYPTION_OBJECT;
    *ret_detail = "The object was stored using a form of Server Side Encryption. The correct "
                  "parameters must be provided to retrieve the object.";
    if (is_object ? !encryption->has_key : !encryption->has_source_key)
        return S3_InvalidRequest;
    *ret_detail = "The key is not the one that the object was encrypted with.";
    return seal_unwrap(is_object ? encryption->key : encryption->source_key, sealed->wrapped, key)
               ? S3_OK
               : S3_InvalidRequest;
}

/* Unlike wraps_open, this decrypts outside keys_mutex, which every request needs. */
static enum s3_error unwrap_with_masters(struct s3 *s3, const struct gw_meta *meta, uint8_t *key,
                                         const char **ret_detail)
{
    uint8_t wrapping[SEAL_KEY_BYTES];
    uint8_t id[SEAL_KEY_ID_BYTES];
    char name[2 * SEAL_KEY_ID_BYTES + 1];
    bool has_key = false;
    bool is_good = false;
    for (size_t at = 0; at < meta->wraps_length && !is_good; at += SEALED_WRAP_BYTES) {
        if (!take_master_key(s3->gateway, meta->wraps + at, wrapping, id))
            continue;
        has_key = true;
        is_good = seal_unwrap(wrapping, meta->wraps + at + SEAL_KEY_ID_BYTES, key);
    }
    explicit_bzero(wrapping, sizeof wrapping);
    if (!has_key) {
        *ret_detail = "The object is encrypted, and this gateway does not have the key: add it to "
                      "the file of --encryption-keys, and send the gateway SIGHUP to reload it.";
        gw_hex_encode(meta->sealed->key_id, sizeof meta->sealed->key_id, name);
        s3_name(s3, "EncryptionKey", name);
        return S3_NotImplemented;
    }
    *ret_detail = "The object's data key is damaged.";
    return is_good ? S3_OK : S3_InternalError;
}

enum s3_error encryption_find_key(struct s3 *s3, const struct gw_meta *meta,
                                  enum encryption_side side, uint8_t *key, const char **ret_detail)
{
    const struct encryption *encryption = &s3->encryption;
    uint8_t unused[SEAL_KEY_BYTES];
    enum s3_error error = S3_OK;
    bool has_key = side == ENCRYPTION_OBJECT ? encryption->has_key : encryption->has_source_key;
    bool is_customers = meta->sealed != NULL && meta->sealed->by == SEALED_BY_CUSTOMER;
    *ret_detail = "The encryption parameters are not applicable to this object.";
    if (has_key && !is_customers)
        return S3_InvalidRequest;
    *ret_detail = "The object's metadata does not say how it is encrypted: it is damaged.";
    if (meta->is_sealed && meta->sealed == NULL)
        return S3_InternalError;
    *ret_detail = NULL;
    if (is_customers)
        error = unwrap_with_customers(encryption, meta->sealed, side, key == NULL ? unused : key,
                                      ret_detail);
    else if (meta->is_sealed && key != NULL)
        error = unwrap_with_masters(s3, meta, key, ret_detail);
    explicit_bzero(unused, sizeof unused);
    if (error == S3_OK)
        *ret_detail = NULL;
    return error;
}

/* ---- answers ---- */

bool encryption_shows_checksums(const struct s3 *s3, const struct gw_meta *meta)
{
    uint8_t unused[SEAL_KEY_BYTES];
    const char *detail = NULL;
    if (meta->sealed == NULL || meta->sealed->by != SEALED_BY_CUSTOMER)
        return true;
    bool has_key = unwrap_with_customers(&s3->encryption, meta->sealed, ENCRYPTION_OBJECT, unused,
                                         &detail) == S3_OK;
    explicit_bzero(unused, sizeof unused);
    return has_key;
}

void s3_add_encryption(struct s3 *s3, const struct gw_meta *meta)
{
    if (meta->sealed == NULL)
        return;
    if (meta->sealed->by == SEALED_BY_MASTER) {
        http_add_header(s3->exchange, PREFIX, "AES256");
    } else if (s3->encryption.has_key) {
        http_add_header(s3->exchange, PREFIX "-customer-algorithm", "AES256");
        http_add_header(s3->exchange, PREFIX "-customer-key-MD5", s3->encryption.md5);
    }
}
