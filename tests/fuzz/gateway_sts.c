/* What STS reads. A refusal has a reason, and nothing that the fuzzer makes up is authentic. */
#include <jose/b64.h>
#include <stdlib.h>

#include "tests/fuzz/fuzz.h"
#include "tools/gateway/sts/call.h"
#include "tools/gateway/sts/jwt.h"
#include "tools/gateway/sts/roles.h"
#include "tools/gateway/sts/session.h"
#include "tools/gateway/text/encode.h"

static void try_call(struct slice input, struct text *problem)
{
    struct sts_call call;
    text_clear(problem);
    bool is_good = sts_call_parse("", input, &call, problem) == S3_OK;
    PRE(is_good == (problem->length == 0));
    PRE(!is_good || (sts_name_is_valid(call.name) && call.seconds <= STS_SECONDS_MAX));
    sts_call_release(&call);
}

static void try_session(const char *token)
{
    struct sts_session *session = sts_session_decode(token);
    PRE(session == NULL || !sts_session_verify(session, (struct sts_parent){"secret", 1}));
    sts_session_free(session);
}

static void try_jwt(const char *token, const char *key_set, struct text *problem)
{
    struct sts_jwt jwt;
    text_clear(problem);
    enum s3_error error = sts_jwt_parse(token, &jwt, problem);
    if (error == S3_OK) {
        PRE(!sts_jwt_is_signed_by(&jwt, key_set));
        (void)sts_jwt_unmatched_claim(&jwt, jwt.claims);
        error = sts_jwt_check_claims(&jwt, "i", "a", 1000, problem);
    }
    PRE((error == S3_OK) == (problem->length == 0));
    sts_jwt_release(&jwt);
}

static void try_roles(struct slice input, struct text *problem)
{
    text_clear(problem);
    struct sts_roles *roles = sts_roles_parse(input, problem);
    PRE((roles != NULL) == (problem->length == 0));
    for (size_t i = 0; roles != NULL && i < roles->role_count; i++)
        PRE(roles->roles[i].provider < roles->provider_count);
    sts_roles_free(roles);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct text problem;
    struct text token;
    char *text = gw_copy_bytes(data, size);
    char *encoded = gw_zalloc(2 * size + 4);
    text_init(&problem);
    text_init(&token);
    try_call(slice_of(text, size), &problem);
    try_roles(slice_of(text, size), &problem);
    try_session(text);
    try_jwt(text, "", &problem);

    /* The same bytes inside the encodings. One object serves as header, claims and key set. */
    (void)jose_b64_enc_buf(text, size, encoded, 2 * size + 3);
    text_append(&token, "%s.%s.AAAA", encoded, encoded);
    try_jwt(text_cstr(&token), text, &problem);
    gw_base64_encode(data, size, encoded);
    try_session(encoded);

    text_release(&problem);
    text_release(&token);
    free(encoded);
    free(text);
    return 0;
}
