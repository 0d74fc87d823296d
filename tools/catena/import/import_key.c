#include "tools/catena/import/import_key.h"

#include <stdlib.h>

#include "tools/catena/common/deletions.h"
#include "tools/catena/common/name.h"
#include "tools/catena/import/import_attributes.h"
#include "tools/catena/import/import_recheck.h"
#include "tools/catena/import/import_source.h"
#include "tools/catena/import/import_transfer.h"
#include "tools/gateway/text/encode.h"

enum { USUAL_VERSIONS_MAX = 16 };

/* The versions of one key that --delete is to remove; the oldest first, so that a deletion never
 * uncovers a version that is deleted next. */
struct import_removal {
    struct import_removal *next;
    struct text key;
    size_t count;
    struct removed {
        char *source_id;
        struct catena_version id;
        struct catena_version version;
    } * versions;
};

/* One comparison of the key, and what follows from it. */
struct attempt {
    struct import_worker *worker;
    struct import_history *history;
    struct catena_versions copies;
    struct import_removal removal;
    struct import_plan plan;
    struct catena_version place; /* of the newest version in the target */
    struct text blocked;         /* why no further version may be written; empty: they may */
    bool lacks_newest;           /* the source's newest version could not be imported */
    bool has_progress;
};

/* The first request is short, because a node also returns the keys that extend this one.
 * A new key needs none: if it was written meanwhile, its import is refused (R73) and retried. */
static enum import_result load_copies(struct attempt *attempt)
{
    struct import_worker *worker = attempt->worker;
    struct catena_versions *all = &attempt->copies;
    all->truncated = worker->bucket->exists && !attempt->history->is_new;
    attempt->history->is_new = false;
    for (uint32_t limit = USUAL_VERSIONS_MAX; all->truncated; limit = UINT32_MAX) {
        catena_versions_release(all);
        enum catena_status status =
            catena_key_versions(import_client(worker), worker->bucket->name, worker->key.data,
                                worker->key.length, limit, true, all);
        if (status != CATENA_OK)
            return import_status(worker, status);
    }
    if (all->count > 0)
        attempt->place = all->items[0].place;
    return IMPORT_OK;
}

/* Somebody else's work in the target. It includes edits that a new null version would replace. */
static const struct history_version *find_conflict(const struct history *target)
{
    for (size_t i = target->count; i-- > 0;) {
        const struct history_version *copy = &target->versions[i];
        if (copy->action == HISTORY_KEEP ||
            (copy->action == HISTORY_REMOVE && import_copy_is_null(copy->item) &&
             import_attributes_are_edited(copy->item)))
            return copy;
    }
    return NULL;
}

static void find_obstacle(struct attempt *attempt)
{
    const struct history_version *conflict = find_conflict(&attempt->plan.target);
    const char *source_id = conflict != NULL ? catena_version_source_id(conflict->item) : NULL;
    if (attempt->plan.is_inconsistent)
        text_append(
            &attempt->blocked,
            "the source's listing of this key is inconsistent; it may have changed meanwhile");
    else if (conflict == NULL)
        return;
    else if (source_id == NULL || conflict->action != HISTORY_KEEP)
        text_append(&attempt->blocked,
                    "another client wrote this key in the target, so it is left as it is");
    else
        text_append(&attempt->blocked,
                    "the target has this key from another source, %.*s; if only the server's "
                    "address changed, use --source-name with its old HOST:PORT",
                    (int)strcspn(source_id, " "), source_id);
}

/* index: in the history, which has the oldest first. */
static const struct history_version *planned(const struct attempt *attempt, size_t index)
{
    return &attempt->plan.source.versions[attempt->history->count - 1 - index];
}

static enum import_result write_version(struct attempt *attempt, size_t index,
                                        struct import_line *line)
{
    struct import_worker *worker = attempt->worker;
    if (planned(attempt, index)->action == HISTORY_SKIP)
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
                               .source_id = version->id,
                               .is_marker = version->is_marker,
                               .size = version->size};
    enum import_result result = IMPORT_OK;
    const struct history_version *plan = planned(attempt, index);
    bool is_present = plan->match != NULL;
    if (import_is_stopped(worker->bucket))
        return import_fail(worker, IMPORT_STOP, "interrupted");
    if ((is_present && attempt->history->is_repeat) ||
        (version->is_reported && (is_present || plan->action == HISTORY_SKIP)))
        return IMPORT_OK;
    if (is_present) {
        const struct catena_version_item *copy = plan->match->item;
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
    import_say(worker, line);
    attempt->has_progress = attempt->has_progress || !version->is_reported;
    version->is_reported = true;
    /* Also of a present version: the run that copied it may have been killed before its report. */
    return result == IMPORT_OK ? import_attributes_check_acl(worker, version) : IMPORT_OK;
}

static enum import_result
plan_removal(struct attempt *attempt, const struct catena_version_item *copy, const char *source_id)
{
    struct import_removal *removal = &attempt->removal;
    if (attempt->blocked.length > 0 || attempt->lacks_newest || import_attributes_are_edited(copy))
        return import_fail(attempt->worker, IMPORT_REFUSED,
                           "the source no longer has it, but it stays: its key was changed in the "
                           "target, or is not fully imported");
    removal->versions =
        cli_realloc(removal->versions, (removal->count + 1) * sizeof *removal->versions);
    removal->versions[removal->count++] =
        (struct removed){gw_copy(source_id), copy->id, copy->version};
    return IMPORT_OK;
}

/* A listing may omit what exists, so the source must confirm that the version is gone. */
static enum import_result handle_unlisted(struct attempt *attempt,
                                          const struct catena_version_item *copy)
{
    struct import_worker *worker = attempt->worker;
    const struct import_bucket *bucket = worker->bucket;
    char *source_id = import_copy_source_version(bucket->id_prefix, copy);
    struct import_line line = {.source_id = source_id, .id = copy->id};
    bool hides_current = copy == attempt->copies.items && attempt->history->count > 0 &&
                         attempt->plan.source.versions[0].match != NULL;
    /* SeaweedFS shows some folder objects only in its ordinary listing (import_audit.h). */
    bool is_folder = bucket->versioning != CATENA_VERSIONING_OFF && import_copy_is_null(copy) &&
                     worker->key.data[worker->key.length - 1] == '/';
    enum import_result result = import_source_find(worker, source_id);
    line.event = result == IMPORT_GONE ? IMPORT_STALE : IMPORT_PRESENT;
    if (result == IMPORT_GONE && bucket->import->deletes)
        result = plan_removal(attempt, copy, source_id);
    else if (result == IMPORT_GONE && hides_current)
        result = import_fail(
            worker, IMPORT_REFUSED,
            "the source no longer has it, and it hides the current version; --delete removes it");
    else if (result == IMPORT_GONE || (result == IMPORT_OK && is_folder))
        import_say(worker, line);
    if (result == IMPORT_REFUSED)
        import_remark(worker, IMPORT_PROBLEM, source_id, "%s", text_cstr(&worker->why));
    free(source_id);
    return result == IMPORT_STOP ? result : IMPORT_OK;
}

/* A source that was set up anew may give the id of an imported version to another one. */
static bool has_reused_id(const struct attempt *attempt)
{
    for (size_t i = 0; i < attempt->history->count; i++) {
        const struct import_version *version = &attempt->history->versions[i];
        const struct history_version *copy = planned(attempt, i)->match;
        if (copy != NULL && !import_version_is_null(version) &&
            ((version->is_marker && !copy->item->is_marker) ||
             import_etag_contradicts(slice_of_text(version->etag), copy->item)))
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
    attempt->plan = import_plan_make(prefix, attempt->history, &attempt->copies);
    if (has_reused_id(attempt))
        return import_fail(attempt->worker, IMPORT_REFUSED,
                           "the source has other contents under the id of an imported version; if "
                           "it was set up anew, import it into another bucket");
    find_obstacle(attempt);
    for (size_t i = 0; i < attempt->history->count && result == IMPORT_OK; i++) {
        source_has_null = source_has_null || import_version_is_null(&attempt->history->versions[i]);
        result = handle_version(attempt, i);
    }
    for (size_t i = attempt->copies.count;
         i-- > 0 && result == IMPORT_OK && !attempt->history->is_repeat;) {
        const struct history_version *copy = &attempt->plan.target.versions[i];
        bool is_replaced = source_has_null && import_copy_is_null(copy->item);
        if (copy->action == HISTORY_REMOVE && !is_replaced)
            result = handle_unlisted(attempt, copy->item);
    }
    return result;
}

static void attempt_release(struct attempt *attempt)
{
    struct import_bucket *bucket = attempt->worker->bucket;
    catena_versions_release(&attempt->copies);
    import_plan_release(&attempt->plan);
    text_release(&attempt->blocked);
    if (attempt->removal.count == 0)
        return;
    struct import_removal *removal = cli_alloc(sizeof *removal);
    *removal = attempt->removal;
    text_append_bytes(&removal->key, attempt->worker->key);
    (void)pthread_mutex_lock(&bucket->lock);
    removal->next = bucket->removals;
    bucket->removals = removal;
    (void)pthread_mutex_unlock(&bucket->lock);
}

static bool tries_again(struct import_worker *worker, struct pool_retry *retry,
                        enum import_result result)
{
    return result == IMPORT_RETRY &&
           pool_retry(&worker->bucket->pool, retry, worker->exit == CLI_UNREACHABLE);
}

void import_key_conclude(struct import_worker *worker, const char *source_id,
                         enum import_result result)
{
    if (result == IMPORT_STOP || (result == IMPORT_RETRY && worker->exit == CLI_UNREACHABLE))
        import_stop(worker);
    else if (result != IMPORT_OK && !import_is_stopped(worker->bucket))
        import_remark(worker, IMPORT_PROBLEM, source_id, "%s", text_cstr(&worker->why));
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
    for (struct pool_retry retry = {0};
         result == IMPORT_RETRY && !import_is_stopped(worker->bucket);) {
        struct attempt attempt = {.worker = worker, .history = history};
        result = run_attempt(&attempt);
        if (attempt.has_progress)
            retry = (struct pool_retry){0};
        attempt_release(&attempt);
        if (!tries_again(worker, &retry, result))
            break;
    }
    if (!import_is_stopped(worker->bucket))
        import_key_conclude(worker, NULL, result);
    worker->key = slice_of(NULL, 0);
}

void import_key_task(void *history)
{
    import_key(pool_local(), history);
    import_histories_free(history);
}

/* ---- removals ---- */

static enum import_result remove_version(struct import_worker *worker,
                                         const struct removed *version)
{
    struct catena_op_options options = import_options(worker, version->id);
    struct pool_retry retry = {0};
    enum catena_status status = CATENA_OK;
    options.condition = CATENA_IF_VERSION;
    options.version = version->version;
    if (worker->bucket->import->is_dry_run)
        return IMPORT_OK;
    do {
        status = catena_delete(import_client(worker), worker->bucket->name, worker->key.data,
                               worker->key.length, &options, NULL);
    } while (cli_is_outage(status) && pool_retry(&worker->bucket->pool, &retry, true));
    if (status != CATENA_CONDITION_FAILED && status != CATENA_NO_KEY)
        return import_status(worker, status);
    /* It may be gone: by a request whose answer was lost, or because its key was queued twice. */
    options = (struct catena_op_options)CATENA_OP_OPTIONS_INIT;
    options.id = version->id;
    return catena_stat(import_client(worker), worker->bucket->name, worker->key.data,
                       worker->key.length, &options, NULL) == CATENA_NO_KEY
               ? IMPORT_OK
               : import_fail(
                     worker, IMPORT_REFUSED,
                     "the source no longer has it, but it stays: it was changed in the target");
}

static void remove_task(void *task)
{
    struct import_removal *removal = task;
    struct import_worker *worker = pool_local();
    worker->key = slice_of(removal->key.data, removal->key.length);
    for (struct removed *version = removal->versions; version < removal->versions + removal->count;
         version++) {
        if (!import_is_stopped(worker->bucket)) {
            enum import_result result = remove_version(worker, version);
            if (result == IMPORT_OK)
                import_say(worker, (struct import_line){.event = IMPORT_DELETED,
                                                        .source_id = version->source_id,
                                                        .id = version->id});
            import_key_conclude(worker, version->source_id, result);
        }
        free(version->source_id);
    }
    worker->key = slice_of(NULL, 0);
    text_release(&removal->key);
    free(removal->versions);
    free(removal);
}

void import_removals_finish(struct import_worker *worker, uint64_t total)
{
    struct import_bucket *bucket = worker->bucket;
    uint64_t count = 0;
    for (const struct import_removal *removal = bucket->removals; removal != NULL;
         removal = removal->next)
        count += removal->count;
    progress_clear(&bucket->pool.progress);
    if (count > 0 && !import_is_stopped(bucket) &&
        deletions_check(bucket->import->cli, count, total, bucket->name, "nothing was removed") !=
            CLI_OK) {
        (void)import_fail(worker, IMPORT_STOP, "--delete was refused, and has removed nothing");
        import_stop(worker);
    }
    while (bucket->removals != NULL) {
        struct import_removal *removal = bucket->removals;
        bucket->removals = removal->next;
        pool_add(&bucket->pool, remove_task, removal);
    }
    pool_drain(&bucket->pool);
}
