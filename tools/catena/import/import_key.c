#include "tools/catena/import/import_key.h"

#include <stdlib.h>

#include "tools/catena/common/name.h"
#include "tools/catena/common/update.h"
#include "tools/catena/import/import_attributes.h"
#include "tools/catena/import/import_recheck.h"
#include "tools/catena/import/import_source.h"
#include "tools/catena/import/import_transfer.h"
#include "tools/gateway/text/encode.h"

enum { ATTEMPTS_MAX = 4 }; /* in a row without progress */
enum { USUAL_VERSIONS_MAX = 16 };

/* One comparison of the key, and what follows from it. */
struct attempt {
    struct import_worker *worker;
    struct import_history *history;
    struct import_copy *copies;
    size_t count;
    struct import_plan plan;
    struct catena_version place; /* of the newest version in the target */
    struct text blocked;         /* why no further version may be written; empty: they may */
    bool lacks_newest;           /* the source's newest version could not be imported */
    bool has_progress;
};

static void take_copies(struct attempt *attempt, const struct catena_versions *all)
{
    attempt->count = all->count;
    attempt->copies = gw_zalloc((all->count + 1) * sizeof *attempt->copies);
    for (size_t i = 0; i < all->count; i++) {
        const struct catena_version_item *item = &all->items[i];
        const char *source_id = catena_version_source_id(item);
        struct import_copy *copy = &attempt->copies[i];
        *copy = (struct import_copy){.source_id = source_id == NULL ? NULL : gw_copy(source_id),
                                     .id = item->id,
                                     .place = item->place,
                                     .version = item->version};
        import_attributes_digest(slice_of(item->meta, item->meta_length), copy->digest);
        struct slice etag;
        if (meta_records_find(slice_of(item->meta, item->meta_length), GW_RECORD_ETAG, &etag))
            copy->etag = gw_copy_bytes(etag.data, etag.length);
    }
    attempt->place = attempt->copies[0].place; /* zeros if there is none */
}

/* The first request is short, because a node also returns the keys that extend this one.
 * A new key needs none: if it was written meanwhile, its import is refused (R73) and retried. */
static enum import_result load_copies(struct attempt *attempt)
{
    struct import_worker *worker = attempt->worker;
    struct catena_versions all = {.truncated = worker->bucket->exists && !attempt->history->is_new};
    attempt->history->is_new = false;
    for (uint32_t limit = USUAL_VERSIONS_MAX; all.truncated; limit = UINT32_MAX) {
        catena_versions_release(&all);
        enum catena_status status =
            catena_key_versions(import_client(worker), worker->bucket->name, worker->key.data,
                                worker->key.length, limit, true, &all);
        if (status != CATENA_OK)
            return import_status(worker, status);
    }
    take_copies(attempt, &all);
    catena_versions_release(&all);
    return IMPORT_OK;
}

static void find_obstacle(struct attempt *attempt)
{
    const struct import_copy *conflict = attempt->plan.conflict;
    if (attempt->plan.is_inconsistent)
        text_append(
            &attempt->blocked,
            "the source's listing of this key is inconsistent; it may have changed meanwhile");
    else if (conflict == NULL)
        return;
    else if (conflict->source_id == NULL ||
             import_source_id_is_ours(attempt->worker->bucket->id_prefix, conflict->source_id))
        text_append(&attempt->blocked,
                    "another client wrote this key in the target, so it is left as it is");
    else
        text_append(&attempt->blocked,
                    "the target has this key from another source, %.*s; if only the server's "
                    "address changed, use --source-name with its old HOST:PORT",
                    (int)strcspn(conflict->source_id, " "), conflict->source_id);
}

static enum import_result write_version(struct attempt *attempt, size_t index,
                                        struct import_line *line)
{
    struct import_worker *worker = attempt->worker;
    if (index < attempt->plan.first_new)
        return import_fail(worker, IMPORT_REFUSED,
                           "the target lacks it, but already has a newer version; to import it, "
                           "delete all versions of the key in the target");
    if (attempt->blocked.length > 0)
        return import_fail(worker, IMPORT_REFUSED, "%s", text_cstr(&attempt->blocked));
    enum import_result result =
        import_transfer(worker, &attempt->history->versions[index], &attempt->place, line);
    attempt->lacks_newest = result != IMPORT_OK;
    /* Also if it seems gone: were that a passing error, it could never be put below newer ones. */
    if (result != IMPORT_OK && !worker->bucket->import->is_best_effort)
        text_append(&attempt->blocked,
                    "it waits for an older version of its key; --best-effort goes on without that");
    return result;
}

static enum import_result handle_version(struct attempt *attempt, size_t index)
{
    struct import_worker *worker = attempt->worker;
    struct import_version *version = &attempt->history->versions[index];
    struct import_line line = {.event = IMPORT_IMPORTED,
                               .bucket = worker->bucket->name,
                               .key = worker->key,
                               .source_id = version->id,
                               .is_marker = version->is_marker,
                               .size = version->size};
    enum import_result result = IMPORT_OK;
    bool is_present = attempt->plan.copy_of[index] < attempt->count;
    if (import_is_stopped(worker->bucket))
        return import_fail(worker, IMPORT_STOP, "interrupted");
    if (version->is_reported && (is_present || index < attempt->plan.first_new))
        return IMPORT_OK;
    if (is_present) {
        const struct import_copy *copy = &attempt->copies[attempt->plan.copy_of[index]];
        line.event = IMPORT_PRESENT;
        line.id = copy->id;
        if (worker->bucket->import->rechecks && !version->is_marker)
            result = import_recheck(worker, version, copy, &attempt->place, &line);
    } else {
        result = write_version(attempt, index, &line);
    }
    if (result == IMPORT_RETRY || result == IMPORT_STOP)
        return result;
    if (result != IMPORT_OK) {
        line.event = IMPORT_PROBLEM;
        line.text = text_cstr(&worker->why);
    }
    import_report_add(&worker->bucket->import->report, &line);
    attempt->has_progress = attempt->has_progress || !version->is_reported;
    version->is_reported = true;
    return IMPORT_OK;
}

static enum import_result delete_copy(struct attempt *attempt, const struct import_copy *copy)
{
    struct import_worker *worker = attempt->worker;
    const struct import_bucket *bucket = worker->bucket;
    struct catena_op_options options =
        update_options(bucket->import->cli, bucket->name, worker->key, NULL);
    if (attempt->blocked.length > 0 || attempt->lacks_newest || import_copy_is_edited(copy))
        return import_fail(worker, IMPORT_REFUSED,
                           "the source no longer has it, but it stays: its key was changed in the "
                           "target, or is not fully imported");
    if (bucket->import->is_dry_run)
        return IMPORT_OK;
    options.id = copy->id;
    options.condition = CATENA_IF_VERSION;
    options.version = copy->version;
    return import_status(worker,
                         catena_delete(import_client(worker), bucket->name, worker->key.data,
                                       worker->key.length, &options, NULL));
}

/* A listing may omit what exists, so the source must confirm that the version is gone. */
static enum import_result handle_unlisted(struct attempt *attempt, const struct import_copy *copy)
{
    struct import_worker *worker = attempt->worker;
    const struct import_bucket *bucket = worker->bucket;
    char *source_id = import_copy_source_version(bucket->id_prefix, copy);
    struct import_line line = {.event = bucket->import->deletes ? IMPORT_DELETED : IMPORT_STALE,
                               .bucket = bucket->name,
                               .key = worker->key,
                               .source_id = source_id,
                               .id = copy->id};
    bool hides_current = copy == attempt->copies && attempt->history->count > 0 &&
                         attempt->plan.first_new == attempt->history->count;
    enum import_result result = import_source_find(worker, source_id);
    bool is_gone = result == IMPORT_GONE;
    if (is_gone && bucket->import->deletes)
        result = delete_copy(attempt, copy);
    else if (is_gone && hides_current)
        result = import_fail(
            worker, IMPORT_REFUSED,
            "the source no longer has it, and it hides the current version; --delete removes it");
    else if (is_gone)
        result = IMPORT_OK;
    if (result == IMPORT_REFUSED)
        import_remark(worker, IMPORT_PROBLEM, source_id, "%s", text_cstr(&worker->why));
    else if (result == IMPORT_OK && is_gone)
        import_report_add(&bucket->import->report, &line);
    free(source_id);
    return result == IMPORT_REFUSED ? IMPORT_OK : result;
}

/* A source that was set up anew may give the id of an imported version to another one. */
static bool has_reused_id(const struct attempt *attempt)
{
    for (size_t i = 0; i < attempt->history->count; i++) {
        const struct import_version *version = &attempt->history->versions[i];
        if (attempt->plan.copy_of[i] >= attempt->count || import_version_is_null(version))
            continue;
        const char *etag = attempt->copies[attempt->plan.copy_of[i]].etag;
        if (etag != NULL && (version->is_marker ||
                             (import_etag_is_kept(version) && strcmp(etag, version->etag) != 0)))
            return true;
    }
    return false;
}

static enum import_result run_attempt(struct attempt *attempt)
{
    const char *prefix = attempt->worker->bucket->id_prefix;
    bool source_has_null = false;
    enum import_result result = load_copies(attempt);
    if (result != IMPORT_OK)
        return result;
    attempt->plan = import_plan_make(prefix, attempt->history, attempt->copies, attempt->count);
    if (has_reused_id(attempt))
        return import_fail(attempt->worker, IMPORT_REFUSED,
                           "the source has other contents under the id of an imported version; if "
                           "it was set up anew, import it into another bucket");
    find_obstacle(attempt);
    for (size_t i = 0; i < attempt->history->count && result == IMPORT_OK; i++) {
        source_has_null = source_has_null || import_version_is_null(&attempt->history->versions[i]);
        result = handle_version(attempt, i);
    }
    /* Oldest first, so that a deletion never uncovers a version that is deleted next. */
    for (size_t i = attempt->count; i > 0 && result == IMPORT_OK; i--) {
        const struct import_copy *copy = &attempt->copies[i - 1];
        bool is_replaced = source_has_null && import_copy_is_null(copy);
        if (!copy->is_listed && !is_replaced && import_source_id_is_ours(prefix, copy->source_id))
            result = handle_unlisted(attempt, copy);
    }
    return result;
}

const char *import_key_problem(struct slice key)
{
    if (memchr(key.data, '\0', key.length) != NULL)
        return "the key contains a zero byte";
    return name_key_problem((const char *)key.data, key.length);
}

void import_key(struct import_worker *worker, struct import_history *history)
{
    enum import_result result = IMPORT_RETRY;
    worker->key = import_history_key(history);
    const char *problem = import_key_problem(worker->key);
    if (problem != NULL)
        result = import_fail(worker, IMPORT_REFUSED, "%s; rename it at the source", problem);
    for (int failures = 0;
         result == IMPORT_RETRY && failures < ATTEMPTS_MAX && !import_is_stopped(worker->bucket);) {
        struct attempt attempt = {.worker = worker, .history = history};
        result = run_attempt(&attempt);
        failures = attempt.has_progress ? 1 : failures + 1;
        for (size_t i = 0; i < attempt.count; i++) {
            free(attempt.copies[i].source_id);
            free(attempt.copies[i].etag);
        }
        free(attempt.copies);
        free(attempt.plan.copy_of);
        text_release(&attempt.blocked);
    }
    if (result == IMPORT_STOP || (result == IMPORT_RETRY && worker->exit == CLI_UNREACHABLE))
        import_stop(worker);
    else if (result != IMPORT_OK && !import_is_stopped(worker->bucket))
        import_remark(worker, IMPORT_PROBLEM, NULL, "%s", text_cstr(&worker->why));
    worker->key = slice_of(NULL, 0);
}
