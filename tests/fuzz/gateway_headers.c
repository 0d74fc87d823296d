/* Values of headers, queries and fields: ranges, dates, conditions, tags, metadata, policies,
 * routes.
 */
#include <stdlib.h>

#include "base/bucket_name.h"
#include "base/sealed_wraps.h"
#include "tests/fuzz/fuzz.h"
#include "tools/gateway/s3/condition.h"
#include "tools/gateway/s3/meta.h"
#include "tools/gateway/s3/post_policy.h"
#include "tools/gateway/s3/range.h"
#include "tools/gateway/s3/route.h"
#include "tools/gateway/text/dates.h"
#include "tools/gateway/text/encode.h"

static void try_range(const char *text)
{
    static const uint64_t sizes[] = {0, 1, 2, 100, 1ull << 40, UINT64_MAX};
    struct gw_range range;
    if (!gw_range_parse(text, &range))
        return;
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        uint64_t offset;
        uint64_t length;
        if (!gw_range_fit(&range, sizes[i], &offset, &length))
            continue;
        if (sizes[i] == 0)
            PRE(range.is_suffix && offset == 0 && length == 0);
        else
            PRE(length > 0 && offset < sizes[i] && length <= sizes[i] - offset);
    }
}

/* A time that was read is written, and read again the same. */
static void try_times(const char *text)
{
    int64_t seconds = 0;
    int64_t again = 0;
    uint64_t ms = 0;
    uint64_t ms_again = 0;
    char timestamp[17];
    char out[GW_TIME_SIZE];
    if (gw_http_time_parse(text, &seconds) && seconds >= 0) {
        (void)gw_http_time_format((uint64_t)seconds * 1000, out);
        PRE(gw_http_time_parse(out, &again) && again == seconds);
    }
    if (gw_amz_time_from_any(text, timestamp, &seconds))
        PRE(gw_amz_time_parse(timestamp, &again) && again == seconds);
    if (gw_iso_time_parse(text, &ms)) {
        (void)gw_iso_time_format(ms, out);
        PRE(gw_iso_time_parse(out, &ms_again) && ms_again == ms);
    }
}

static void try_conditions(const char *text)
{
    struct gw_read_conditions conditions = {.if_match = text};
    (void)gw_etag_matches(text, "e");
    (void)gw_read_conditions_check(&conditions, "e", 1000);
    conditions = (struct gw_read_conditions){.if_modified_since = text};
    PRE(gw_read_conditions_check(&conditions, "e", 1000) != S3_PreconditionFailed);
}

static void try_tags(const char *text)
{
    struct gw_tags tags;
    const char *detail = NULL;
    if (gw_tags_from_header(text, GW_TAGS_OBJECT_MAX, &tags, &detail) == S3_OK)
        PRE(tags.count <= GW_TAGS_OBJECT_MAX);
    gw_tags_release(&tags);
}

static void try_query_and_route(const char *text)
{
    struct gw_query query;
    struct gw_route *route = gw_zalloc(sizeof *route);
    const char *detail = NULL;
    const struct gw_hosts hosts = {.domain = "s3.test"};
    char *path = gw_copy(text);
    char *question = strchr(path, '?');
    if (question != NULL)
        *question = '\0';
    const struct gw_header headers[] = {{"Host", "bucket.s3.test"}, {"Origin", text}};
    struct gw_request request = {.method = "GET",
                                 .path = path,
                                 .query = question == NULL ? "" : question + 1,
                                 .headers = headers,
                                 .header_count = 2};
    if (gw_query_parse(request.query, &query) &&
        gw_route(&request, &query, &hosts, route, &detail) == S3_OK)
        PRE(route->key_length <= GW_KEY_BYTES_MAX && route->key[route->key_length] == '\0' &&
            (route->bucket[0] == '\0' || bucket_name_is_possible(slice_of_text(route->bucket))));
    if (gw_route_of_source(text, route, &detail) == S3_OK)
        PRE(route->key_length > 0 && route->key_length <= GW_KEY_BYTES_MAX &&
            bucket_name_is_possible(slice_of_text(route->bucket)));
    gw_query_release(&query);
    free(path);
    free(route);
}

static void try_policy(const char *text)
{
    static const struct gw_header fields[] = {{"key", "a"}, {"acl", "private"}};
    struct gw_post_policy policy;
    const char *detail = NULL;
    char *base64 = gw_zalloc(4 * (strlen(text) + 2) / 3 + 4);
    gw_base64_encode((const uint8_t *)text, strlen(text), base64);
    enum s3_error error = gw_post_policy_check(base64, fields, 2, "b", 1000, &policy, &detail);
    PRE(error == S3_OK || detail != NULL);
    (void)gw_post_policy_check(text, fields, 2, "b", 1000, &policy, &detail);
    free(base64);
}

/* What we keep with an object comes back as it was, or as foreign. */
static void try_meta(struct slice blob)
{
    struct gw_meta *meta = gw_zalloc(sizeof *meta);
    struct gw_meta *again = gw_zalloc(sizeof *again);
    uint8_t out[GW_META_BYTES_MAX];
    size_t length = 0;
    gw_meta_decode(blob, 1, 2, 3, meta);
    if (gw_meta_encode(meta, out, &length)) {
        gw_meta_decode(slice_of(out, length), 1, 2, 3, again);
        PRE(strcmp(meta->etag, again->etag) == 0 && meta->user_count == again->user_count);
        gw_meta_release(again);
    }
    gw_meta_release(meta);
    free(meta);
    free(again);
}

/* Whatever records an encrypted version has, replicas accept what the head makes of them (R74). */
static void try_wraps(struct slice records)
{
    static const uint8_t sealed[META_SEALED_SIZE_OFFSET] = {SEALED_BY_MASTER};
    static const uint8_t new_wrap[SEALED_WRAP_BYTES] = {1};
    uint8_t in[GW_META_BYTES_MAX];
    uint8_t out[GW_META_BYTES_MAX];
    struct gw_record_writer writer;
    gw_records_begin(&writer, in);
    gw_records_seal(&writer);
    gw_records_put(&writer, GW_RECORD_SEALED, slice_of(sealed, sizeof sealed), slice_of(NULL, 0));
    while (records.length >= 2 && records.data[1] <= records.length - 2) {
        size_t length = records.data[1];
        gw_records_put(&writer, records.data[0] % 16u, slice_of(records.data + 2, length),
                       slice_of(NULL, 0));
        records = slice_of(records.data + 2 + length, records.length - 2 - length);
    }
    struct slice meta = slice_of(in, writer.length);
    struct slice wrap = slice_of(new_wrap, sizeof new_wrap);
    struct slice added = sealed_wraps_add(meta, wrap, out);
    PRE(added.length == 0 || meta_keeps_content(meta, added));
    try_meta(added);
    PRE(meta_keeps_content(meta, sealed_wraps_inherit(meta, meta, out)));
    struct slice primary;
    PRE(sealed_wraps_primary(sealed_wraps_replace(meta, wrap, out), &primary));
    PRE(slice_equal(primary, wrap));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = gw_copy_bytes(data, size);
    try_range(text);
    try_times(text);
    try_conditions(text);
    try_tags(text);
    try_query_and_route(text);
    try_policy(text);
    try_meta(slice_of(data, size));
    try_wraps(slice_of(data, size));
    free(text);
    return 0;
}
