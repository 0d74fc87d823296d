/* Manifests of transactions and multi-gets, the headers of renames, and aliases of snapshots. */
#include <stdlib.h>

#include "base/bucket_name.h"
#include "tests/fuzz/fuzz.h"
#include "tools/gateway/atomic/manifest.h"
#include "tools/gateway/atomic/rename_headers.h"
#include "tools/gateway/text/encode.h"

static void check_route(const struct gw_route *route)
{
    PRE(bucket_name_is_possible(slice_of_text(route->bucket)));
    PRE(route->key_length > 0 && strlen(route->key) == route->key_length);
    PRE(utf8_is_valid(slice_of_text(route->key)));
}

static void check_operation(const struct manifest_operation *operation, bool is_multi_get)
{
    check_route(&operation->route);
    PRE((operation->action == MANIFEST_GET) == is_multi_get);
    PRE(operation->action == MANIFEST_PUT || operation->size == 0);
    PRE(operation->value == NULL || strlen(operation->value) == operation->size);
    for (size_t i = 0; i < operation->header_count; i++)
        PRE(gw_is_token(operation->headers[i].name) &&
            strpbrk(operation->headers[i].value, "\r\n") == NULL);
}

static void check_manifest(struct slice bytes, bool is_multi_get)
{
    struct manifest whole = {.is_multi_get = is_multi_get};
    struct manifest bytewise = whole;
    struct slice rest = bytes;
    enum manifest_event event = manifest_read(&whole, &rest);
    enum manifest_event again = MANIFEST_MORE;
    size_t taken = 0;
    for (; taken < bytes.length && again == MANIFEST_MORE; taken++) {
        struct slice one = slice_of(bytes.data + taken, 1);
        again = manifest_read(&bytewise, &one);
    }
    PRE(event == again && strcmp(whole.problem, bytewise.problem) == 0);
    PRE((event == MANIFEST_BAD) == (whole.problem[0] != '\0'));
    if (event == MANIFEST_DONE) {
        PRE(taken + rest.length == bytes.length && bytes.data[taken - 1] == '}');
        PRE(whole.count >= 1 && whole.count <= MANIFEST_OPERATIONS_MAX);
        for (size_t i = 0; i < whole.count; i++)
            check_operation(&whole.operations[i], is_multi_get);
    }
    manifest_release(&whole);
    manifest_release(&bytewise);
}

/* One line for each header. */
static void check_rename(char *lines)
{
    struct gw_header headers[] = {{RENAME_SOURCE_HEADER, NULL},
                                  {"x-amz-client-token", NULL},
                                  {"if-match", NULL},
                                  {"if-unmodified-since", NULL}};
    const struct gw_route target = {.bucket = "box", .key = "k", .key_length = 1};
    struct gw_request request = {.headers = headers};
    struct rename_headers read;
    const char *detail = NULL;
    while (lines != NULL && request.header_count < sizeof headers / sizeof headers[0])
        headers[request.header_count++].value = strsep(&lines, "\n");
    enum s3_error error = rename_headers_read(&request, &target, &read, &detail);
    PRE((error == S3_OK) == (detail == NULL));
    if (error != S3_OK)
        return;
    check_route(&read.source);
    PRE(strcmp(read.source.bucket, "box") == 0 && strcmp(read.source.key, "k") != 0);
    PRE((rename_find_false_condition(&read.of_target, NULL, 0) != NULL) == read.of_target.has_any);
    (void)rename_find_false_condition(&read.of_target, "abc", UINT64_MAX);
}

static void check_alias(const char *text)
{
    struct gw_snapshot parsed;
    if (gw_snapshot_parse_alias(text, &parsed))
        PRE(strcmp(parsed.alias, text) == 0);
    struct snapshot_ref ref;
    if (!snapshot_ref_parse(slice_of_text(text), &ref) || ref.name.length == 0)
        return;
    char *bucket = gw_copy_bytes(ref.bucket.data, ref.bucket.length);
    char *name = gw_copy_bytes(ref.name.data, ref.name.length);
    struct gw_snapshot made;
    gw_snapshot_init(bucket, name, &made);
    PRE(!bucket_name_is_good(ref.bucket) || bucket_name_is_good(slice_of_text(made.alias)));
    PRE(gw_snapshot_parse_alias(made.alias, &parsed) && strcmp(parsed.name, name) == 0);
    PRE(strcmp(parsed.bucket, bucket) == 0 || gw_is_bucket_digest(parsed.bucket));
    free(bucket);
    free(name);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = gw_copy_bytes(data, size);
    check_manifest(slice_of(data, size), false);
    check_manifest(slice_of(data, size), true);
    check_alias(text);
    check_rename(text);
    free(text);
    return 0;
}
