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

static void sign_example(struct sigv4_signer *signer, time_t now, struct text *head)
{
    const struct s3_header range = {"range", "bytes=0-9"};
    const struct sigv4_request request = {
        .method = "GET",
        .host = "examplebucket.s3.amazonaws.com",
        .path = "/test.txt",
        .query = "",
        .body_hash = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855",
        .headers = &range,
        .header_count = 1,
    };
    text_clear(head);
    sigv4_append_headers(signer, &request, now, head);
}

/* "Example: GET Object" of "Signature Calculations for the Authorization Header". It is signed
 * by a new signer, and by one that has the key of the day before. */
START_TEST(documented_request_is_signed)
{
    const time_t midnight = 1369353600; /* 2013-05-24 */
    struct sigv4_signer signer;
    struct text head;
    text_init(&head);
    for (int has_old_key = 0; has_old_key <= 1; has_old_key++) {
        sigv4_signer_init(&signer, "AKIAIOSFODNN7EXAMPLE",
                          "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", "us-east-1");
        if (has_old_key)
            sign_example(&signer, midnight - 1, &head);
        sign_example(&signer, midnight, &head);
        ck_assert_str_eq(
            text_cstr(&head),
            "host: examplebucket.s3.amazonaws.com\r\n"
            "range: bytes=0-9\r\n"
            "x-amz-content-sha256: "
            "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855\r\n"
            "x-amz-date: 20130524T000000Z\r\n"
            "Authorization: AWS4-HMAC-SHA256 "
            "Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, "
            "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date, "
            "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41\r\n");
        sigv4_signer_release(&signer);
    }
    text_release(&head);
}
END_TEST

SUITE_MAIN("tools_signature", documented_request_is_signed, documented_address_is_made,
           whatever_a_key_has_is_encoded)
