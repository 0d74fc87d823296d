/* Authentication: which access key signed a request. */
#include "base/system/clock.h"
#include "tools/gateway/auth/auth.h"
#include "tools/gateway/s3/sigv2.h"
#include "tools/gateway/state/key_tables.h"
#include "tools/gateway/state/keys_refresh.h"
#include "tools/gateway/text/encode.h"

enum s3_error s3_find_key(struct s3 *s3, const char *name, const char **ret_detail)
{
    for (unsigned source = 0; source < GW_KEY_SOURCES; source++) {
        if (source == GW_KEYS_OF_MASTERS && !gw_keys_are_current(s3->gateway)) {
            *ret_detail = "The masters, who know the access keys, do not answer. Please try again.";
            return S3_ServiceUnavailable;
        }
        gateway_keys_drop(s3->keys);
        s3->keys = gateway_keys_take(s3->gateway, (enum gw_key_source)source);
        s3->key = gw_keys_find(s3->keys->keys, name);
        if (s3->key == NULL)
            continue;
        const char *refusal = gw_key_refusal(s3->key);
        if (refusal == NULL)
            return S3_OK;
        *ret_detail = refusal;
        break;
    }
    return S3_InvalidAccessKeyId;
}

static bool is_signed_with(const struct s3 *s3, const char *secret)
{
    const struct sigv4 *sigv4 = &s3->sigv4;
    struct gw_signing_keys *known = s3->keys->signing_keys;
    uint8_t key[32];
    bool is_known = gw_signing_keys_find(known, secret, sigv4->date, sigv4->region, key);
    if (!is_known)
        sigv4_key(secret, sigv4->date, sigv4->region, key);
    bool is_good = sigv4_verify(s3->request, sigv4, key);
    if (is_good && !is_known)
        gw_signing_keys_keep(known, secret, sigv4->date, sigv4->region, key);
    explicit_bzero(key, sizeof key);
    return is_good;
}

/* The x-amz- parameters of a presigned URL count as headers from here on. One of them makes a put a
 * copy: the route is found again. */
static enum s3_error take_headers_of_query(struct s3 *s3, enum gw_hoisting hoisting,
                                           const char **ret_detail)
{
    const char *ignored = NULL; /* the route was found before, or refused */
    if (!gw_query_hoist(&s3->query, s3->request, hoisting, &s3->presigned)) {
        *ret_detail =
            "An x-amz- parameter of the URL is repeated, or has a value that no header can have.";
        return S3_InvalidArgument;
    }
    s3->request = &s3->presigned;
    (void)gw_route(s3->request, &s3->query, &s3->gateway->config.hosts, &s3->route, &ignored);
    return S3_OK;
}

static enum s3_error authenticate_v4(struct s3 *s3, const char **ret_detail)
{
    enum s3_error error = sigv4_parse(s3->request, &s3->query, (int64_t)(clock_wall_ms() / 1000),
                                      &s3->sigv4, ret_detail);
    if (error != S3_OK)
        return error;
    s3->is_sigv4 = true;
    error = s3_find_key(s3, s3->sigv4.access_key, ret_detail);
    if (error != S3_OK)
        return error;
    bool is_good = false;
    for (unsigned i = 0; !is_good && (s3->secret = gw_key_secret(s3->key, i)) != NULL; i++)
        is_good = is_signed_with(s3, s3->secret);
    if (!is_good)
        return S3_SignatureDoesNotMatch;
    const struct gw_config *config = &s3->gateway->config;
    if (config->is_region_strict && strcmp(s3->sigv4.region, config->region) != 0) {
        *ret_detail = "The authorization header is malformed; the region is wrong.";
        return S3_AuthorizationHeaderMalformed;
    }
    return S3_OK;
}

enum s3_error s3_accept_sigv2(const struct s3 *s3, enum sigv2_mode needed, const char **ret_detail)
{
    if (s3->gateway->config.sigv2 >= needed)
        return S3_OK;
    *ret_detail = needed == SIGV2_ALL
                      ? "Signature version 2 in the Authorization header is turned off. Please use "
                        "AWS4-HMAC-SHA256, or start the gateway with --sigv2 all."
                      : "Signature version 2 is turned off (--sigv2 off). Please use "
                        "AWS4-HMAC-SHA256.";
    return needed == SIGV2_ALL ? S3_NotImplemented : S3_InvalidRequest;
}

static bool is_signed_v2(struct s3 *s3, const struct sigv2 *sigv2, const char *resource)
{
    for (unsigned i = 0; (s3->secret = gw_key_secret(s3->key, i)) != NULL; i++) {
        if (sigv2_verify(s3->request, &s3->query, sigv2, resource, s3->secret))
            return true;
    }
    return false;
}

static enum s3_error authenticate_v2(struct s3 *s3, enum sigv2_mode needed, const char **ret_detail)
{
    struct sigv2 sigv2;
    enum s3_error error = s3_accept_sigv2(s3, needed, ret_detail);
    if (error == S3_OK)
        error = sigv2_parse(s3->request, &s3->query, (int64_t)(clock_wall_ms() / 1000), &sigv2,
                            ret_detail);
    if (error == S3_OK)
        error = s3_find_key(s3, sigv2.access_key, ret_detail);
    if (error == S3_OK && needed == SIGV2_PRESIGNED) /* they are signed as headers */
        error = take_headers_of_query(s3, GW_HOIST_V2, ret_detail);
    if (error != S3_OK)
        return error;
    struct text resource;
    text_init(&resource);
    if (s3->route.is_virtual_host)
        text_append(&resource, "/%s", s3->route.bucket);
    text_append(&resource, "%s", s3->request->path);
    bool is_good = is_signed_v2(s3, &sigv2, text_cstr(&resource));
    if (!is_good && s3->route.key_length == 0 && resource.data[resource.length - 1] != '/') {
        text_append(&resource, "/"); /* botocore sends "/bucket" and signs "/bucket/" */
        is_good = is_signed_v2(s3, &sigv2, text_cstr(&resource));
    }
    text_release(&resource);
    if (is_good)
        return sigv4_read_payload(s3->request, &s3->sigv4, ret_detail);
    if (s3->route.sub_resource != NULL)
        *ret_detail =
            "The signature does not match. It has to cover the parameter that chooses the "
            "operation, which some clients omit in version 2: use AWS4-HMAC-SHA256.";
    else
        *ret_detail =
            "The signature does not match. Check the secret, and that Content-Type, "
            "Content-MD5 and all x-amz- headers and parameters are those that were signed.";
    return S3_SignatureDoesNotMatch;
}

enum s3_error s3_authenticate(struct s3 *s3, const char **ret_detail)
{
    const char *header = gw_header(s3->request, "authorization");
    if (sigv4_is_header(s3->request) || (header == NULL && sigv4_is_presigned(&s3->query))) {
        enum s3_error error = authenticate_v4(s3, ret_detail);
        /* Only now, because the canonical request has the headers that were sent. */
        return error == S3_OK && s3->sigv4.is_presigned
                   ? take_headers_of_query(s3, GW_HOIST_V4, ret_detail)
                   : error;
    }
    if (header == NULL && sigv2_is_presigned(&s3->query))
        return authenticate_v2(s3, SIGV2_PRESIGNED, ret_detail);
    if (sigv2_is_header(s3->request))
        return authenticate_v2(s3, SIGV2_ALL, ret_detail);
    if (header == NULL) /* nobody in particular: s3->key stays NULL */
        return sigv4_read_payload(s3->request, &s3->sigv4, ret_detail);
    if (gw_starts_with(header, "AWS4-ECDSA-P256-SHA256")) {
        *ret_detail = "Signature version 4A is not supported.";
        return S3_NotImplemented;
    }
    *ret_detail = "The Authorization header has an unknown scheme. Please use AWS4-HMAC-SHA256.";
    return S3_InvalidArgument;
}
