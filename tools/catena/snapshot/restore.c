/* snapshot restore (D114).
 *
 * It takes an undo snapshot, and applies the differences between that and the wanted snapshot. Each
 * write requires the key to be as the undo snapshot shows it. So whatever a restore replaces is in
 * the undo snapshot, and later writes stay. It keeps no state: a second run compares again.
 *
 * With --partial the listings leave out what is lost. So a key is deleted only after a read has
 * confirmed that the snapshot did not have it (R140). */
#include <inttypes.h>
#include <stdlib.h>
#include <time.h>

#include "base/lost_fragments.h"
#include "base/system/clock.h"
#include "tools/catena/common/update.h"
#include "tools/catena/copy/copy.h"
#include "tools/catena/mirror/mirror_source.h"
#include "tools/catena/snapshot/compare.h"
#include "tools/catena/snapshot/operations.h"

struct restore {
    const struct snapshot_request *request;
    struct comparison comparison;
    struct catena_snapshot undo;   /* its id is 0 if there is none */
    struct copy copy;              /* threads, messages and counts; `skipped` counts conflicts */
    struct catena_key_range *lost; /* owned: where the snapshot may have had further keys */
    size_t lost_count;
    atomic_bool has_tried_writes;
};

struct job {
    struct restore *restore;
    enum compare_result difference;
    struct catena_version version; /* that the key must still have, unless it was removed */
    size_t key_length;
    char key[];
};

/* ---- one key, on a worker ---- */

static struct mirror_result write_key(const struct job *job, uint64_t *ret_bytes)
{
    struct restore *restore = job->restore;
    struct cli *cli = restore->request->cli;
    struct slice key = slice_of(job->key, job->key_length);
    struct mirror_destination to = {
        .client = cli->client, .bucket = restore->request->live.bucket, .key = key};
    struct catena_op_options op = update_options(cli, to.bucket, key, NULL);
    op.condition = job->difference == COMPARE_REMOVED ? CATENA_IF_ABSENT : CATENA_IF_VERSION;
    op.version = job->version;
    restore->has_tried_writes = true;
    if (job->difference == COMPARE_ADDED)
        return mirror_result_of(
            catena_delete(to.client, to.bucket, key.data, key.length, &op, NULL), "target");
    struct mirror_source source = {.client = cli->client,
                                   .bucket = restore->comparison.old_bucket,
                                   .key = key,
                                   .pool = &restore->copy.pool};
    struct mirror_result result = mirror_source_open_stored(&source, 0);
    struct catena_put_stream *stream = NULL;
    op.cause = CATENA_CAUSE_COPY;
    to.op = op;
    if (result.outcome == MIRROR_DONE)
        result = mirror_source_stage(&source, &to, false, NULL, &stream);
    if (result.outcome == MIRROR_DONE)
        result = mirror_result_of(catena_put_stream_commit(stream, NULL), "target");
    *ret_bytes = source.size;
    mirror_source_release(&source);
    return result;
}

/* Takes the result. */
static void report_failure(const struct job *job, struct mirror_result result)
{
    struct copy *copy = &job->restore->copy;
    struct text name = {0};
    text_append(&name, "%s/", job->restore->request->live.bucket);
    text_append_escaped(&name, slice_of(job->key, job->key_length));
    /* Unlike other outages, this one concerns a single object. */
    if (job->restore->comparison.is_partial && result.why != NULL &&
        strstr(result.why, LOST_FRAGMENTS_TEXT) != NULL)
        result.exit = CLI_CORRUPT;
    if (result.outcome != MIRROR_RACED)
        copy_failed(copy, result.exit,
                    cli_format("cannot restore %s: %s", text_cstr(&name), result.why));
    else if (!interrupt_seen())
        copy_skipped(copy,
                     cli_format("skipped %s: it changed during the restore", text_cstr(&name)));
    if (result.exit == CLI_NOT_FOUND ||
        result.exit == CLI_UNKNOWN) /* the next key would fail too */
        pool_stop(&copy->pool);
    text_release(&name);
    free(result.why);
}

/* If not, that is reported. A key that is there after all was repaired since the listing. */
static bool is_surely_new(const struct job *job)
{
    struct restore *restore = job->restore;
    const struct comparison *comparison = &restore->comparison;
    if (!comparison->is_partial)
        return true;
    struct catena_info info = {0};
    enum catena_status status = catena_stat(comparison->client, comparison->old_bucket, job->key,
                                            job->key_length, NULL, &info);
    catena_info_release(&info);
    if (status == CATENA_CORRUPT)
        report_failure(job, (struct mirror_result){
                                MIRROR_REFUSED, CLI_CORRUPT,
                                cli_format("the snapshot may have lost it, so it stays as it is")});
    else if (status == CATENA_OK)
        report_failure(job, mirror_plainly(MIRROR_RACED));
    else if (status != CATENA_NO_KEY)
        report_failure(job, mirror_result_of(status, "source"));
    return status == CATENA_NO_KEY;
}

static void restore_key(const struct job *job)
{
    struct restore *restore = job->restore;
    struct copy *copy = &restore->copy;
    bool is_deletion = job->difference == COMPARE_ADDED;
    bool is_same = false;
    uint64_t bytes = 0;
    enum catena_status status = CATENA_OK;
    if (job->difference == COMPARE_UNDECIDED)
        status =
            compare_values(&restore->comparison, slice_of(job->key, job->key_length), &is_same);
    if (interrupt_seen() || (is_deletion && !is_surely_new(job)))
        return;
    if (status != CATENA_OK) {
        report_failure(job, mirror_result_of(status, "comparison"));
    } else if (is_same) {
        copy->unchanged++;
    } else if (!copy_only_tells(copy, is_deletion ? "remove" : "restore",
                                restore->request->live.bucket, job->key)) {
        struct mirror_result result = write_key(job, &bytes);
        if (result.outcome != MIRROR_DONE)
            report_failure(job, result);
        else if (is_deletion)
            copy->removed++;
        else
            copy_done(copy, bytes);
    }
}

static void run_job(void *context)
{
    struct job *job = context;
    struct copy *copy = &job->restore->copy;
    if (pool_goes_on(&copy->pool))
        restore_key(job);
    free(job);
}

/* ---- the two passes ---- */

static bool start_job(struct restore *restore, enum compare_result difference,
                      const struct catena_list_item *item)
{
    if (!pool_enter(&restore->copy.pool, 0))
        return false;
    struct job *job = cli_alloc(sizeof *job + item->key_length + 1);
    *job =
        (struct job){.restore = restore, .difference = difference, .key_length = item->key_length};
    if (difference != COMPARE_REMOVED)
        job->version = item->version;
    memcpy(job->key, item->key, item->key_length + 1);
    pool_run(&restore->copy.pool, 0, run_job, job);
    return true;
}

static bool delete_if_new(void *restore, enum compare_result result,
                          const struct catena_list_item *item)
{
    return result != COMPARE_ADDED || start_job(restore, result, item);
}

static bool copy_if_different(void *context, enum compare_result result,
                              const struct catena_list_item *item)
{
    struct restore *restore = context;
    if (result == COMPARE_SAME)
        restore->copy.unchanged++;
    return result == COMPARE_SAME || result == COMPARE_ADDED || start_job(restore, result, item);
}

static void run_pass(struct restore *restore, compare_visit visit)
{
    struct copy *copy = &restore->copy;
    enum catena_status status = compare_walk(&restore->comparison, visit, restore);
    if (status != CATENA_OK && status != CATENA_CANCELLED) {
        copy_failed(copy, cli_exit_of(status),
                    cli_format("cannot compare: %s", catena_error_text()));
        pool_stop(&copy->pool);
    }
    pool_drain(&copy->pool);
}

/* ---- before and after ---- */

static bool is_same_range(const struct catena_key_range *a, const struct catena_key_range *b)
{
    return slice_equal(slice_of(a->from, a->from_length), slice_of(b->from, b->from_length)) &&
           slice_equal(slice_of(a->to, a->to_length), slice_of(b->to, b->to_length));
}

static void add_lost(void *context, const struct catena_key_range *range)
{
    struct restore *restore = context;
    for (size_t i = 0; i < restore->lost_count; i++)
        if (is_same_range(&restore->lost[i], range))
            return;
    struct catena_key_range *lost = cli_alloc((restore->lost_count + 1) * sizeof *lost);
    if (restore->lost_count > 0)
        memcpy(lost, restore->lost, restore->lost_count * sizeof *lost);
    lost[restore->lost_count++] = *range;
    free(restore->lost);
    restore->lost = lost;
}

/* A lost value within a path is found only when it is copied. */
static enum cli_exit check_losses(struct restore *restore)
{
    const struct cli *cli = restore->request->cli;
    const struct name *name = &restore->request->name;
    enum catena_status status = compare_find_lost(&restore->comparison);
    if (status != CATENA_OK)
        return cli_status_error(cli, status, NULL, "cannot list %s", name->bucket);
    bool is_damaged =
        restore->lost_count > 0 || (name->key_length == 0 && snapshots_find(cli, name)->is_damaged);
    if (is_damaged && !restore->comparison.is_partial)
        return cli_error(cli, CLI_CORRUPT,
                         "nothing was restored: %s has lost data. Start any node that is down, or "
                         "restore what is left with --partial",
                         name->typed);
    return CLI_OK;
}

/* The first key after KEY is KEY with a NUL appended. */
static void append_bound(struct text *text, const char *word, const char *word_if_after,
                         struct slice bound)
{
    if (bound.length == 0)
        return;
    bool is_after = bound.data[bound.length - 1] == '\0';
    text_append(text, " %s ", is_after ? word_if_after : word);
    text_append_escaped(text, slice_of(bound.data, bound.length - (is_after ? 1 : 0)));
}

static void report_lost(struct restore *restore)
{
    for (size_t i = 0; i < restore->lost_count; i++) {
        const struct catena_key_range *range = &restore->lost[i];
        struct text text = {0};
        append_bound(&text, "from", "after", slice_of(range->from, range->from_length));
        append_bound(&text, "before", "up to", slice_of(range->to, range->to_length));
        copy_failed(&restore->copy, CLI_CORRUPT,
                    cli_format("cannot restore the objects that %s has lost%s",
                               restore->request->name.typed,
                               text.length > 0 ? text_cstr(&text) : ": they may have any name"));
        text_release(&text);
    }
}

/* With a mistyped path, or one that is newer than the snapshot, a restore would only delete. */
static enum cli_exit check_path(const struct restore *restore)
{
    const struct cli *cli = restore->request->cli;
    const struct name *name = &restore->request->name;
    bool exists = true;
    enum catena_status status =
        name->key_length == 0 ? CATENA_OK : compare_has_old(&restore->comparison, &exists);
    if (status != CATENA_OK)
        return cli_status_error(cli, status, NULL, "cannot list %s", name->bucket);
    if (!exists && restore->lost_count > 0)
        return cli_error(cli, CLI_CORRUPT,
                         "nothing was restored: %s has lost whatever it had at %s", name->typed,
                         name->key);
    if (!exists)
        return cli_error(cli, CLI_NOT_FOUND, "%s has nothing at %s: check the path with catena ls",
                         name->typed, name->key);
    return CLI_OK;
}

static enum cli_exit create_undo(struct restore *restore)
{
    const struct cli *cli = restore->request->cli;
    const char *bucket = restore->request->live.bucket;
    char name[CATENA_SNAPSHOT_NAME_MAX + 1];
    uint64_t now_ms = clock_wall_ms();
    time_t now = (time_t)(now_ms / 1000);
    struct tm parts = {0};
    (void)gmtime_r(&now, &parts);
    size_t length = strftime(name, sizeof name, "undo-%Y%m%d-%H%M%S", &parts);
    text_format(name + length, sizeof name - length, "-%03" PRIu64, now_ms % 1000);
    enum catena_status status =
        catena_snapshot_create(cli->client, bucket, name, 0, &restore->undo);
    if (status != CATENA_OK)
        return cli_status_error(
            cli, status, NULL, "nothing was restored (see --no-undo): cannot create snapshot %s@%s",
            bucket, name);
    restore->comparison.new_bucket = restore->undo.pinned;
    return CLI_OK;
}

static void delete_unused_undo(struct restore *restore)
{
    const struct snapshot_request *request = restore->request;
    if (restore->undo.id != 0 && !restore->has_tried_writes &&
        catena_snapshot_delete(request->cli->client, request->live.bucket, restore->undo.name) ==
            CATENA_OK)
        restore->undo.id = 0;
}

static void print_summary(const struct restore *restore)
{
    const struct copy *copy = &restore->copy;
    bool is_dry_run = copy->options->is_dry_run;
    uint64_t restored = is_dry_run ? copy->to_copy : copy->pool.files;
    uint64_t removed = is_dry_run ? copy->to_remove : copy->removed;
    char amount[SHOW_SIZE];
    if (copy->cli->is_json) {
        struct json json;
        (is_dry_run ? json_begin_line : json_begin)(&json, stdout);
        json_number(&json, "restored", restored);
        json_number(&json, "bytes", copy->pool.bytes);
        json_number(&json, "removed", removed);
        json_number(&json, "unchanged", copy->unchanged);
        json_number(&json, "skipped", copy->skipped);
        json_number(&json, "failed", copy->failed);
        json_array(&json, "lost_ranges");
        for (size_t i = 0; i < restore->lost_count; i++) {
            json_object(&json, NULL);
            json_bytes(&json, "from", restore->lost[i].from, restore->lost[i].from_length);
            json_bytes(&json, "to", restore->lost[i].to, restore->lost[i].to_length);
            json_end(&json);
        }
        json_end(&json);
        json_text(&json, "undo", restore->undo.id != 0 ? restore->undo.name : NULL);
        json_bool(&json, "is_complete", copy->failed + copy->skipped == 0 && !interrupt_seen());
        json_bool(&json, "dry_run", is_dry_run);
        json_finish(&json);
    } else if (is_dry_run) {
        (void)printf("dry run: %" PRIu64 " to restore, %" PRIu64 " to remove, %" PRIu64
                     " unchanged\n",
                     restored, removed, copy->unchanged);
    } else {
        (void)printf("%" PRIu64 " restored (%s), %" PRIu64 " removed, %" PRIu64 " unchanged\n",
                     restored, show_bytes(copy->pool.bytes, amount), removed, copy->unchanged);
        if (restore->undo.id != 0)
            (void)printf("the previous state is in %s@%s; catena snapshot rm frees its space\n",
                         restore->request->live.bucket, restore->undo.name);
    }
}

static enum cli_exit report(const struct restore *restore)
{
    const struct copy *copy = &restore->copy;
    struct cli *cli = copy->cli;
    if (!copy->options->is_dry_run)
        cli_done(cli, "%s was restored", restore->request->name.typed);
    if (cli->is_json || !cli->is_quiet)
        print_summary(restore);
    if (interrupt_seen())
        return cli_error(cli, CLI_INTERRUPTED, "interrupted: run the restore again to finish it");
    if (copy->exit == CLI_CORRUPT)
        return cli_error(
            cli, CLI_CORRUPT, "the restore is incomplete, because data is lost: %s",
            restore->comparison.is_partial
                ? "see above for what is missing"
                : "start any node that is down, or restore what is left with --partial");
    if (copy->exit != CLI_OK)
        return cli_error(cli, copy->exit,
                         "the restore is incomplete: fix the cause, and run it again to finish it");
    if (copy->skipped > 0)
        return cli_error(cli, CLI_CONDITION,
                         "keys that changed during the restore and were left alone: %" PRIu64
                         "; run it again to restore them too",
                         copy->skipped);
    if (snapshots_find(cli, &restore->request->name)->is_damaged && copy->unchanged > 0)
        cli_note(cli, "the snapshot is damaged, and unchanged objects were not read: catena admin "
                      "damaged lists those that have lost data");
    return CLI_OK;
}

static enum cli_exit run(struct restore *restore, const struct copy_options *options)
{
    struct cli *cli = restore->request->cli;
    enum cli_exit exit = check_losses(restore);
    if (exit == CLI_OK)
        exit = check_path(restore);
    if (exit == CLI_OK && !options->is_dry_run && cli_value(cli, "no-undo") == NULL)
        exit = create_undo(restore);
    if (exit == CLI_OK)
        exit = copy_begin(&restore->copy, cli, options, restore->request->name.typed);
    if (exit != CLI_OK)
        return exit;
    /* Deletions come first, because under a quota the copies may need the space. */
    if (cli_value(cli, "keep-new") == NULL)
        run_pass(restore, delete_if_new);
    if (pool_goes_on(&restore->copy.pool))
        run_pass(restore, copy_if_different);
    report_lost(restore);
    pool_close(&restore->copy.pool);
    delete_unused_undo(restore);
    return report(restore);
}

enum cli_exit snapshot_restore(const struct snapshot_request *request)
{
    struct cli *cli = request->cli;
    const struct copy_options options = {.is_dry_run = preview_is_on(cli)};
    struct restore restore = {
        .request = request,
        .comparison = {cli->client, request->name.bucket, request->live.bucket, request->name.key,
                       cli_value(cli, "partial") != NULL, add_lost, &restore},
    };
    enum cli_exit exit = run(&restore, &options);
    free(restore.lost);
    return exit;
}
