/* The files below a directory become objects below a prefix: cp -r and sync into the cluster. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/hash.h"
#include "base/sealed.h"
#include "tools/catena/common/update.h"
#include "tools/catena/copy/copy_attributes.h"
#include "tools/catena/copy/local_tree.h"
#include "tools/catena/copy/nested.h"
#include "tools/catena/copy/sync_target.h"
#include "tools/catena/copy/transfer.h"

/* A finding: the entry has a key below its directory's, so that the directory exists in the bucket.
 */
enum { HAS_KEY = 1 };

struct tree {
    struct copy *copy;
    int top;
    struct sync sync; /* empty unless this is a sync */
    bool has_noted_sidecar;
    pthread_mutex_t mutex;
    struct change *to_store; /* guarded: files whose attributes could not be changed in place */
};

/* ---- files ---- */

/* One small file on its way. */
struct job {
    struct copy *copy;
    char *key;
    char *bytes;
    size_t length;
    void *meta;
    size_t meta_length;
    uint64_t pooled;
};

static void job_finish(struct job *job)
{
    struct pool *pool = &job->copy->pool;
    uint64_t pooled = job->pooled;
    free(job->key);
    free(job->meta);
    free(job->bytes);
    free(job);
    pool_leave(pool, pooled);
}

static void on_put(void *context, const struct catena_result *result)
{
    struct job *job = context;
    struct copy *copy = job->copy;
    if (result->status == CATENA_OK)
        copy_done(copy, job->length);
    else if (result->status == CATENA_CONDITION_FAILED && copy->options->keeps_existing)
        copy->skipped++;
    else
        copy_status_failed(copy, result->status, result->error_text, "store", job->key);
    job_finish(job);
}

static struct catena_op_options condition_of(const struct copy *copy)
{
    struct catena_op_options op = CATENA_OP_OPTIONS_INIT;
    if (copy->options->keeps_existing)
        op.condition = CATENA_IF_ABSENT;
    return op;
}

/* Takes the job, which is in the pool. */
static void start_put(struct copy *copy, struct job *job)
{
    enum catena_status status;
    struct catena_op_options op = condition_of(copy);
    op = update_options(copy->cli, copy->name->bucket, slice_of_text(job->key), &op);
    op.meta = job->meta;
    op.meta_length = job->meta_length;
    for (;;) {
        status = catena_put_async(copy->cli->client, copy->name->bucket, job->key, strlen(job->key),
                                  job->bytes, job->length, &op, on_put, job);
        if (status != CATENA_BUSY || !pool_goes_on(&copy->pool))
            break;
        (void)pool_wait(&copy->pool);
    }
    if (status == CATENA_OK)
        return;
    copy_status_failed(copy, status, catena_error_text(), "store", job->key);
    job_finish(job);
}

/* False: the file is longer than `size`, has changed meanwhile, or cannot be read. */
static bool read_small(struct upload *upload, size_t size, struct job *job)
{
    job->bytes = cli_alloc(size + 1);
    if (upload->fd < 0) {
        memcpy(job->bytes, upload->target, size);
        job->length = size;
        return true;
    }
    ssize_t got = 1;
    while (job->length <= size &&
           (got = read(upload->fd, job->bytes + job->length, size + 1 - job->length)) > 0)
        job->length += (size_t)got;
    return got == 0 &&
           upload_confirm(upload, job->length, checksum_bytes(slice_of(job->bytes, job->length)));
}

/* False: as read_small(). Then send_stream() tries again, and reports. */
static bool send_small(struct copy *copy, struct upload *upload)
{
    size_t size = upload->fd < 0 ? strlen(upload->target) : (size_t)upload->status.st_size;
    if (!pool_enter(&copy->pool, size))
        return true;
    struct job *job = cli_alloc(sizeof *job);
    *job = (struct job){.copy = copy, .key = cli_format("%s", upload->key), .pooled = size};
    if (!read_small(upload, size, job)) {
        job_finish(job);
        upload_rewind(upload);
        return false;
    }
    job->meta = memcpy(cli_alloc(upload->meta_length), upload->meta, upload->meta_length);
    job->meta_length = upload->meta_length;
    start_put(copy, job);
    return true;
}

static void send_stream(struct copy *copy, struct upload *upload)
{
    struct name name = name_with_key(copy->name, upload->key);
    struct catena_op_options op = condition_of(copy);
    const struct transfer transfer = copy_transfer(copy, &name, upload->path);
    copy_transferred(copy, transfer_up_file(&transfer, upload, &op, NULL));
}

static void send_upload(struct copy *copy, struct upload *upload)
{
    bool is_small = upload->status.st_size <= COPY_WHOLE_BYTES;
    /* For a small file, the conditional put costs no more than the question. */
    if ((!is_small || copy->options->is_dry_run) &&
        copy_keeps_existing(copy, copy->name->bucket, upload->key))
        return;
    if (copy_only_tells(copy, "store", copy->name->bucket, upload->key))
        return;
    if (upload->is_unpreserved)
        pool_say(&copy->pool, CLI_OK, upload_unpreserved_remark(upload->path));
    if (!is_small || !send_small(copy, upload))
        send_stream(copy, upload);
}

/* ---- attributes ---- */

/* A directory's marker, or new attributes for an object; for a worker. */
struct change {
    struct change *next;
    struct tree *tree;
    char *path;
    char *key;
    struct stat status;
    struct copy_change what;
};

static void change_free(struct change *change)
{
    buf_unref(change->what.meta);
    free(change->path);
    free(change->key);
    free(change);
}

static void run_change(void *context)
{
    struct change *change = context;
    struct tree *tree = change->tree;
    struct copy *copy = tree->copy;
    bool is_settled = true;
    if (pool_goes_on(&copy->pool) && S_ISDIR(change->status.st_mode))
        copy_store_marker(copy, change->key, &change->status);
    else if (pool_goes_on(&copy->pool))
        is_settled = copy_update_attributes(copy, change->key, &change->what);
    if (is_settled) {
        change_free(change);
    } else {
        (void)pthread_mutex_lock(&tree->mutex);
        change->next = tree->to_store;
        tree->to_store = change;
        (void)pthread_mutex_unlock(&tree->mutex);
    }
}

static bool lacks_attributes(const struct copy *copy, const struct sync_entry *object,
                             const struct stat *status)
{
    struct preserved wanted = preserve_of_file(status);
    return copy->options->preserves && !preserve_is_met(&wanted, &object->attributes);
}

/* object NULL: there is none, as far as is known. meta NULL: its metadata stays. */
static void start_change(struct tree *tree, const char *path, const char *key,
                         const struct stat *status, const struct sync_entry *object,
                         const struct slice *meta)
{
    struct copy *copy = tree->copy;
    if (copy_only_tells(copy, object != NULL ? "update" : "store", copy->name->bucket, key) ||
        !pool_enter(&copy->pool, 0))
        return;
    struct change *change = cli_alloc(sizeof *change);
    *change = (struct change){
        .tree = tree,
        .path = cli_format("%s", path),
        .key = cli_format("%s", key),
        .status = *status,
        .what = {.meta = meta != NULL ? buf_copy(*meta) : NULL, .source = SYNC_FROM_FILES},
    };
    if (object != NULL) {
        change->what.version = object->version;
        change->what.file = lacks_attributes(copy, object, status) ? &change->status : NULL;
    }
    pool_run(&copy->pool, 0, run_change, change);
}

/* ---- what differs ---- */

static bool has_same_bytes(const struct copy *copy, const struct sync_entry *object,
                           const struct upload *upload)
{
    struct content_object stored = {copy->cli->client, copy->name->bucket, object->name,
                                    &object->content};
    return upload->fd < 0
               ? content_is_bytes(&object->content, slice_of_text(upload->target))
               : content_is_in_file(&stored, upload->fd, (uint64_t)upload->status.st_size);
}

/* A file that was downloaded from a pipe's object has that type among its attributes. */
static uint32_t type_to_store(const struct upload *upload)
{
    return preserve_of_object(slice_of(upload->meta, upload->meta_length),
                              (uint64_t)upload->status.st_size, 0, false)
               .mode &
           S_IFMT;
}

static void refuse_decryption(struct copy *copy, const struct sync_entry *object)
{
    if (interrupt_seen()) /* it may be the same */
        return;
    copy_failed(copy, CLI_FAILED,
                cli_format("cannot store %s/%s: it is encrypted%s, and what sync stores is not: "
                           "copy it through a gateway (catena cp makes it a plaintext object)",
                           copy->name->bucket, object->name,
                           object->content.has_plain_etag
                               ? ""
                               : " in a way that does not show whether the file differs"));
}

/* The object has the file's bytes. A file without any S3 metadata leaves the object's alone: it may
 * come from a file system that keeps none. */
static void update_if_different(struct tree *tree, const char *path, struct upload *upload,
                                const struct sync_entry *object)
{
    struct copy *copy = tree->copy;
    bool has_metadata = upload->fd >= 0 && keep_has_all(upload->fd);
    char *error = NULL;
    if (has_metadata && !upload_describe(upload, copy->cli, &copy->keep, &error)) {
        copy_failed(copy, CLI_FAILED, error);
        return;
    }
    struct slice meta = slice_of(upload->meta, upload->meta_length);
    bool differs = has_metadata && (!metadata_is_of_file(object->metadata, meta, upload->key) ||
                                    (metadata_is_private(meta) && !object->is_private));
    if (differs || lacks_attributes(copy, object, &upload->status))
        start_change(tree, path, upload->key, &upload->status, object, differs ? &meta : NULL);
    else
        copy->unchanged++;
}

/* may_stay: an object with the same bytes is left in place. */
static void send_if_different(struct tree *tree, const char *path, struct upload *upload,
                              bool may_stay)
{
    struct copy *copy = tree->copy;
    const struct sync_entry *object = sync_want(&tree->sync, upload->key);
    uint32_t type = object == NULL ? 0 : object->attributes.mode & S_IFMT;
    bool is_same = object != NULL && may_stay && has_same_bytes(copy, object, upload);
    bool is_same_type = type == (upload->status.st_mode & S_IFMT);
    char *error = NULL;
    upload->replaces_other_bytes = object != NULL && may_stay && !is_same;
    if (is_same && is_same_type)
        update_if_different(tree, path, upload, object);
    else if (!upload_describe(upload, copy->cli, &copy->keep, &error))
        copy_failed(copy, CLI_FAILED, error);
    else if (is_same && type == type_to_store(upload))
        copy->unchanged++;
    else if (object != NULL && object->content.is_sealed &&
             !meta_is_sealed(slice_of(upload->meta, upload->meta_length)))
        refuse_decryption(copy, object);
    else
        send_upload(copy, upload);
}

/* NULL (and a message): the path cannot be a key. */
static char *key_of(struct copy *copy, const char *path)
{
    char *key = nested_key(copy->name->key, path);
    const char *problem = name_key_problem(key, strlen(key));
    if (problem == NULL)
        return key;
    copy_failed(copy, CLI_FAILED,
                cli_format("cannot store %s/%s: %s", copy->directory, path, problem));
    free(key);
    return NULL;
}

static void send_file(struct tree *tree, const struct local_entry *file, bool may_stay)
{
    struct copy *copy = tree->copy;
    struct upload upload;
    char *key = key_of(copy, file->path);
    if (key == NULL)
        return;
    char *whole = copy_path(copy, file->path);
    int why = upload_open_entry(&upload, file->parent, file->name, &file->status, whole, key);
    if (why != 0)
        copy_local_failed(copy, "read", file->path, why);
    else
        send_if_different(tree, file->path, &upload, may_stay);
    upload_close(&upload);
    pool_pump(&copy->pool);
    free(whole);
    free(key);
}

/* ---- the walk ---- */

static bool is_stored(const struct copy *copy, mode_t mode)
{
    return S_ISREG(mode) ||
           (copy->options->preserves && (S_ISLNK(mode) || S_ISFIFO(mode) || S_ISSOCK(mode)));
}

static const char *kind_of(mode_t mode)
{
    if (S_ISLNK(mode))
        return "a symbolic link";
    if (S_ISFIFO(mode))
        return "a pipe";
    if (S_ISSOCK(mode))
        return "a socket";
    return "a device";
}

static bool is_selected(const struct copy *copy, const char *path)
{
    char *name = nested_key("", path);
    bool selected = filter_selects(&copy->options->filter, name);
    free(name);
    return selected;
}

/* A file that tells of the one beside it, whose attributes are read with it. */
static void skip_sidecar(struct copy *copy, const struct local_entry *sidecar)
{
    struct stat status;
    int length = (int)(strlen(sidecar->name) - strlen(KEEP_SUFFIX));
    char *other = cli_format("%.*s", length, sidecar->name);
    if (fstatat(sidecar->parent, other, &status, AT_SYMLINK_NOFOLLOW) != 0)
        copy_skipped(copy, cli_format("skipped %s/%s: there is no %s beside it", copy->directory,
                                      sidecar->path, other));
    free(other);
}

/* A restore that forgets --sidecar would otherwise drop all metadata unnoticed. */
static void note_sidecar(struct tree *tree, const struct local_entry *sidecar)
{
    struct copy *copy = tree->copy;
    if (!tree->has_noted_sidecar)
        pool_say(&copy->pool, CLI_OK,
                 cli_format("%s/%s and any other sidecars are copied as ordinary files; to restore "
                            "the metadata in them, use cp --sidecar",
                            copy->directory, sidecar->path));
    tree->has_noted_sidecar = true;
}

static bool goes_on(void *context)
{
    const struct tree *tree = context;
    return pool_goes_on(&tree->copy->pool);
}

/* Tells the table that the source has this path. is_copied false: it is not gone either. */
static void match(struct tree *tree, const char *path, bool is_copied)
{
    char *key = nested_key(tree->copy->name->key, path);
    if (is_copied)
        (void)sync_want(&tree->sync, key);
    else
        sync_keep(&tree->sync, key);
    free(key);
}

static bool enter(void *context, const struct local_entry *directory)
{
    struct tree *tree = context;
    match(tree, directory->path, true);
    return !filter_prunes(&tree->copy->options->filter, directory->path);
}

static local_findings match_file(void *context, const struct local_entry *file)
{
    struct tree *tree = context;
    match(tree, file->path, is_stored(tree->copy, file->status.st_mode));
    return 0;
}

/* The copy reports it. */
static local_findings match_unreadable(void *context, const char *path, int why)
{
    (void)why;
    match(context, path, false);
    return 0;
}

/* A NESTED_FILE at the top has the key of the target directory itself, which is not below it. */
static bool may_leave_target(struct copy *copy)
{
    const struct name *name = copy->name;
    if (name->key_length == 0) /* key_of() reports the empty key */
        return true;
    char *text = cli_format(
        "%s/" NESTED_FILE
        " stands for the object %s/%.*s, which a copy of %s/%s does not bring back%s",
        copy->directory, name->bucket, (int)name->key_length - 1, name->key, name->bucket,
        name->key, copy->options->is_sync ? ": rename it, or sync the directory above" : "");
    if (copy->options->is_sync)
        copy_failed(copy, CLI_FAILED, text);
    else
        pool_say(&copy->pool, CLI_OK, text);
    return !copy->options->is_sync;
}

static local_findings visit(void *context, const struct local_entry *file)
{
    struct tree *tree = context;
    struct copy *copy = tree->copy;
    if (!is_selected(copy, file->path))
        return 0;
    copy_check_rules(copy, file->path);
    if (copy_skips_journal(copy, file->path))
        return HAS_KEY; /* so that its directories get no markers for being empty */
    if (copy->keep.is_sidecar && keep_is_sidecar(file->name)) {
        skip_sidecar(copy, file);
        return 0;
    }
    if (!copy->options->is_sync && keep_is_sidecar(file->name))
        note_sidecar(tree, file);
    if (!is_stored(copy, file->status.st_mode)) {
        copy_skipped(copy, cli_format("skipped %s/%s: %s", copy->directory, file->path,
                                      kind_of(file->status.st_mode)));
        match(tree, file->path, false);
        return 0;
    }
    if (strcmp(file->path, NESTED_FILE) != 0 || may_leave_target(copy))
        send_file(tree, file, true);
    return nested_is_file(file->name) ? 0 : HAS_KEY;
}

/* A directory needs a marker, an empty object whose key ends with a slash, if it is empty or its
 * attributes are to be kept. */
static local_findings leave(void *context, const struct local_entry *directory,
                            local_findings below)
{
    struct tree *tree = context;
    struct copy *copy = tree->copy;
    bool needs_marker = below != 0 ? copy->options->preserves : is_selected(copy, directory->path);
    if (directory->path[0] == '\0') /* a whole bucket has no key for its top */
        needs_marker = copy->options->preserves && copy->name->key_length > 0;
    needs_marker &= !name_is_journal(copy->name, slice_of_text(directory->path));
    char *key = needs_marker ? key_of(copy, directory->path) : NULL;
    if (key == NULL)
        return below;
    const struct sync_entry *object = sync_find(&tree->sync, key);
    bool is_due = object == NULL || (content_size(&object->content) == 0 &&
                                     lacks_attributes(copy, object, &directory->status));
    if (is_due &&
        !(copy->options->is_dry_run && copy_keeps_existing(copy, copy->name->bucket, key)))
        start_change(tree, directory->path, key, &directory->status, object, NULL);
    free(key);
    return HAS_KEY;
}

static local_findings fail(void *context, const char *path, int why)
{
    const struct tree *tree = context;
    copy_local_failed(tree->copy, "read", path, why);
    return HAS_KEY;
}

static void store_after_all(struct tree *tree, const char *path)
{
    struct local_entry file = {.path = path};
    file.parent = local_tree_parent(tree->top, path, &file.name);
    if (file.parent < 0 || fstatat(file.parent, file.name, &file.status, AT_SYMLINK_NOFOLLOW) != 0)
        copy_local_failed(tree->copy, "read", path, errno);
    else if (!is_stored(tree->copy, file.status.st_mode))
        copy_local_failed(tree->copy, "read", path, ESTALE);
    else
        send_file(tree, &file, false);
    if (file.parent >= 0)
        (void)close(file.parent);
}

static enum cli_exit prepare_sync(struct tree *tree)
{
    const struct local_visitor matcher = {
        .context = tree,
        .needs_only_types = true,
        .goes_on = goes_on,
        .enter = enter,
        .visit = match_file,
        .fail = match_unreadable,
    };
    enum cli_exit refusal = sync_list_objects(tree->copy, &tree->sync, SYNC_FROM_FILES);
    if (refusal != CLI_OK || !tree->copy->options->deletes)
        return refusal;
    local_tree_walk(tree->top, &matcher);
    return sync_check_removals(tree->copy, &tree->sync);
}

static void send_tree(struct tree *tree)
{
    const struct local_visitor sender = {
        .context = tree,
        .needs_only_types = true,
        .goes_on = goes_on,
        .enter = enter,
        .visit = visit,
        .leave = leave,
        .fail = fail,
    };
    local_tree_walk(tree->top, &sender);
    (void)copy_drain(tree->copy);
    while (tree->to_store != NULL) {
        struct change *change = tree->to_store;
        tree->to_store = change->next;
        if (pool_goes_on(&tree->copy->pool))
            store_after_all(tree, change->path);
        change_free(change);
    }
    if (copy_drain(tree->copy) && tree->copy->options->deletes)
        sync_remove_objects(tree->copy, &tree->sync);
}

enum cli_exit copy_up(struct copy *copy, const char *directory, const struct name *name)
{
    struct tree tree = {.copy = copy, .mutex = PTHREAD_MUTEX_INITIALIZER};
    copy->name = name;
    copy->directory = directory;
    copy_goes_into(copy, name);
    tree.top = local_tree_top(directory);
    if (tree.top < 0) {
        copy_local_failed(copy, "read", "", errno);
        return CLI_OK;
    }
    enum cli_exit refusal = copy->options->is_sync ? prepare_sync(&tree) : CLI_OK;
    if (refusal == CLI_OK)
        send_tree(&tree);
    sync_release(&tree.sync);
    (void)close(tree.top);
    return refusal;
}
