#include "tools/gateway/s3/actions.h"

#include "tools/gateway/s3/object_lock.h"
#include "tools/gateway/text/encode.h"

enum { OBJECT = GW_ACTION_OBJECT, READ = GW_ACTION_READ };

const struct gw_action gw_actions[] = {
    {"AbortMultipartUpload", OBJECT},
    {"BypassGovernanceRetention", OBJECT},
    {"CreateBucket", 0},
    {"DeleteBucket", 0},
    {"DeleteBucketPolicy", 0},
    {"DeleteBucketWebsite", 0},
    {"DeleteObject", OBJECT},
    {"DeleteObjectTagging", OBJECT},
    {"DeleteObjectVersion", OBJECT},
    {"DeleteObjectVersionTagging", OBJECT},
    {"GetAccelerateConfiguration", READ},
    {"GetAnalyticsConfiguration", READ},
    {"GetBucketAcl", READ},
    {"GetBucketCORS", READ},
    {"GetBucketLocation", READ},
    {"GetBucketLogging", READ},
    {"GetBucketNotification", READ},
    {"GetBucketObjectLockConfiguration", READ},
    {"GetBucketOwnershipControls", READ},
    {"GetBucketPolicy", READ},
    {"GetBucketPolicyStatus", READ},
    {"GetBucketPublicAccessBlock", READ},
    {"GetBucketRequestPayment", READ},
    {"GetBucketTagging", READ},
    {"GetBucketVersioning", READ},
    {"GetBucketWebsite", READ},
    {"GetEncryptionConfiguration", READ},
    {"GetIntelligentTieringConfiguration", READ},
    {"GetInventoryConfiguration", READ},
    {"GetLifecycleConfiguration", READ},
    {"GetMetricsConfiguration", READ},
    {"GetObject", OBJECT | READ},
    {"GetObjectAcl", OBJECT | READ},
    {"GetObjectAttributes", OBJECT | READ},
    {"GetObjectLegalHold", OBJECT | READ},
    {"GetObjectRetention", OBJECT | READ},
    {"GetObjectTagging", OBJECT | READ},
    {"GetObjectTorrent", OBJECT | READ},
    {"GetObjectVersion", OBJECT | READ},
    {"GetObjectVersionAcl", OBJECT | READ},
    {"GetObjectVersionAttributes", OBJECT | READ},
    {"GetObjectVersionForReplication", OBJECT | READ},
    {"GetObjectVersionTagging", OBJECT | READ},
    {"GetObjectVersionTorrent", OBJECT | READ},
    {"GetReplicationConfiguration", READ},
    {"ListBucket", READ},
    {"ListBucketMultipartUploads", READ},
    {"ListBucketVersions", READ},
    {"ListMultipartUploadParts", OBJECT | READ},
    {"PutAccelerateConfiguration", 0},
    {"PutAnalyticsConfiguration", 0},
    {"PutBucketAcl", 0},
    {"PutBucketCORS", 0},
    {"PutBucketLogging", 0},
    {"PutBucketNotification", 0},
    {"PutBucketObjectLockConfiguration", 0},
    {"PutBucketOwnershipControls", 0},
    {"PutBucketPolicy", 0},
    {"PutBucketPublicAccessBlock", 0},
    {"PutBucketRequestPayment", 0},
    {"PutBucketTagging", 0},
    {"PutBucketVersioning", 0},
    {"PutBucketWebsite", 0},
    {"PutEncryptionConfiguration", 0},
    {"PutIntelligentTieringConfiguration", 0},
    {"PutInventoryConfiguration", 0},
    {"PutLifecycleConfiguration", 0},
    {"PutMetricsConfiguration", 0},
    {"PutObject", OBJECT},
    {"PutObjectAcl", OBJECT},
    {"PutObjectLegalHold", OBJECT},
    {"PutObjectRetention", OBJECT},
    {"PutObjectTagging", OBJECT},
    {"PutObjectVersionAcl", OBJECT},
    {"PutObjectVersionTagging", OBJECT},
    {"PutReplicationConfiguration", 0},
    {"ReplicateDelete", OBJECT},
    {"ReplicateObject", OBJECT},
    {"ReplicateTags", OBJECT},
    {"RestoreObject", OBJECT},
    {NULL, 0},
};

/* What is configured for a bucket or an object goes by its parameter. */
static const struct {
    const char *sub_resource;
    const char *noun;
} nouns[] = {
    {"accelerate", "AccelerateConfiguration"},
    {"cors", "BucketCORS"},
    {"encryption", "EncryptionConfiguration"},
    {"lifecycle", "LifecycleConfiguration"},
    {"logging", "BucketLogging"},
    {"notification", "BucketNotification"},
    {"object-lock", "BucketObjectLockConfiguration"},
    {"ownershipControls", "BucketOwnershipControls"},
    {"publicAccessBlock", "BucketPublicAccessBlock"},
    {"replication", "ReplicationConfiguration"},
    {"requestPayment", "BucketRequestPayment"},
    {"versioning", "BucketVersioning"},
    {"website", "BucketWebsite"},
};

/* Those that S3 does not count as an action of the same name. */
static const struct {
    enum gw_operation operation;
    const char *action;
} others[] = {
    {GW_OPERATION_NONE, ""},
    {GW_OPERATION_LIST_BUCKETS, ""},
    {GW_OPERATION_CREATE_BUCKET, ""},
    {GW_OPERATION_DELETE_OBJECTS, ""},
    {GW_OPERATION_PREFLIGHT, ""},
    {GW_OPERATION_POST_OBJECT, "PutObject"},
    {GW_OPERATION_HEAD_BUCKET, "ListBucket"},
    {GW_OPERATION_LIST_V1, "ListBucket"},
    {GW_OPERATION_LIST_V2, "ListBucket"},
    {GW_OPERATION_LIST_VERSIONS, "ListBucketVersions"},
    {GW_OPERATION_COPY_OBJECT, "PutObject"},
    {GW_OPERATION_HEAD_OBJECT, "GetObject"},
    {GW_OPERATION_CREATE_UPLOAD, "PutObject"},
    {GW_OPERATION_UPLOAD_PART, "PutObject"},
    {GW_OPERATION_UPLOAD_PART_COPY, "PutObject"},
    {GW_OPERATION_COMPLETE_UPLOAD, "PutObject"},
    {GW_OPERATION_LIST_PARTS, "ListMultipartUploadParts"},
    {GW_OPERATION_LIST_UPLOADS, "ListBucketMultipartUploads"},
    {GW_OPERATION_DELETE_BUCKET_TAGGING, "PutBucketTagging"},
};

static const char *verb_of(const struct gw_route *route)
{
    const char *name = gw_operation_name(route->operation);
    if (gw_starts_with(name, "Get"))
        return "Get";
    bool has_own_deletion = strcmp(route->sub_resource, "website") == 0;
    return has_own_deletion && gw_starts_with(name, "Delete") ? "Delete" : "Put";
}

static const char *action_of(const struct gw_route *route, char name[GW_ACTION_SIZE])
{
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        if (others[i].operation == route->operation)
            return others[i].action;
    }
    if (route->sub_resource == NULL)
        return gw_operation_name(route->operation);
    if (strcmp(route->sub_resource, "acl") == 0)
        return text_format(name, GW_ACTION_SIZE, "%s%sAcl", verb_of(route),
                           route->key_length > 0 ? "Object" : "Bucket");
    for (size_t i = 0; i < sizeof nouns / sizeof nouns[0]; i++) {
        if (strcmp(route->sub_resource, nouns[i].sub_resource) == 0)
            return text_format(name, GW_ACTION_SIZE, "%s%s", verb_of(route), nouns[i].noun);
    }
    return gw_operation_name(route->operation);
}

/* Retention and legal hold are always those of a version: they have one action for both. */
static bool has_version_action(const struct gw_route *route)
{
    const char *sub = route->sub_resource == NULL ? "" : route->sub_resource;
    return route->has_version && strcmp(sub, "retention") != 0 && strcmp(sub, "legal-hold") != 0;
}

const char *gw_action_of(const struct gw_route *route, char name[GW_ACTION_SIZE])
{
    static const char object[] = "Object";
    char plain[GW_ACTION_SIZE];
    bool is_of_version = has_version_action(route);
    const char *action = action_of(route, is_of_version ? plain : name);
    const char *noun = is_of_version ? strstr(action, object) : NULL;
    if (noun == NULL)
        return action;
    const char *rest = noun + sizeof object - 1; /* GetObjectTagging: GetObjectVersionTagging */
    return text_format(name, GW_ACTION_SIZE, "%.*sVersion%s", (int)(rest - action), action, rest);
}

void gw_actions_beside(enum gw_operation operation, const struct gw_request *request,
                       const char *ret_actions[GW_ACTIONS_BESIDE + 1])
{
    size_t count = 0;
    bool is_new_object = gw_operation_has(operation, GW_MAKES_OBJECT);
    if (operation == GW_OPERATION_GET_ATTRIBUTES) /* checksums tell what the bytes are */
        ret_actions[count++] = "GetObject";
    bool is_form = operation == GW_OPERATION_POST_OBJECT; /* whose fields are the headers */
    if (is_new_object && (gw_header(request, "x-amz-tagging") != NULL ||
                          (is_form && gw_header(request, "tagging") != NULL)))
        ret_actions[count++] = "PutObjectTagging";
    if (is_new_object && gw_header(request, "x-amz-acl") != NULL)
        ret_actions[count++] = "PutObjectAcl";
    if (is_new_object && gw_header(request, GW_LOCK_MODE_HEADER) != NULL)
        ret_actions[count++] = "PutObjectRetention";
    const char *hold = is_new_object ? gw_header(request, GW_LOCK_HOLD_HEADER) : NULL;
    if (hold != NULL && !gw_is_equal_ignoring_case(hold, "OFF"))
        ret_actions[count++] = "PutObjectLegalHold";
    ret_actions[count] = NULL;
}
