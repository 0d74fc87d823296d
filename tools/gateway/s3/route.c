#include "tools/gateway/s3/route.h"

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
    struct text bucket;
    text_init(&bucket);
    bool is_good = gw_uri_decode(&bucket, raw, false) && bucket.length > 0 &&
                   bucket.length < sizeof route->bucket &&
                   memchr(bucket.data, '\0', bucket.length) == NULL;
    if (is_good)
        memcpy(route->bucket, bucket.data, bucket.length);
    text_release(&bucket);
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

static bool is_one_of(const char *name, const char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(name, names[i]) == 0)
            return true;
    }
    return false;
}

/* Parameters that name nothing, also when they have no value. */
static bool is_modifier(const char *name)
{
    static const char *const names[] = {
        "continuation-token",
        "delimiter",
        "encoding-type",
        "fetch-owner",
        "list-type",
        "marker",
        "max-keys",
        "prefix",
        "start-after",
        "partNumber",
        "versionId",
        "Signature",
        "Expires",
        "AWSAccessKeyId",
    };
    return gw_starts_with_ignoring_case(name, "x-") ||
           is_one_of(name, names, sizeof names / sizeof names[0]);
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

/* What is configured for a bucket by a document. */
static enum gw_operation section_operation(const char *method, const char *sub)
{
    static const struct {
        const char *sub;
        enum gw_operation get;
        enum gw_operation put;
        enum gw_operation delete;
    } sections[] = {
        {"cors", GW_OPERATION_GET_CORS, GW_OPERATION_PUT_CORS, GW_OPERATION_DELETE_CORS},
        {"lifecycle", GW_OPERATION_GET_LIFECYCLE, GW_OPERATION_PUT_LIFECYCLE,
         GW_OPERATION_DELETE_LIFECYCLE},
        {"tagging", GW_OPERATION_GET_BUCKET_TAGGING, GW_OPERATION_PUT_BUCKET_TAGGING,
         GW_OPERATION_DELETE_BUCKET_TAGGING},
        {"policy", GW_OPERATION_GET_POLICY, GW_OPERATION_PUT_POLICY, GW_OPERATION_DELETE_POLICY},
        {"object-lock", GW_OPERATION_GET_OBJECT_LOCK, GW_OPERATION_PUT_OBJECT_LOCK,
         GW_OPERATION_NONE},
        {"notification", GW_OPERATION_GET_NOTIFICATION, GW_OPERATION_PUT_NOTIFICATION,
         GW_OPERATION_NONE},
        {"encryption", GW_OPERATION_GET_ENCRYPTION, GW_OPERATION_PUT_ENCRYPTION,
         GW_OPERATION_DELETE_ENCRYPTION},
        {"website", GW_OPERATION_GET_WEBSITE, GW_OPERATION_PUT_WEBSITE,
         GW_OPERATION_DELETE_WEBSITE},
        {"catena-snapshots", GW_OPERATION_LIST_SNAPSHOTS, GW_OPERATION_CREATE_SNAPSHOT,
         GW_OPERATION_DELETE_SNAPSHOT},
        {"policyStatus", GW_OPERATION_GET_POLICY_STATUS, GW_OPERATION_NONE, GW_OPERATION_NONE},
    };
    for (size_t i = 0; i < sizeof sections / sizeof sections[0]; i++) {
        if (strcmp(sub, sections[i].sub) != 0)
            continue;
        if (strcmp(method, "GET") == 0)
            return sections[i].get;
        if (strcmp(method, "PUT") == 0)
            return sections[i].put;
        if (strcmp(method, "DELETE") == 0)
            return sections[i].delete;
    }
    return GW_OPERATION_NONE;
}

/* What Catena has not: a PUT may say that it is not wanted, a DELETE that it should not be. */
static enum gw_operation setting_operation(const char *method, const char *sub)
{
    static const char *const put[] = {"accelerate",  "logging",           "ownershipControls",
                                      "replication", "publicAccessBlock", "requestPayment"};
    static const char *const deleted[] = {"ownershipControls", "publicAccessBlock", "replication"};
    if (strcmp(method, "PUT") == 0 && is_one_of(sub, put, sizeof put / sizeof put[0]))
        return GW_OPERATION_PUT_SETTING;
    if (strcmp(method, "DELETE") == 0 &&
        is_one_of(sub, deleted, sizeof deleted / sizeof deleted[0]))
        return GW_OPERATION_DELETE_SETTING;
    return GW_OPERATION_NONE;
}

static enum gw_operation bucket_sub_operation(const char *method, const char *sub)
{
    static const char *const stubs[] = {
        "acl",     "ownershipControls", "publicAccessBlock", "replication", "requestPayment",
        "logging", "accelerate",
    };
    if (strcmp(sub, "versioning") == 0 && strcmp(method, "PUT") == 0)
        return GW_OPERATION_PUT_VERSIONING;
    if (strcmp(method, "GET") == 0) {
        if (strcmp(sub, "versioning") == 0)
            return GW_OPERATION_GET_VERSIONING;
        if (strcmp(sub, "location") == 0)
            return GW_OPERATION_GET_LOCATION;
        if (strcmp(sub, "versions") == 0)
            return GW_OPERATION_LIST_VERSIONS;
        if (strcmp(sub, "uploads") == 0)
            return GW_OPERATION_LIST_UPLOADS;
        if (is_one_of(sub, stubs, sizeof stubs / sizeof stubs[0]))
            return GW_OPERATION_BUCKET_STUB;
    }
    if (strcmp(method, "POST") == 0 && strcmp(sub, "delete") == 0)
        return GW_OPERATION_DELETE_OBJECTS;
    if (strcmp(method, "PUT") == 0 && strcmp(sub, "acl") == 0)
        return GW_OPERATION_PUT_ACL;
    enum gw_operation operation = section_operation(method, sub);
    return operation != GW_OPERATION_NONE ? operation : setting_operation(method, sub);
}

static enum gw_operation object_sub_operation(const struct gw_request *request, const char *sub)
{
    static const struct {
        const char *method;
        const char *sub;
        enum gw_operation operation;
    } operations[] = {
        {"GET", "acl", GW_OPERATION_OBJECT_STUB},
        {"PUT", "acl", GW_OPERATION_PUT_ACL},
        {"GET", "attributes", GW_OPERATION_GET_ATTRIBUTES},
        {"GET", "tagging", GW_OPERATION_GET_TAGGING},
        {"PUT", "tagging", GW_OPERATION_PUT_TAGGING},
        {"DELETE", "tagging", GW_OPERATION_DELETE_TAGGING},
        {"GET", "retention", GW_OPERATION_GET_RETENTION},
        {"PUT", "retention", GW_OPERATION_PUT_RETENTION},
        {"GET", "legal-hold", GW_OPERATION_GET_LEGAL_HOLD},
        {"PUT", "legal-hold", GW_OPERATION_PUT_LEGAL_HOLD},
        {"PUT", "renameObject", GW_OPERATION_RENAME_OBJECT},
        {"POST", "uploads", GW_OPERATION_CREATE_UPLOAD},
        {"GET", "uploadId", GW_OPERATION_LIST_PARTS},
        {"PUT", "uploadId", GW_OPERATION_UPLOAD_PART},
        {"POST", "uploadId", GW_OPERATION_COMPLETE_UPLOAD},
        {"DELETE", "uploadId", GW_OPERATION_ABORT_UPLOAD},
    };
    enum gw_operation operation = GW_OPERATION_NONE;
    for (size_t i = 0; i < sizeof operations / sizeof operations[0]; i++) {
        if (strcmp(request->method, operations[i].method) == 0 &&
            strcmp(sub, operations[i].sub) == 0)
            operation = operations[i].operation;
    }
    if (operation == GW_OPERATION_UPLOAD_PART && gw_header(request, "x-amz-copy-source") != NULL)
        operation = GW_OPERATION_UPLOAD_PART_COPY;
    return operation;
}

static enum gw_operation plain_operation(const struct gw_request *request,
                                         const struct gw_query *query, const struct gw_route *route)
{
    const char *method = request->method;
    if (route->key_length > 0) {
        if (strcmp(method, "GET") == 0)
            return GW_OPERATION_GET_OBJECT;
        if (strcmp(method, "HEAD") == 0)
            return GW_OPERATION_HEAD_OBJECT;
        if (strcmp(method, "DELETE") == 0)
            return GW_OPERATION_DELETE_OBJECT;
        if (strcmp(method, "PUT") == 0)
            return gw_header(request, "x-amz-copy-source") != NULL ? GW_OPERATION_COPY_OBJECT
                                                                   : GW_OPERATION_PUT_OBJECT;
        return GW_OPERATION_NONE;
    }
    if (strcmp(method, "GET") == 0) {
        const char *type = gw_query_get(query, "list-type");
        return type != NULL && strcmp(type, "2") == 0 ? GW_OPERATION_LIST_V2 : GW_OPERATION_LIST_V1;
    }
    if (strcmp(method, "HEAD") == 0)
        return GW_OPERATION_HEAD_BUCKET;
    if (strcmp(method, "PUT") == 0)
        return GW_OPERATION_CREATE_BUCKET;
    if (strcmp(method, "POST") == 0)
        return GW_OPERATION_POST_OBJECT;
    return strcmp(method, "DELETE") == 0 ? GW_OPERATION_DELETE_BUCKET : GW_OPERATION_NONE;
}

static bool is_known_method(const char *method)
{
    static const char *const methods[] = {"GET", "HEAD", "PUT", "POST", "DELETE"};
    return is_one_of(method, methods, 5);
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
    if (!is_known_method(request->method))
        return S3_MethodNotAllowed;
    if (ret_route->bucket[0] == '\0')
        return route_service(request, query, ret_route);
    if (!bucket_name_is_possible(slice_of_text(ret_route->bucket)))
        return S3_InvalidBucketName;
    const char *sub = sub_resource_of(request, query, ret_route->key_length > 0);
    ret_route->sub_resource = sub;
    if (sub == NULL)
        ret_route->operation = plain_operation(request, query, ret_route);
    else if (ret_route->key_length > 0)
        ret_route->operation = object_sub_operation(request, sub);
    else
        ret_route->operation = bucket_sub_operation(request->method, sub);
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

bool gw_version_is_current(const char *version_id)
{
    return version_id == NULL || *version_id == '\0' || strcmp(version_id, "null") == 0;
}
