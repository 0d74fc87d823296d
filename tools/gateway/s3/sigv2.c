#include "tools/gateway/s3/sigv2.h"

#include <stdlib.h>
#include <strings.h>

#include "base/contract.h"
#include "tools/gateway/s3/checksum.h"
#include "tools/gateway/s3/meta.h"
#include "tools/gateway/s3/route.h"
#include "tools/gateway/s3/sigv4.h"
#include "tools/gateway/text/dates.h"
#include "tools/gateway/text/encode.h"

static const char scheme[] = "AWS ";

bool sigv2_mode_parse(const char *text, enum sigv2_mode *ret_mode)
{
    static const char *const names[] = {
        [SIGV2_OFF] = "off", [SIGV2_PRESIGNED] = "presigned", [SIGV2_ALL] = "all"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcmp(text, names[i]) == 0) {
            *ret_mode = (enum sigv2_mode)i;
            return true;
        }
    }
    return false;
}

bool sigv2_is_header(const struct gw_request *request)
{
    const char *header = gw_header(request, "authorization");
    return header != NULL && gw_starts_with(header, scheme);
}

bool sigv2_is_presigned(const struct gw_query *query)
{
    return gw_query_has(query, "AWSAccessKeyId") && gw_query_has(query, "Signature") &&
           gw_query_has(query, "Expires");
}

/* Whether the signature covers the parameter: it chooses the operation, the version or the part, or
 * sets a header of the answer. No client signs list-type, which only chooses a listing's format. */
static bool is_signed(struct slice name)
{
    static const char *const others[] = {"partNumber", "snapshotName", "versionId"};
    for (size_t i = 0; gw_route_sub_resource(i) != NULL; i++) {
        if (slice_equal(name, slice_of_text(gw_route_sub_resource(i))))
            return true;
    }
    for (size_t i = 0; i < GW_CONTENT_COUNT; i++) {
        if (slice_equal(name, slice_of_text(gw_content_overrides[i])))
            return true;
    }
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        if (slice_equal(name, slice_of_text(others[i])))
            return true;
    }
    return false;
}

/* Values are signed decoded, so "partNumber=1%26uploadId%3DX" has the signature of
 * "partNumber=1&uploadId=X". It would turn the link for a part into one that replaces the object.
 */
static bool hides_parameter(const struct gw_query *query)
{
    for (size_t i = 0; i < query->count; i++) {
        const struct gw_parameter *parameter = &query->parameters[i];
        if (!is_signed(slice_of_text(parameter->name)))
            continue;
        for (const char *at = strchr(parameter->value, '&'); at != NULL; at = strchr(at + 1, '&')) {
            if (is_signed(slice_of(at + 1, strcspn(at + 1, "=&"))))
                return true;
        }
    }
    return false;
}

static enum s3_error take_key(struct slice name, struct sigv2 *sigv2)
{
    bool fits = gw_copy_into(sigv2->access_key, sizeof sigv2->access_key, name);
    return fits ? S3_OK : S3_InvalidAccessKeyId;
}

static enum s3_error parse_query(const struct gw_query *query, int64_t now, struct sigv2 *sigv2,
                                 const char **ret_detail)
{
    uint64_t expires = 0;
    sigv2->date = gw_query_get(query, "Expires");
    sigv2->signature = gw_query_get(query, "Signature");
    if (!gw_parse_u64(sigv2->date, &expires)) {
        *ret_detail = "Invalid date (should be seconds since epoch)";
        return S3_AccessDenied;
    }
    if ((uint64_t)now > expires) {
        *ret_detail = "Request has expired";
        return S3_AccessDenied;
    }
    return take_key(slice_of_text(gw_query_get(query, "AWSAccessKeyId")), sigv2);
}

/* "AWS KEY:SIGNATURE". x-amz-date overrides Date, and is signed as a header. */
static enum s3_error parse_header(const struct gw_request *request, int64_t now,
                                  struct sigv2 *sigv2, const char **ret_detail)
{
    const char *name = gw_header(request, "authorization") + sizeof scheme - 1;
    const char *colon = strrchr(name, ':');
    const char *amz_date = gw_header(request, "x-amz-date");
    const char *date = amz_date != NULL ? amz_date : gw_header(request, "date");
    char timestamp[GW_TIME_SIZE];
    int64_t seconds = 0;
    if (colon == NULL) {
        *ret_detail = "The Authorization header is malformed: write AWS ACCESS-KEY:SIGNATURE.";
        return S3_InvalidArgument;
    }
    if (date == NULL || !gw_amz_time_from_any(date, timestamp, &seconds)) {
        *ret_detail = "AWS authentication requires a valid Date or x-amz-date header";
        return S3_AccessDenied;
    }
    if (seconds > now + SIGV4_SKEW_SECONDS || seconds < now - SIGV4_SKEW_SECONDS)
        return S3_RequestTimeTooSkewed;
    sigv2->date = amz_date != NULL ? "" : date;
    sigv2->signature = colon + 1;
    return take_key(slice_of(name, (size_t)(colon - name)), sigv2);
}

enum s3_error sigv2_parse(const struct gw_request *request, const struct gw_query *query,
                          int64_t now, struct sigv2 *ret_sigv2, const char **ret_detail)
{
    *ret_sigv2 = (struct sigv2){0};
    return sigv2_is_header(request) ? parse_header(request, now, ret_sigv2, ret_detail)
                                    : parse_query(query, now, ret_sigv2, ret_detail);
}

/* Of equal names the one that was sent first stays first: it is the one that counts. */
static int by_position(int order, const void *a, const void *b)
{
    return order != 0 ? order : (a > b) - (a < b);
}

static int compare_parameters(const void *a, const void *b)
{
    const struct gw_parameter *first = *(const struct gw_parameter *const *)a;
    const struct gw_parameter *second = *(const struct gw_parameter *const *)b;
    return by_position(strcmp(first->name, second->name), first, second);
}

static int compare_headers(const void *a, const void *b)
{
    const struct gw_header *first = *(const struct gw_header *const *)a;
    const struct gw_header *second = *(const struct gw_header *const *)b;
    return by_position(strcasecmp(first->name, second->name), first, second);
}

static void append_amz_headers(const struct gw_request *request, struct text *out)
{
    const struct gw_header *found[GW_HEADERS_MAX + GW_PARAMETERS_MAX];
    size_t count = 0;
    PRE(request->header_count <= sizeof found / sizeof found[0]);
    for (size_t i = 0; i < request->header_count; i++) {
        if (gw_starts_with_ignoring_case(request->headers[i].name, "x-amz-"))
            found[count++] = &request->headers[i];
    }
    qsort(found, count, sizeof *found, compare_headers);
    for (size_t i = 0; i < count; i++) {
        if (i > 0 && gw_is_equal_ignoring_case(found[i]->name, found[i - 1]->name)) {
            text_append(out, ",%s", found[i]->value);
        } else {
            text_append(out, "%s", i > 0 ? "\n" : "");
            size_t begin = out->length;
            text_append(out, "%s", found[i]->name);
            gw_copy_in_lower_case(found[i]->name, out->length - begin, out->data + begin);
            text_append(out, ":%s", found[i]->value);
        }
    }
    if (count > 0)
        text_append(out, "\n");
}

void sigv2_string_to_sign(const struct gw_request *request, const struct gw_query *query,
                          const char *resource, const char *date, struct text *out)
{
    const char *md5 = gw_header(request, "content-md5");
    const char *type = gw_header(request, "content-type");
    text_append(out, "%s\n%s\n%s\n%s\n", request->method, md5 == NULL ? "" : md5,
                type == NULL ? "" : type, date);
    append_amz_headers(request, out);
    text_append(out, "%s", resource);
    const struct gw_parameter *found[GW_PARAMETERS_MAX];
    size_t count = 0;
    for (size_t i = 0; i < query->count; i++) {
        if (is_signed(slice_of_text(query->parameters[i].name)))
            found[count++] = &query->parameters[i];
    }
    qsort(found, count, sizeof *found, compare_parameters);
    for (size_t i = 0; i < count; i++)
        text_append(out, "%s%s%s%s", i == 0 ? "?" : "&", found[i]->name,
                    found[i]->has_value ? "=" : "", found[i]->value);
}

bool sigv2_verify(const struct gw_request *request, const struct gw_query *query,
                  const struct sigv2 *sigv2, const char *resource, const char *secret)
{
    struct text to_sign;
    uint8_t digest[20];
    char base64[32];
    if (hides_parameter(query))
        return false;
    text_init(&to_sign);
    sigv2_string_to_sign(request, query, resource, sigv2->date, &to_sign);
    gw_hmac_sha1(slice_of_text(secret), slice_of(to_sign.data, to_sign.length), digest);
    gw_base64_encode(digest, sizeof digest, base64);
    text_release(&to_sign);
    const char *sent = sigv2->signature;
    /* A plus that was not escaped has become a blank. */
    char fixed[64];
    size_t length = strlen(sent);
    if (length >= sizeof fixed)
        return false;
    for (size_t i = 0; i <= length; i++)
        fixed[i] = sent[i] == ' ' ? '+' : sent[i];
    return gw_secret_equal(base64, fixed);
}
