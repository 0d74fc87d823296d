#include "tools/catena/import/import_bucket.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/buf.h"
#include "tools/catena/import/import_audit.h"
#include "tools/catena/import/import_cursor.h"
#include "tools/catena/import/import_gaps.h"
#include "tools/catena/import/import_key.h"
#include "tools/catena/import/import_origin.h"
#include "tools/catena/import/import_settings.h"
#include "tools/catena/import/import_source.h"

/* The queue lasts while the next page is listed. */
enum { QUEUED_VERSIONS_MAX = 4096 };

struct scan {
    struct import_worker *worker;
    struct import_cursor target;
    struct text unlisted;  /* the last key that was queued because only the target lists it */
    struct text passed;    /* the last key of the target that the cursor has passed */
    uint64_t passed_count; /* of versions */
    bool has_listed_keys;
    bool has_checked_rights;
};

/* Queues the imported keys of the target that the source's listing has passed over, up to `listed`,
 * or with NULL up to the end. A source that lists in another order only causes extra requests. */
static enum import_result queue_unlisted(struct scan *scan, const struct import_history *listed)
{
    struct import_bucket *bucket = scan->worker->bucket;
    const struct catena_version_item *item = NULL;
    while (!import_is_stopped(bucket) &&
           (item = import_cursor_take(&scan->target, listed)) != NULL) {
        struct slice key = slice_of(item->key, item->key_length);
        bool is_listed = listed != NULL && slice_equal(key, import_history_key(listed));
        scan->passed_count++;
        text_clear(&scan->passed);
        text_append_bytes(&scan->passed, key);
        if (is_listed || slice_equal(key, slice_of(scan->unlisted.data, scan->unlisted.length)) ||
            !import_copy_is_ours(bucket->id_prefix, item))
            continue;
        /* An old server that was wiped must not take the only remaining copy with it. */
        if (!scan->has_listed_keys && bucket->import->deletes)
            return import_fail(scan->worker, IMPORT_STOP,
                               "the source is empty, so --delete would remove everything that was "
                               "imported; use catena rm for that");
        text_clear(&scan->unlisted);
        text_append_bytes(&scan->unlisted, key);
        import_queue(scan->worker->bucket, import_key_task, import_history_new(key));
    }
    return import_status(scan->worker, scan->target.status);
}

/* S3 silently omits the tags and locks of an object if the caller may not read them. Asking for
 * them by name, once per bucket, shows that. */
static enum import_result check_rights(struct scan *scan, const struct import_history *history)
{
    static const char *const names[] = {"tagging", "retention", "legal-hold"};
    struct import_worker *worker = scan->worker;
    const struct import_version *version = &history->versions[0];
    size_t count = worker->bucket->object_lock.is_on ? sizeof names / sizeof names[0] : 1;
    enum import_result result = IMPORT_OK;
    if (scan->has_checked_rights || version->is_marker ||
        import_key_problem(import_history_key(history)) != NULL)
        return IMPORT_OK;
    scan->has_checked_rights = true;
    for (size_t i = 0; i < count && result != IMPORT_STOP; i++) {
        struct slice document;
        worker->key = import_history_key(history);
        result = import_source_document(worker, names[i], version->id, &document);
        worker->key = slice_of(NULL, 0);
        if (result == IMPORT_REFUSED)
            import_remark(
                worker, IMPORT_PROBLEM, NULL,
                "objects may arrive without their %s; allow reading it, and use --recheck: %s",
                names[i], text_cstr(&worker->why));
    }
    return result == IMPORT_STOP ? result : IMPORT_OK;
}

static enum import_result queue_listed(void *context, struct import_history *history)
{
    struct scan *scan = context;
    struct slice key = import_history_key(history);
    enum import_result result = IMPORT_OK;
    scan->has_listed_keys = true;
    if (!slice_starts_with(key, scan->worker->bucket->below))
        result = import_fail(scan->worker, IMPORT_STOP,
                             "the source lists keys outside the prefix that was asked for");
    if (result == IMPORT_OK)
        result = check_rights(scan, history);
    if (result == IMPORT_OK)
        result = queue_unlisted(scan, history);
    if (result != IMPORT_OK) {
        import_histories_free(history);
        return result;
    }
    /* The cursor is beyond the key, and everything that it passed sorts before it. */
    history->is_new = slice_compare(slice_of(scan->passed.data, scan->passed.length), key) < 0;
    import_queue(scan->worker->bucket, import_key_task, history);
    return IMPORT_OK;
}

static void copy_keys(struct import_worker *worker)
{
    struct import_bucket *bucket = worker->bucket;
    struct scan scan = {.worker = worker, .target.worker = worker};
    enum import_result result = import_gaps_walk(
        worker, bucket->below, bucket->versioning != CATENA_VERSIONING_OFF, queue_listed, &scan);
    bool is_whole = !import_is_stopped(bucket);
    if (result == IMPORT_OK)
        result = queue_unlisted(&scan, NULL);
    if (result == IMPORT_OK && is_whole && !scan.has_listed_keys && bucket->below.length > 0)
        import_remark(worker, IMPORT_NOTE, NULL,
                      "nothing matches: no key at the source starts with %.*s",
                      (int)bucket->below.length, (const char *)bucket->below.data);
    if (result != IMPORT_OK)
        import_stop(worker);
    pool_drain(&bucket->pool);
    /* A key that was renamed behind the listing gets its new name before it loses the old one. */
    if (bucket->removals != NULL && !import_is_stopped(bucket) &&
        import_audit_listings(worker) != IMPORT_OK)
        import_stop(worker);
    import_removals_finish(worker, scan.passed_count);
    import_cursor_release(&scan.target);
    text_release(&scan.unlisted);
    text_release(&scan.passed);
}

static void describe(void *context, char title[POOL_TITLE_SIZE])
{
    const struct import_bucket *bucket = context;
    const uint64_t *counts = bucket->import->report.counts;
    (void)text_format(title, POOL_TITLE_SIZE, "%s: %" PRIu64 " imported, %" PRIu64 " present",
                      bucket->name, counts[IMPORT_IMPORTED], counts[IMPORT_PRESENT]);
}

static void *open_worker(void *context)
{
    struct import_bucket *bucket = context;
    struct import_worker *worker = cli_alloc(sizeof *worker);
    *worker = (struct import_worker){.bucket = bucket};
    s3_init(&worker->s3, &bucket->source, NULL);
    return worker;
}

static void close_worker(void *context)
{
    struct import_worker *worker = context;
    s3_release(&worker->s3);
    text_release(&worker->why);
    free(worker);
}

enum cli_exit import_bucket_run(struct import_bucket *bucket)
{
    const struct import *import = bucket->import;
    struct import_worker *worker = open_worker(bucket);
    char region[REGION_BYTES_MAX + 1];
    const char *given_region = bucket->source.region;
    (void)pthread_mutex_init(&bucket->lock, NULL);
    bucket->troubles = mem_calloc(IMPORT_TROUBLE_BYTES, sizeof *bucket->troubles);
    pool_open(&bucket->pool,
              &(struct pool_setup){.cli = import->cli,
                                   .threads = import->jobs,
                                   .weight_max = QUEUED_VERSIONS_MAX,
                                   .context = bucket,
                                   .describe =
                                       import->cli->is_json || import->is_dry_run ? NULL : describe,
                                   .open = open_worker,
                                   .close = close_worker});
    enum import_result result = import_settings_begin(worker);
    /* A worker that begins with a HEAD could not learn the region by itself. */
    if (worker->s3.region[0] != '\0')
        bucket->source.region = text_format(region, sizeof region, "%s", worker->s3.region);
    if (result == IMPORT_OK)
        copy_keys(worker);
    if (result == IMPORT_OK && !import_is_stopped(bucket))
        result = import_audit(worker);
    if (result == IMPORT_OK && !import_is_stopped(bucket))
        result = import_settings_end(worker);
    if (result != IMPORT_OK)
        import_stop(worker);
    pool_close(&bucket->pool);
    mem_free(bucket->troubles);
    bucket->source.region = given_region;
    close_worker(worker);
    (void)pthread_mutex_destroy(&bucket->lock);
    return interrupt_seen() ? CLI_INTERRUPTED : (enum cli_exit)atomic_load(&bucket->stop);
}
