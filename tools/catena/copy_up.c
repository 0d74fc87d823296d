/* cp -r DIRECTORY catena:BUCKET/PREFIX: the files below a directory become objects below a prefix.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sealed.h"
#include "tools/catena/content.h"
#include "tools/catena/copy.h"
#include "tools/catena/nested.h"
#include "tools/catena/sync.h"
#include "tools/catena/transfer.h"
#include "tools/catena/update.h"

/* Directories still to be read, relative to the top and with a slash at the end ("" = the top). */
struct directories {
    char **paths;
    size_t count;
    size_t capacity;
};

static void directories_push(struct directories *directories, char *path)
{
    if (directories->count == directories->capacity) {
        directories->capacity = directories->capacity == 0 ? 64 : directories->capacity * 2;
        directories->paths =
            cli_realloc(directories->paths, directories->capacity * sizeof *directories->paths);
    }
    directories->paths[directories->count++] = path;
}

/* One small file on its way, or an empty directory. */
struct job {
    struct copy *copy;
    bool is_directory; /* what has its key stays */
    char *key;
    char *bytes;
    size_t length;
    void *meta;
    size_t meta_length;
};

static void job_free(struct job *job)
{
    free(job->key);
    free(job->meta);
    free(job->bytes);
    free(job);
}

static void end_directory(struct job *job)
{
    struct copy *copy = job->copy;
    job_free(job);
    pool_leave(&copy->pool, 0);
}

/* Another empty one does as well. Bytes have no place in a directory, and may be the only copy. */
static void on_stat(void *context, const struct catena_result *result)
{
    struct job *job = context;
    struct copy *copy = job->copy;
    if (result->status != CATENA_OK) {
        copy_status_failed(copy, result->status, result->error_text, "look at", job->key);
    } else {
        struct catena_list_item item = {.size = result->info->size,
                                        .meta = result->info->meta,
                                        .meta_length = result->info->meta_length};
        struct content content = content_of(&item);
        if (content_size(&content) == 0)
            copy_done(copy, 0);
        else
            copy_skipped(copy, cli_format("skipped the empty directory for %s/%s: an object with "
                                          "bytes is there, and stays",
                                          copy->name->bucket, job->key));
    }
    end_directory(job);
}

/* Something has the directory's key. */
static void look(struct job *job)
{
    struct copy *copy = job->copy;
    enum catena_status status = catena_stat_async(copy->cli->client, copy->name->bucket, job->key,
                                                  strlen(job->key), NULL, on_stat, job);
    if (status == CATENA_OK)
        return;
    copy_status_failed(copy, status, catena_error_text(), "look at", job->key);
    end_directory(job);
}

static void on_put(void *context, const struct catena_result *result)
{
    struct job *job = context;
    struct copy *copy = job->copy;
    size_t length = job->length;
    if (result->status == CATENA_CONDITION_FAILED && job->is_directory) {
        look(job);
        return;
    }
    if (result->status == CATENA_OK)
        copy_done(copy, length);
    else
        copy_status_failed(copy, result->status, result->error_text, "store", job->key);
    job_free(job);
    pool_leave(&copy->pool, length);
}

/* Takes the job, which is in the pool with its length. */
static void start_put(struct copy *copy, struct job *job)
{
    enum catena_status status;
    struct catena_op_options op =
        update_options(copy->cli, copy->name->bucket, slice_of_text(job->key), NULL);
    op.meta = job->meta;
    op.meta_length = job->meta_length;
    if (job->is_directory)
        op.condition = CATENA_IF_ABSENT;
    for (;;) {
        status = catena_put_async(copy->cli->client, copy->name->bucket, job->key, strlen(job->key),
                                  job->bytes, job->length, &op, on_put, job);
        if (status != CATENA_BUSY || !copy_goes_on(copy))
            break;
        pool_wait(&copy->pool);
        copy_pump(copy);
    }
    if (status == CATENA_OK)
        return;
    copy_status_failed(copy, status, catena_error_text(), "store", job->key);
    pool_leave(&copy->pool, job->length);
    job_free(job);
}

static void fail_file(struct copy *copy, const char *path, int why)
{
    copy_failed(copy, CLI_FAILED, cli_format("cannot read %s: %s", path, strerror(why)));
}

/* Reads the whole of a small file. A file that shrinks meanwhile is stored as it is at its end; one
 * that grows, as long as it was when it was opened. */
static bool read_small(struct copy *copy, int fd, const char *path, struct job *job)
{
    size_t length = 0;
    while (length < job->length) {
        ssize_t got = read(fd, job->bytes + length, job->length - length);
        if (got < 0 && errno == EINTR && !interrupt_seen())
            continue;
        if (got < 0) {
            if (!interrupt_seen())
                fail_file(copy, path, errno);
            return false;
        }
        if (got == 0)
            break;
        length += (size_t)got;
    }
    job->length = length;
    return true;
}

static void send_small(struct copy *copy, int fd, const char *path, const char *key, size_t length,
                       struct slice meta)
{
    if (!copy_enter(copy, length))
        return;
    struct job *job = cli_alloc(sizeof *job);
    *job = (struct job){
        .copy = copy,
        .key = cli_format("%s", key),
        .bytes = cli_alloc(length),
        .length = length,
        .meta = cli_alloc(meta.length),
        .meta_length = meta.length,
    };
    memcpy(job->meta, meta.data, meta.length);
    if (!read_small(copy, fd, path, job)) {
        pool_leave(&copy->pool, length);
        job_free(job);
        return;
    }
    pool_shrink(&copy->pool, length - job->length);
    start_put(copy, job);
}

static void send_large(struct copy *copy, int fd, const char *path, const char *key,
                       struct slice meta)
{
    struct name name = *copy->name;
    struct catena_info info = {0};
    struct catena_op_options op = CATENA_OP_OPTIONS_INIT;
    op.meta = meta.data;
    op.meta_length = meta.length;
    name.key = key;
    name.key_length = strlen(key);
    struct transfer transfer = {
        .cli = copy->cli,
        .name = &name,
        .path = path,
        .moved = copy_moved,
        .before_error = copy_clear,
        .context = copy,
    };
    enum cli_exit exit = transfer_up(&transfer, fd, &op, &info);
    catena_info_release(&info);
    if (exit == CLI_OK)
        copy_done(copy, 0);
    else
        copy_failed(copy, exit, NULL);
}

/* The key for a path below the top, whether it can be one or not. */
static char *raw_key_of(const struct copy *copy, const char *path)
{
    char *key = cli_format("%s%s", copy->name->key, path);
    if (nested_is_file(path)) { /* that of the directory, without its slash */
        size_t end = strlen(key) - strlen(NESTED_FILE);
        key[end == 0 ? 0 : end - 1] = '\0';
    }
    return key;
}

/* NULL (and a message): it cannot be one. */
static char *key_of(struct copy *copy, const char *path)
{
    char *key = raw_key_of(copy, path);
    const char *problem = name_key_problem(key, strlen(key));
    if (problem == NULL)
        return key;
    copy_failed(copy, CLI_FAILED,
                cli_format("cannot store %s/%s: %s", copy->directory, path, problem));
    free(key);
    return NULL;
}

/* It is encrypted there, and would not be with what is here. */
static bool loses_encryption(struct copy *copy, const char *key, struct slice meta)
{
    if (copy->sync == NULL || meta_is_sealed(meta) || !sync_is_encrypted(copy->sync, key))
        return false;
    if (!interrupt_seen()) /* else it may be the same */
        copy_failed(copy, CLI_FAILED,
                    cli_format("cannot store %s/%s: it is encrypted, and what sync stores is not: "
                               "copy it through a gateway (catena cp makes it a plain object)",
                               copy->name->bucket, key));
    return true;
}

static void send_file(struct copy *copy, int directory, const char *entry, const char *path)
{
    char *key = key_of(copy, path);
    if (key == NULL)
        return;
    char *whole = cli_format("%s/%s", copy->directory, path);
    uint8_t meta[GW_META_BYTES_MAX];
    size_t meta_length = 0;
    char *error = NULL;
    struct stat status;
    /* Not through a symbolic link that took the file's place since it was looked at. */
    int fd = openat(directory, entry, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &status) != 0)
        fail_file(copy, whole, errno);
    else if (copy->sync != NULL && sync_has_object(copy->sync, key, fd))
        copy_pump(copy);
    else if (!keep_read(&copy->keep, fd, whole, meta, &meta_length, &error))
        copy_failed(copy, CLI_FAILED, error);
    else if (loses_encryption(copy, key, slice_of(meta, meta_length)) ||
             (copy->sync != NULL && sync_only_tells(copy->sync, "store", key)))
        copy_pump(copy);
    else if (status.st_size <= COPY_WHOLE_BYTES)
        send_small(copy, fd, whole, key, (size_t)status.st_size, slice_of(meta, meta_length));
    else
        send_large(copy, fd, whole, key, slice_of(meta, meta_length));
    if (fd >= 0)
        (void)close(fd);
    free(whole);
    free(key);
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

/* A file that tells of the one beside it, whose attributes are read with it. */
static void skip_sidecar(struct copy *copy, int directory, const char *entry, const char *path)
{
    struct stat status;
    int length = (int)(strlen(entry) - strlen(KEEP_SUFFIX));
    char *other = cli_format("%.*s", length, entry);
    if (fstatat(directory, other, &status, AT_SYMLINK_NOFOLLOW) != 0)
        copy_skipped(copy, cli_format("skipped %s/%s: there is no %s beside it", copy->directory,
                                      path, other));
    free(other);
}

/* It is not copied, and not gone either. */
static void skip_special(struct copy *copy, const char *path, mode_t mode)
{
    copy_skipped(copy, cli_format("skipped %s/%s: %s", copy->directory, path, kind_of(mode)));
    if (copy->sync == NULL)
        return;
    char *key = raw_key_of(copy, path);
    sync_keep(copy->sync, key);
    free(key);
}

/* Returns whether the entry left something below the directory in the store. */
static bool send_entry(struct copy *copy, struct directories *directories, int directory,
                       const char *parent, const char *entry)
{
    struct stat status;
    char *path = cli_format("%s%s", parent, entry);
    bool is_kept = true;
    if (fstatat(directory, entry, &status, AT_SYMLINK_NOFOLLOW) != 0) {
        copy_failed(copy, CLI_FAILED,
                    cli_format("cannot read %s/%s: %s", copy->directory, path, strerror(errno)));
    } else if (S_ISDIR(status.st_mode)) {
        directories_push(directories, cli_format("%s/", path));
    } else if (copy->keep.is_sidecar && keep_is_sidecar(entry)) {
        skip_sidecar(copy, directory, entry, path);
        is_kept = false;
    } else if (S_ISREG(status.st_mode)) {
        send_file(copy, directory, entry, path);
        is_kept = !nested_is_file(entry);
    } else {
        skip_special(copy, path, status.st_mode);
        is_kept = false;
    }
    free(path);
    return is_kept;
}

/* An empty directory is kept as an empty object whose key ends with a slash. */
static void send_empty_directory(struct copy *copy, const char *path)
{
    char *key = key_of(copy, path);
    bool is_left_out =
        key != NULL && copy->sync != NULL &&
        (sync_has_directory(copy->sync, key) || loses_encryption(copy, key, slice_of("", 0)) ||
         sync_only_tells(copy->sync, "store", key));
    if (key != NULL && !is_left_out && copy_enter(copy, 0)) {
        struct job *job = cli_alloc(sizeof *job);
        *job = (struct job){.copy = copy, .is_directory = true, .key = key, .bytes = cli_alloc(1)};
        start_put(copy, job);
    } else {
        free(key);
    }
}

static void send_directory(struct copy *copy, struct directories *directories, const char *path)
{
    char *whole = cli_format("%s/%s", copy->directory, path);
    DIR *stream = opendir(whole);
    bool is_empty = true;
    if (stream == NULL) {
        fail_file(copy, whole, errno);
        free(whole);
        return;
    }
    while (copy_goes_on(copy)) {
        errno = 0;
        struct dirent *entry = readdir(stream);
        if (entry == NULL) {
            if (errno != 0)
                fail_file(copy, whole, errno);
            break;
        }
        if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
            continue;
        if (send_entry(copy, directories, dirfd(stream), path, entry->d_name))
            is_empty = false;
    }
    (void)closedir(stream);
    free(whole);
    if (is_empty && path[0] != '\0' && copy_goes_on(copy))
        send_empty_directory(copy, path);
}

enum cli_exit copy_up(struct cli *cli, const char *directory, const struct name *name,
                      bool is_sidecar, struct sync *sync)
{
    struct copy copy;
    struct directories directories = {0};
    enum cli_exit exit = cli_open(cli);
    if (exit != CLI_OK)
        return exit;
    interrupt_catch();
    copy_init(&copy, cli, name, directory, directory, is_sidecar);
    copy.sync = sync;
    directories_push(&directories, cli_format("%s", ""));
    while (directories.count > 0) {
        char *path = directories.paths[--directories.count];
        if (copy_goes_on(&copy))
            send_directory(&copy, &directories, path);
        free(path);
    }
    free(directories.paths);
    return copy_finish(&copy);
}
