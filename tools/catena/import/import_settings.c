#include "tools/catena/import/import_settings.h"

#include "base/paused.h"
#include "tools/catena/import/import_cursor.h"
#include "tools/catena/import/import_documents.h"
#include "tools/catena/import/import_encryption.h"
#include "tools/catena/import/import_source.h"
#include "tools/gateway/s3/object_lock.h"
#include "tools/shared/s3_xml.h"

static bool copies_settings(const struct import_bucket *bucket)
{
    return bucket->import->copies_settings && bucket->below.length == 0;
}

/* Reports that one setting failed, and lets the import go on. */
static enum import_result tolerate(struct import_worker *worker, const char *name,
                                   enum import_result result)
{
    if (result != IMPORT_REFUSED)
        return result;
    import_remark(worker, IMPORT_PROBLEM, NULL, "%s: %s", name, text_cstr(&worker->why));
    return IMPORT_OK;
}

/* ---- what the versions depend on ---- */

static enum import_result read_versioning(struct import_worker *worker)
{
    struct slice document;
    struct s3_xml_element root = {0};
    enum import_result result = import_source_document(worker, "versioning", NULL, &document);
    if (result == IMPORT_REFUSED)
        text_append(&worker->why, " (GetBucketVersioning)");
    if (document.length > 0 &&
        (!s3_xml_take(&document, &root) || !s3_xml_contains(root.name, "Versioning")))
        return import_fail(worker, IMPORT_STOP,
                           "the source's answer is not an S3 response; check --endpoint");
    if (s3_xml_contains(root.content, "<Status>Enabled<"))
        worker->bucket->versioning = CATENA_VERSIONING_ON;
    else if (s3_xml_contains(root.content, "<Status>Suspended<"))
        worker->bucket->versioning = CATENA_VERSIONING_SUSPENDED;
    if (copies_settings(worker->bucket) && (s3_xml_contains(root.content, "<MfaDelete>Enabled<") ||
                                            s3_xml_contains(root.content, "<Exclude")))
        import_remark(worker, IMPORT_PROBLEM, NULL,
                      "versioning: MFA delete and excluded prefixes are not imported");
    return result;
}

static enum import_result read_object_lock(struct import_worker *worker)
{
    struct catena_object_lock *lock = &worker->bucket->object_lock;
    struct slice document;
    const char *detail = NULL;
    enum import_result result = import_source_document(worker, "object-lock", NULL, &document);
    if (!s3_xml_contains(document, "<ObjectLockEnabled>Enabled<") ||
        gw_object_lock_from_xml(document, lock, &detail) == S3_OK)
        return result;
    *lock = (struct catena_object_lock){.is_on = true};
    return import_fail(worker, IMPORT_REFUSED, "the default retention is not valid");
}

/* If access is denied, each object still says whether it is encrypted. */
static enum import_result read_encryption(struct import_worker *worker)
{
    struct slice document;
    if (import_source_document(worker, "encryption", NULL, &document) == IMPORT_STOP)
        return IMPORT_STOP;
    bool has_default = s3_xml_contains(document, "<SSEAlgorithm>");
    if (import_source_document(worker, "policy", NULL, &document) == IMPORT_STOP)
        return IMPORT_STOP;
    worker->bucket->source_asks_encryption = has_default || import_policy_asks_encryption(document);
    return IMPORT_OK;
}

/* They cost a request for each version, so they are read only where objects can have them. */
static enum import_result decide_on_acls(struct import_worker *worker)
{
    struct slice document;
    const struct import *import = worker->bucket->import;
    if (!import->copies_settings || import->is_dry_run)
        return IMPORT_OK;
    enum import_result result =
        import_source_document(worker, "ownershipControls", NULL, &document);
    if (result == IMPORT_STOP)
        return result;
    const char *server = http_answer_field(&worker->s3.answer, "server");
    bool has_none = server != NULL &&
                    (strcmp(server, "MinIO") == 0 || (strcmp(server, "Catena") == 0 &&
                                                      result == IMPORT_OK && document.length == 0));
    worker->bucket->reads_acls = !has_none && !s3_xml_contains(document, ">BucketOwnerEnforced<");
    return IMPORT_OK;
}

static enum import_result inspect_target(struct import_worker *worker)
{
    struct import_bucket *bucket = worker->bucket;
    struct gw_bucket_config *config = NULL;
    enum catena_status status =
        gw_bucket_config_fetch(import_client(worker), bucket->name, &config);
    bucket->exists = status == CATENA_OK;
    if (bucket->exists &&
        s3_xml_contains(gw_bucket_config_section(config, GW_SECTION_LIFECYCLE), "<Status>Enabled<"))
        import_remark(worker, IMPORT_NOTE, NULL,
                      "the target has enabled lifecycle rules; imported versions keep their age, "
                      "so they may expire immediately");
    gw_bucket_config_drop(config);
    return status == CATENA_NO_BUCKET ? IMPORT_OK : import_status(worker, status);
}

static enum catena_status prepare_target(struct catena_client *client, struct import_bucket *bucket)
{
    enum catena_versioning versioning = CATENA_VERSIONING_OFF;
    struct catena_object_lock lock = {0};
    enum catena_status status =
        bucket->exists ? CATENA_OK : catena_bucket_create(client, bucket->name);
    if (status != CATENA_OK && status != CATENA_BUCKET_EXISTS)
        return status;
    bucket->exists = true;
    status = catena_bucket_versioning_get(client, bucket->name, &versioning);
    /* Versioning that is on stays on: applications may rely on it. */
    if (status == CATENA_OK && versioning != CATENA_VERSIONING_ON &&
        bucket->versioning != CATENA_VERSIONING_OFF && bucket->versioning != versioning)
        status = catena_bucket_versioning_set(client, bucket->name, bucket->versioning);
    if (status != CATENA_OK || !bucket->object_lock.is_on)
        return status;
    status = catena_bucket_object_lock_get(client, bucket->name, &lock);
    if (status == CATENA_OK && !lock.is_on)
        status = catena_bucket_object_lock_set(client, bucket->name,
                                               &(struct catena_object_lock){.is_on = true});
    return status;
}

/* ---- sections ---- */

struct edit {
    struct import_worker *worker;
    const struct import_setting *setting;
    struct import_conversion conversion;
    bool is_block_lost; /* the source may have a public access block that the target lacks */
    bool is_added;
    const char *refusal;
};

static bool is_equivalent(const struct edit *edit, struct slice stored)
{
    const char *name = edit->worker->bucket->name;
    struct import_conversion own = {
        .document = stored, .source_bucket = name, .target_bucket = name};
    edit->setting->convert(&own);
    bool is_same =
        import_sections_equal(edit->setting->section, &own.section, &edit->conversion.section);
    import_conversion_release(&own);
    return is_same;
}

static enum catena_status check_policy(struct edit *edit, const struct gw_bucket_config *config)
{
    bool has_others = false;
    enum catena_status status = import_cursor_find_others(edit->worker, &has_others);
    if (has_others)
        edit->refusal = "it would also apply to objects that other clients wrote to the target";
    else if (edit->conversion.is_public &&
             (edit->is_block_lost || gw_bucket_config_blocks(config, "BlockPublicPolicy")))
        edit->refusal =
            "it is public, and the public access block forbids that or could not be imported";
    return status;
}

static enum catena_status add_if_absent(void *context, const struct gw_bucket_config *config,
                                        struct gw_section_changes *changes)
{
    struct edit *edit = context;
    enum gw_section section = edit->setting->section;
    enum catena_status status = CATENA_OK;
    struct slice stored = section == GW_SECTION_ENCRYPTION
                              ? gw_bucket_config_encryption(config)
                              : gw_bucket_config_section(config, section);
    if (stored.data == NULL)
        stored = gw_bucket_config_section(config, (enum gw_section)(section + PAUSED_OFFSET));
    edit->refusal = NULL;
    if (stored.data != NULL && !is_equivalent(edit, stored))
        edit->refusal =
            "the target has a different one, which is kept; delete that, or use --no-settings";
    else if (stored.data == NULL && section == GW_SECTION_POLICY)
        status = check_policy(edit, config);
    edit->is_added = stored.data == NULL && edit->refusal == NULL;
    if (edit->is_added && !edit->worker->bucket->import->is_dry_run)
        gw_section_changes_add(
            changes, section,
            slice_of(edit->conversion.section.data, edit->conversion.section.length));
    return status;
}

static enum import_result store_section(struct edit *edit)
{
    struct import_worker *worker = edit->worker;
    const struct import_bucket *bucket = worker->bucket;
    const char *caveat = edit->conversion.is_public ? "; it grants access to everybody" : "";
    if (edit->setting->section == GW_SECTION_LIFECYCLE)
        caveat = " with all rules disabled; enable them after the switch-over";
    edit->is_added = true;
    enum catena_status status =
        bucket->exists
            ? gw_bucket_config_edit(import_client(worker), bucket->name, add_if_absent, edit)
            : CATENA_OK;
    if (status != CATENA_OK)
        return import_status(worker, status);
    if (edit->refusal != NULL)
        return import_fail(worker, IMPORT_REFUSED, "not imported: %s", edit->refusal);
    if (edit->is_added)
        import_remark(worker, IMPORT_NOTE, NULL, "%s: %s%s", edit->setting->name,
                      bucket->import->is_dry_run ? "would be imported" : "imported", caveat);
    return IMPORT_OK;
}

static enum import_result copy_setting(struct edit *edit)
{
    struct import_worker *worker = edit->worker;
    struct import_conversion *conversion = &edit->conversion;
    *conversion = (struct import_conversion){.source_bucket = worker->bucket->source.bucket,
                                             .target_bucket = worker->bucket->name};
    enum import_result result =
        import_source_document(worker, edit->setting->name, NULL, &conversion->document);
    if (conversion->document.length == 0)
        return result;
    if (worker->bucket->import->allows_plaintext &&
        edit->setting->section == GW_SECTION_ENCRYPTION) {
        import_remark(worker, IMPORT_NOTE, NULL,
                      "encryption: left out because of --allow-plaintext");
        return IMPORT_OK;
    }
    edit->setting->convert(conversion);
    if (conversion->section.length > 0)
        result = store_section(edit);
    if (result == IMPORT_OK && conversion->lost.length > 0)
        result = import_fail(worker, IMPORT_REFUSED, "%s", text_cstr(&conversion->lost));
    import_conversion_release(conversion);
    return result;
}

static enum import_result copy_settings(struct import_worker *worker)
{
    enum import_result result = IMPORT_OK;
    bool is_block_lost = false;
    for (size_t i = 0; i < import_setting_count && result == IMPORT_OK; i++) {
        struct edit edit = {
            .worker = worker, .setting = &import_settings[i], .is_block_lost = is_block_lost};
        result = copy_setting(&edit);
        if (edit.setting->section == GW_SECTION_PUBLIC_BLOCK)
            is_block_lost = result != IMPORT_OK;
        result = tolerate(worker, edit.setting->name, result);
    }
    worker->bucket->asked_ms = 0; /* the target may ask for encryption now */
    return result;
}

enum import_result import_settings_begin(struct import_worker *worker)
{
    struct import_bucket *bucket = worker->bucket;
    bool encrypts = false;
    enum import_result result = read_versioning(worker);
    if (result == IMPORT_OK)
        result = import_source_probe(worker);
    if (result == IMPORT_OK && bucket->versioning == CATENA_VERSIONING_ON)
        result = tolerate(worker, "object-lock", read_object_lock(worker));
    if (result == IMPORT_OK)
        result = read_encryption(worker);
    if (result == IMPORT_OK)
        result = decide_on_acls(worker);
    if (result == IMPORT_OK)
        result = inspect_target(worker);
    if (result == IMPORT_OK)
        result = import_encryption_decide(worker, false, &encrypts);
    if (result == IMPORT_OK && !bucket->import->is_dry_run)
        result = import_status(worker, prepare_target(import_client(worker), bucket));
    return result == IMPORT_OK && copies_settings(bucket) ? copy_settings(worker) : result;
}

enum import_result import_settings_end(struct import_worker *worker)
{
    const struct import_bucket *bucket = worker->bucket;
    const struct catena_object_lock *wanted = &bucket->object_lock;
    struct catena_object_lock lock = {0};
    if (!copies_settings(bucket) || wanted->mode == CATENA_RETENTION_NONE)
        return IMPORT_OK;
    enum catena_status status =
        bucket->exists ? catena_bucket_object_lock_get(import_client(worker), bucket->name, &lock)
                       : CATENA_OK;
    if (status == CATENA_OK && lock.mode == CATENA_RETENTION_NONE && !bucket->import->is_dry_run)
        status = catena_bucket_object_lock_set(import_client(worker), bucket->name, wanted);
    if (status != CATENA_OK)
        return import_status(worker, status);
    if (lock.mode == CATENA_RETENTION_NONE)
        import_remark(worker, IMPORT_NOTE, NULL, "default retention: %s",
                      bucket->import->is_dry_run ? "would be imported" : "imported");
    else if (lock.mode != wanted->mode || lock.days != wanted->days || lock.years != wanted->years)
        import_remark(
            worker, IMPORT_PROBLEM, NULL,
            "default retention: not imported: the target has a different one, which is kept");
    return IMPORT_OK;
}
