/* The operations of object lock: the configuration of a bucket, and retention and legal hold of a
 * version. Those of a version ask the masters only to word a refusal. */
#include "tools/gateway/auth.h"
#include "tools/gateway/fields.h"
#include "tools/gateway/op.h"
#include "tools/gateway/protection.h"
#include "tools/gateway/respond.h"
#include "tools/gateway/version.h"

static struct slice document_of(const struct s3 *s3)
{
    return slice_of(s3->document.data, s3->document.length);
}

static struct slice key_of(const struct s3 *s3)
{
    return slice_of(s3->route.key, s3->route.key_length);
}

/* ---- buckets ---- */

void op_get_object_lock(struct s3 *s3)
{
    struct catena_object_lock lock;
    enum catena_status status = protection_of_bucket(s3, &lock);
    if (status != CATENA_OK || !lock.is_on) {
        s3_fail_write(s3, S3_ObjectLockConfigurationNotFoundError, status);
        return;
    }
    struct text out;
    text_init(&out);
    gw_object_lock_to_xml(&lock, &out);
    s3_respond_xml(s3, &out);
}

void op_put_object_lock(struct s3 *s3)
{
    struct catena_object_lock lock;
    const char *detail = NULL;
    enum s3_error error = gw_object_lock_from_xml(document_of(s3), &lock, &detail);
    if (error != S3_OK) {
        s3_fail(s3, error, detail);
        return;
    }
    enum catena_status status =
        catena_bucket_object_lock_set(s3->gateway->client, s3->route.bucket, &lock);
    if (status == CATENA_OK)
        s3_respond_empty(s3, 200);
    else if (status == CATENA_CONDITION_FAILED)
        s3_fail(s3, S3_InvalidBucketState,
                "Versioning must be 'Enabled' on the bucket to apply a Object Lock configuration");
    else
        s3_fail_configuration(s3, status);
}

/* ---- versions ---- */

/* False: the request is answered. That the bucket has no object lock is said before anything about
 * the object. */
static bool look(struct s3 *s3, struct catena_protection *ret_protection)
{
    const struct gw_route *route = &s3->route;
    struct catena_info info = {0};
    struct catena_op_options options = s3_read_options(s3);
    enum catena_status status = catena_stat(s3->gateway->client, route->bucket, route->key,
                                            route->key_length, &options, &info);
    *ret_protection = catena_info_protection(&info);
    bool has_lock = gw_protection_is_set(ret_protection) || protection_require(s3);
    if (has_lock && status != CATENA_OK)
        s3_fail_read(s3, status, &info);
    catena_info_release(&info);
    return has_lock && status == CATENA_OK;
}

void op_get_retention(struct s3 *s3)
{
    struct catena_protection protection;
    struct text out;
    if (!look(s3, &protection))
        return;
    if (protection.mode == CATENA_RETENTION_NONE) {
        s3_fail(s3, S3_NoSuchObjectLockConfiguration, NULL);
        return;
    }
    text_init(&out);
    gw_retention_to_xml(&protection, &out);
    s3_respond_xml(s3, &out);
}

void op_get_legal_hold(struct s3 *s3)
{
    struct catena_protection protection;
    struct text out;
    if (!look(s3, &protection))
        return;
    text_init(&out);
    gw_legal_hold_to_xml(protection.legal_hold, &out);
    s3_respond_xml(s3, &out);
}

/* Releases the info. */
static void respond_set(struct s3 *s3, enum catena_status status, struct catena_info *info)
{
    struct catena_protection ignored;
    if (status == CATENA_OK) {
        s3_add_version(s3, info);
        s3_respond_empty(s3, 200);
    } else if (status == CATENA_INVALID) {
        protection_fail_invalid(s3);
    } else if (status != CATENA_NO_KEY || look(s3, &ignored)) { /* it may be a delete marker */
        s3_fail_status(s3, status);
    }
    catena_info_release(info);
}

void op_put_retention(struct s3 *s3)
{
    const struct gw_route *route = &s3->route;
    const struct catena_protection *wanted = &s3->lock.protection;
    const char *detail = NULL;
    enum s3_error error = gw_retention_from_xml(document_of(s3), &s3->lock);
    if (error == S3_OK && s3->must_judge_document)
        error = s3_judge_object(s3, route->bucket, "PutObjectRetention", key_of(s3), s3->version,
                                GW_RIGHT_WRITE);
    if (error == S3_OK)
        error = protection_check_date(s3, &detail);
    if (error != S3_OK) {
        s3_fail(s3, error, detail);
        return;
    }
    struct catena_info info = {0};
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    s3->is_bypassing = protection_is_bypassed(s3, key_of(s3), s3->version);
    options.id = s3->version;
    options.bypass_governance = s3->is_bypassing;
    enum catena_status status =
        catena_retention_set(s3->gateway->client, route->bucket, route->key, route->key_length,
                             wanted->mode, wanted->until_ms, &options, &info);
    respond_set(s3, status, &info);
}

/* A hold that every writer could lift would not stop the one key that was stolen. */
void op_put_legal_hold(struct s3 *s3)
{
    const struct gw_route *route = &s3->route;
    enum s3_error error = gw_legal_hold_from_xml(document_of(s3), &s3->lock);
    bool is_on = s3->lock.protection.legal_hold;
    if (error == S3_OK)
        error = s3_judge_object(s3, route->bucket, "PutObjectLegalHold", key_of(s3), s3->version,
                                is_on ? GW_RIGHT_WRITE : GW_RIGHT_OWNER);
    if (error != S3_OK) {
        s3_fail(s3, error,
                error == S3_AccessDenied && !is_on
                    ? "Access Denied. A legal hold is lifted by an owner of the bucket, or as its "
                      "policy says (s3:PutObjectLegalHold)."
                    : NULL);
        return;
    }
    struct catena_info info = {0};
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.id = s3->version;
    enum catena_status status = catena_legal_hold_set(
        s3->gateway->client, route->bucket, route->key, route->key_length, is_on, &options, &info);
    respond_set(s3, status, &info);
}
