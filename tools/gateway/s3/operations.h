/* The operations: each has a row here. What it obeys is in inputs.c. */
#ifndef CATENA_TOOLS_GATEWAY_S3_OPERATIONS_H
#define CATENA_TOOLS_GATEWAY_S3_OPERATIONS_H

#include <stdbool.h>

enum gw_right { GW_RIGHT_NONE, GW_RIGHT_READ, GW_RIGHT_WRITE, GW_RIGHT_OWNER };

/* What an operation has, besides its right and its function. */
enum gw_trait {
    GW_IS_PUBLIC = 1 << 0,        /* a public bucket offers it to everybody */
    GW_SIGNED_ELSEWHERE = 1 << 1, /* in a form, or not at all: browsers ask for CORS unsigned */
    GW_NEEDS_NO_BUCKET = 1 << 2,
    GW_TAKES_VALUE = 1 << 3, /* its body is an object's value, no document */
    GW_COPIES = 1 << 4,      /* it stores much, and no body says so */
    GW_DELETES = 1 << 6,
    GW_HAS_VERSIONS = 1 << 7, /* versionId says which version of its object it is about */
    GW_IS_CONTROL = 1 << 12,  /* of the S3 Control API (control.h) */
    GW_IS_STS = 1 << 13,      /* routed as STS until its body has named the action */
    GW_HAS_MANIFEST = 1 << 9, /* its body lists operations, which are authorized one by one */
};

/* X(constant, name in metrics and log, right (GW_RIGHT_...) on the bucket, function that does it
 * (op.h), traits). Right NONE: any key. Of a bucket, PUT_ACL needs OWNER. */
/* clang-format off */
#define GW_OPERATIONS(X) \
    X(NONE,                   "none",                            OWNER, op_refuse, 0)                                                       \
    X(LIST_BUCKETS,           "ListBuckets",                     NONE,  op_list_buckets, GW_NEEDS_NO_BUCKET)                                \
    X(CREATE_BUCKET,          "CreateBucket",                    OWNER, op_create_bucket, GW_NEEDS_NO_BUCKET)                               \
    X(DELETE_BUCKET,          "DeleteBucket",                    OWNER, op_delete_bucket, 0)                                                \
    X(HEAD_BUCKET,            "HeadBucket",                      READ,  op_head_bucket, GW_IS_PUBLIC)                                       \
    X(GET_LOCATION,           "GetBucketLocation",               READ,  op_get_location, 0)                                                 \
    X(LIST_V1,                "ListObjects",                     READ,  op_list, GW_IS_PUBLIC)                                              \
    X(LIST_V2,                "ListObjectsV2",                   READ,  op_list, GW_IS_PUBLIC)                                              \
    X(LIST_VERSIONS,          "ListObjectVersions",              READ,  op_list_versions, GW_IS_PUBLIC)                                     \
    X(DELETE_OBJECTS,         "DeleteObjects",                   WRITE, op_delete_objects, GW_DELETES)                                      \
    X(BUCKET_STUB,            "GetBucketConfiguration",          READ,  op_stub, 0)                                                         \
    X(PUT_OBJECT,             "PutObject",                       WRITE, op_put_object, GW_TAKES_VALUE)                                      \
    X(COPY_OBJECT,            "CopyObject",                      WRITE, op_copy_object, GW_COPIES)                                          \
    X(GET_OBJECT,             "GetObject",                       READ,  op_get_object, GW_IS_PUBLIC | GW_HAS_VERSIONS)                      \
    X(HEAD_OBJECT,            "HeadObject",                      READ,  op_head_object, GW_IS_PUBLIC | GW_HAS_VERSIONS)                     \
    X(DELETE_OBJECT,          "DeleteObject",                    WRITE, op_delete_object, GW_DELETES | GW_HAS_VERSIONS)                     \
    X(OBJECT_STUB,            "GetObjectConfiguration",          READ,  op_stub, GW_HAS_VERSIONS)                                           \
    X(PUT_ACL,                "PutAcl",                          WRITE, op_put_acl, GW_HAS_VERSIONS)                                        \
    X(CREATE_UPLOAD,          "CreateMultipartUpload",           WRITE, op_create_upload, 0)                                                \
    X(UPLOAD_PART,            "UploadPart",                      WRITE, op_upload_part, GW_TAKES_VALUE)                                     \
    X(UPLOAD_PART_COPY,       "UploadPartCopy",                  WRITE, op_upload_part_copy, GW_COPIES)                                     \
    X(COMPLETE_UPLOAD,        "CompleteMultipartUpload",         WRITE, op_complete_upload, 0)                                              \
    X(ABORT_UPLOAD,           "AbortMultipartUpload",            WRITE, op_abort_upload, 0)                                                 \
    X(LIST_PARTS,             "ListParts",                       WRITE, op_list_parts, 0)                                                   \
    X(LIST_UPLOADS,           "ListMultipartUploads",            READ,  op_list_uploads, 0)                                                 \
    X(GET_ATTRIBUTES,         "GetObjectAttributes",             READ,  op_get_attributes, GW_HAS_VERSIONS)                                 \
    X(GET_TAGGING,            "GetObjectTagging",                READ,  op_get_tagging, GW_HAS_VERSIONS)                                    \
    X(PUT_TAGGING,            "PutObjectTagging",                WRITE, op_put_tagging, GW_HAS_VERSIONS)                                    \
    X(DELETE_TAGGING,         "DeleteObjectTagging",             WRITE, op_delete_tagging, GW_HAS_VERSIONS)                                 \
    X(PREFLIGHT,              "Preflight",                       NONE,  op_preflight, GW_SIGNED_ELSEWHERE)                                  \
    X(POST_OBJECT,            "PostObject",                      NONE,  op_post_object, GW_SIGNED_ELSEWHERE)                                \
    X(RENAME_OBJECT,          "RenameObject",                    WRITE, op_rename_object, GW_COPIES)                                        \
    X(TRANSACTION,            "Transaction",                     NONE,  op_transaction, GW_HAS_MANIFEST | GW_NEEDS_NO_BUCKET)               \
    X(MULTI_GET,              "MultiGet",                        NONE,  op_multi_get, GW_HAS_MANIFEST | GW_NEEDS_NO_BUCKET)                 \
    X(GET_CORS,               "GetBucketCors",                   READ,  op_get_bucket_section, 0)                                           \
    X(PUT_CORS,               "PutBucketCors",                   OWNER, op_put_bucket_section, 0)                                           \
    X(DELETE_CORS,            "DeleteBucketCors",                OWNER, op_delete_bucket_section, 0)                                        \
    X(GET_LIFECYCLE,          "GetBucketLifecycleConfiguration", READ,  op_get_bucket_section, 0)                                           \
    X(PUT_LIFECYCLE,          "PutBucketLifecycleConfiguration", OWNER, op_put_bucket_section, 0)                                           \
    X(DELETE_LIFECYCLE,       "DeleteBucketLifecycle",           OWNER, op_delete_bucket_section, 0)                                        \
    X(GET_BUCKET_TAGGING,     "GetBucketTagging",                READ,  op_get_bucket_section, 0)                                           \
    X(PUT_BUCKET_TAGGING,     "PutBucketTagging",                OWNER, op_put_bucket_section, 0)                                           \
    X(DELETE_BUCKET_TAGGING,  "DeleteBucketTagging",             OWNER, op_delete_bucket_section, 0)                                        \
    X(GET_POLICY,             "GetBucketPolicy",                 READ,  op_get_policy, 0)                                                   \
    X(PUT_POLICY,             "PutBucketPolicy",                 OWNER, op_put_policy, 0)                                                   \
    X(DELETE_POLICY,          "DeleteBucketPolicy",              OWNER, op_delete_policy, 0)                                                \
    X(GET_POLICY_STATUS,      "GetBucketPolicyStatus",           READ,  op_get_policy_status, 0)                                            \
    X(GET_VERSIONING,         "GetBucketVersioning",             READ,  op_get_versioning, 0)                                               \
    X(PUT_VERSIONING,         "PutBucketVersioning",             OWNER, op_put_versioning, 0)                                               \
    X(GET_OBJECT_LOCK,        "GetObjectLockConfiguration",      READ,  op_get_object_lock, 0)                                              \
    X(PUT_OBJECT_LOCK,        "PutObjectLockConfiguration",      OWNER, op_put_object_lock, 0)                                              \
    X(GET_RETENTION,          "GetObjectRetention",              READ,  op_get_retention, GW_HAS_VERSIONS)                                  \
    X(PUT_RETENTION,          "PutObjectRetention",              WRITE, op_put_retention, GW_HAS_VERSIONS)                                  \
    X(GET_LEGAL_HOLD,         "GetObjectLegalHold",              READ,  op_get_legal_hold, GW_HAS_VERSIONS)                                 \
    X(PUT_LEGAL_HOLD,         "PutObjectLegalHold",              WRITE, op_put_legal_hold, GW_HAS_VERSIONS)                                 \
    X(GET_NOTIFICATION,       "GetBucketNotification",           READ,  op_get_bucket_section, 0)                                           \
    X(PUT_NOTIFICATION,       "PutBucketNotification",           OWNER, op_put_notification, 0)                                             \
    X(GET_ENCRYPTION,         "GetBucketEncryption",             READ,  op_get_bucket_section, 0)                                           \
    X(PUT_ENCRYPTION,         "PutBucketEncryption",             OWNER, op_put_encryption, 0)                                               \
    X(DELETE_ENCRYPTION,      "DeleteBucketEncryption",          OWNER, op_delete_encryption, 0)                                            \
    X(GET_WEBSITE,            "GetBucketWebsite",                READ,  op_get_bucket_section, 0)                                           \
    X(PUT_WEBSITE,            "PutBucketWebsite",                OWNER, op_put_website, 0)                                                  \
    X(DELETE_WEBSITE,         "DeleteBucketWebsite",             OWNER, op_delete_bucket_section, 0)                                        \
    X(LIST_RESOURCE_TAGS,     "ListTagsForResource",             READ,  op_list_resource_tags, GW_IS_CONTROL)                               \
    X(TAG_RESOURCE,           "TagResource",                     OWNER, op_tag_resource, GW_IS_CONTROL)                                     \
    X(UNTAG_RESOURCE,         "UntagResource",                   OWNER, op_untag_resource, GW_IS_CONTROL)                                   \
    X(STS,                    "UnknownStsAction",                NONE,  op_sts, GW_IS_STS | GW_NEEDS_NO_BUCKET)                             \
    X(ASSUME_ROLE,            "AssumeRole",                      NONE,  op_sts, GW_IS_STS | GW_NEEDS_NO_BUCKET)                             \
    X(ASSUME_WEB_ROLE,        "AssumeRoleWithWebIdentity",       NONE,  op_sts, GW_IS_STS | GW_NEEDS_NO_BUCKET)                             \
    X(GET_CALLER_IDENTITY,    "GetCallerIdentity",               NONE,  op_sts, GW_IS_STS | GW_NEEDS_NO_BUCKET)                             \
    X(LIST_SNAPSHOTS,         "ListSnapshots",                   READ,  op_list_snapshots, 0)                                               \
    X(CREATE_SNAPSHOT,        "CreateSnapshot",                  OWNER, op_create_snapshot, 0)                                              \
    X(DELETE_SNAPSHOT,        "DeleteSnapshot",                  OWNER, op_delete_snapshot, 0)                                              \
    X(PUT_SETTING,            "PutBucketConfiguration",          OWNER, op_put_bucket_section, 0)                                           \
    X(DELETE_SETTING,         "DeleteBucketConfiguration",       OWNER, op_delete_bucket_section, 0)
/* clang-format on */

enum gw_operation {
#define X(constant, name, right, run, traits) GW_OPERATION_##constant,
    GW_OPERATIONS(X)
#undef X
        GW_OPERATION_COUNT
};

const char *gw_operation_name(enum gw_operation operation);
/* The operation under whose name logs and metrics show this one. */
enum gw_operation gw_operation_reported(enum gw_operation operation);
/* The grant that it needs, unless a policy allows it. */
enum gw_right gw_operation_right(enum gw_operation operation, bool is_of_object);
/* Any of these traits? */
bool gw_operation_has(enum gw_operation operation, unsigned traits);

#endif
