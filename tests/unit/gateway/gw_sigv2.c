#include "tools/gateway/s3/sigv2.h"

#include <stdlib.h>

#include "tests/unit/base/suite.h"
#include "tools/gateway/s3/checksum.h"
#include "tools/gateway/s3/route.h"
#include "tools/gateway/text/encode.h"

static const char secret[] = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";

/* "Query String Request Authentication Alternative" of "Signing and Authenticating REST Requests".
 */
START_TEST(query_example_of_the_reference_verifies)
{
    struct gw_request request = {.method = "GET",
                                 .path = "/photos/puppy.jpg",
                                 .query = "AWSAccessKeyId=AKIAIOSFODNN7EXAMPLE&Signature="
                                          "NpgCjnDzrM%2BWFzoENXmpNDUsSn8%3D&Expires=1175139620"};
    struct gw_query query;
    struct text text;
    ck_assert(gw_query_parse(request.query, &query));
    ck_assert(sigv2_is_presigned(&query));
    text_init(&text);
    sigv2_string_to_sign(&request, &query, "/johnsmith/photos/puppy.jpg", "1175139620", &text);
    ck_assert_str_eq(text_cstr(&text), "GET\n\n\n1175139620\n/johnsmith/photos/puppy.jpg");
    text_release(&text);
    struct sigv2 sigv2;
    const char *detail;
    ck_assert_int_eq(sigv2_parse(&request, &query, 1175139621, &sigv2, &detail), S3_AccessDenied);
    ck_assert_int_eq(sigv2_parse(&request, &query, 1175139620, &sigv2, &detail), S3_OK);
    ck_assert(sigv2_verify(&request, &query, &sigv2, "/johnsmith/photos/puppy.jpg", secret));
    ck_assert(!sigv2_verify(&request, &query, &sigv2, "/johnsmith/photos/puppy.jpe", secret));
    ck_assert(!sigv2_verify(&request, &query, &sigv2, "/johnsmith/photos/puppy.jpg", "x"));
    gw_query_release(&query);
}
END_TEST

START_TEST(headers_and_sub_resources_are_part_of_it)
{
    const struct gw_header headers[] = {
        {"Content-Type", "text/plain"}, {"X-Amz-Meta-B", "2"}, {"x-amz-acl", "private"}};
    struct gw_request request = {
        .method = "PUT",
        .path = "/b/k",
        .query = "",
        .headers = headers,
        .header_count = 3,
    };
    struct gw_query query;
    struct text text;
    ck_assert(gw_query_parse("x-id=1&uploads&response-expires=a%20b&acl", &query));
    text_init(&text);
    sigv2_string_to_sign(&request, &query, "/b/k", "1", &text);
    ck_assert_str_eq(text_cstr(&text), "PUT\n\ntext/plain\n1\nx-amz-acl:private\nx-amz-meta-b:2\n"
                                       "/b/k?acl&response-expires=a b&uploads");
    text_release(&text);
    gw_query_release(&query);
}
END_TEST

/* "Object GET" of the same page. */
START_TEST(header_example_of_the_reference_verifies_for_fifteen_minutes)
{
    enum { SIGNED_AT = 1175024202 };
    struct gw_header headers[] = {
        {"Authorization", "AWS AKIAIOSFODNN7EXAMPLE:bWq2s1WEIj+Ydj0vQ697zp+IXMU="},
        {"Date", "Tue, 27 Mar 2007 19:36:42 +0000"},
        {"x-amz-date", "Tue, 27 Mar 2007 20:36:42 GMT"}};
    struct gw_request request = {.method = "GET", .headers = headers, .header_count = 2};
    const struct gw_query query = {0};
    struct sigv2 sigv2;
    const char *detail;
    ck_assert_int_eq(sigv2_parse(&request, &query, SIGNED_AT + 900, &sigv2, &detail), S3_OK);
    ck_assert_str_eq(sigv2.access_key, "AKIAIOSFODNN7EXAMPLE");
    ck_assert(sigv2_verify(&request, &query, &sigv2, "/johnsmith/photos/puppy.jpg", secret));
    ck_assert_int_eq(sigv2_parse(&request, &query, SIGNED_AT + 901, &sigv2, &detail),
                     S3_RequestTimeTooSkewed);
    ck_assert_int_eq(sigv2_parse(&request, &query, SIGNED_AT - 901, &sigv2, &detail),
                     S3_RequestTimeTooSkewed);
    request.header_count = 3; /* a newer date does not renew the signature */
    ck_assert_int_eq(sigv2_parse(&request, &query, SIGNED_AT + 3600, &sigv2, &detail), S3_OK);
    ck_assert_str_eq(sigv2.date, "");
    ck_assert(!sigv2_verify(&request, &query, &sigv2, "/johnsmith/photos/puppy.jpg", secret));
    request.header_count = 1;
    ck_assert_int_eq(sigv2_parse(&request, &query, SIGNED_AT, &sigv2, &detail), S3_AccessDenied);
    headers[0].value = "AWS AKIAIOSFODNN7EXAMPLE";
    ck_assert_int_eq(sigv2_parse(&request, &query, SIGNED_AT, &sigv2, &detail), S3_InvalidArgument);
}
END_TEST

/* Whether the signature of `request` with the query `signed_query` holds for `sent_query`. */
static bool holds_for(const struct gw_request *request, const char *signed_query,
                      const char *sent_query)
{
    struct gw_query query;
    struct text text;
    uint8_t digest[20];
    char signature[32];
    text_init(&text);
    ck_assert(gw_query_parse(signed_query, &query));
    sigv2_string_to_sign(request, &query, request->path, "1", &text);
    gw_hmac_sha1(slice_of_text(secret), slice_of(text.data, text.length), digest);
    gw_base64_encode(digest, sizeof digest, signature);
    text_release(&text);
    gw_query_release(&query);
    const struct sigv2 sigv2 = {.signature = signature, .date = "1"};
    ck_assert(gw_query_parse(sent_query, &query));
    bool holds = sigv2_verify(request, &query, &sigv2, request->path, secret);
    gw_query_release(&query);
    return holds;
}

static enum gw_operation operation_of(const struct gw_request *request, const char *text)
{
    struct gw_query query;
    struct gw_route route;
    const char *detail;
    ck_assert(gw_query_parse(text, &query));
    (void)gw_route(request, &query, NULL, &route, &detail);
    gw_query_release(&query);
    return route.operation;
}

/* The signature for one query holds for no other, whatever is added or exchanged. */
static void try_queries(const struct gw_request *request, const char *own, bool *is_reached)
{
    char both[128];
    enum gw_operation operation = operation_of(request, own);
    if (operation == GW_OPERATION_NONE)
        return;
    is_reached[operation] = true;
    ck_assert(holds_for(request, own, own));
    for (size_t i = 0; gw_route_sub_resource(i) != NULL; i++) {
        const char *other = gw_route_sub_resource(i);
        if (holds_for(request, own, text_format(both, sizeof both, "%s&%s", own, other)) ||
            (strcmp(own, other) != 0 && holds_for(request, own, other)))
            ck_abort_msg("%s %s?%s does not cover %s", request->method, request->path, own, other);
    }
    ck_assert(!holds_for(request, own, text_format(both, sizeof both, "%s&versionId=1", own)));
}

START_TEST(no_parameter_turns_a_signed_request_into_another_operation)
{
    static const char *const methods[] = {"GET", "HEAD", "PUT", "POST", "DELETE"};
    static const char *const paths[] = {"/", "/box", "/box/key", "/box/copy"};
    static const struct gw_header source = {"x-amz-copy-source", "box/key"};
    bool is_reached[GW_OPERATION_COUNT] = {
        [GW_OPERATION_NONE] = true, [GW_OPERATION_PREFLIGHT] = true /* never signed */};
    for (size_t i = 0; i < 5 * 4; i++) {
        const struct gw_request request = {.method = methods[i / 4],
                                           .path = paths[i % 4],
                                           .headers = &source,
                                           .header_count = i % 4 == 3};
        try_queries(&request, "", is_reached);
        try_queries(&request, "list-type=2", is_reached);
        for (size_t j = 0; gw_route_sub_resource(j) != NULL; j++)
            try_queries(&request, gw_route_sub_resource(j), is_reached);
    }
    /* An operation that is missing here is chosen by something that the signature may not cover.
     * Those of S3 Control and STS refuse this version (s3_bucket_settings.py, sts_sessions.py), and
     * so do those with a manifest (s3_transactions.py). */
    for (enum gw_operation operation = 0; operation < GW_OPERATION_COUNT; operation++)
        ck_assert_msg(is_reached[operation] ||
                          gw_operation_has(operation, GW_IS_CONTROL | GW_IS_STS | GW_HAS_MANIFEST),
                      "%s", gw_operation_name(operation));
}
END_TEST

START_TEST(a_parameter_cannot_be_hidden_in_the_value_of_another)
{
    const struct gw_request put = {.method = "PUT", .path = "/box/key"};
    const struct gw_request get = {.method = "GET", .path = "/box/key"};
    const char *name = "response-content-disposition=R%26D.pdf";
    ck_assert(!holds_for(&put, "partNumber=1&uploadId=X", "partNumber=1%26uploadId%3DX"));
    ck_assert(
        !holds_for(&get, "response-expires=0&versionId=1", "response-expires=0%26versionId=1"));
    ck_assert(!holds_for(&get, "response-expires=0&tagging", "response-expires=0%26tagging"));
    ck_assert(holds_for(&get, name, name));
}
END_TEST

SUITE_MAIN("gw_sigv2", query_example_of_the_reference_verifies,
           headers_and_sub_resources_are_part_of_it,
           header_example_of_the_reference_verifies_for_fifteen_minutes,
           no_parameter_turns_a_signed_request_into_another_operation,
           a_parameter_cannot_be_hidden_in_the_value_of_another)
