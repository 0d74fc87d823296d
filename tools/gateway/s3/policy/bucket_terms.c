#include "tools/gateway/s3/policy/bucket_terms.h"

#include <stdlib.h>

#include "tools/gateway/s3/encryption_rule.h"
#include "tools/gateway/s3/policy/policy.h"
#include "tools/gateway/text/encode.h"

struct gw_bucket_terms *gw_bucket_terms_ref(struct gw_bucket_terms *terms)
{
    if (terms != NULL)
        atomic_fetch_add(&terms->references, 1);
    return terms;
}

void gw_bucket_terms_drop(struct gw_bucket_terms *terms)
{
    if (terms == NULL || atomic_fetch_sub(&terms->references, 1) != 1)
        return;
    gw_policy_free(terms->policy);
    free(terms);
}

struct gw_bucket_terms *gw_bucket_terms_of(const char *bucket,
                                           const struct gw_bucket_config *config)
{
    struct gw_policy_problem problem;
    struct slice policy = gw_bucket_config_section(config, GW_SECTION_POLICY);
    bool is_public = gw_bucket_config_is_public(config);
    bool has_acls = gw_bucket_config_has_acls(config);
    bool blocks_acls = gw_bucket_config_blocks(config, "BlockPublicAcls");
    bool is_encrypted = gw_bucket_config_section(config, GW_SECTION_ENCRYPTION).data != NULL;
    bool blocks_sse_c = gw_encryption_blocks_sse_c(gw_bucket_config_encryption(config));
    bool awaits_review = gw_bucket_config_is_closed(config);
    if (policy.data == NULL && !awaits_review && !is_public && !has_acls && !blocks_acls &&
        !is_encrypted && !blocks_sse_c)
        return NULL;
    struct gw_bucket_terms *terms = gw_zalloc(sizeof *terms);
    atomic_init(&terms->references, 1);
    terms->is_public = is_public;
    terms->has_acls = has_acls;
    terms->is_listed = gw_bucket_config_is_listed(config);
    terms->blocks_acls = blocks_acls;
    terms->is_encrypted = is_encrypted;
    terms->blocks_sse_c = blocks_sse_c;
    terms->awaits_review = awaits_review;
    terms->is_closed =
        awaits_review || (policy.data != NULL && gw_policy_read(policy, bucket, GW_ACCOUNT,
                                                                &terms->policy, &problem) != S3_OK);
    terms->is_restricted = gw_bucket_config_restricts_all(config) ||
                           (gw_bucket_config_blocks(config, "RestrictPublicBuckets") &&
                            terms->policy != NULL && gw_policy_is_public(terms->policy));
    return terms;
}

enum gw_public_access gw_public_access_of(const struct gw_bucket_terms *terms,
                                          enum gw_operation operation, bool is_of_object,
                                          bool has_version)
{
    if (terms == NULL || !gw_operation_has(operation, GW_IS_PUBLIC))
        return GW_PUBLIC_NO;
    /* The flag stands for s3:GetObject and s3:ListBucket. ACLs cover versions too, as in S3. */
    if (terms->is_public && !has_version && operation != GW_OPERATION_LIST_VERSIONS)
        return GW_PUBLIC_YES;
    if (!is_of_object)
        return terms->is_listed ? GW_PUBLIC_YES : GW_PUBLIC_NO;
    return terms->has_acls ? GW_PUBLIC_BY_ACL : GW_PUBLIC_NO;
}

bool gw_public_access_covers(enum gw_public_access access, const struct gw_meta *meta)
{
    return access == GW_PUBLIC_BY_ACL ? meta->is_public
                                      : access == GW_PUBLIC_YES && !meta->is_private;
}
