/* The parts of a bucket's configuration that every request has to meet. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_S3_POLICY_BUCKET_TERMS_H
#define CATENA_TOOLS_GATEWAY_S3_POLICY_BUCKET_TERMS_H

#include <stdatomic.h>

#include "tools/gateway/s3/meta.h"
#include "tools/gateway/s3/operations.h"
#include "tools/gateway/s3/policy/policy_document.h"
#include "tools/shared/bucket_document.h"

/* What a bucket's configuration says about requests besides the rights of keys. Shared by those who
 * took it, and never changes. */
struct gw_bucket_terms {
    atomic_uint references;
    struct gw_policy *policy; /* NULL: none */
    bool is_closed;           /* there is a policy that this release cannot read: it may deny */
    bool awaits_review;       /* is_closed by a rebuild of the masters instead (R155) */
    bool is_public;           /* everybody may read and list */
    bool has_acls;            /* those of objects count: each says whether everybody may read it */
    bool is_listed;           /* everybody may list */
    bool blocks_sse_c;        /* no new object may be encrypted with a customer's key */
    bool is_encrypted;        /* new objects are */
    bool is_restricted;       /* what a policy allows everybody counts for access keys only */
    bool blocks_acls;         /* requests with a public ACL fail */
};

/* The caller drops them. NULL: the bucket has none, which all functions here accept. */
struct gw_bucket_terms *gw_bucket_terms_of(const char *bucket,
                                           const struct gw_bucket_config *config);
struct gw_bucket_terms *gw_bucket_terms_ref(struct gw_bucket_terms *terms);
void gw_bucket_terms_drop(struct gw_bucket_terms *terms);

/* Whether the bucket's flag or ACLs open an operation to everybody. */
enum gw_public_access {
    GW_PUBLIC_NO,
    GW_PUBLIC_YES,    /* except for objects that are marked private */
    GW_PUBLIC_BY_ACL, /* for objects whose ACL says so */
};
enum gw_public_access gw_public_access_of(const struct gw_bucket_terms *terms,
                                          enum gw_operation operation, bool is_of_object,
                                          bool has_version);
/* meta: of the object; empty if there is none. */
bool gw_public_access_covers(enum gw_public_access access, const struct gw_meta *meta);

#endif
