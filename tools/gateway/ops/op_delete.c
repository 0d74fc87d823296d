/* DeleteObject and DeleteObjects. */
#include "tools/gateway/ops/op_delete.h"

#include <stdlib.h>

#include "tools/gateway/auth/auth.h"
#include "tools/gateway/batch/batch.h"
#include "tools/gateway/object/conditional.h"
#include "tools/gateway/object/protection.h"
#include "tools/gateway/ops/access_log.h"
#include "tools/gateway/response/fields.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/response/stored_meta.h"
#include "tools/gateway/response/version.h"
#include "tools/gateway/s3/policy/actions.h"
#include "tools/gateway/s3/xml.h"
#include "tools/gateway/s3/xml_read.h"
#include "tools/gateway/state/op.h"
#include "tools/gateway/text/encode.h"

struct deletion {
    struct s3 *s3;
    const char *key;
    size_t key_length;
};

static enum catena_status attempt_delete(void *context, const struct catena_op_options *options,
                                         struct catena_info *ret_info)
{
    const struct deletion *deletion = context;
    return catena_delete(deletion->s3->gateway->client, deletion->s3->route.bucket, deletion->key,
                         deletion->key_length, options, ret_info);
}

/* Under If-Match, exact as a conditional put is. Without, a missing object is a success. */
static enum s3_error delete_one(struct s3 *s3, const char *key, size_t key_length,
                                const struct write_conditions *conditions,
                                struct catena_info *ret_info, enum catena_status *ret_status)
{
    struct deletion deletion = {.s3 = s3, .key = key, .key_length = key_length};
    struct write_attempt attempt = {.run = attempt_delete, .context = &deletion};
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    enum s3_error error =
        write_conditionally(s3->gateway->client, s3->route.bucket, key, key_length, conditions,
                            &attempt, &options, ret_info, ret_status);
    bool is_gone = *ret_status == CATENA_NO_KEY && conditions->if_match == NULL;
    if (is_gone)
        *ret_status = CATENA_OK;
    return is_gone ? S3_OK : error;
}

enum s3_error op_delete_resolve_version(struct s3 *s3, const char *key, size_t key_length,
                                        const struct write_conditions *conditions,
                                        struct catena_op_options *options,
                                        enum catena_status *ret_status)
{
    struct catena_info seen = {0};
    struct gw_meta meta;
    struct catena_op_options wanted = CATENA_OP_OPTIONS_INIT;
    wanted.id = options->id;
    wanted.tell_marker = conditions->if_match == NULL;
    *ret_status =
        catena_stat(s3->gateway->client, s3->route.bucket, key, key_length, &wanted, &seen);
    bool is_marker = false;
    (void)catena_info_id(&seen, &is_marker);
    if (*ret_status == CATENA_NO_KEY && is_marker)
        *ret_status = CATENA_OK; /* a version without tags */
    options->condition = CATENA_IF_VERSION;
    options->version = seen.version;
    s3_decode_meta(&seen, &meta);
    enum s3_error error = s3_error_of_status(*ret_status);
    if (error == S3_OK && conditions->guard != NULL)
        error = conditions->guard(conditions->guard_context, &meta);
    if (error == S3_OK && !write_conditions_are_met(conditions, meta.etag))
        error = S3_PreconditionFailed;
    gw_meta_release(&meta);
    catena_info_release(&seen);
    return error;
}

/* One version, for good. A missing one is a success. */
static enum s3_error delete_version(struct s3 *s3, const char *key, size_t key_length,
                                    struct catena_version id, bool is_bypassing,
                                    const struct write_conditions *conditions,
                                    struct catena_info *ret_info, enum catena_status *ret_status)
{
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.id = id;
    options.bypass_governance = is_bypassing;
    for (int i = 0; i < GW_CONDITION_TRIES; i++) {
        enum s3_error error = S3_OK;
        if (conditions->if_match != NULL || conditions->guard != NULL)
            error =
                op_delete_resolve_version(s3, key, key_length, conditions, &options, ret_status);
        if (error == S3_NoSuchKey && conditions->if_match == NULL) {
            *ret_status = CATENA_OK;
            return S3_OK;
        }
        if (error != S3_OK)
            return error;
        *ret_status = catena_delete(s3->gateway->client, s3->route.bucket, key, key_length,
                                    &options, ret_info);
        if (*ret_status == CATENA_NO_KEY)
            *ret_status = CATENA_OK;
        if (*ret_status != CATENA_CONDITION_FAILED)
            return s3_error_of_status(*ret_status);
        catena_info_release(ret_info);
        *ret_info = (struct catena_info){0};
    }
    *ret_status = CATENA_OK;
    return S3_ConditionalRequestConflict;
}

struct write_conditions op_delete_conditions(struct s3 *s3)
{
    const struct gw_route *route = &s3->route;
    s3->is_bypassing =
        s3_has_version(s3->version) &&
        protection_is_bypassed(s3, slice_of(route->key, route->key_length), s3->version);
    return s3_write_conditions(s3);
}

void op_delete_respond(struct s3 *s3, const struct catena_info *info)
{
    if (info->version.epoch != 0)
        s3_add_version(s3, info);
    s3_respond_empty(s3, 204);
}

void op_delete_object(struct s3 *s3)
{
    struct catena_info info = {0};
    enum catena_status status = CATENA_OK;
    const struct gw_route *route = &s3->route;
    struct write_conditions conditions = op_delete_conditions(s3);
    enum s3_error error =
        s3_has_version(s3->version)
            ? delete_version(s3, route->key, route->key_length, s3->version, s3->is_bypassing,
                             &conditions, &info, &status)
            : delete_one(s3, route->key, route->key_length, &conditions, &info, &status);
    if (error == S3_OK)
        op_delete_respond(s3, &info);
    else
        s3_fail_write(s3, error, status, NULL);
    catena_info_release(&info);
}

/* One object of the document. */
struct named {
    struct s3 *s3;
    const struct gw_delete_object *object;
    struct batch_item item;
    enum s3_error refusal;
    bool is_batched;
};

static void append_result(struct text *out, const struct named *named, enum s3_error error,
                          bool is_quiet)
{
    const struct gw_delete_object *object = named->object;
    const struct batch_item *item = &named->item;
    char id[CATENA_ID_TEXT_SIZE];
    if (error == S3_OK && is_quiet)
        return;
    gw_xml_open(out, error == S3_OK ? "Deleted" : "Error");
    gw_xml_element_bytes(out, "Key", slice_of(object->key, object->key_length));
    gw_xml_element(out, "VersionId", object->version_id);
    if (error == S3_OK && s3_has_version(item->marker)) {
        gw_xml_element(out, "DeleteMarker", "true");
        gw_xml_element(out, "DeleteMarkerVersionId", catena_id_format(item->marker, id));
    }
    if (error != S3_OK) {
        gw_xml_element(out, "Code", s3_error_code(error));
        gw_xml_element(out, "Message", s3_message(named->s3, error));
    }
    gw_xml_close(out, error == S3_OK ? "Deleted" : "Error");
}

static bool names_version(const struct gw_delete_object *object)
{
    return object->version_id != NULL && *object->version_id != '\0';
}

/* tags: as in struct s3_access. */
static enum s3_error judge(const struct named *named, const struct gw_tags *tags)
{
    struct s3 *s3 = named->s3;
    struct s3_access access = {.bucket = s3->route.bucket,
                               .key = slice_of(named->object->key, named->object->key_length),
                               .id = named->item.options.id,
                               .action = "DeleteObject",
                               .right = GW_RIGHT_WRITE,
                               .tags = tags};
    enum s3_error error = s3_judge_access(s3, &access);
    if (error == S3_OK && gw_condition_reads_etag(named->object->etag)) {
        access.action = "GetObject";
        error = s3_judge_access(s3, &access);
    }
    if (error == S3_OK && named->item.options.bypass_governance) {
        access.action = "BypassGovernanceRetention";
        access.right = GW_RIGHT_OWNER;
        error = s3_judge_access(s3, &access);
    }
    return error;
}

static enum s3_error judge_found(void *context, const struct gw_meta *found)
{
    return judge(context, &found->tags);
}

/* Decides on the object, once, and deletes nothing. */
static enum s3_error admit(struct named *named)
{
    const struct gw_delete_object *object = named->object;
    struct catena_op_options *options = &named->item.options;
    if (object->key_length > GW_KEY_BYTES_MAX)
        return S3_KeyTooLongError;
    bool has_bad_id = names_version(object) && !catena_id_parse(object->version_id, &options->id);
    options->bypass_governance =
        s3_has_version(options->id) &&
        protection_is_bypassed(named->s3, slice_of(object->key, object->key_length), options->id);
    enum s3_error error = judge(named, NULL);
    if (error != S3_OK)
        return error;
    if (has_bad_id)
        return S3_NoSuchVersion;
    return object->has_other_condition ? S3_NotImplemented : S3_OK;
}

static enum s3_error delete_conditionally(struct named *named)
{
    struct s3 *s3 = named->s3;
    const struct gw_delete_object *object = named->object;
    const struct catena_op_options *options = &named->item.options;
    struct catena_info info = {0};
    enum catena_status status = CATENA_OK;
    const struct write_conditions conditions = {.if_match = object->etag,
                                                .guard = s3->has_judged_tags ? judge_found : NULL,
                                                .guard_context = named};
    enum s3_error error =
        s3_has_version(options->id)
            ? delete_version(s3, object->key, object->key_length, options->id,
                             options->bypass_governance, &conditions, &info, &status)
            : delete_one(s3, object->key, object->key_length, &conditions, &info, &status);
    bool is_marker = false;
    struct catena_version id = catena_info_id(&info, &is_marker);
    if (is_marker)
        named->item.marker = id;
    catena_info_release(&info);
    if (error == S3_NoSuchKey &&
        !s3_may_know_absence(s3, &s3->route, slice_of(object->key, object->key_length)))
        return S3_AccessDenied;
    return error;
}

static enum s3_error finish_object(struct named *named)
{
    if (named->refusal != S3_OK)
        return named->refusal;
    if (!named->is_batched)
        return delete_conditionally(named);
    return named->item.status == CATENA_NO_KEY ? S3_OK : s3_error_of_status(named->item.status);
}

static void delete_admitted(struct s3 *s3, struct named *objects, size_t count, bool is_quiet)
{
    struct batch *batch = batch_new(s3->gateway->client, s3->route.bucket, NULL, NULL);
    for (size_t i = 0; i < count; i++) {
        if (objects[i].is_batched)
            batch_add(batch, &objects[i].item);
    }
    batch_finish(batch);
    struct text out;
    bool has_bucket = true;
    text_init(&out);
    gw_xml_open_root(&out, "DeleteResult");
    for (size_t i = 0; i < count && has_bucket; i++) {
        enum s3_error error = finish_object(&objects[i]);
        has_bucket = error != S3_NoSuchBucket;
        append_result(&out, &objects[i], error, is_quiet);
        s3_audit_object(s3, &objects[i].item, error);
    }
    gw_xml_close(&out, "DeleteResult");
    if (has_bucket) {
        s3_respond_xml(s3, &out);
    } else {
        text_release(&out);
        s3_fail(s3, S3_NoSuchBucket, NULL);
    }
}

static void delete_all(struct s3 *s3, const struct gw_delete *request)
{
    struct named *objects = gw_zalloc(request->count * sizeof *objects);
    s3_expect_objects(s3, request->count);
    for (size_t i = 0; i < request->count && !s3_is_over_budget(s3); i++) {
        const struct gw_delete_object *object = &request->objects[i];
        struct named *named = &objects[i];
        *named = (struct named){.s3 = s3,
                                .object = object,
                                .item = {.key = object->key,
                                         .key_length = object->key_length,
                                         .options = CATENA_OP_OPTIONS_INIT}};
        named->refusal = admit(named);
        /* An ETag, and a decision by tags, hold for one version, which has to be read first. */
        named->is_batched = named->refusal == S3_OK && object->etag == NULL && !s3->has_judged_tags;
    }
    if (s3_is_over_budget(s3))
        s3_fail(s3, S3_AccessDenied, NULL);
    else
        delete_admitted(s3, objects, request->count, request->is_quiet);
    free(objects);
}

void op_delete_objects(struct s3 *s3)
{
    struct gw_delete request = {0};
    if (s3->document.length == 0)
        s3_fail(s3, S3_MissingRequestBodyError, NULL);
    else if (!gw_xml_read_delete(slice_of(s3->document.data, s3->document.length), &request))
        s3_fail(s3, S3_MalformedXML, NULL);
    else
        delete_all(s3, &request);
    gw_delete_release(&request);
}
