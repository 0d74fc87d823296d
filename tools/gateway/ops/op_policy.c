/* The policy of a bucket: put, shown as it was put, and removed. What it does is in auth.c. */
#include "base/daemon/log.h"
#include "base/features.h"
#include "tools/gateway/auth/buckets.h"
#include "tools/gateway/ops/op_bucket_config.h"
#include "tools/gateway/response/fields.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/s3/policy/policy.h"
#include "tools/gateway/s3/policy/policy_idle.h"
#include "tools/gateway/s3/xml.h"
#include "tools/gateway/state/key_tables.h"
#include "tools/gateway/state/log.h"
#include "tools/gateway/state/op.h"
#include "tools/shared/policy_names.h"

/* True: *ret_config, which is the caller's to drop, has a policy. Otherwise the request is
 * answered. */
static bool load(struct s3 *s3, struct gw_bucket_config **ret_config, struct slice *ret_policy)
{
    *ret_config = s3_require_config(s3);
    if (*ret_config == NULL)
        return false;
    *ret_policy = gw_bucket_config_section(*ret_config,
                                           gw_bucket_config_place(*ret_config, GW_SECTION_POLICY));
    if (ret_policy->data != NULL)
        return true;
    gw_bucket_config_drop(*ret_config);
    s3_fail(s3, S3_NoSuchBucketPolicy, NULL);
    return false;
}

void op_get_policy(struct s3 *s3)
{
    struct gw_bucket_config *config = NULL;
    struct slice policy;
    if (!load(s3, &config, &policy))
        return;
    s3_add_common_headers(s3);
    http_add_header(s3->exchange, "Content-Type", "application/json");
    http_respond(s3->exchange, 200, policy.data, policy.length);
    gw_bucket_config_drop(config);
}

void op_get_policy_status(struct s3 *s3)
{
    struct gw_bucket_config *config = NULL;
    struct gw_policy *policy = NULL;
    struct gw_policy_problem problem;
    struct slice document;
    if (!load(s3, &config, &document))
        return;
    bool is_public =
        gw_policy_read(document, s3->route.bucket, GW_ACCOUNT, &policy, &problem) == S3_OK &&
        gw_policy_is_public(policy);
    gw_policy_free(policy);
    gw_bucket_config_drop(config);
    struct text out;
    text_init(&out);
    gw_xml_open_root(&out, "PolicyStatus");
    gw_xml_element(&out, "IsPublic", is_public ? "true" : "false");
    gw_xml_close(&out, "PolicyStatus");
    s3_respond_xml(s3, &out);
}

/* ---- access keys that a policy names, but that do not exist ---- */

enum { UNKNOWN_NAMES_MAX = 8, NAME_BYTES_MAX = 128 };

struct unknown_keys {
    struct gateway *gateway;
    bool has_failed;   /* the masters did not answer */
    struct text names; /* the first UNKNOWN_NAMES_MAX, each between blanks */
    unsigned count;
};

static bool does_key_exist(struct unknown_keys *unknown, const char *name)
{
    bool exists = false;
    for (unsigned source = 0; !exists && source < GW_KEY_SOURCES; source++) {
        struct gw_key_table *table =
            gateway_keys_take(unknown->gateway, (enum gw_key_source)source);
        exists = gw_keys_find(table->keys, name) != NULL;
        gateway_keys_drop(table);
    }
    /* The gateway's table may lack a key that was created a moment ago, so the masters are asked
     * before a name is reported. */
    struct catena_key_table latest = {0};
    if (!exists && !unknown->has_failed) {
        unknown->has_failed =
            catena_key_table_get_one(unknown->gateway->client, name, &latest) != CATENA_OK;
        exists = latest.count > 0;
    }
    catena_key_table_release(&latest);
    return exists;
}

static void note_name(void *context, const char *name)
{
    struct unknown_keys *unknown = context;
    struct text quoted;
    if (unknown->count == UNKNOWN_NAMES_MAX)
        return;
    text_init(&quoted);
    text_append(&quoted, " ");
    gw_log_quote(&quoted, name, NAME_BYTES_MAX);
    text_append(&quoted, " ");
    if (strstr(text_cstr(&unknown->names), text_cstr(&quoted)) == NULL &&
        !does_key_exist(unknown, name))
        text_append(&unknown->names, "%s", text_cstr(&quoted) + (unknown->count++ > 0));
    text_release(&quoted);
}

/* S3 has no warnings, so they go into a header of our own and into the log. */
static void warn(struct s3 *s3, const char *event, const struct text *warning)
{
    http_add_header(s3->exchange, GW_WARNING_HEADER, text_cstr(warning));
    log_warning(event, "id=%s bucket=%s text=\"%s\"", s3->request_id, s3->route.bucket,
                text_cstr(warning));
}

/* Not an error, because another gateway's file may have the key. */
static void warn_of_unknown_keys(struct s3 *s3, struct slice document)
{
    struct unknown_keys unknown = {.gateway = s3->gateway};
    struct text warning = {0};
    policy_names_visit(document, note_name, &unknown);
    if (unknown.count > 0) {
        text_append(&warning,
                    "The policy names access keys that do not exist:%s(check the spelling; it will "
                    "apply to any key that gets such a name)",
                    text_cstr(&unknown.names));
        warn(s3, "policy_key_unknown", &warning);
    }
    text_release(&unknown.names);
    text_release(&warning);
}

static void warn_of_idle_statement(struct s3 *s3, const struct gw_policy *policy)
{
    struct text warning = {0};
    if (policy != NULL && gw_policy_find_idle(policy, &warning))
        warn(s3, "policy_deny_idle", &warning);
    text_release(&warning);
}

/* ---- changes ---- */

/* policy: of the document; NULL: it is removed. */
static void update(struct s3 *s3, struct slice document, const struct gw_policy *policy)
{
    enum catena_status status = gw_bucket_config_update(
        s3->gateway, s3->route.bucket, GW_SECTION_POLICY, document.data, document.length);
    if (status != CATENA_OK) {
        s3_fail_configuration(s3, status);
        return;
    }
    warn_of_unknown_keys(s3, document);
    warn_of_idle_statement(s3, policy);
    s3_respond_empty(s3, 204);
}

/* A gateway of the release before would deny every request to the bucket. */
static enum s3_error check_level(struct s3 *s3, const char **ret_detail)
{
    bool is_ready = false;
    enum catena_status status = gateway_has_level(s3->gateway, FEATURES_POLICY_LANGUAGE, &is_ready);
    *ret_detail = NULL;
    if (status != CATENA_OK || is_ready)
        return s3_error_of_status(status);
    *ret_detail = "The policy uses elements, variables or conditions that need feature level 6: "
                  "catena status says what the cluster waits for.";
    return S3_NotImplemented;
}

/* False: the request is answered. */
static bool has_level_for_snapshots(struct s3 *s3, const struct gw_policy *policy)
{
    if (policy->needs_level_10)
        return s3_require_level(s3, FEATURES_POLICY_NAMES, "A policy that names a snapshot");
    return !policy->needs_level_9 ||
           s3_require_level(s3, FEATURES_SNAPSHOTS, "A policy about snapshots");
}

/* A publicAccessBlock may keep public policies out. */
static enum s3_error check_block(struct s3 *s3, const struct gw_policy *policy,
                                 const char **ret_detail)
{
    struct gw_bucket_config *config = NULL;
    if (!gw_policy_is_public(policy))
        return S3_OK;
    enum catena_status status = gw_bucket_config_load(s3->gateway, s3->route.bucket, 0, &config);
    if (status != CATENA_OK)
        return s3_error_of_status(status);
    bool is_blocked = gw_bucket_config_blocks(config, "BlockPublicPolicy");
    gw_bucket_config_drop(config);
    *ret_detail = "The policy is public, which BlockPublicPolicy of the bucket's public access "
                  "block prevents.";
    return is_blocked ? S3_AccessDenied : S3_OK;
}

void op_put_policy(struct s3 *s3)
{
    struct slice document = slice_of(s3->document.data, s3->document.length);
    struct gw_policy *policy = NULL;
    struct gw_policy_problem problem;
    const char *detail = problem.text;
    enum s3_error error =
        gw_policy_read_new(document, s3->route.bucket, GW_ACCOUNT, &policy, &problem);
    if (error != S3_OK)
        s3_name(s3, "Element", problem.element);
    else
        error = check_block(s3, policy, &detail);
    if (error == S3_OK && policy->needs_level_6)
        error = check_level(s3, &detail);
    if (error != S3_OK)
        s3_fail(s3, error, detail);
    else if (has_level_for_snapshots(s3, policy))
        update(s3, document, policy);
    gw_policy_free(policy);
}

void op_delete_policy(struct s3 *s3)
{
    update(s3, slice_of(NULL, 0), NULL);
}
