#include "base/system/directory_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/text.h"

enum { OPEN_FLAGS = O_PATH | O_DIRECTORY | O_CLOEXEC };

struct directory_watch {
    int above_fd; /* -1: nothing can be watched */
    char name[NAME_MAX + 1];
    const char *const *folders;
    size_t count;
    int fds[]; /* -1: not found yet */
};

struct directory_watch *directory_watch_new(const char *directory, const char *const *folders,
                                            size_t count)
{
    char path[PATH_MAX];
    struct directory_watch *watch = mem_calloc(1, sizeof *watch + count * sizeof watch->fds[0]);
    watch->above_fd = -1;
    watch->folders = folders;
    watch->count = count;
    for (size_t i = 0; i < count; i++)
        watch->fds[i] = -1;
    char *slash = realpath(directory, path) == NULL ? NULL : strrchr(path, '/');
    if (slash != NULL) {
        text_format(watch->name, sizeof watch->name, "%s", slash[1] == '\0' ? "." : slash + 1);
        slash[1] = '\0';
        watch->above_fd = open(path, OPEN_FLAGS);
    }
    (void)directory_watch_look(watch);
    return watch;
}

void directory_watch_free(struct directory_watch *watch)
{
    if (watch == NULL)
        return;
    for (size_t i = 0; i < watch->count; i++)
        if (watch->fds[i] >= 0)
            (void)close(watch->fds[i]);
    if (watch->above_fd >= 0)
        (void)close(watch->above_fd);
    mem_free(watch);
}

static bool is_lost(int above_fd, const char *path, int fd)
{
    struct stat named;
    struct stat held;
    if (fstatat(above_fd, path, &named, 0) != 0)
        return errno == ENOENT || errno == ENOTDIR;
    return fstat(fd, &held) == 0 && (named.st_dev != held.st_dev || named.st_ino != held.st_ino);
}

const char *directory_watch_look(struct directory_watch *watch)
{
    char path[PATH_MAX];
    for (size_t i = 0; i < watch->count && watch->above_fd >= 0; i++) {
        text_format(path, sizeof path, "%s/%s", watch->name, watch->folders[i]);
        if (watch->fds[i] < 0)
            watch->fds[i] = openat(watch->above_fd, path, OPEN_FLAGS);
        else if (is_lost(watch->above_fd, path, watch->fds[i]))
            return watch->folders[i];
    }
    return NULL;
}
