#include "tools/shared/signature.h"

#include <string.h>

#include "tests/unit/base/suite.h"

/* "Authenticating Requests: Using Query Parameters" of the S3 API reference. */
START_TEST(documented_address_is_made)
{
    const struct sigv4_address address = {
        .method = "GET",
        .scheme = "https",
        .host = "examplebucket.s3.amazonaws.com",
        .path = slice_of_text("/test.txt"),
        .access_key = "AKIAIOSFODNN7EXAMPLE",
        .secret = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
        .region = "us-east-1",
        .timestamp = "20130524T000000Z",
        .expires_s = 86400,
    };
    struct text url;
    text_init(&url);
    sigv4_presign(&address, &url);
    ck_assert_str_eq(
        text_cstr(&url),
        "https://examplebucket.s3.amazonaws.com/test.txt?X-Amz-Algorithm=AWS4-HMAC-SHA256"
        "&X-Amz-Credential=AKIAIOSFODNN7EXAMPLE%2F20130524%2Fus-east-1%2Fs3%2Faws4_request"
        "&X-Amz-Date=20130524T000000Z&X-Amz-Expires=86400&X-Amz-SignedHeaders=host"
        "&X-Amz-Signature=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404");
    text_release(&url);
}
END_TEST

START_TEST(whatever_a_key_has_is_encoded)
{
    const struct sigv4_address address = {
        .method = "GET",
        .scheme = "http",
        .host = "h",
        .path = slice_of_text("/b/a b+c%20d/\xc3\xa9?#&=~"),
        .access_key = "K",
        .secret = "",
        .region = "r",
        .timestamp = "20130524T000000Z",
        .expires_s = 1,
    };
    static const char begin[] = "http://h/b/a%20b%2Bc%2520d/%C3%A9%3F%23%26%3D~?X-Amz-Algorithm=";
    struct text url;
    text_init(&url);
    sigv4_presign(&address, &url);
    ck_assert_int_eq(strncmp(text_cstr(&url), begin, strlen(begin)), 0);
    text_release(&url);
}
END_TEST

SUITE_MAIN("tools_signature", documented_address_is_made, whatever_a_key_has_is_encoded)
