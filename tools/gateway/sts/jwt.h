/* Signed JSON Web Tokens (RFC 7519) of OpenID Connect providers. libjose verifies the signature.
 * Keys come only from the caller's key set, never from the token's header. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_STS_JWT_H
#define CATENA_TOOLS_GATEWAY_STS_JWT_H

#include <jansson.h>

#include "base/text.h"
#include "tools/gateway/s3/error.h"

enum {
    STS_JWT_BYTES_MAX = 20000,
    STS_SUBJECT_BYTES_MAX = 255,
    STS_JWT_EARLY_SECONDS = 60, /* how far the provider's clock may be ahead */
};

struct sts_jwt {
    json_t *jws; /* the three parts, still encoded */
    json_t *header;
    json_t *claims;
};

/* Checks the form and the algorithm. Release the token in any case. */
enum s3_error sts_jwt_parse(const char *text, struct sts_jwt *jwt, struct text *problem);
void sts_jwt_release(struct sts_jwt *jwt);
/* Checks issuer, audience, subject and times, but not the signature. */
enum s3_error sts_jwt_check_claims(const struct sts_jwt *jwt, const char *issuer,
                                   const char *audience, uint64_t now_ms, struct text *problem);
/* key_set: a JWK Set (RFC 7517). */
bool sts_jwt_is_signed_by(const struct sts_jwt *jwt, const char *key_set);
/* patterns: an object with a pattern, or a list of them, for each claim. Returns the name of the
 * first claim that matches none of its patterns, or NULL. */
const char *sts_jwt_unmatched_claim(const struct sts_jwt *jwt, json_t *patterns);
const char *sts_jwt_subject(const struct sts_jwt *jwt);

/* An item of a list; any other value counts as a list of one. NULL: there are no more. */
const json_t *sts_json_item(const json_t *values, size_t index);
/* A member that is a string; otherwise "". */
const char *sts_json_string(const json_t *object, const char *name);

#endif
