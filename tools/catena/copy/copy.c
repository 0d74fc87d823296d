#include "tools/catena/copy/copy.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/catena/common/local.h"
#include "tools/catena/common/plaintext.h"
#include "tools/catena/common/preview.h"
#include "tools/catena/common/versions.h"
#include "tools/catena/common/walk.h"
#include "tools/shared/json.h"

/* What a dry run would do. */
struct action {
    const char *verb;
    char *bucket; /* NULL: the name is a local path */
    char *name;
};

static void report_altered(void *copy, const char *path, char *error)
{
    (void)path;
    copy_failed(copy, CLI_FAILED, error);
}

void copy_begin(struct copy *copy, struct cli *cli, const struct copy_options *options,
                const char *what)
{
    cli_open(cli);
    *copy = (struct copy){.cli = cli, .options = options};
    keep_init(&copy->keep, options->is_sidecar);
    copy->keep.preserves = options->preserves;
    spelling_init(&copy->spelling, cli->operands[cli->operand_count - 1], report_altered, copy);
    pool_open(&copy->pool, &(struct pool_setup){.cli = cli,
                                                .threads = POOL_THREADS,
                                                .count_max = COPY_IN_FLIGHT,
                                                .weight_max = COPY_IN_FLIGHT_BYTES,
                                                .title = what});
    local_file_prepare();
    interrupt_catch();
}

char *copy_path(const struct copy *copy, const char *path)
{
    return cli_format("%s/%s", copy->directory, path);
}

struct transfer copy_transfer(struct copy *copy, const struct name *name, const char *path)
{
    return (struct transfer){.cli = copy->cli,
                             .name = name,
                             .path = path,
                             .pool = &copy->pool,
                             .expects_condition = copy->options->keeps_existing,
                             .keep = &copy->keep};
}

void copy_done(struct copy *copy, uint64_t bytes)
{
    copy->pool.files++;
    copy->pool.bytes += bytes;
}

void copy_transferred(struct copy *copy, enum cli_exit exit)
{
    if (exit == CLI_OK)
        copy_done(copy, 0);
    else if (exit == CLI_CONDITION && copy->options->keeps_existing)
        copy->skipped++;
    else
        copy_failed(copy, exit, NULL);
}

void copy_failed(struct copy *copy, enum cli_exit exit, char *text)
{
    copy->failed++;
    enum cli_exit none = CLI_OK;
    (void)atomic_compare_exchange_strong(&copy->exit, &none, exit);
    if (exit == CLI_UNREACHABLE || exit == CLI_NO_SPACE || exit == CLI_FENCED ||
        exit == CLI_INTERRUPTED)
        pool_stop(&copy->pool);
    if (text != NULL)
        pool_say(&copy->pool, exit, text);
}

void copy_status_failed(struct copy *copy, enum catena_status status, const char *error,
                        const char *verb, const char *key)
{
    if (error == NULL || error[0] == '\0')
        error = catena_status_text(status);
    char *text = cli_format("cannot %s %s/%s: %s", verb, copy->name->bucket, key, error);
    copy_failed(copy, cli_exit_of(status), text);
    if (status == CATENA_NO_BUCKET || status == CATENA_WRONG_CLUSTER)
        pool_stop(&copy->pool);
}

void copy_local_failed(struct copy *copy, const char *verb, const char *path, int why)
{
    copy_failed(copy, CLI_FAILED,
                cli_format("cannot %s %s/%s: %s", verb, copy->directory, path, strerror(why)));
}

void copy_skipped(struct copy *copy, char *text)
{
    copy->skipped++;
    pool_say(&copy->pool, CLI_OK, text);
}

bool copy_skips_journal(struct copy *copy, const char *path)
{
    bool is_journal = name_is_journal(copy->name, slice_of_text(path));
    if (is_journal)
        copy_skipped(copy,
                     cli_format("skipped %s: mounts of %s would take it for an unfinished rename",
                                path, copy->name->bucket));
    return is_journal;
}

static void print_action(const struct cli *cli, void *report)
{
    struct action *action = report;
    struct json json;
    if (!cli->is_json) {
        (void)printf("%s ", action->verb);
        name_print(stdout, action->name, strlen(action->name));
        (void)printf("\n");
    } else if (action->bucket != NULL) {
        preview_print(cli, action->verb, action->bucket, slice_of_text(action->name), NULL);
    } else {
        json_begin_line(&json, stdout);
        json_text(&json, "action", action->verb);
        json_text(&json, "file", action->name);
        json_finish(&json);
    }
    free(action->bucket);
    free(action->name);
    free(action);
}

bool copy_only_tells(struct copy *copy, const char *verb, const char *bucket, const char *name)
{
    if (!copy->options->is_dry_run)
        return false;
    ++*(strcmp(verb, "remove") == 0 ? &copy->to_remove : &copy->to_copy);
    struct action *action = cli_alloc(sizeof *action);
    *action = (struct action){.verb = verb,
                              .bucket = bucket == NULL ? NULL : cli_format("%s", bucket),
                              .name = cli_format("%s", name)};
    pool_report(&copy->pool, print_action, action);
    return true;
}

static void fail_on(struct copy *copy, enum catena_status status, const char *error,
                    const char *verb, const struct name *name)
{
    copy_failed(copy, cli_exit_of(status),
                cli_format("cannot %s %s/%s: %s", verb, name->bucket, name->key, error));
}

static bool condition_holds(const struct catena_op_options *op, const struct catena_info *found)
{
    if (op->condition == CATENA_ALWAYS || found == NULL)
        return op->condition == CATENA_ALWAYS || op->condition == CATENA_IF_ABSENT;
    return op->condition == CATENA_IF_EXISTS ||
           (op->condition == CATENA_IF_VERSION && versions_equal(found->version, op->version));
}

bool copy_only_tells_store(struct copy *copy, const struct name *name,
                           const struct catena_op_options *op)
{
    struct catena_info info = {0};
    if (!copy->options->is_dry_run)
        return false;
    enum catena_status status =
        catena_stat(copy->cli->client, name->bucket, name->key, name->key_length, NULL, &info);
    if (status != CATENA_OK && status != CATENA_NO_KEY)
        fail_on(copy, status, catena_error_text(), "store", name);
    else if (!condition_holds(op, status == CATENA_OK ? &info : NULL))
        fail_on(copy, CATENA_CONDITION_FAILED, catena_status_text(CATENA_CONDITION_FAILED), "store",
                name);
    else
        (void)copy_only_tells(copy, "store", name->bucket, name->key);
    catena_info_release(&info);
    return true;
}

bool copy_has_source(struct copy *copy, const struct name *name, const struct catena_op_options *op)
{
    struct catena_info info = {0};
    enum catena_status status =
        catena_stat(copy->cli->client, name->bucket, name->key, name->key_length, op, &info);
    if (status != CATENA_OK)
        fail_on(copy, status, catena_error_text(), "fetch", name);
    catena_info_release(&info);
    return status == CATENA_OK;
}

/* If the question fails, the conditional put that follows decides. */
bool copy_keeps_existing(struct copy *copy, const char *bucket, const char *key)
{
    struct catena_info info = {0};
    bool exists =
        copy->options->keeps_existing &&
        catena_stat(copy->cli->client, bucket, key, strlen(key), NULL, &info) == CATENA_OK;
    catena_info_release(&info);
    if (exists)
        copy->skipped++;
    return exists;
}

void copy_goes_into(struct copy *copy, const struct name *name)
{
    if (!atomic_exchange(&copy->has_target_bucket, true))
        text_format(copy->target_bucket, sizeof copy->target_bucket, "%s", name->bucket);
}

void copy_check_rules(struct copy *copy, const char *path)
{
    const struct filter *filter = &copy->options->filter;
    struct filter_override found;
    if (!filter_overrides(filter, path, &found))
        return;
    if (copy->warned == NULL)
        copy->warned =
            memset(cli_alloc(filter->count * sizeof(bool)), 0, filter->count * sizeof(bool));
    if (copy->warned[found.exclude_index])
        return;
    copy->warned[found.exclude_index] = true;
    progress_clear(&copy->pool.progress);
    cli_warn(copy->cli,
             "--include '%s' overrides --exclude '%s', so %s and the like are not left out; to "
             "leave them out, give that --exclude first. To copy only what is included, also end "
             "with --exclude '*'",
             found.include, found.exclude, path);
}

void copy_walk(struct copy *copy, const struct name *source,
               bool (*visit)(void *context, const struct catena_list_item *item), void *context)
{
    uint64_t found = 0;
    /* The total is known only if all that is listed is copied. */
    uint64_t *total =
        copy->options->is_sync || copy->options->filter.count > 0 ? NULL : &copy->pool.bytes_total;
    if (total != NULL && *total == PROGRESS_UNKNOWN)
        *total = 0;
    enum catena_status status =
        walk_tree(copy->cli, source, &copy->options->filter, visit, context, &found, total);
    if (status != CATENA_OK)
        copy_failed(
            copy, cli_exit_of(status),
            cli_format("cannot list %s/%s: %s", source->bucket, source->key, catena_error_text()));
    else if (found == 0 && !interrupt_seen())
        copy_failed(copy, CLI_NOT_FOUND,
                    cli_format("there is nothing under %s/%s", source->bucket, source->key));
}

bool copy_drain(struct copy *copy)
{
    pool_drain(&copy->pool);
    return copy->exit == CLI_OK && !interrupt_seen();
}

static void print_json(const struct copy *copy, uint64_t elapsed)
{
    struct json json;
    (copy->options->is_dry_run ? json_begin_line : json_begin)(&json, stdout);
    json_number(&json, "files", copy->pool.files);
    json_number(&json, "bytes", copy->pool.bytes);
    json_number(&json, "failed", copy->failed);
    json_number(&json, "skipped", copy->skipped);
    if (copy->options->is_sync) {
        json_number(&json, "unchanged", copy->unchanged);
        json_number(&json, "removed", copy->removed);
    }
    json_number(&json, "attributes_lost", copy->keep.lost);
    json_number(&json, "elapsed_ms", elapsed);
    json_bool(&json, "is_complete", copy->exit == CLI_OK);
    if (copy->options->is_dry_run)
        json_bool(&json, "dry_run", true);
    json_finish(&json);
}

static void print_summary(const struct copy *copy, uint64_t elapsed)
{
    char amount[SHOW_SIZE];
    if (copy->options->is_dry_run)
        (void)printf("dry run: %" PRIu64 " to copy", copy->to_copy);
    else
        (void)printf("%" PRIu64 " file%s, %s in %" PRIu64 ".%" PRIu64 " s", copy->pool.files,
                     copy->pool.files == 1 ? "" : "s", show_bytes(copy->pool.bytes, amount),
                     elapsed / 1000, elapsed % 1000 / 100);
    if (copy->options->is_dry_run && copy->options->deletes)
        (void)printf(", %" PRIu64 " to remove", copy->to_remove);
    if (copy->options->is_sync)
        (void)printf(", %" PRIu64 " unchanged", copy->unchanged);
    if (copy->skipped > 0)
        (void)printf(", %" PRIu64 " skipped", copy->skipped);
    if (copy->failed > 0)
        (void)printf(", %" PRIu64 " failed", copy->failed);
    (void)printf("\n");
}

static void note_removed(const struct copy *copy)
{
    const char *plural = copy->removed == 1 ? "" : "s";
    bool is_from_files = !name_is_marked(copy->cli->operands[0]);
    bool is_to_files = !name_is_marked(copy->cli->operands[1]);
    cli_note(copy->cli, "%" PRIu64 " %s%s without %s removed", copy->removed,
             is_to_files ? "file" : "object", plural, is_from_files ? "a file" : "a source");
}

void copy_finish(struct copy *copy, enum cli_exit refusal)
{
    spelling_verify(&copy->spelling);
    spelling_release(&copy->spelling);
    pool_close(&copy->pool);
    free(copy->warned);
    uint64_t elapsed = progress_elapsed_ms(&copy->pool.progress);
    if (refusal != CLI_OK) {
        copy->exit = refusal;
        if (copy->cli->is_json && copy->options->deletes && refusal != CLI_USAGE)
            print_json(copy, elapsed);
        cli_end(copy->cli, refusal);
    }
    keep_report(&copy->keep, copy->cli);
    if (interrupt_seen() && copy->exit == CLI_OK)
        copy->exit = CLI_INTERRUPTED;
    cli_done(copy->cli, "%" PRIu64 " files were copied", copy->pool.files);
    if (copy->cli->is_json)
        print_json(copy, elapsed);
    else if (!copy->cli->is_quiet)
        print_summary(copy, elapsed);
    if (copy->removed > 0)
        note_removed(copy);
    if (copy->pool.files > 0 && copy->has_target_bucket && !interrupt_seen())
        plaintext_warn(copy->cli, copy->target_bucket);
    if (interrupt_seen())
        cli_fatal(copy->cli, CLI_INTERRUPTED,
                  "interrupted: the files counted above are complete, the others are absent");
    if (copy->exit != CLI_OK)
        cli_fatal(copy->cli, copy->exit, "the copy is incomplete%s",
                  copy->options->deletes
                      ? ", so --delete may have left old files: fix or exclude what failed"
                      : "");
}
