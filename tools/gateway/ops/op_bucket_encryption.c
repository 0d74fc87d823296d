/* PUT and DELETE ?encryption of a bucket. op_bucket_config.c answers GET. */
#include "base/features.h"
#include "tools/gateway/auth/buckets.h"
#include "tools/gateway/object/encryption.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/s3/encryption_rule.h"
#include "tools/gateway/state/op.h"

/* Sets one of the two sections and removes the other, in one step. */
static void store(struct s3 *s3, bool has_default, struct slice document, unsigned answer)
{
    struct gw_section_changes changes = {0};
    struct slice none = {0};
    gw_section_changes_add(&changes, GW_SECTION_ENCRYPTION, has_default ? document : none);
    gw_section_changes_add(&changes, GW_SECTION_BLOCKED_ENCRYPTION, has_default ? none : document);
    enum catena_status status =
        gw_bucket_config_apply(s3->gateway, s3->route.bucket, gw_section_changes_fixed, &changes);
    if (status != CATENA_OK)
        s3_fail_configuration(s3, status);
    else
        s3_respond_empty(s3, answer);
}

void op_put_encryption(struct s3 *s3)
{
    struct gw_encryption_rule rule;
    const char *detail = NULL;
    enum s3_error error = gw_encryption_rule_from_xml(
        slice_of(s3->document.data, s3->document.length), &rule, &detail);
    if (rule.refused != NULL)
        s3_name(s3, "Element", rule.refused);
    if (error == S3_OK && rule.has_default)
        error = encryption_check(s3, &detail);
    if (error != S3_OK) {
        s3_fail(s3, error, detail);
        return;
    }
    if ((rule.blocked == GW_BLOCKED_SSE_C || !rule.has_default) &&
        !s3_require_level(s3, FEATURES_BLOCKED_ENCRYPTION, "BlockedEncryptionTypes"))
        return;
    struct text document;
    text_init(&document);
    gw_encryption_rule_to_xml(&rule, &document);
    store(s3, rule.has_default, slice_of(document.data, document.length), 200);
    text_release(&document);
}

void op_delete_encryption(struct s3 *s3)
{
    store(s3, false, slice_of(NULL, 0), 204);
}
