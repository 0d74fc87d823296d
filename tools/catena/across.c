#include "tools/catena/across.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "tools/catena/copy.h"
#include "tools/catena/transfer.h"
#include "tools/catena/update.h"
#include "tools/catena/walk.h"
#include "tools/shared/json.h"
#include "tools/shared/sealed_meta.h"

enum { WORKERS = 16 };

/* What became of one object; `verb` is what failed. */
struct outcome {
    enum catena_status status;
    const char *verb;
    char *error;
    const struct name *at; /* the side that failed */
};

struct job {
    struct job *next;
    char *from;
    char *to;
    uint64_t size;
    uint64_t pooled; /* what it takes of the pool */
};

struct tree {
    struct copy copy;
    const struct name *from;
    const struct name *to;
    bool is_move;
    uint64_t found;
    pthread_mutex_t mutex; /* guards the queue */
    pthread_cond_t arrived;
    struct job *first;
    struct job **end;
    bool is_over;
};

static bool fails(struct outcome *outcome, enum catena_status status, const char *verb,
                  const struct name *at)
{
    if (status == CATENA_OK)
        return false;
    *outcome = (struct outcome){status, verb, cli_format("%s", catena_error_text()), at};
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
            *outcome = (struct outcome){CATENA_CANCELLED, "copy", cli_format("interrupted"), from};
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
        return (struct outcome){CATENA_UNSUPPORTED, "copy", cli_format("%s", problem), from};
    }
    struct catena_op_options op =
        update_options(cli, to->bucket, slice_of(to->key, to->key_length), condition);
    op.meta = info.meta;
    op.meta_length = info.meta_length;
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
                from};
        else
            (void)fails(&outcome, status, "remove", from);
    }
    catena_info_release(&info);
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

static enum cli_exit across_object(struct cli *cli, const struct name *from, const struct name *to,
                                   const struct catena_op_options *op, bool is_move)
{
    if (strcmp(from->bucket, to->bucket) == 0 && from->key_length == to->key_length &&
        memcmp(from->key, to->key, to->key_length) == 0)
        return cli_error(cli, CLI_USAGE, "%s/%s is on both sides", to->bucket, to->key);
    enum cli_exit exit = cli_open(cli);
    if (exit != CLI_OK)
        return exit;
    interrupt_catch();
    struct catena_info info = {0};
    struct outcome outcome = copy_object(cli, from, to, op, is_move, NULL, &info);
    if (outcome.status == CATENA_OK)
        print_copied(cli, to, &info, is_move);
    else if (interrupt_seen() && outcome.status == CATENA_CANCELLED)
        exit = cli_error(cli, CLI_INTERRUPTED, "interrupted: nothing was stored");
    else
        exit = cli_status_error(cli, outcome.status, outcome.error, "cannot %s %s/%s", outcome.verb,
                                outcome.at->bucket, outcome.at->key);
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

static void finish_job(struct tree *tree, struct job *job)
{
    uint64_t pooled = job->pooled;
    free(job->from);
    free(job->to);
    free(job);
    pool_leave(&tree->copy.pool, pooled);
}

static void copy_job(struct tree *tree, struct job *job)
{
    struct copy *copy = &tree->copy;
    static const struct catena_op_options always = CATENA_OP_OPTIONS_INIT;
    struct name from = *tree->from;
    struct name to = *tree->to;
    struct catena_info info = {0};
    from.key = job->from;
    from.key_length = strlen(job->from);
    to.key = job->to;
    to.key_length = strlen(job->to);
    struct outcome outcome =
        copy_object(copy->cli, &from, &to, &always, tree->is_move, NULL, &info);
    if (outcome.status == CATENA_OK)
        copy_done(copy, job->size);
    else
        copy_failed(copy, cli_exit_of(outcome.status),
                    cli_format("cannot %s %s/%s: %s", outcome.verb, outcome.at->bucket,
                               outcome.at->key, outcome.error));
    free(outcome.error);
    catena_info_release(&info);
    finish_job(tree, job);
}

static void *run_worker(void *context)
{
    struct tree *tree = context;
    (void)pthread_mutex_lock(&tree->mutex);
    for (;;) {
        struct job *job = tree->first;
        if (job == NULL) {
            if (tree->is_over)
                break;
            (void)pthread_cond_wait(&tree->arrived, &tree->mutex);
            continue;
        }
        tree->first = job->next;
        if (tree->first == NULL)
            tree->end = &tree->first;
        (void)pthread_mutex_unlock(&tree->mutex);
        copy_job(tree, job);
        (void)pthread_mutex_lock(&tree->mutex);
    }
    (void)pthread_mutex_unlock(&tree->mutex);
    return NULL;
}

/* The directory's own mark, which a whole bucket does not need; unless somebody gave it bytes. */
static bool is_mere_mark(const struct tree *tree, const struct catena_list_item *item)
{
    struct catena_info info = {0};
    enum catena_status status = catena_stat(tree->copy.cli->client, tree->from->bucket, item->key,
                                            item->key_length, NULL, &info);
    uint64_t size = info.size;
    (void)sealed_size(slice_of(info.meta, info.meta_length), &size);
    catena_info_release(&info);
    return status == CATENA_NO_KEY || (status == CATENA_OK && size == 0);
}

static bool start(void *context, const struct catena_list_item *item)
{
    struct tree *tree = context;
    struct copy *copy = &tree->copy;
    tree->found++;
    char *to = cli_format("%s%s", tree->to->key, item->key + tree->from->key_length);
    const char *problem = strlen(item->key) != item->key_length ? "the key holds a zero byte"
                                                                : name_key_problem(to, strlen(to));
    if (problem != NULL) {
        if (to[0] != '\0' || !is_mere_mark(tree, item))
            copy_failed(
                copy, CLI_FAILED,
                cli_format("cannot copy %s/%s: %s", tree->from->bucket, item->key, problem));
        free(to);
        return copy_goes_on(copy);
    }
    /* A large object is a stream, of which a few pieces are in memory. */
    uint64_t pooled = item->size < COPY_WHOLE_BYTES ? item->size : COPY_WHOLE_BYTES;
    if (!copy_enter(copy, pooled)) {
        free(to);
        return false;
    }
    struct job *job = cli_alloc(sizeof *job);
    *job = (struct job){
        .from = cli_format("%s", item->key), .to = to, .size = item->size, .pooled = pooled};
    (void)pthread_mutex_lock(&tree->mutex);
    *tree->end = job;
    tree->end = &job->next;
    (void)pthread_cond_signal(&tree->arrived);
    (void)pthread_mutex_unlock(&tree->mutex);
    return copy_goes_on(copy);
}

static bool is_inside(const struct name *inner, const struct name *outer)
{
    return strcmp(inner->bucket, outer->bucket) == 0 && inner->key_length >= outer->key_length &&
           memcmp(inner->key, outer->key, outer->key_length) == 0;
}

static enum cli_exit across_tree(struct cli *cli, const struct name *from, const struct name *to,
                                 bool is_move)
{
    if (is_inside(from, to) || is_inside(to, from))
        return cli_error(cli, CLI_USAGE, "%s/%s and %s/%s: one is inside the other", from->bucket,
                         from->key, to->bucket, to->key);
    enum cli_exit exit = cli_open(cli);
    if (exit != CLI_OK)
        return exit;
    struct tree tree = {.from = from, .to = to, .is_move = is_move};
    pthread_t workers[WORKERS];
    unsigned count = 0;
    interrupt_catch();
    copy_init(&tree.copy, cli, to, "", to->bucket, false);
    tree.end = &tree.first;
    (void)pthread_mutex_init(&tree.mutex, NULL);
    (void)pthread_cond_init(&tree.arrived, NULL);
    while (count < WORKERS && pthread_create(&workers[count], NULL, run_worker, &tree) == 0)
        count++;
    if (count == 0)
        return cli_error(cli, CLI_FAILED, "cannot start a thread");
    enum catena_status status = walk_keys(cli, from, start, &tree);
    if (status != CATENA_OK)
        copy_failed(
            &tree.copy, cli_exit_of(status),
            cli_format("cannot list %s/%s: %s", from->bucket, from->key, catena_error_text()));
    if (tree.found == 0 && tree.copy.exit == CLI_OK && !interrupt_seen())
        copy_failed(&tree.copy, CLI_NOT_FOUND,
                    cli_format("there is nothing under %s/%s", from->bucket, from->key));
    while (!pool_is_empty(&tree.copy.pool, 100))
        copy_pump(&tree.copy);
    (void)pthread_mutex_lock(&tree.mutex);
    tree.is_over = true;
    (void)pthread_cond_broadcast(&tree.arrived);
    (void)pthread_mutex_unlock(&tree.mutex);
    for (unsigned i = 0; i < count; i++)
        (void)pthread_join(workers[i], NULL);
    return copy_finish(&tree.copy);
}

static enum cli_exit run_object(struct cli *cli, const char *from, const char *to,
                                const struct catena_op_options *op, bool is_move)
{
    struct name source;
    struct name target;
    enum cli_exit exit = name_parse(cli, from, true, &source);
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
