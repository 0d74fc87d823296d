#include "base/store/recover/kv_source.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/disk_read.h"
#include "base/system/file.h"
#include "base/text.h"

/* ---- names ---- */

const char *kv_table_name(uint64_t number, char name[KV_NAME_BYTES])
{
    return text_format(name, KV_NAME_BYTES, "%06llu.sst", (unsigned long long)number);
}

const char *kv_log_name(uint64_t number, char name[KV_NAME_BYTES])
{
    return text_format(name, KV_NAME_BYTES, "%06llu.log", (unsigned long long)number);
}

const char *kv_manifest_name(uint64_t number, char name[KV_NAME_BYTES])
{
    return text_format(name, KV_NAME_BYTES, "MANIFEST-%06llu", (unsigned long long)number);
}

const char *kv_path(const char *directory, const char *name, char path[PATH_MAX])
{
    return text_format(path, PATH_MAX, "%s/%s", directory, name);
}

static void add_number(struct kv_source *source, struct kv_numbers *numbers, uint64_t number)
{
    for (size_t i = 0; source->is_partial && i < numbers->count; i++)
        if (numbers->items[i] == number)
            return;
    numbers->items = mem_realloc(numbers->items, (numbers->count + 1) * sizeof number);
    size_t at = numbers->count++;
    for (; at > 0 && numbers->items[at - 1] > number; at--)
        numbers->items[at] = numbers->items[at - 1];
    numbers->items[at] = number;
    source->number_max = number > source->number_max ? number : source->number_max;
}

static void add_name(struct kv_source *source, const char *found)
{
    char name[KV_NAME_BYTES];
    uint64_t number = strtoull(found + strcspn(found, "0123456789"), NULL, 10);
    if (strcmp(found, kv_table_name(number, name)) == 0)
        add_number(source, &source->tables, number);
    else if (strcmp(found, kv_log_name(number, name)) == 0)
        add_number(source, &source->logs, number);
    else if (strcmp(found, kv_manifest_name(number, name)) == 0)
        add_number(source, &source->manifests, number);
}

enum err kv_source_open(const char *directory, struct kv_source *ret_source)
{
    *ret_source = (struct kv_source){0};
    if (realpath(directory, ret_source->directory) == NULL)
        return err_of_errno(errno);
    DIR *names = opendir(directory);
    enum err err = names == NULL ? err_of_errno(errno) : ERR_OK;
    if (names != NULL) {
        errno = 0;
        for (struct dirent *entry; (entry = readdir(names)) != NULL; errno = 0)
            add_name(ret_source, entry->d_name);
        err = errno == 0 ? ERR_OK : ERR_IO;
        (void)closedir(names);
    }
    ret_source->is_partial = err == ERR_IO;
    return err;
}

void kv_source_look_up(struct kv_source *source, const char *name)
{
    char path[PATH_MAX];
    if (access(kv_path(source->directory, name, path), F_OK) == 0)
        add_name(source, name);
}

void kv_source_release(struct kv_source *source)
{
    mem_free(source->tables.items);
    mem_free(source->logs.items);
    mem_free(source->manifests.items);
}

/* ---- files ---- */

static enum err read_bytes(int fd, const char *directory, size_t length, struct kv_file *file)
{
    size_t blocks = length / DISK_BLOCK_BYTES + 1;
    bool *is_bad = mem_calloc(blocks, sizeof *is_bad);
    file->bytes = buf_new(length);
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    enum err err = disk_read_around(fd, directory, 0, file->bytes->data, length, is_bad);
    for (size_t i = 0; i < blocks; i++)
        file->has_bad_blocks = file->has_bad_blocks || is_bad[i];
    mem_free(is_bad);
    return err;
}

static enum err read_file(const char *path, const char *directory, struct kv_file *ret_file)
{
    struct stat status;
    enum err err = ERR_OK;
    *ret_file = (struct kv_file){0};
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd >= 0 && fstat(fd, &status) == 0) {
        err = read_bytes(fd, directory, (size_t)status.st_size, ret_file);
    } else {
        ret_file->is_missing = errno == ENOENT;
        ret_file->has_bad_blocks = true;
        err = disk_read_err(directory, errno);
        ret_file->bytes = buf_new(0);
    }
    if (fd >= 0)
        close(fd);
    return err == ERR_CORRUPT ? ERR_OK : err;
}

enum err kv_file_read(const char *directory, const char *name, struct kv_file *ret_file)
{
    char path[PATH_MAX];
    return read_file(kv_path(directory, name, path), directory, ret_file);
}

enum err kv_source_read(const struct kv_source *source, const char *name, struct kv_file *ret_file)
{
    char path[PATH_MAX];
    return read_file(kv_path(source->directory, name, path),
                     source->is_partial ? NULL : source->directory, ret_file);
}

enum err kv_file_write(const char *directory, const char *name, struct slice bytes)
{
    char path[PATH_MAX];
    int fd = open(kv_path(directory, name, path), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return err_of_errno(errno);
    enum err err = ERR_OK;
    for (size_t done = 0; done < bytes.length && err == ERR_OK;) {
        ssize_t written = write(fd, bytes.data + done, bytes.length - done);
        if (written > 0)
            done += (size_t)written;
        else if (written == 0 || errno != EINTR)
            err = written == 0 ? ERR_IO : err_of_errno(errno);
    }
    return close(fd) != 0 && err == ERR_OK ? err_of_errno(errno) : err;
}

enum err kv_file_share(const char *from, const char *name, const char *to, enum kv_link kind)
{
    char source[PATH_MAX];
    char target[PATH_MAX];
    (void)kv_path(from, name, source);
    (void)kv_path(to, name, target);
    if ((kind == KV_LINK_HARD ? link(source, target) : symlink(source, target)) == 0)
        return ERR_OK;
    if (errno != EPERM && errno != EOPNOTSUPP && errno != ENOSYS)
        return err_of_errno(errno);
    struct kv_file file;
    enum err err = kv_file_read(from, name, &file);
    if (err == ERR_OK)
        err = kv_file_write(to, name, buf_slice(file.bytes));
    buf_unref(file.bytes);
    return err;
}

enum err kv_directory_make(const char *directory)
{
    return mkdir(directory, 0700) == 0 || errno == EEXIST ? ERR_OK : err_of_errno(errno);
}

/* "." is one of the entries, and ".." another. */
static enum err sync_files(const char *directory)
{
    DIR *names = opendir(directory);
    if (names == NULL)
        return errno == ENOENT ? ERR_OK : err_of_errno(errno);
    errno = 0;
    for (struct dirent *entry; errno == 0 && (entry = readdir(names)) != NULL;) {
        int fd = openat(dirfd(names), entry->d_name, O_RDONLY | O_CLOEXEC);
        int number = fd < 0 || fsync(fd) != 0 ? errno : 0;
        if (fd >= 0)
            close(fd);
        errno = number;
    }
    enum err err = errno == 0 ? ERR_OK : err_of_errno(errno);
    (void)closedir(names);
    return err;
}

enum err kv_directory_sync(const char *directory)
{
    char path[PATH_MAX];
    enum err err = sync_files(kv_path(directory, "journal", path));
    return err == ERR_OK ? sync_files(directory) : err;
}

/* Follows no link and enters no subdirectory. */
static void remove_files(const char *directory)
{
    int fd = open(directory, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *names = fd < 0 ? NULL : fdopendir(fd);
    if (names == NULL) {
        if (fd >= 0)
            close(fd);
        return;
    }
    for (struct dirent *entry; (entry = readdir(names)) != NULL;)
        if (unlinkat(fd, entry->d_name, 0) != 0)
            (void)unlinkat(fd, entry->d_name, AT_REMOVEDIR);
    (void)closedir(names);
    (void)rmdir(directory);
}

void kv_directory_remove(const char *directory)
{
    char path[PATH_MAX];
    remove_files(kv_path(directory, "journal", path));
    remove_files(directory);
}
