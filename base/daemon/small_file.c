#include "base/daemon/small_file.h"

#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/contract.h"
#include "base/daemon/log.h"
#include "base/hash.h"
#include "base/list.h"
#include "base/system/file.h"

#define CHECKSUM_PREFIX "# checksum "

enum { LINE_BYTES = sizeof CHECKSUM_PREFIX "0123456789abcdef\n" - 1, QUOTED_BYTES = 512 };

struct stored {
    struct list_node link;
    char path[PATH_MAX];
    struct buf *contents;
    struct stat directory; /* as it was when the file was stored */
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* guards the list, and its files */
static struct list_node files = {&files, &files};

static const char *copy_of(const char *path, char out[PATH_MAX])
{
    return text_format(out, PATH_MAX, "%s" SMALL_FILE_COPY_SUFFIX, path);
}

/* ---- checksums ---- */

static struct slice checksum_line(struct slice body, char out[LINE_BYTES + 1])
{
    return slice_of_text(text_format(out, LINE_BYTES + 1, CHECKSUM_PREFIX "%016llx\n",
                                     (unsigned long long)checksum_bytes(body)));
}

void small_file_add_checksum(struct text *text)
{
    char line[LINE_BYTES + 1];
    text_append_bytes(text, checksum_line(slice_of(text->data, text->length), line));
}

enum err small_file_check(struct slice *contents)
{
    char line[LINE_BYTES + 1];
    if (contents->length == 0 || contents->data[contents->length - 1] != '\n' ||
        memchr(contents->data, '\0', contents->length) != NULL)
        return ERR_CORRUPT;
    if (contents->length < LINE_BYTES)
        return ERR_NOT_FOUND;
    struct slice body = slice_of(contents->data, contents->length - LINE_BYTES);
    struct slice last = slice_of(body.data + body.length, LINE_BYTES);
    if (!slice_starts_with(last, slice_of_text(CHECKSUM_PREFIX)))
        return ERR_NOT_FOUND;
    *contents = body;
    return slice_equal(last, checksum_line(body, line)) ? ERR_OK : ERR_CORRUPT;
}

/* ---- loading ---- */

static enum err load_one(const char *path, size_t bytes_max, small_file_parse_fn *parse,
                         void *context, enum small_file_source *ret_source)
{
    struct buf *file = NULL;
    enum err err = file_read(path, bytes_max, &file);
    if (err != ERR_OK)
        return err == ERR_IO || err == ERR_TOO_LARGE ? ERR_CORRUPT : err;
    buf_keep_secret(file);
    struct slice contents = buf_slice(file);
    err = small_file_check(&contents);
    *ret_source = err == ERR_OK ? SMALL_FILE_CHECKED : SMALL_FILE_UNCHECKED;
    bool is_intact = err != ERR_CORRUPT && parse(context, contents);
    buf_unref(file);
    return is_intact ? ERR_OK : ERR_CORRUPT;
}

enum err small_file_load(const char *path, size_t bytes_max, small_file_parse_fn *parse,
                         void *context, enum small_file_source *ret_source)
{
    char copy[PATH_MAX];
    enum small_file_source source = SMALL_FILE_COPY;
    enum err err = load_one(path, bytes_max, parse, context, &source);
    if (err == ERR_NOT_FOUND || err == ERR_CORRUPT) {
        enum err of_copy = load_one(copy_of(path, copy), bytes_max, parse, context, &source);
        err = of_copy == ERR_NOT_FOUND ? err : of_copy;
        source = SMALL_FILE_COPY;
    }
    if (ret_source != NULL)
        *ret_source = source;
    return err;
}

/* ---- storing ---- */

/* ERR_CORRUPT: the device has other contents. Or the errors of file_read. */
static enum err compare(const char *path, struct slice contents)
{
    struct buf *file = NULL;
    file_drop_cache(path);
    enum err err = file_read(path, contents.length, &file);
    if (err == ERR_TOO_LARGE || (err == ERR_OK && !slice_equal(buf_slice(file), contents)))
        err = ERR_CORRUPT;
    buf_keep_secret(file);
    buf_unref(file);
    return err;
}

static struct stat directory_of(const char *path)
{
    char directory[PATH_MAX];
    struct stat status = {0};
    const char *slash = strrchr(path, '/');
    text_format(directory, sizeof directory, "%.*s.", slash == NULL ? 0 : (int)(slash - path) + 1,
                path);
    (void)stat(directory, &status);
    return status;
}

/* NULL: every path. */
static void forget(const char *path)
{
    LIST_FOREACH_SAFE (link, &files) {
        struct stored *file = CONTAINER_OF(link, struct stored, link);
        if (path != NULL && strcmp(file->path, path) != 0)
            continue;
        list_remove(link);
        buf_unref(file->contents);
        mem_free(file);
    }
}

static void remember(const char *path, struct slice contents)
{
    struct stored *file = mem_calloc(1, sizeof *file);
    text_format(file->path, sizeof file->path, "%s", path);
    file->contents = buf_copy(contents);
    buf_keep_secret(file->contents);
    file->directory = directory_of(path);
    forget(path);
    list_append(&files, &file->link);
}

static enum err write_if_different(const char *path, struct slice contents)
{
    return compare(path, contents) == ERR_OK ? ERR_OK : file_write(path, contents);
}

static enum err store_copy(const char *path, struct slice contents)
{
    remember(path, contents);
    if (write_if_different(path, contents) == ERR_OK)
        return ERR_OK;
    if (unlink(path) != 0)
        return errno == ENOENT ? ERR_OK : err_of_errno(errno);
    return file_sync_directory_of(path);
}

enum err small_file_store(const char *path, struct slice contents, enum small_file_copies copies)
{
    char copy[PATH_MAX];
    (void)pthread_mutex_lock(&mutex);
    enum err err = write_if_different(path, contents);
    if (err == ERR_OK)
        remember(path, contents);
    if (err == ERR_OK && copies == SMALL_FILE_TWICE)
        err = store_copy(copy_of(path, copy), contents);
    (void)pthread_mutex_unlock(&mutex);
    return err;
}

/* The copy goes first: alone, it would stand in for the file. */
void small_file_remove(const char *path)
{
    char copy[PATH_MAX];
    (void)pthread_mutex_lock(&mutex);
    forget(copy_of(path, copy));
    forget(path);
    (void)unlink(copy);
    (void)unlink(path);
    (void)pthread_mutex_unlock(&mutex);
}

void small_files_forget(void)
{
    (void)pthread_mutex_lock(&mutex);
    forget(NULL);
    (void)pthread_mutex_unlock(&mutex);
}

/* ---- verifying ---- */

/* Never into another directory of that name: an identity in a bare mount point would make it look
 * like the disk that was mounted there. */
static enum err rewrite(const struct stored *file)
{
    struct stat now = directory_of(file->path);
    if (now.st_dev != file->directory.st_dev || now.st_ino != file->directory.st_ino)
        return ERR_NOT_FOUND;
    enum err err = file_write(file->path, buf_slice(file->contents));
    return err != ERR_OK ? err : compare(file->path, buf_slice(file->contents));
}

struct small_files_result small_files_verify(void)
{
    struct small_files_result result = {0};
    char quoted[QUOTED_BYTES];
    (void)pthread_mutex_lock(&mutex);
    LIST_FOREACH (link, &files) {
        const struct stored *file = CONTAINER_OF(link, struct stored, link);
        enum err found = compare(file->path, buf_slice(file->contents));
        if (found == ERR_OK)
            continue;
        enum err err = found == ERR_SHORTAGE ? found : rewrite(file);
        (void)log_quote(slice_of_text(file->path), quoted, sizeof quoted);
        if (err == ERR_OK) {
            result.rewritten++;
            log_warning("file_rewritten", "file=%s found=%s", quoted, err_name(found));
        } else {
            result.damaged++;
            log_error("file_not_rewritten", "file=%s found=%s err=%s", quoted, err_name(found),
                      err_name(err));
        }
    }
    (void)pthread_mutex_unlock(&mutex);
    return result;
}
