#include "tools/catena/common/local.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/host.h"

static mode_t mode_of_new_files = 0644;

void local_file_prepare(void)
{
    mode_t mask = umask(0);
    (void)umask(mask);
    mode_of_new_files = 0666 & ~mask;
}

static bool failed(char **ret_error, const char *doing, const char *path)
{
    *ret_error = cli_format("cannot %s %s: %s", doing, path, strerror(errno));
    return false;
}

/* The directory part, with its slash; "./" if there is none. */
static char *directory_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    if (slash == NULL)
        return cli_format("./");
    return cli_format("%.*s", (int)(slash - path + 1), path);
}

static void sync_directory_with(int directory, const char *name, int (*sync)(int fd))
{
    int fd = openat(directory, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return;
    (void)sync(fd);
    (void)close(fd);
}

#define TEMP_PREFIX ".catena-"
enum { TEMP_DIGITS = 16 };

/* Random enough that nothing has the name; files are still created exclusively. */
char *local_temp_name(const char *path)
{
    char *directory = directory_of(path);
    char *temp = cli_format("%s" TEMP_PREFIX "%0*" PRIx64, directory, TEMP_DIGITS, random_seed());
    free(directory);
    return temp;
}

bool local_is_temp(const char *path)
{
    for (const char *at = path; (at = strstr(at, TEMP_PREFIX)) != NULL; at++) {
        const char *digits = at + strlen(TEMP_PREFIX);
        if ((at == path || at[-1] == '/') && strspn(digits, "0123456789abcdef") == TEMP_DIGITS &&
            strcspn(digits, "/") == TEMP_DIGITS)
            return true;
    }
    return false;
}

/* A file outside a tree has no `spelling`, but must not replace that of another key either. */
static bool is_lone_alias(const struct local_place *place)
{
    return place->spelling == NULL && place->directory == AT_FDCWD &&
           spelling_is_alias(place->name);
}

/* Sets errno, like failed(). */
static bool give_name(const struct local_place *place, const char *temp, char **ret_error)
{
    int why = is_lone_alias(place) ? EEXIST
                                   : spelling_rename(place->spelling, place->directory, temp,
                                                     place->directory, place->name, place->path);
    if (why != 0)
        *ret_error = spelling_error(place->path, why);
    errno = why;
    return why == 0;
}

struct local_place local_place_given(const char *path)
{
    return (struct local_place){
        .directory = AT_FDCWD, .name = path, .path = path, .is_given = true};
}

static struct preserved with_mode(mode_t mode)
{
    return (struct preserved){
        .mode = S_IFREG | mode,
        .has_mode = true,
        .uid = PRESERVE_NO_ID,
        .gid = PRESERVE_NO_ID,
        .atime.tv_nsec = UTIME_OMIT,
        .mtime.tv_nsec = UTIME_OMIT,
    };
}

/* The temporary file is private until it is complete. */
bool local_file_open_at(struct local_file *file, const struct local_place *place, char **ret_error)
{
    struct stat status;
    char *resolved = place->is_given ? realpath(place->path, NULL) : NULL;
    *file = (struct local_file){
        .fd = -1,
        .path = cli_format("%s", resolved != NULL ? resolved : place->path),
        .directory = place->directory,
        .name = cli_format("%s", resolved != NULL ? resolved : place->name),
        .spelling = place->spelling,
        .inherited = with_mode(mode_of_new_files),
    };
    free(resolved);
    bool exists = fstatat(file->directory, file->name, &status,
                          place->is_given ? 0 : AT_SYMLINK_NOFOLLOW) == 0;
    if (exists && S_ISREG(status.st_mode) &&
        is_lone_alias(place)) { /* before a sidecar is changed */
        *ret_error = spelling_error(place->path, EEXIST);
        local_file_discard(file);
        return false;
    }
    if (exists && S_ISREG(status.st_mode)) {
        file->inherited = with_mode(status.st_mode & ALLPERMS);
        file->inherited.uid = status.st_uid;
        file->inherited.gid = status.st_gid;
    }
    if (exists && S_ISDIR(status.st_mode)) {
        errno = EISDIR;
    } else if (exists && !S_ISREG(status.st_mode) && place->is_given) {
        file->fd = open(file->path, O_WRONLY | O_CLOEXEC);
    } else {
        file->temp_name = local_temp_name(file->name);
        file->fd =
            openat(file->directory, file->temp_name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        char *directory = directory_of(file->path);
        if (file->fd >= 0)
            file->temp = cli_format("%s%s", directory, strrchr(file->temp_name, '/') + 1);
        free(directory);
    }
    if (file->fd >= 0)
        return true;
    (void)failed(ret_error, "write", place->path);
    local_file_discard(file);
    return false;
}

bool local_file_open(struct local_file *file, const char *path, char **ret_error)
{
    struct local_place place = local_place_given(path);
    return local_file_open_at(file, &place, ret_error);
}

bool local_file_open_private(struct local_file *file, const char *path, char **ret_error)
{
    if (!local_file_open(file, path, ret_error))
        return false;
    file->inherited = with_mode(0600);
    return true;
}

bool local_file_write(struct local_file *file, const void *bytes, size_t length, char **ret_error)
{
    const char *at = bytes;
    while (length > 0) {
        ssize_t written = write(file->fd, at, length);
        if (written < 0 && errno == EINTR && !interrupt_seen())
            continue;
        if (written < 0)
            return failed(ret_error, "write", file->path);
        at += written;
        length -= (size_t)written;
    }
    return true;
}

static void inherit(const struct local_file *file)
{
    struct preserved permitted = preserve_permitted(file->inherited);
    (void)preserve_apply(file->fd, NULL, &permitted);
}

int local_file_set(struct local_file *file, const struct preserved *wanted)
{
    struct preserved permitted = preserve_permitted(*wanted);
    if (file->temp == NULL)
        return 0;
    if (!wanted->has_mode || wanted->uid == PRESERVE_NO_ID || wanted->gid == PRESERVE_NO_ID) {
        file->inherited.mode &= ~(uint32_t)(S_ISUID | S_ISGID); /* the owner may change below */
        inherit(file);
    }
    file->has_attributes = true;
    return preserve_apply(file->fd, NULL, &permitted);
}

bool local_file_close(struct local_file *file, char **ret_error)
{
    bool is_good = true;
    if (file->temp != NULL && !file->has_attributes)
        inherit(file);
    if (file->temp != NULL && fsync(file->fd) != 0)
        is_good = failed(ret_error, "make durable", file->path);
    if (close(file->fd) != 0 && is_good)
        is_good = failed(ret_error, "write", file->path);
    file->fd = -1;
    return is_good;
}

bool local_file_commit(struct local_file *file, bool sync_directory, char **ret_error)
{
    bool is_good = file->fd < 0 || local_file_close(file, ret_error);
    const struct local_place place = {file->directory, file->name, file->path, false,
                                      file->spelling};
    if (is_good && file->temp != NULL)
        is_good = give_name(&place, file->temp_name, ret_error);
    if (is_good) {
        free(file->temp);
        file->temp = NULL;
        if (sync_directory) {
            char *directory = directory_of(file->name);
            sync_directory_with(file->directory, directory, fsync);
            free(directory);
        }
    }
    local_file_discard(file);
    return is_good;
}

bool local_file_finish(struct local_file *file, const void *bytes, size_t length,
                       bool sync_directory, char **ret_error)
{
    if (local_file_write(file, bytes, length, ret_error))
        return local_file_commit(file, sync_directory, ret_error);
    local_file_discard(file);
    return false;
}

void local_file_discard(struct local_file *file)
{
    if (file->fd >= 0)
        (void)close(file->fd);
    if (file->temp != NULL)
        (void)unlinkat(file->directory, file->temp_name, 0);
    free(file->temp_name);
    free(file->name);
    free(file->temp);
    free(file->path);
    *file = (struct local_file){.fd = -1};
}

bool local_special_make(const struct local_place *place, uint32_t mode, const char *target,
                        const struct preserved *wanted, int *ret_why, char **ret_error)
{
    char *temp = local_temp_name(place->name);
    bool is_made =
        (S_ISLNK(mode) ? symlinkat(target, place->directory, temp)
                       : mknodat(place->directory, temp, (mode & S_IFMT) | 0600, 0)) == 0;
    *ret_why = 0;
    if (is_made && wanted != NULL) {
        struct preserved permitted = preserve_permitted(*wanted);
        *ret_why = preserve_apply(place->directory, temp, &permitted);
    }
    bool is_good =
        is_made ? give_name(place, temp, ret_error) : failed(ret_error, "write", place->path);
    if (!is_good && is_made)
        (void)unlinkat(place->directory, temp, 0);
    if (is_good && place->directory == AT_FDCWD) { /* a tree syncs all its names at the end */
        char *directory = directory_of(place->name);
        local_directory_sync(directory);
        free(directory);
    }
    free(temp);
    return is_good;
}

bool local_is_directory(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && S_ISDIR(status.st_mode);
}

/* The directory is made under another name, so that the file is always in one place or the other.
 */
bool local_file_to_directory(const struct local_place *place, const char *name, char **ret_error)
{
    struct stat status;
    int parent = place->directory;
    if (fstatat(parent, place->name, &status, AT_SYMLINK_NOFOLLOW) != 0 || S_ISDIR(status.st_mode))
        return true;
    char *temp = local_temp_name(place->name);
    bool is_made = mkdirat(parent, temp, 0777) == 0;
    int fd = is_made ? openat(parent, temp, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) : -1;
    bool is_good = fd >= 0 && renameat(parent, place->name, fd, name) == 0;
    if (is_good && renameat(parent, temp, parent, place->name) != 0) {
        is_good = false;
        (void)renameat(fd, name, parent, place->name);
    }
    if (!is_good) {
        (void)failed(ret_error, "make directory", place->path);
        if (is_made)
            (void)unlinkat(parent, temp, AT_REMOVEDIR);
    }
    if (fd >= 0)
        (void)close(fd);
    free(temp);
    return is_good;
}

bool local_directory_make(const char *path, char **ret_error)
{
    char *part = cli_format("%s", path);
    for (char *at = part + (part[0] == '/');; at++) {
        if (*at != '/' && *at != '\0')
            continue;
        char after = *at;
        *at = '\0';
        struct stat status;
        if (mkdir(part, 0777) != 0 && (errno != EEXIST || stat(part, &status) != 0 ||
                                       (!S_ISDIR(status.st_mode) && (errno = ENOTDIR) != 0))) {
            (void)failed(ret_error, "make directory", part);
            free(part);
            return false;
        }
        *at = after;
        if (after == '\0')
            break;
    }
    free(part);
    return true;
}

void local_directory_sync(const char *path)
{
    sync_directory_with(AT_FDCWD, path, fsync);
}

void local_file_system_sync(const char *path)
{
    sync_directory_with(AT_FDCWD, path, syncfs);
}
