/* Authentication: which access key signed a request. */
#include "base/system/clock.h"
#include "tools/gateway/auth/auth.h"
#include "tools/gateway/s3/policy/policy_document.h"
#include "tools/gateway/s3/sigv2.h"
#include "tools/gateway/state/key_tables.h"
#include "tools/gateway/state/key_uses.h"
#include "tools/gateway/state/keys_refresh.h"
#include "tools/gateway/sts/session.h"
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

/* ---- temporary credentials ---- */

/* Anybody can write a token, so the error must not reveal whether the parent exists. */
static enum s3_error find_parent(struct s3 *s3, struct sts_session *session,
                                 const char **ret_detail)
{
    enum s3_error error = s3_find_key(s3, session->claims.parent, ret_detail);
    if (error == S3_ServiceUnavailable)
        return error;
    for (unsigned i = 0; error == S3_OK && gw_key_secret(s3->key, i) != NULL; i++) {
        if (sts_session_verify(session, (struct sts_parent){gw_key_secret(s3->key, i),
                                                            gw_key_created_ms(s3->key)}))
            return S3_OK;
    }
    s3->key = NULL;
    *ret_detail = "The session token was not issued by this cluster, or its access key has been "
                  "revoked, rotated or has expired. Request new credentials.";
    return S3_InvalidToken;
}

/* Takes over the session. */
static enum s3_error resume_session(struct s3 *s3, struct sts_session *session,
                                    const char **ret_detail)
{
    struct gw_policy_problem problem;
    enum s3_error error = find_parent(s3, session, ret_detail);
    if (error != S3_OK) {
        sts_session_free(session);
        return error;
    }
    s3->session = session;
    if (clock_wall_ms() >= session->claims.expires_ms)
        return S3_ExpiredToken;
    if (session->claims.policy[0] == '\0' ||
        gw_policy_reread_identity(slice_of_text(session->claims.policy), GW_ACCOUNT,
                                  &s3->session_policy, &problem) == S3_OK)
        return S3_OK;
    *ret_detail = "This gateway cannot read the session policy. Upgrade it to the release that "
                  "issued the token.";
    return S3_InvalidToken;
}

static const char *token_of_request(const struct s3 *s3)
{
    const char *token = gw_header(s3->request, STS_TOKEN_HEADER);
    for (size_t i = 0; token == NULL && i < s3->query.count; i++) {
        if (gw_is_equal_ignoring_case(s3->query.parameters[i].name, STS_TOKEN_HEADER))
            token = s3->query.parameters[i].value;
    }
    return token;
}

enum s3_error s3_find_credentials(struct s3 *s3, const char *id, const char *token,
                                  const char **ret_detail)
{
    if (!sts_id_is_temporary(id))
        return s3_find_key(s3, id, ret_detail);
    if (token == NULL)
        token = token_of_request(s3);
    struct sts_session *session = token == NULL ? NULL : sts_session_decode(token);
    if (session != NULL && strcmp(session->claims.id, id) == 0)
        return resume_session(s3, session, ret_detail);
    sts_session_free(session);
    enum s3_error error = s3_find_key(s3, id, ret_detail);
    if (error != S3_InvalidAccessKeyId || s3->key != NULL)
        return error;
    if (token != NULL)
        return S3_InvalidToken;
    *ret_detail = "The access key id looks temporary, but the request has no session token "
                  "(AWS_SESSION_TOKEN).";
    return error;
}

const char *s3_secret(const struct s3 *s3, unsigned index)
{
    if (s3->session == NULL)
        return gw_key_secret(s3->key, index);
    return index == 0 ? s3->session->secret : NULL;
}

/* ---- signatures ---- */

static bool is_signed_with(const struct s3 *s3, const char *secret)
{
    const struct sigv4 *sigv4 = &s3->sigv4;
    struct gw_signing_keys *known = s3->keys->signing_keys;
    uint8_t key[32];
    /* The cache identifies a secret by its address, which is unique only for those in the table. */
    bool is_cached = s3->session == NULL && sigv4->service == SIGV4_S3;
    bool is_known =
        is_cached && gw_signing_keys_find(known, secret, sigv4->date, sigv4->region, key);
    if (!is_known)
        sigv4_service_key(secret, sigv4->date, sigv4->region, sigv4_service_name(sigv4->service),
                          key);
    bool is_good = sigv4_verify(s3->request, sigv4, key);
    if (is_good && is_cached && !is_known)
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

static enum s3_error verify_v4(struct s3 *s3, const char **ret_detail)
{
    s3->is_sigv4 = true;
    enum s3_error error = s3_find_credentials(s3, s3->sigv4.access_key, NULL, ret_detail);
    if (error != S3_OK)
        return error;
    for (unsigned i = 0; (s3->secret = s3_secret(s3, i)) != NULL; i++) {
        if (is_signed_with(s3, s3->secret))
            return S3_OK;
    }
    return S3_SignatureDoesNotMatch;
}

/* Any region will do: SDKs sign for us-east-1 when they think of STS as global. */
enum s3_error s3_authenticate_sts(struct s3 *s3, const char **ret_detail)
{
    if (!sigv4_is_header(s3->request) && !sigv4_is_presigned(&s3->query))
        return S3_MissingAuthenticationToken;
    enum s3_error error = sigv4_parse_with_body(
        s3->request, &s3->query, SIGV4_STS, slice_of(text_cstr(&s3->document), s3->document.length),
        (int64_t)(clock_wall_ms() / 1000), &s3->sigv4, ret_detail);
    if (error == S3_OK)
        error = verify_v4(s3, ret_detail);
    if (error == S3_OK)
        gw_key_uses_note(s3->gateway->key_uses, s3->key);
    return error;
}

static enum s3_error authenticate_v4(struct s3 *s3, const char **ret_detail)
{
    enum s3_error error = sigv4_parse(s3->request, &s3->query, (int64_t)(clock_wall_ms() / 1000),
                                      &s3->sigv4, ret_detail);
    if (error == S3_OK)
        error = verify_v4(s3, ret_detail);
    if (error != S3_OK)
        return error;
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
    for (unsigned i = 0; (s3->secret = s3_secret(s3, i)) != NULL; i++) {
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
        error = s3_find_credentials(s3, sigv2.access_key, NULL, ret_detail);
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
