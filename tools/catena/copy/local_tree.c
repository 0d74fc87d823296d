#include "tools/catena/copy/local_tree.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/catena/common/name.h"

int local_tree_top(const char *path)
{
    return open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
}

static int open_child(int parent, const char *name, mode_t mode)
{
    const int flags = O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
    struct stat status;
    int fd = openat(parent, name, flags);
    if (fd < 0 && errno == ENOENT && mode != 0 &&
        (mkdirat(parent, name, mode) == 0 || errno == EEXIST))
        fd = openat(parent, name, flags);
    if (fd < 0 && errno == ENOTDIR) {
        bool is_link =
            fstatat(parent, name, &status, AT_SYMLINK_NOFOLLOW) == 0 && S_ISLNK(status.st_mode);
        errno = is_link ? ELOOP : ENOTDIR;
    }
    return fd;
}

int local_tree_open(int top, const char *path, size_t length, mode_t mode)
{
    int fd = fcntl(top, F_DUPFD_CLOEXEC, 0);
    int why = errno;
    char *text = cli_format("%.*s", (int)length, path);
    for (char *rest = text; fd >= 0 && rest != NULL && rest[0] != '\0';) {
        const char *name = strsep(&rest, "/");
        bool is_last = rest == NULL || rest[0] == '\0';
        int child = open_child(fd, name, is_last || mode == 0 ? mode : 0777);
        why = errno;
        (void)close(fd);
        fd = child;
    }
    free(text);
    errno = why;
    return fd;
}

int local_tree_parent(int top, const char *path, const char **ret_name)
{
    *ret_name = name_last_part(path);
    return local_tree_open(top, path, (size_t)(*ret_name - path), 0);
}

bool local_tree_make_writable(int directory)
{
    struct stat status;
    uid_t self = geteuid();
    if (self == 0)
        return true;
    return fstat(directory, &status) == 0 && status.st_uid == self &&
           ((status.st_mode & S_IRWXU) == S_IRWXU ||
            fchmodat(directory, ".", (status.st_mode & ALLPERMS) | S_IRWXU, 0) == 0);
}

static local_findings walk_directory(const struct local_visitor *visitor,
                                     const struct local_entry *directory);

static local_findings walk_entry(const struct local_visitor *visitor, int parent,
                                 const char *parent_path, const struct dirent *found)
{
    const char *name = found->d_name;
    struct local_entry entry = {.parent = parent, .name = name, .status.st_mode = S_IFREG};
    bool is_known = visitor->needs_only_types && found->d_type == DT_REG;
    int why =
        is_known || fstatat(parent, name, &entry.status, AT_SYMLINK_NOFOLLOW) == 0 ? 0 : errno;
    bool is_directory = why == 0 && S_ISDIR(entry.status.st_mode);
    char *path = cli_format("%s%s%s", parent_path, name, is_directory ? "/" : "");
    local_findings findings;
    entry.path = path;
    if (is_directory && strlen(path) >= PATH_MAX) /* this bounds the recursion */
        why = ENAMETOOLONG;
    if (why != 0)
        findings = visitor->fail(visitor->context, path, why);
    else if (is_directory)
        findings = walk_directory(visitor, &entry);
    else
        findings = visitor->visit(visitor->context, &entry);
    free(path);
    return findings;
}

static local_findings walk_directory(const struct local_visitor *visitor,
                                     const struct local_entry *directory)
{
    local_findings below = 0;
    if (!visitor->enter(visitor->context, directory))
        return 0;
    int fd =
        openat(directory->parent, directory->name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *stream = fd < 0 ? NULL : fdopendir(fd);
    if (stream == NULL) {
        below = visitor->fail(visitor->context, directory->path, errno);
        if (fd >= 0)
            (void)close(fd);
        return below;
    }
    while (visitor->goes_on(visitor->context)) {
        errno = 0;
        const struct dirent *entry = readdir(stream);
        if (entry == NULL && errno != 0)
            below |= visitor->fail(visitor->context, directory->path, errno);
        if (entry == NULL)
            break;
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            below |= walk_entry(visitor, fd, directory->path, entry);
    }
    (void)closedir(stream);
    if (visitor->leave == NULL || !visitor->goes_on(visitor->context))
        return below;
    return visitor->leave(visitor->context, directory, below);
}

void local_tree_walk(int top, const struct local_visitor *visitor)
{
    struct local_entry entry = {.parent = top, .name = ".", .path = ""};
    if (fstat(top, &entry.status) != 0)
        (void)visitor->fail(visitor->context, "", errno);
    else
        (void)walk_directory(visitor, &entry);
}
