#include "tools/catena/import/import_audit.h"

#include "base/sealed.h"
#include "tools/catena/import/import_attributes.h"
#include "tools/catena/import/import_cursor.h"
#include "tools/catena/import/import_gaps.h"
#include "tools/catena/import/import_key.h"
#include "tools/catena/import/import_source.h"
#include "tools/shared/escape.h"
#include "tools/shared/s3_xml.h"

/* ---- a key that differs ---- */

/* The versions of the worker's key. *ret_history stays NULL if the source lists none. */
static enum import_result list_key(struct import_worker *worker,
                                   struct import_history **ret_history)
{
    struct s3_listing listing = {.prefix = worker->key, .wants_versions = true, .is_shallow = true};
    struct import_history *open = NULL;
    enum import_result result = IMPORT_OK;
    while (!listing.is_done && (result = import_source_list(worker, &listing)) == IMPORT_OK) {
        listing.is_done = listing.is_done || listing.after_key.length > worker->key.length;
        struct import_history *done = import_histories_add(&open, &listing);
        if (*ret_history == NULL)
            *ret_history = import_histories_pick(done, worker->key);
        else
            import_histories_free(done);
    }
    import_histories_free(open);
    s3_listing_release(&listing);
    return result;
}

/* What a plain read gives on both sides. A later write of another client is no difference. */
static enum import_result compare_current(struct import_worker *worker)
{
    struct catena_versions newest = {0};
    struct slice etag;
    enum import_result found = import_source_current(worker, &etag);
    if (found != IMPORT_OK && found != IMPORT_GONE)
        return found;
    enum import_result result = import_status(
        worker, catena_key_versions(import_client(worker), worker->bucket->name, worker->key.data,
                                    worker->key.length, 1, true, &newest));
    bool exists = newest.count > 0 && !newest.items[0].is_marker;
    bool differs =
        exists != (found == IMPORT_OK) || (exists && import_etag_contradicts(etag, newest.items));
    if (result == IMPORT_OK && differs &&
        (newest.count == 0 || import_copy_is_ours(worker->bucket->id_prefix, newest.items)))
        result =
            import_fail(worker, IMPORT_REFUSED,
                        "its current object differs from the source's; if it has not changed "
                        "there meanwhile, the source lists its versions wrongly: copy it by hand");
    catena_versions_release(&newest);
    return result;
}

/* task: the key as the ordinary listing has it, which is like a null version, or no version. */
static void repair_task(void *task)
{
    struct import_worker *worker = pool_local();
    struct import_history *listed = task;
    struct import_history *versions = NULL;
    bool has_versions = worker->bucket->versioning != CATENA_VERSIONING_OFF;
    struct slice key = worker->key = import_history_key(listed);
    enum import_result result = has_versions && !import_is_stopped(worker->bucket)
                                    ? list_key(worker, &versions)
                                    : IMPORT_OK;
    struct import_history *history = versions != NULL ? versions : listed;
    history->is_repeat = true;
    if (result == IMPORT_OK && history->count > 0) {
        import_key(worker, history);
        worker->key = key;
        if (has_versions && worker->bucket->removals == NULL &&
            !import_is_stopped(worker->bucket) && !import_may_have_trouble(worker->bucket, key))
            result = compare_current(worker);
    }
    import_key_conclude(worker, NULL, result);
    worker->key = slice_of(NULL, 0);
    import_histories_free(versions);
    import_histories_free(listed);
}

/* ---- the listings ---- */

static void repair(struct import_bucket *bucket, struct import_history *history)
{
    if (import_may_have_trouble(bucket, import_history_key(history)))
        import_histories_free(history);
    else
        import_queue(bucket, repair_task, history);
}

/* Passes the target's objects up to the listed one, or with NULL all. Those that only the target
 * shows are stale, and were reported, unless a delete marker is missing. */
static enum import_result pass_target(struct import_cursor *target,
                                      const struct import_history *listed, bool *ret_is_same)
{
    struct import_bucket *bucket = target->worker->bucket;
    const struct catena_version_item *item = NULL;
    while (!import_is_stopped(bucket) && (item = import_cursor_take(target, listed)) != NULL) {
        struct slice key = slice_of(item->key, item->key_length);
        uint64_t size = item->size;
        if (!item->is_newest || item->is_marker || !import_copy_is_ours(bucket->id_prefix, item))
            continue;
        (void)meta_plain_size(slice_of(item->meta, item->meta_length), &size);
        if (listed != NULL && slice_equal(key, import_history_key(listed)))
            *ret_is_same = size == listed->versions[0].size &&
                           !import_etag_contradicts(slice_of_text(listed->versions[0].etag), item);
        else if (bucket->versioning != CATENA_VERSIONING_OFF)
            repair(bucket, import_history_new(key));
    }
    return import_status(target->worker, target->status);
}

static enum import_result compare_listed(void *context, struct import_history *history)
{
    struct import_cursor *target = context;
    struct import_bucket *bucket = target->worker->bucket;
    bool is_same = false;
    enum import_result result = pass_target(target, history, &is_same);
    if (result == IMPORT_OK && !is_same &&
        slice_starts_with(import_history_key(history), bucket->below))
        repair(bucket, history);
    else
        import_histories_free(history);
    return result;
}

enum import_result import_audit_listings(struct import_worker *worker)
{
    struct import_bucket *bucket = worker->bucket;
    if (bucket->import->is_dry_run)
        return IMPORT_OK;
    struct import_cursor target = {.worker = worker, .wants_meta = true};
    enum import_result result =
        import_gaps_walk(worker, bucket->below, false, compare_listed, &target);
    if (result == IMPORT_OK)
        result = pass_target(&target, NULL, NULL);
    pool_drain(&bucket->pool);
    import_cursor_release(&target);
    return result;
}

/* ---- open uploads ---- */

static enum import_result report_uploads(struct import_worker *worker)
{
    enum import_event event = worker->bucket->import->is_best_effort ? IMPORT_NOTE : IMPORT_PROBLEM;
    struct text text = {0};
    struct slice document;
    struct slice rest = {0};
    struct s3_xml_element element;
    text_append(&text, "prefix=");
    gw_uri_encode(&text, worker->bucket->below, false);
    text_append(&text, "&uploads");
    enum import_result result = import_source_document(
        worker, worker->bucket->below.length > 0 ? text.data : "uploads", NULL, &document);
    if (result == IMPORT_REFUSED)
        import_remark(worker, event, NULL, "cannot list the open multipart uploads: %s",
                      text_cstr(&worker->why));
    (void)s3_xml_child(document, "ListMultipartUploadsResult", &rest);
    while (rest.length > 0 && s3_xml_take(&rest, &element)) {
        if (!s3_xml_text(element.content, "Key", &text))
            continue;
        worker->key = slice_of(text.data, text.length);
        import_remark(
            worker, event, NULL,
            "an open multipart upload is not imported; complete or abort it at the source");
        worker->key = slice_of(NULL, 0);
    }
    if (s3_xml_contains(document, "<IsTruncated>true<"))
        import_remark(worker, event, NULL, "the source has further open multipart uploads");
    text_release(&text);
    return result == IMPORT_STOP ? result : IMPORT_OK;
}

enum import_result import_audit(struct import_worker *worker)
{
    const struct import_bucket *bucket = worker->bucket;
    /* Without versions the import has gone by this very listing, and has just said that it failed.
     */
    bool is_known = bucket->versioning == CATENA_VERSIONING_OFF && bucket->has_trouble;
    enum import_result result = is_known ? IMPORT_OK : import_audit_listings(worker);
    return result == IMPORT_OK && !import_is_stopped(worker->bucket) ? report_uploads(worker)
                                                                     : result;
}
