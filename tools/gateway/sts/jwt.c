#include "tools/gateway/sts/jwt.h"

#include <jose/b64.h>
#include <jose/jws.h>
#include <openssl/err.h>
#include <stdlib.h>

#include "tools/gateway/s3/policy/policy_pattern.h"
#include "tools/gateway/text/encode.h"

/* Asymmetric only: with HMAC, anybody who can read the key set could sign. */
static const struct algorithm {
    const char *name;
    const char *key_type;
    const char *curve;
} algorithms[] = {
    {"RS256", "RSA", ""},     {"RS384", "RSA", ""},     {"RS512", "RSA", ""},
    {"PS256", "RSA", ""},     {"PS384", "RSA", ""},     {"PS512", "RSA", ""},
    {"ES256", "EC", "P-256"}, {"ES384", "EC", "P-384"}, {"ES512", "EC", "P-521"},
};

const json_t *sts_json_item(const json_t *values, size_t index)
{
    if (json_is_array(values))
        return json_array_get(values, index);
    return index == 0 ? values : NULL;
}

const char *sts_json_string(const json_t *object, const char *name)
{
    const char *value = json_string_value(json_object_get(object, name));
    return value == NULL ? "" : value;
}

static bool has(const json_t *object, const char *name, const char *value)
{
    return strcmp(sts_json_string(object, name), value) == 0;
}

static enum s3_error invalid(struct text *problem, const char *reason)
{
    text_append(problem, "The web identity token %s.", reason);
    return S3_InvalidIdentityToken;
}

/* ---- form ---- */

static const struct algorithm *algorithm_of(const struct sts_jwt *jwt)
{
    for (size_t i = 0; i < sizeof algorithms / sizeof algorithms[0]; i++) {
        if (has(jwt->header, "alg", algorithms[i].name))
            return &algorithms[i];
    }
    return NULL;
}

/* SDKs send a token file as it is, with its final line break. NULL: malformed. */
static json_t *split(const char *text)
{
    static const char base64url[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    const char *parts[3];
    size_t lengths[3];
    for (size_t i = 0; i < 3; i++) {
        if (i > 0 && *text++ != '.')
            return NULL;
        parts[i] = text;
        lengths[i] = strspn(text, base64url);
        text += lengths[i];
    }
    if (text[strspn(text, " \r\n")] != '\0')
        return NULL;
    return json_pack("{s:s%, s:s%, s:s%}", "protected", parts[0], lengths[0], "payload", parts[1],
                     lengths[1], "signature", parts[2], lengths[2]);
}

/* Jansson refuses \u0000, so all strings of the result are complete C strings. */
static json_t *decode(const char *part)
{
    size_t size = strlen(part);
    char *bytes = gw_zalloc(size + 1);
    size_t length = jose_b64_dec_buf(part, size, bytes, size);
    json_t *value =
        length == SIZE_MAX ? NULL : json_loadb(bytes, length, JSON_REJECT_DUPLICATES, NULL);
    free(bytes);
    return value;
}

enum s3_error sts_jwt_parse(const char *text, struct sts_jwt *jwt, struct text *problem)
{
    *jwt = (struct sts_jwt){0};
    if (strlen(text) > STS_JWT_BYTES_MAX)
        return invalid(problem, "is longer than 20,000 bytes");
    jwt->jws = split(text);
    jwt->header = decode(sts_json_string(jwt->jws, "protected"));
    jwt->claims = decode(sts_json_string(jwt->jws, "payload"));
    if (!json_is_object(jwt->header) || !json_is_object(jwt->claims))
        return invalid(problem, "is not a well-formed JSON Web Token");
    if (algorithm_of(jwt) == NULL || has(jwt->jws, "signature", ""))
        return invalid(
            problem,
            "must be signed with RS256, PS256, ES256, or their variants of 384 and 512 bits");
    if (json_object_get(jwt->header, "crit") != NULL)
        return invalid(problem, "requires extensions (crit), which are not supported");
    return S3_OK;
}

void sts_jwt_release(struct sts_jwt *jwt)
{
    json_decref(jwt->jws);
    json_decref(jwt->header);
    json_decref(jwt->claims);
}

/* ---- claims ---- */

const char *sts_jwt_subject(const struct sts_jwt *jwt)
{
    return sts_json_string(jwt->claims, "sub");
}

static bool has_audience(const struct sts_jwt *jwt, const char *audience)
{
    const json_t *values = json_object_get(jwt->claims, "aud");
    const json_t *value;
    for (size_t i = 0; (value = sts_json_item(values, i)) != NULL; i++) {
        if (json_is_string(value) && strcmp(json_string_value(value), audience) == 0)
            return true;
    }
    return false;
}

enum s3_error sts_jwt_check_claims(const struct sts_jwt *jwt, const char *issuer,
                                   const char *audience, uint64_t now_ms, struct text *problem)
{
    const json_t *expires = json_object_get(jwt->claims, "exp");
    const json_t *begins = json_object_get(jwt->claims, "nbf");
    size_t subject_bytes = strlen(sts_jwt_subject(jwt));
    double now = (double)now_ms / 1000;
    if (!has(jwt->claims, "iss", issuer))
        return invalid(problem, "has an issuer (iss) that this role does not trust");
    if (!has_audience(jwt, audience))
        return invalid(problem, "was issued for another audience (aud)");
    if (subject_bytes == 0 || subject_bytes > STS_SUBJECT_BYTES_MAX)
        return invalid(problem, "needs a subject (sub) of 1 to 255 bytes");
    if (!json_is_number(expires))
        return invalid(problem, "has no expiry time (exp)");
    if (begins != NULL &&
        (!json_is_number(begins) || json_number_value(begins) > now + STS_JWT_EARLY_SECONDS))
        return invalid(problem,
                       "is not valid yet (nbf). Check the clocks of the provider and the gateway");
    if (json_number_value(expires) > now)
        return S3_OK;
    text_append(problem,
                "The web identity token has expired. Get a new one from the identity provider.");
    return S3_ExpiredTokenException;
}

static bool matches(const json_t *pattern, const json_t *value)
{
    if (!json_is_string(pattern) || !json_is_string(value))
        return json_equal(pattern, value);
    return gw_policy_matches(json_string_value(pattern), slice_of_text(json_string_value(value)),
                             false);
}

static bool any_matches(const json_t *patterns, const json_t *values)
{
    for (size_t i = 0; sts_json_item(patterns, i) != NULL; i++) {
        for (size_t j = 0; sts_json_item(values, j) != NULL; j++) {
            if (matches(sts_json_item(patterns, i), sts_json_item(values, j)))
                return true;
        }
    }
    return false;
}

const char *sts_jwt_unmatched_claim(const struct sts_jwt *jwt, json_t *patterns)
{
    for (void *at = json_object_iter(patterns); at != NULL;
         at = json_object_iter_next(patterns, at)) {
        const char *name = json_object_iter_key(at);
        if (!any_matches(json_object_iter_value(at), json_object_get(jwt->claims, name)))
            return name;
    }
    return NULL;
}

/* ---- signature ---- */

/* libjose checks the key's use and size, but not that it is meant for the token's algorithm. */
static bool is_candidate(const struct sts_jwt *jwt, const json_t *key)
{
    const struct algorithm *algorithm = algorithm_of(jwt);
    const char *id = sts_json_string(jwt->header, "kid");
    return algorithm != NULL && has(key, "kty", algorithm->key_type) &&
           has(key, "crv", algorithm->curve) &&
           (has(key, "alg", "") || has(key, "alg", algorithm->name)) &&
           (*id == '\0' || has(key, "kid", "") || has(key, "kid", id));
}

/* By default libjose prints its errors. */
static void ignore_error(void *context, const char *file, int line, uint64_t error,
                         const char *format, va_list arguments)
{
    (void)context;
    (void)file;
    (void)line;
    (void)error;
    (void)format;
    (void)arguments;
}

bool sts_jwt_is_signed_by(const struct sts_jwt *jwt, const char *key_set)
{
    jose_cfg_t *jose = jose_cfg();
    if (jose == NULL)
        abort();
    jose_cfg_set_err_func(jose, ignore_error, NULL);
    json_t *document = json_loads(key_set, 0, NULL);
    const json_t *keys = json_object_get(document, "keys");
    bool is_signed = false;
    for (size_t i = 0; !is_signed && i < json_array_size(keys); i++) {
        const json_t *key = json_array_get(keys, i);
        is_signed = is_candidate(jwt, key) && jose_jws_ver(jose, jwt->jws, NULL, key, true);
    }
    ERR_clear_error(); /* or this thread's next TLS call would report it */
    json_decref(document);
    jose_cfg_decref(jose);
    return is_signed;
}
