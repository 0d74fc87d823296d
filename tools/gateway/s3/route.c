#include "tools/gateway/s3/route.h"

#include <stdlib.h>

#include "base/bucket_name.h"
#include "tools/gateway/s3/control.h"
#include "tools/gateway/text/encode.h"

static enum s3_error set_key(struct slice key, struct gw_route *route)
{
    if (key.length > GW_KEY_BYTES_MAX)
        return S3_KeyTooLongError;
    if (!utf8_is_valid(key) || (key.length > 0 && memchr(key.data, '\0', key.length) != NULL))
        return S3_InvalidURI;
    if (key.length > 0)
        memcpy(route->key, key.data, key.length);
    route->key_length = key.length;
    return S3_OK;
}

enum s3_error gw_route_take_key(struct slice raw, struct gw_route *route)
{
    struct text key;
    text_init(&key);
    enum s3_error error = gw_uri_decode(&key, raw, false)
                              ? set_key(slice_of(key.data, key.length), route)
                              : S3_InvalidURI;
    text_release(&key);
    return error;
}

static enum s3_error take_bucket(struct slice raw, struct gw_route *route)
{
    char *bucket = gw_uri_decode_text(raw, false);
    bool is_good =
        bucket != NULL && gw_copy_into(route->bucket, sizeof route->bucket, slice_of_text(bucket));
    free(bucket);
    return is_good ? S3_OK : S3_InvalidBucketName;
}

static enum s3_error split(const struct gw_request *request, const struct gw_hosts *hosts,
                           struct gw_route *route)
{
    const char *path = request->path;
    const char *host = gw_header(request, "host");
    if (*path != '/')
        return S3_InvalidURI;
    path++;
    if (hosts != NULL && host != NULL && gw_bucket_of_host(host, hosts, route->bucket)) {
        route->is_virtual_host = true;
        return gw_route_take_key(slice_of_text(path), route);
    }
    size_t length = strcspn(path, "/");
    if (length == 0)
        return *path == '\0' ? S3_OK : S3_InvalidBucketName;
    enum s3_error error = take_bucket(slice_of(path, length), route);
    if (error != S3_OK || path[length] == '\0')
        return error;
    return gw_route_take_key(slice_of_text(path + length + 1), route);
}

/* Parameters that name something else than the object or the listing. No other parameter may choose
 * an operation: a signature of version 2 covers these and few more (sigv2.c). */
static const char *const sub_resources[] = {
    "accelerate",
    "acl",
    "analytics",
    "attributes",
    "cors",
    "delete",
    "encryption",
    "intelligent-tiering",
    "inventory",
    "legal-hold",
    "lifecycle",
    "location",
    "logging",
    "metadataTable",
    "metrics",
    "notification",
    "object-lock",
    "ownershipControls",
    "policy",
    "policyStatus",
    "publicAccessBlock",
    "replication",
    "requestPayment",
    "restore",
    "retention",
    "select",
    "session",
    "tagging",
    "torrent",
    "uploadId",
    "uploads",
    "versioning",
    "versions",
    "website",
    "renameObject",
    "append",
    "catena-snapshots",
};

const char *gw_route_sub_resource(size_t index)
{
    return index < sizeof sub_resources / sizeof sub_resources[0] ? sub_resources[index] : NULL;
}

/* Parameters that name nothing, also when they have no value. */
static bool is_modifier(const char *name)
{
    return gw_is_one_of(name, "continuation-token|delimiter|encoding-type|fetch-owner|list-type|"
                              "marker|max-keys|prefix|start-after|partNumber|versionId|"
                              "Signature|Expires|AWSAccessKeyId") ||
           gw_starts_with_ignoring_case(name, "x-");
}

/* S3 gets new sub-resources every year: a name without a value is taken for one. The request would
 * mean the object or the bucket itself otherwise, and DELETE of a setting would delete them. Reads
 * of objects and HEAD harm nothing, and pages add such names to get past caches. */
static const char *find_unknown(const struct gw_request *request, const struct gw_query *query,
                                bool has_key)
{
    if (strcmp(request->method, "HEAD") == 0 || (has_key && strcmp(request->method, "GET") == 0))
        return NULL;
    for (size_t i = 0; i < query->count; i++) {
        const struct gw_parameter *parameter = &query->parameters[i];
        if (*parameter->value == '\0' && !is_modifier(parameter->name))
            return parameter->name;
    }
    return NULL;
}

static const char *sub_resource_of(const struct gw_request *request, const struct gw_query *query,
                                   bool has_key)
{
    for (size_t i = 0; i < sizeof sub_resources / sizeof sub_resources[0]; i++) {
        if (gw_query_has(query, sub_resources[i]))
            return sub_resources[i];
    }
    return find_unknown(request, query, has_key);
}

/* The operations of a sub-resource, by method. A list of them begins with those of the bucket or
 * the object itself, and ends with a NULL name. */
struct sub_operations {
    const char *name;
    enum gw_operation get;
    enum gw_operation put;
    enum gw_operation delete;
    enum gw_operation post;
    enum gw_operation head;
};

static const struct sub_operations of_buckets[] = {
    {"", .get = GW_OPERATION_LIST_V1, .put = GW_OPERATION_CREATE_BUCKET,
     .delete = GW_OPERATION_DELETE_BUCKET, .post = GW_OPERATION_POST_OBJECT,
     .head = GW_OPERATION_HEAD_BUCKET},
    {"acl", .get = GW_OPERATION_BUCKET_STUB, .put = GW_OPERATION_PUT_ACL},
    {"delete", .post = GW_OPERATION_DELETE_OBJECTS},
    {"location", .get = GW_OPERATION_GET_LOCATION},
    {"uploads", .get = GW_OPERATION_LIST_UPLOADS},
    {"versioning", .get = GW_OPERATION_GET_VERSIONING, .put = GW_OPERATION_PUT_VERSIONING},
    {"versions", .get = GW_OPERATION_LIST_VERSIONS},
    /* What is configured for a bucket by a document. */
    {"cors", .get = GW_OPERATION_GET_CORS, .put = GW_OPERATION_PUT_CORS,
     .delete = GW_OPERATION_DELETE_CORS},
    {"lifecycle", .get = GW_OPERATION_GET_LIFECYCLE, .put = GW_OPERATION_PUT_LIFECYCLE,
     .delete = GW_OPERATION_DELETE_LIFECYCLE},
    {"tagging", .get = GW_OPERATION_GET_BUCKET_TAGGING, .put = GW_OPERATION_PUT_BUCKET_TAGGING,
     .delete = GW_OPERATION_DELETE_BUCKET_TAGGING},
    {"policy", .get = GW_OPERATION_GET_POLICY, .put = GW_OPERATION_PUT_POLICY,
     .delete = GW_OPERATION_DELETE_POLICY},
    {"object-lock", .get = GW_OPERATION_GET_OBJECT_LOCK, .put = GW_OPERATION_PUT_OBJECT_LOCK},
    {"notification", .get = GW_OPERATION_GET_NOTIFICATION, .put = GW_OPERATION_PUT_NOTIFICATION},
    {"encryption", .get = GW_OPERATION_GET_ENCRYPTION, .put = GW_OPERATION_PUT_ENCRYPTION,
     .delete = GW_OPERATION_DELETE_ENCRYPTION},
    {"website", .get = GW_OPERATION_GET_WEBSITE, .put = GW_OPERATION_PUT_WEBSITE,
     .delete = GW_OPERATION_DELETE_WEBSITE},
    {"catena-snapshots", .get = GW_OPERATION_LIST_SNAPSHOTS, .put = GW_OPERATION_CREATE_SNAPSHOT,
     .delete = GW_OPERATION_DELETE_SNAPSHOT},
    {"policyStatus", .get = GW_OPERATION_GET_POLICY_STATUS},
    /* What Catena has not: a PUT may say that it is not wanted, a DELETE that it should not be. */
    {"accelerate", .get = GW_OPERATION_BUCKET_STUB, .put = GW_OPERATION_PUT_SETTING},
    {"logging", .get = GW_OPERATION_BUCKET_STUB, .put = GW_OPERATION_PUT_SETTING},
    {"requestPayment", .get = GW_OPERATION_BUCKET_STUB, .put = GW_OPERATION_PUT_SETTING},
    {"ownershipControls", .get = GW_OPERATION_BUCKET_STUB, .put = GW_OPERATION_PUT_SETTING,
     .delete = GW_OPERATION_DELETE_SETTING},
    {"publicAccessBlock", .get = GW_OPERATION_BUCKET_STUB, .put = GW_OPERATION_PUT_SETTING,
     .delete = GW_OPERATION_DELETE_SETTING},
    {"replication", .get = GW_OPERATION_BUCKET_STUB, .put = GW_OPERATION_PUT_SETTING,
     .delete = GW_OPERATION_DELETE_SETTING},
    {0},
};

static const struct sub_operations of_objects[] = {
    {"", .get = GW_OPERATION_GET_OBJECT, .put = GW_OPERATION_PUT_OBJECT,
     .delete = GW_OPERATION_DELETE_OBJECT, .head = GW_OPERATION_HEAD_OBJECT},
    {"acl", .get = GW_OPERATION_OBJECT_STUB, .put = GW_OPERATION_PUT_ACL},
    {"attributes", .get = GW_OPERATION_GET_ATTRIBUTES},
    {"tagging", .get = GW_OPERATION_GET_TAGGING, .put = GW_OPERATION_PUT_TAGGING,
     .delete = GW_OPERATION_DELETE_TAGGING},
    {"retention", .get = GW_OPERATION_GET_RETENTION, .put = GW_OPERATION_PUT_RETENTION},
    {"legal-hold", .get = GW_OPERATION_GET_LEGAL_HOLD, .put = GW_OPERATION_PUT_LEGAL_HOLD},
    {"renameObject", .put = GW_OPERATION_RENAME_OBJECT},
    {"uploads", .post = GW_OPERATION_CREATE_UPLOAD},
    {"uploadId", .get = GW_OPERATION_LIST_PARTS, .put = GW_OPERATION_UPLOAD_PART,
     .delete = GW_OPERATION_ABORT_UPLOAD, .post = GW_OPERATION_COMPLETE_UPLOAD},
    {0},
};
_Static_assert(GW_OPERATION_NONE == 0, "what the tables leave out");

static const struct sub_operations *row_of(const struct gw_route *route)
{
    const struct sub_operations *row = route->key_length > 0 ? of_objects : of_buckets;
    if (route->sub_resource == NULL)
        return row;
    row++; /* a parameter may have an empty name too */
    while (row->name != NULL && strcmp(row->name, route->sub_resource) != 0)
        row++;
    return row;
}

/* The method is GET, HEAD, POST, DELETE or PUT. */
static enum gw_operation operation_of(const struct gw_request *request,
                                      const struct gw_query *query,
                                      const struct sub_operations *row)
{
    if (strcmp(request->method, "GET") == 0) {
        const char *type =
            row->get == GW_OPERATION_LIST_V1 ? gw_query_get(query, "list-type") : NULL;
        return type != NULL && strcmp(type, "2") == 0 ? GW_OPERATION_LIST_V2 : row->get;
    }
    if (strcmp(request->method, "HEAD") == 0)
        return row->head;
    if (strcmp(request->method, "POST") == 0)
        return row->post;
    if (strcmp(request->method, "DELETE") == 0)
        return row->delete;
    if (gw_header(request, "x-amz-copy-source") == NULL)
        return row->put;
    if (row->put == GW_OPERATION_PUT_OBJECT)
        return GW_OPERATION_COPY_OBJECT;
    return row->put == GW_OPERATION_UPLOAD_PART ? GW_OPERATION_UPLOAD_PART_COPY : row->put;
}

/* What a browser asks before it sends anything that a page could not send without CORS. */
static enum s3_error route_preflight(const struct gw_request *request, struct gw_route *route,
                                     const char **ret_detail)
{
    *ret_detail = "Insufficient information. Origin request header needed.";
    if (gw_header(request, "origin") == NULL)
        return S3_BadRequest;
    *ret_detail = "Invalid Access-Control-Request-Method: null";
    if (gw_header(request, "access-control-request-method") == NULL)
        return S3_BadRequest;
    *ret_detail = NULL;
    route->operation = GW_OPERATION_PREFLIGHT;
    if (route->bucket[0] == '\0') /* the console lists buckets */
        return S3_OK;
    return bucket_name_is_possible(slice_of_text(route->bucket)) ? S3_OK : S3_AccessForbidden;
}

/* Of a request without a bucket. */
static bool is_for_sts(const struct gw_request *request, const struct gw_query *query)
{
    const char *type = gw_header(request, "content-type");
    bool is_post = strcmp(request->method, "POST") == 0;
    if (gw_query_has(query, "Action"))
        return is_post || strcmp(request->method, "GET") == 0;
    return is_post && type != NULL &&
           gw_starts_with_ignoring_case(type, "application/x-www-form-urlencoded");
}

static enum s3_error route_service(const struct gw_request *request, const struct gw_query *query,
                                   struct gw_route *route)
{
    const char *method = "POST";
    if (gw_query_has(query, "catena-transaction")) {
        route->operation = GW_OPERATION_TRANSACTION;
    } else if (gw_query_has(query, "catena-multi-get")) {
        route->operation = GW_OPERATION_MULTI_GET;
    } else if (is_for_sts(request, query)) {
        route->operation = GW_OPERATION_STS;
        return S3_OK;
    } else {
        route->operation = GW_OPERATION_LIST_BUCKETS;
        method = "GET";
    }
    return strcmp(request->method, method) == 0 ? S3_OK : S3_MethodNotAllowed;
}

enum s3_error gw_route(const struct gw_request *request, const struct gw_query *query,
                       const struct gw_hosts *hosts, struct gw_route *ret_route,
                       const char **ret_detail)
{
    *ret_route = (struct gw_route){0};
    *ret_detail = NULL;
    if (gw_is_control_request(request))
        return gw_control_route(request, &ret_route->operation, ret_route->bucket, ret_detail);
    enum s3_error error = split(request, hosts, ret_route);
    if (error != S3_OK)
        return error;
    if (strcmp(request->method, "OPTIONS") == 0)
        return route_preflight(request, ret_route, ret_detail);
    if (!gw_is_one_of(request->method, "GET|HEAD|PUT|POST|DELETE"))
        return S3_MethodNotAllowed;
    if (ret_route->bucket[0] == '\0')
        return route_service(request, query, ret_route);
    if (!bucket_name_is_possible(slice_of_text(ret_route->bucket)))
        return S3_InvalidBucketName;
    ret_route->sub_resource = sub_resource_of(request, query, ret_route->key_length > 0);
    ret_route->operation = operation_of(request, query, row_of(ret_route));
    const char *version = gw_query_get(query, "versionId");
    ret_route->has_version = version != NULL && *version != '\0' &&
                             gw_operation_has(ret_route->operation, GW_HAS_VERSIONS);
    if (ret_route->operation == GW_OPERATION_CREATE_BUCKET &&
        !bucket_name_is_good(slice_of_text(ret_route->bucket)))
        return S3_InvalidBucketName;
    return ret_route->operation == GW_OPERATION_NONE ? S3_NotImplemented : S3_OK;
}

enum s3_error gw_route_of_source(const char *source, struct gw_route *ret_route,
                                 const char **ret_version)
{
    static const char separator[] = "?versionId=";
    const char *version = strstr(source, separator);
    struct text path;
    *ret_route = (struct gw_route){0};
    *ret_version = version == NULL ? NULL : version + sizeof separator - 1;
    text_init(&path);
    size_t length = version == NULL ? strlen(source) : (size_t)(version - source);
    enum s3_error error =
        gw_uri_decode(&path, slice_of(source, length), true) ? S3_OK : S3_InvalidArgument;
    const char *bucket = text_cstr(&path) + (path.length > 0 && path.data[0] == '/' ? 1 : 0);
    const char *slash = strchr(bucket, '/');
    size_t name = slash == NULL ? 0 : (size_t)(slash - bucket);
    if (name == 0 || name >= sizeof ret_route->bucket)
        error = S3_InvalidArgument;
    if (error == S3_OK) {
        memcpy(ret_route->bucket, bucket, name);
        size_t before = (size_t)(slash + 1 - text_cstr(&path));
        error = set_key(slice_of(slash + 1, path.length - before), ret_route);
    }
    text_release(&path);
    if (error == S3_KeyTooLongError)
        return error;
    return error == S3_OK && ret_route->key_length > 0 &&
                   bucket_name_is_possible(slice_of_text(ret_route->bucket))
               ? S3_OK
               : S3_InvalidArgument;
}

enum s3_error gw_route_of_object(enum gw_operation operation, const char *bucket, struct slice key,
                                 struct gw_route *ret_route)
{
    *ret_route = (struct gw_route){.operation = operation};
    if (!bucket_name_is_possible(slice_of_text(bucket)))
        return S3_InvalidBucketName;
    (void)text_format(ret_route->bucket, sizeof ret_route->bucket, "%s", bucket);
    return key.length == 0 ? S3_InvalidArgument : set_key(key, ret_route);
}

void gw_route_set_snapshot(struct gw_route *route, struct gw_snapshot *snapshot)
{
    if (snapshot == NULL)
        return;
    route->snapshot = snapshot;
    memcpy(route->bucket, snapshot->bucket, sizeof route->bucket);
}
