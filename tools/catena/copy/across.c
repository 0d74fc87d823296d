#include "tools/catena/copy/across.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "tools/catena/common/plaintext.h"
#include "tools/catena/common/snapshots.h"
#include "tools/catena/common/update.h"
#include "tools/catena/copy/sync_target.h"
#include "tools/catena/copy/transfer.h"
#include "tools/shared/file_meta.h"
#include "tools/shared/json.h"
#include "tools/shared/sealed_meta.h"

/* What became of one object; `verb` is what failed. */
struct outcome {
    enum catena_status status;
    const char *verb;
    char *error;
    const struct name *at; /* the side that failed */
    uint64_t size;         /* after a success */
};

struct tree {
    struct copy *copy;
    const struct name *from;
    const struct name *to;
    bool is_move;
    struct sync sync; /* empty unless this is a sync */
};

struct job {
    struct tree *tree;
    char *from;
    char *to;
    struct content content;
    const struct sync_entry *target; /* NULL: there is none, or this is no sync */
    bool has_attributes;             /* the target has those of the source that count */
};

static bool fails(struct outcome *outcome, enum catena_status status, const char *verb,
                  const struct name *at)
{
    if (status == CATENA_OK)
        return false;
    *outcome = (struct outcome){status, verb, cli_format("%s", catena_error_text()), at, 0};
    return true;
}

static bool read_piece(struct catena_get_stream *stream, char *buffer, size_t *ret_length,
                       enum catena_status *ret_status)
{
    *ret_length = 0;
    while (*ret_length < TRANSFER_PIECE_BYTES) {
        size_t got = 0;
        *ret_status = catena_get_stream_read(stream, buffer + *ret_length,
                                             TRANSFER_PIECE_BYTES - *ret_length, &got);
        if (*ret_status != CATENA_OK)
            return false;
        if (got == 0)
            break;
        *ret_length += got;
    }
    return true;
}

/* The object is longer than the piece in buffer. */
static void stream_object(struct cli *cli, struct catena_get_stream *source, char *buffer,
                          const struct name *from, const struct name *to,
                          const struct catena_op_options *op, struct catena_info *ret_info,
                          struct outcome *outcome)
{
    struct catena_put_stream *target = NULL;
    size_t length = TRANSFER_PIECE_BYTES;
    enum catena_status status =
        catena_put_stream_open(cli->client, to->bucket, to->key, to->key_length, op, &target);
    if (fails(outcome, status, "store", to))
        return;
    while (length > 0 && outcome->status == CATENA_OK) {
        if (fails(outcome, catena_put_stream_write(target, buffer, length), "store", to))
            break;
        if (interrupt_seen())
            *outcome =
                (struct outcome){CATENA_CANCELLED, "copy", cli_format("interrupted"), from, 0};
        else if (!read_piece(source, buffer, &length, &status))
            (void)fails(outcome, status, "fetch", from);
    }
    if (outcome->status == CATENA_OK)
        (void)fails(outcome, catena_put_stream_commit(target, ret_info), "store", to);
    else
        catena_put_stream_abort(target);
}

/* Any thread. With is_move the source is removed under the condition that it is what was read:
 * whoever has changed it meanwhile loses nothing. ret_info is the caller's to release. */
static struct outcome copy_object(struct cli *cli, const struct name *from, const struct name *to,
                                  const struct catena_op_options *condition, bool is_move,
                                  const struct catena_version *id, struct catena_info *ret_info)
{
    struct catena_op_options which = CATENA_OP_OPTIONS_INIT;
    if (id != NULL)
        which.id = *id;
    struct outcome outcome = {.status = CATENA_OK};
    struct catena_get_stream *source = NULL;
    struct catena_info info = {0};
    enum catena_status status =
        catena_get_stream_open(cli->client, from->bucket, from->key, from->key_length, 0,
                               UINT64_MAX, &which, &source, &info);
    if (fails(&outcome, status, "fetch", from))
        return outcome;
    /* What is encrypted is bound to its name. */
    const char *problem = id != NULL ? NULL : unseal_problem(slice_of(info.meta, info.meta_length));
    if (problem != NULL) {
        catena_get_stream_close(source);
        catena_info_release(&info);
        return (struct outcome){CATENA_UNSUPPORTED, "copy", cli_format("%s", problem), from, 0};
    }
    struct catena_op_options op =
        update_options(cli, to->bucket, slice_of(to->key, to->key_length), condition);
    uint8_t meta[GW_META_BYTES_MAX];
    op.meta = info.meta;
    op.meta_length = info.meta_length;
    if (cli_value(cli, "preserve") != NULL && preserve_copy(to->key, &info, meta, &op.meta_length))
        op.meta = meta;
    char *buffer = cli_alloc(TRANSFER_PIECE_BYTES);
    size_t length = 0;
    if (!read_piece(source, buffer, &length, &status))
        (void)fails(&outcome, status, "fetch", from);
    else if (length == TRANSFER_PIECE_BYTES)
        stream_object(cli, source, buffer, from, to, &op, ret_info, &outcome);
    else
        (void)fails(&outcome,
                    catena_put(cli->client, to->bucket, to->key, to->key_length, buffer, length,
                               &op, ret_info),
                    "store", to);
    free(buffer);
    catena_get_stream_close(source);
    if (is_move && outcome.status == CATENA_OK) {
        struct catena_op_options unchanged =
            update_options(cli, from->bucket, slice_of(from->key, from->key_length), NULL);
        unchanged.condition = CATENA_IF_VERSION;
        unchanged.version = info.version;
        status =
            catena_delete(cli->client, from->bucket, from->key, from->key_length, &unchanged, NULL);
        if (status == CATENA_CONDITION_FAILED)
            outcome = (struct outcome){
                status, "remove",
                cli_format("it was changed while it was copied; the copy has what it held before"),
                from, 0};
        else
            (void)fails(&outcome, status, "remove", from);
    }
    outcome.size = info.size;
    catena_info_release(&info);
    return outcome;
}

static bool is_not_interrupted(void *context, uint64_t copied_bytes, uint64_t total_bytes)
{
    (void)context;
    (void)copied_bytes;
    (void)total_bytes;
    return !interrupt_seen();
}

/* Any thread. A cluster without transactions gets a copy and a deletion instead. */
static struct outcome move_object(struct cli *cli, const struct name *from, const struct name *to,
                                  const struct catena_op_options *condition,
                                  struct catena_info *ret_info)
{
    const struct catena_key source = {from->bucket, from->key, from->key_length};
    const struct catena_key target = {to->bucket, to->key, to->key_length};
    struct catena_op_options source_op =
        update_options(cli, from->bucket, slice_of(from->key, from->key_length), NULL);
    struct catena_op_options target_op =
        update_options(cli, to->bucket, slice_of(to->key, to->key_length), condition);
    struct catena_rename_options options = CATENA_RENAME_OPTIONS_INIT;
    enum catena_rename_side side = CATENA_RENAME_NEITHER;
    options.source = &source_op;
    options.target = &target_op;
    options.progress = is_not_interrupted;
    options.renews_mtime = true; /* a lifecycle rule at the target must not expire it at once */
    enum catena_status status =
        catena_rename(cli->client, &source, &target, &options, ret_info, &side);
    if (status == CATENA_UNSUPPORTED)
        return copy_object(cli, from, to, condition, true, NULL, ret_info);
    struct outcome outcome = {.size = ret_info->size};
    bool is_target = side == CATENA_RENAME_TARGET;
    (void)fails(&outcome, status, is_target ? "store" : "move", is_target ? to : from);
    return outcome;
}

static void print_copied(struct cli *cli, const struct name *to, const struct catena_info *info,
                         bool is_move)
{
    char version[CATENA_VERSION_TEXT_SIZE];
    (void)catena_version_format(info->version, version);
    cli_done(cli, "%s/%s was %s", to->bucket, to->key, is_move ? "moved there" : "stored");
    if (cli->is_json) {
        struct json json;
        json_begin(&json, stdout);
        json_text(&json, "bucket", to->bucket);
        json_bytes(&json, "key", to->key, to->key_length);
        json_text(&json, "version", version);
        json_number(&json, "replicas_durable", info->replicas_durable);
        json_finish(&json);
    } else if (!cli->is_quiet) {
        (void)printf("%s/", to->bucket);
        name_print(stdout, to->key, to->key_length);
        (void)printf("  version %s  on disk at %" PRIu32 " replicas\n", version,
                     info->replicas_durable);
    }
}

static bool is_on_both_sides(const struct name *from, const struct name *to)
{
    return strcmp(from->bucket, to->bucket) == 0 && from->key_length == to->key_length &&
           memcmp(from->key, to->key, to->key_length) == 0;
}

static enum cli_exit across_object(struct cli *cli, const struct name *from, const struct name *to,
                                   const struct catena_op_options *op, bool is_move)
{
    if (is_on_both_sides(from, to))
        return cli_error(cli, CLI_USAGE, "%s/%s is on both sides", to->bucket, to->key);
    enum cli_exit exit = cli_open(cli);
    if (exit != CLI_OK)
        return exit;
    interrupt_catch();
    struct catena_info info = {0};
    struct outcome outcome = is_move ? move_object(cli, from, to, op, &info)
                                     : copy_object(cli, from, to, op, false, NULL, &info);
    if (outcome.status == CATENA_OK)
        print_copied(cli, to, &info, is_move);
    else if (interrupt_seen() && outcome.status == CATENA_CANCELLED)
        exit = cli_error(cli, CLI_INTERRUPTED, "interrupted: nothing was stored");
    else
        exit = cli_status_error(cli, outcome.status, outcome.error, "cannot %s %s/%s", outcome.verb,
                                outcome.at->bucket, outcome.at->key);
    if (exit == CLI_OK && strcmp(from->bucket, to->bucket) != 0)
        plaintext_warn(cli, to->bucket);
    free(outcome.error);
    catena_info_release(&info);
    return exit;
}

enum cli_exit across_restore(struct cli *cli, const struct name *name, struct catena_version id)
{
    static const struct catena_op_options always = CATENA_OP_OPTIONS_INIT;
    struct catena_info info = {0};
    interrupt_catch();
    struct outcome outcome = copy_object(cli, name, name, &always, false, &id, &info);
    enum cli_exit exit = CLI_OK;
    if (outcome.status == CATENA_OK)
        print_copied(cli, name, &info, false);
    else
        exit =
            cli_status_error(cli, outcome.status, outcome.error, "cannot %s that version of %s/%s",
                             outcome.verb, name->bucket, name->key);
    free(outcome.error);
    catena_info_release(&info);
    return exit;
}

/* Any thread. */
static void copy_counted(struct copy *copy, const struct name *from, const struct name *to,
                         const struct catena_op_options *op, bool is_move)
{
    struct catena_info info = {0};
    if (strcmp(from->bucket, to->bucket) != 0)
        copy_goes_into(copy, to);
    struct outcome outcome = is_move ? move_object(copy->cli, from, to, op, &info)
                                     : copy_object(copy->cli, from, to, op, false, NULL, &info);
    if (outcome.status == CATENA_OK)
        copy_done(copy, outcome.size);
    else if (outcome.status == CATENA_CONDITION_FAILED && copy->options->keeps_existing)
        copy->skipped++;
    else
        copy_failed(copy, cli_exit_of(outcome.status),
                    cli_format("cannot %s %s/%s: %s", outcome.verb, outcome.at->bucket,
                               outcome.at->key, outcome.error));
    free(outcome.error);
    catena_info_release(&info);
}

void across_object_within(struct copy *copy, const struct name *from, const struct name *to,
                          const struct catena_op_options *op)
{
    if (is_on_both_sides(from, to))
        copy_failed(copy, CLI_USAGE, cli_format("%s/%s is on both sides", to->bucket, to->key));
    else if (copy_keeps_existing(copy, to->bucket, to->key))
        return;
    else if (!copy->options->is_dry_run)
        copy_counted(copy, from, to, op, false);
    else if (copy_has_source(copy, from, NULL))
        (void)copy_only_tells_store(copy, to, op);
}

static struct name with_key(const struct name *directory, const char *key)
{
    struct name name = *directory;
    name.key = key;
    name.key_length = strlen(key);
    return name;
}

static bool is_unchanged(const struct job *job)
{
    const struct tree *tree = job->tree;
    struct catena_client *client = tree->copy->cli->client;
    if (job->target == NULL || !job->has_attributes)
        return false;
    struct content_object source = {client, tree->from->bucket, job->from, &job->content};
    struct content_object target = {client, tree->to->bucket, job->to, &job->target->content};
    return content_is_in_object(&source, &target);
}

static void copy_if_different(const struct job *job)
{
    const struct tree *tree = job->tree;
    struct copy *copy = tree->copy;
    struct catena_op_options op = CATENA_OP_OPTIONS_INIT;
    struct name from = with_key(tree->from, job->from);
    struct name to = with_key(tree->to, job->to);
    if (copy->options->keeps_existing)
        op.condition = CATENA_IF_ABSENT;
    if (is_unchanged(job))
        copy->unchanged++;
    else if (!pool_goes_on(&copy->pool) || copy_keeps_existing(copy, to.bucket, to.key))
        return;
    else if (job->target != NULL && job->target->content.is_sealed && !job->content.is_sealed)
        copy_failed(copy, CLI_FAILED,
                    cli_format("cannot store %s/%s: it is encrypted, and its source is not: copy "
                               "it through a gateway (catena cp makes it a plaintext object)",
                               to.bucket, to.key));
    else if (!copy_only_tells(copy, "store", to.bucket, to.key))
        copy_counted(copy, &from, &to, &op, tree->is_move);
}

static void run_job(void *context)
{
    struct job *job = context;
    struct copy *copy = job->tree->copy;
    if (pool_goes_on(&copy->pool))
        copy_if_different(job);
    free(job->from);
    free(job->to);
    free(job);
}

/* The directory's own mark, which a whole bucket does not need; unless somebody gave it bytes. */
static bool is_mere_mark(const struct tree *tree, const struct catena_list_item *item)
{
    struct catena_info info = {0};
    enum catena_status status = catena_stat(tree->copy->cli->client, tree->from->bucket, item->key,
                                            item->key_length, NULL, &info);
    uint64_t size = info.size;
    (void)sealed_size(slice_of(info.meta, info.meta_length), &size);
    catena_info_release(&info);
    return status == CATENA_NO_KEY || (status == CATENA_OK && size == 0);
}

static char *target_key_of(const struct tree *tree, const struct catena_list_item *item)
{
    return cli_format("%s%s", tree->to->key, item->key + tree->from->key_length);
}

static bool has_attributes(const struct copy *copy, const struct catena_list_item *source,
                           const struct sync_entry *target)
{
    struct preserved wanted = preserve_of_item(source);
    if (!copy->options->preserves)
        return (wanted.mode & S_IFMT) == (target->attributes.mode & S_IFMT);
    if (file_meta_is_foreign(slice_of(source->meta, source->meta_length)))
        wanted.mtime = target->attributes.mtime; /* a copy cannot record the time of its upload */
    return preserve_is_met(&wanted, &target->attributes);
}

static bool start(void *context, const struct catena_list_item *item)
{
    struct tree *tree = context;
    struct copy *copy = tree->copy;
    if (copy_skips_journal(copy, item->key + tree->from->key_length))
        return true;
    char *to = target_key_of(tree, item);
    const char *problem = strlen(item->key) != item->key_length ? "the key holds a zero byte"
                                                                : name_key_problem(to, strlen(to));
    if (problem != NULL) {
        if (to[0] != '\0' || !is_mere_mark(tree, item))
            copy_failed(
                copy, CLI_FAILED,
                cli_format("cannot copy %s/%s: %s", tree->from->bucket, item->key, problem));
        free(to);
        return pool_goes_on(&copy->pool);
    }
    /* A large object is a stream, of which a few pieces are in memory. */
    uint64_t pooled = item->size < COPY_WHOLE_BYTES ? item->size : COPY_WHOLE_BYTES;
    if (!pool_enter(&copy->pool, pooled)) {
        free(to);
        return false;
    }
    struct job *job = cli_alloc(sizeof *job);
    *job = (struct job){
        .tree = tree,
        .from = cli_format("%s", item->key),
        .to = to,
        .content = content_of(item),
        .target = sync_want(&tree->sync, to),
    };
    job->has_attributes = job->target != NULL && has_attributes(copy, item, job->target);
    pool_run(&copy->pool, pooled, run_job, job);
    return pool_goes_on(&copy->pool);
}

static bool match(void *context, const struct catena_list_item *item)
{
    struct tree *tree = context;
    char *to = target_key_of(tree, item);
    (void)sync_want(&tree->sync, to);
    free(to);
    return true;
}

static enum cli_exit prepare_sync(struct tree *tree)
{
    struct copy *copy = tree->copy;
    enum cli_exit refusal = sync_list_objects(copy, &tree->sync, SYNC_FROM_OBJECTS);
    if (refusal != CLI_OK || !copy->options->deletes)
        return refusal;
    refusal = sync_match_objects(copy, tree->from, match, tree);
    return refusal == CLI_OK ? sync_check_removals(copy, &tree->sync) : refusal;
}

enum cli_exit across_tree_within(struct copy *copy, const struct name *from, const struct name *to,
                                 bool is_move)
{
    struct tree tree = {.copy = copy, .from = from, .to = to, .is_move = is_move};
    if (name_overlaps(from, to))
        return cli_error(copy->cli, CLI_USAGE, "%s/%s and %s/%s: one is inside the other",
                         from->bucket, from->key, to->bucket, to->key);
    copy->name = to;
    enum cli_exit refusal = copy->options->is_sync ? prepare_sync(&tree) : CLI_OK;
    if (refusal == CLI_OK)
        copy_walk(copy, from, start, &tree);
    if (copy_drain(copy) && refusal == CLI_OK && copy->options->deletes)
        sync_remove_objects(copy, &tree.sync);
    sync_release(&tree.sync);
    return refusal;
}

static enum cli_exit across_tree(struct cli *cli, const struct name *from, const struct name *to,
                                 bool is_move)
{
    const struct copy_options everything = {0};
    struct copy copy;
    enum cli_exit exit = copy_begin(&copy, cli, &everything, to->bucket);
    return exit == CLI_OK ? copy_finish(&copy, across_tree_within(&copy, from, to, is_move)) : exit;
}

static enum cli_exit run_object(struct cli *cli, const char *from, const char *to,
                                const struct catena_op_options *op, bool is_move)
{
    struct name source;
    struct name target;
    enum cli_exit exit = is_move ? name_parse(cli, from, true, &source)
                                 : snapshots_parse_source(cli, from, true, &source);
    if (exit != CLI_OK)
        return exit;
    char *full = name_of_target(to, source.key);
    exit = name_parse(cli, full, true, &target);
    if (exit == CLI_OK)
        exit = across_object(cli, &source, &target, op, is_move);
    free(full);
    return exit;
}

enum cli_exit across_run(struct cli *cli, const char *from, const char *to, bool is_tree,
                         const struct catena_op_options *op, bool is_move)
{
    struct name source;
    struct name target;
    char *source_key = NULL;
    char *target_key = NULL;
    if (!is_tree)
        return run_object(cli, from, to, op, is_move);
    enum cli_exit exit = name_parse(cli, from, false, &source);
    if (exit == CLI_OK)
        exit = name_parse(cli, to, false, &target);
    if (exit != CLI_OK)
        return exit;
    name_make_directory(&source, &source_key);
    name_make_directory(&target, &target_key);
    exit = across_tree(cli, &source, &target, is_move);
    free(target_key);
    free(source_key);
    return exit;
}
