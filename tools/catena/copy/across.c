#include "tools/catena/copy/across.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/meta_records.h"
#include "base/sealed.h"
#include "tools/catena/common/plaintext.h"
#include "tools/catena/common/snapshots.h"
#include "tools/catena/common/update.h"
#include "tools/catena/copy/copy_attributes.h"
#include "tools/catena/copy/recovered.h"
#include "tools/catena/copy/sync_target.h"
#include "tools/shared/file_meta.h"
#include "tools/shared/json.h"

/* One object on its way. Any thread. */
struct passage {
    struct cli *cli;
    const struct name *from;
    const struct name *to;
    const struct catena_op_options *condition; /* may be NULL */
    struct catena_version id;                  /* of the source; zeros: the newest version */
    bool is_move;
    /* The outcome. */
    struct catena_info info; /* of the target, with the size */
    enum catena_status status;
    bool is_plaintext;     /* it was copied, not renamed, and is not encrypted */
    const char *verb;      /* what failed */
    const struct name *at; /* on which side */
    char *error;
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
    bool has_attributes;             /* the target has the type, mode, owner and time that count */
    struct buf *meta;                /* of the source, if the target's differs; else NULL */
};

/* ---- one object ---- */

static bool fails(struct passage *passage, enum catena_status status, const char *verb,
                  const struct name *at)
{
    if (status == CATENA_OK)
        return false;
    passage->status = status;
    passage->verb = verb;
    passage->at = at;
    passage->error = cli_format("%s", catena_error_text());
    return true;
}

static bool may_add_plaintext(const struct passage *passage)
{
    return strcmp(passage->from->bucket, passage->to->bucket) != 0 ||
           (passage->is_plaintext && !passage->is_move);
}

static void passage_release(struct passage *passage)
{
    free(passage->error);
    catena_info_release(&passage->info);
}

static struct catena_op_options options_for(const struct passage *passage, const struct name *name,
                                            const struct catena_op_options *op)
{
    return update_options(passage->cli, name->bucket, slice_of(name->key, name->key_length), op);
}

static bool goes_on(void *context, const void *bytes, size_t length)
{
    (void)context;
    (void)bytes;
    (void)length;
    return !interrupt_seen();
}

enum catena_status across_store(struct catena_client *client, struct catena_stage_source *source,
                                const struct catena_key *target, const struct catena_op_options *op,
                                struct catena_info *ret_info)
{
    struct catena_put_stream *stream = NULL;
    source->progress = goes_on;
    enum catena_status status = catena_stage(client, source, target, op, &stream);
    return status == CATENA_OK ? catena_put_stream_commit(stream, ret_info) : status;
}

static bool store(struct passage *passage, struct catena_stage_source *source)
{
    const struct name *to = passage->to;
    const struct catena_info *info = source->info;
    const struct catena_key target = {to->bucket, to->key, to->key_length};
    struct catena_op_options op = options_for(passage, to, passage->condition);
    uint8_t meta[GW_META_BYTES_MAX];
    if (cli_value(passage->cli, "preserve") != NULL &&
        preserve_copy(to->key, info, meta, &op.meta_length))
        op.meta = meta;
    source->joins_parts = info->part_count == 0; /* its ETag may name parts that it lacks */
    enum catena_status status =
        across_store(passage->cli->client, source, &target, &op, &passage->info);
    passage->info.size = info->size;
    passage->is_plaintext = !meta_is_sealed(slice_of(info->meta, info->meta_length));
    return !(source->has_failed ? fails(passage, status, "fetch", passage->from)
                                : fails(passage, status, "store", to));
}

/* Only what was read is removed: whoever has changed it meanwhile loses nothing. */
static void remove_source(struct passage *passage, struct catena_version version)
{
    const struct name *from = passage->from;
    struct catena_op_options op = options_for(passage, from, NULL);
    op.condition = CATENA_IF_VERSION;
    op.version = version;
    enum catena_status status =
        catena_delete(passage->cli->client, from->bucket, from->key, from->key_length, &op, NULL);
    if (fails(passage, status, "remove", from) && status == CATENA_CONDITION_FAILED) {
        free(passage->error);
        passage->error =
            cli_format("it was changed while it was copied; the copy has what it held before");
    }
}

static void copy_once(struct passage *passage)
{
    const struct name *from = passage->from;
    struct catena_op_options which = CATENA_OP_OPTIONS_INIT;
    struct catena_stage_source source = CATENA_STAGE_SOURCE_INIT;
    struct catena_info info = {0};
    which.id = passage->id;
    source.info = &info;
    enum catena_status status =
        catena_get_stream_open(passage->cli->client, from->bucket, from->key, from->key_length, 0,
                               UINT64_MAX, &which, &source.stream, &info);
    if (!fails(passage, status, "fetch", from) && store(passage, &source) && passage->is_move)
        remove_source(passage, info.version);
    catena_get_stream_close(source.stream);
    catena_info_release(&info);
}

/* Of two equal copies to one key, each may take the other's upload for one that a kill has left. */
static void copy_object(struct passage *passage)
{
    copy_once(passage);
    for (unsigned i = 1; i < POOL_RACES_MAX && passage->status == CATENA_NO_UPLOAD; i++) {
        free(passage->error);
        passage->error = NULL;
        passage->status = CATENA_OK;
        copy_once(passage);
    }
}

static bool is_not_interrupted(void *context, uint64_t copied_bytes, uint64_t total_bytes)
{
    (void)context;
    (void)copied_bytes;
    (void)total_bytes;
    return !interrupt_seen();
}

/* A cluster without transactions moves by a copy and a deletion. */
static void pass(struct passage *passage)
{
    const struct name *from = passage->from;
    const struct name *to = passage->to;
    const struct catena_key source = {from->bucket, from->key, from->key_length};
    const struct catena_key target = {to->bucket, to->key, to->key_length};
    struct catena_op_options source_op = options_for(passage, from, NULL);
    struct catena_op_options target_op = options_for(passage, to, passage->condition);
    struct catena_rename_options options = CATENA_RENAME_OPTIONS_INIT;
    enum catena_rename_side side = CATENA_RENAME_NEITHER;
    enum catena_status status = CATENA_UNSUPPORTED;
    options.source = &source_op;
    options.target = &target_op;
    options.progress = is_not_interrupted;
    options.renews_mtime = true; /* a lifecycle rule at the target must not expire it at once */
    if (passage->is_move)
        status =
            catena_rename(passage->cli->client, &source, &target, &options, &passage->info, &side);
    if (status == CATENA_UNSUPPORTED)
        copy_object(passage);
    else if (side == CATENA_RENAME_TARGET)
        (void)fails(passage, status, "store", to);
    else
        (void)fails(passage, status, "move", from);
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

/* Prints the version of the copy, or the error. */
static void pass_alone(struct passage passage)
{
    struct cli *cli = passage.cli;
    cli_open(cli);
    interrupt_catch();
    pass(&passage);
    if (interrupt_seen() && passage.status == CATENA_CANCELLED)
        cli_fatal(cli, CLI_INTERRUPTED, "interrupted: nothing was stored");
    if (passage.status != CATENA_OK)
        cli_status_fatal(cli, passage.status, passage.error, "cannot %s %s%s/%s", passage.verb,
                         passage.from == passage.to ? "that version of " : "", passage.at->bucket,
                         passage.at->key);
    print_copied(cli, passage.to, &passage.info, passage.is_move);
    if (may_add_plaintext(&passage))
        plaintext_warn(cli, passage.to->bucket);
    passage_release(&passage);
}

void across_restore(struct cli *cli, const struct name *name, struct catena_version id)
{
    pass_alone((struct passage){.cli = cli, .from = name, .to = name, .id = id});
}

static void copy_counted(struct copy *copy, const struct name *from, struct catena_version id,
                         const struct name *to, const struct catena_op_options *op, bool is_move)
{
    struct passage passage = {
        .cli = copy->cli, .from = from, .to = to, .condition = op, .id = id, .is_move = is_move};
    pass(&passage);
    if (may_add_plaintext(&passage))
        copy_goes_into(copy, to);
    if (passage.status == CATENA_OK)
        copy_done(copy, passage.info.size);
    else if (passage.status == CATENA_CONDITION_FAILED && copy->options->keeps_existing)
        copy->skipped++;
    else if (passage.status != CATENA_CANCELLED || !interrupt_seen())
        copy_failed(copy, cli_exit_of(passage.status),
                    cli_format("cannot %s %s/%s: %s", passage.verb, passage.at->bucket,
                               passage.at->key, passage.error));
    passage_release(&passage);
}

void across_object_within(struct copy *copy, const struct name *from, const struct name *to,
                          const struct catena_op_options *op)
{
    if (is_on_both_sides(from, to))
        copy_failed(copy, CLI_USAGE, cli_format("%s/%s is on both sides", to->bucket, to->key));
    else if (copy_keeps_existing(copy, to->bucket, to->key))
        return;
    else if (!copy->options->is_dry_run)
        copy_counted(copy, from, (struct catena_version){0}, to, op, false);
    else if (copy_has_source(copy, from, NULL))
        (void)copy_only_tells_store(copy, to, op);
}

/* ---- trees ---- */

/* Whether the target has the bytes already. If so, it is given the metadata. */
static bool has_object(const struct job *job)
{
    const struct tree *tree = job->tree;
    struct copy *copy = tree->copy;
    struct catena_client *client = copy->cli->client;
    if (job->target == NULL || !job->has_attributes)
        return false;
    struct content_object source = {client, tree->from->bucket, job->from, &job->content};
    struct content_object target = {client, tree->to->bucket, job->to, &job->target->content};
    const struct copy_change change = {
        .version = job->target->version, .meta = job->meta, .source = SYNC_FROM_OBJECTS};
    if (!content_is_in_object(&source, &target))
        return false;
    copy->unchanged += job->meta == NULL;
    return job->meta == NULL || copy_only_tells(copy, "update", tree->to->bucket, job->to) ||
           copy_update_attributes(copy, job->to, &change);
}

static void copy_if_different(const struct job *job)
{
    const struct tree *tree = job->tree;
    struct copy *copy = tree->copy;
    struct catena_op_options op = CATENA_OP_OPTIONS_INIT;
    struct name from = name_with_key(tree->from, job->from);
    struct name to = name_with_key(tree->to, job->to);
    struct catena_version id = {0};
    if (copy->options->keeps_existing)
        op.condition = CATENA_IF_ABSENT;
    if (has_object(job) || !pool_goes_on(&copy->pool) ||
        (copy->options->is_recovered ? !recovered_choose(copy, &from, &to, &id, &op)
                                     : copy_keeps_existing(copy, to.bucket, to.key)))
        return;
    if (job->target != NULL && job->target->content.is_sealed && !job->content.is_sealed)
        copy_failed(copy, CLI_FAILED,
                    cli_format("cannot store %s/%s: it is encrypted, and its source is not: copy "
                               "it through a gateway (catena cp makes it a plaintext object)",
                               to.bucket, to.key));
    else if (!copy_only_tells(copy, "store", to.bucket, to.key))
        copy_counted(copy, &from, id, &to, &op, tree->is_move);
}

static void run_job(void *context)
{
    struct job *job = context;
    struct copy *copy = job->tree->copy;
    if (pool_goes_on(&copy->pool))
        copy_if_different(job);
    buf_unref(job->meta);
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
    (void)meta_plain_size(slice_of(info.meta, info.meta_length), &size);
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
    copy_check_rules(copy, item->key + tree->from->key_length);
    char *to = target_key_of(tree, item);
    const char *problem = strlen(item->key) != item->key_length ? "the key holds a zero byte"
                                                                : name_key_problem(to, strlen(to));
    if (problem != NULL) {
        if (to[0] != '\0' || !is_mere_mark(tree, item))
            copy_failed(copy, CLI_FAILED,
                        cli_format("cannot %s %s/%s: %s", tree->is_move ? "move" : "copy",
                                   tree->from->bucket, item->key, problem));
        free(to);
        return pool_goes_on(&copy->pool);
    }
    if (tree->is_move && copy->options->is_dry_run) {
        struct name from = name_with_key(tree->from, item->key);
        struct name target = name_with_key(tree->to, to);
        enum cli_exit exit = preview_move_listed(copy->cli, &from, &target);
        if (exit != CLI_OK)
            copy_failed(copy, exit, NULL);
        free(to);
        return exit == CLI_OK;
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
    struct slice meta = slice_of(item->meta, item->meta_length);
    if (job->has_attributes && metadata_digest(meta, SYNC_FROM_OBJECTS) != job->target->metadata)
        job->meta = buf_copy(meta);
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

/* ---- operands ---- */

void across_object(struct cli *cli, const char *from, const char *to,
                   const struct catena_op_options *op, bool is_move)
{
    struct name source;
    struct name target;
    if (is_move)
        name_parse(cli, from, true, &source);
    else
        snapshots_parse_source(cli, from, true, &source);
    char *full = name_of_target(to, source.key);
    name_parse(cli, full, true, &target);
    if (is_on_both_sides(&source, &target))
        cli_usage(cli, "%s/%s is on both sides", target.bucket, target.key);
    if (preview_is_on(cli))
        preview_move_across(cli, &source, &target);
    else
        pass_alone((struct passage){
            .cli = cli, .from = &source, .to = &target, .condition = op, .is_move = is_move});
    free(full);
}

void across_move_tree(struct cli *cli, const char *from, const char *to)
{
    const struct copy_options options = {.is_dry_run = preview_is_on(cli)};
    struct copy copy;
    struct name source;
    struct name target;
    char *source_key = NULL;
    char *target_key = NULL;
    name_parse(cli, from, false, &source);
    name_parse(cli, to, false, &target);
    copy_begin(&copy, cli, &options, target.bucket);
    name_make_directory(&source, &source_key);
    name_make_directory(&target, &target_key);
    enum cli_exit exit = across_tree_within(&copy, &source, &target, true);
    if (options.is_dry_run && exit == CLI_OK) { /* it has no summary */
        pool_close(&copy.pool);
        cli_check(cli, interrupt_seen() ? CLI_INTERRUPTED : copy.exit);
    } else {
        copy_finish(&copy, exit);
    }
    free(target_key);
    free(source_key);
}
