/* What the kernel and the system's configuration say about the file system under a path. Nothing
 * here writes. */
#ifndef CATENA_TOOLS_CATENA_SERVER_MOUNTS_H
#define CATENA_TOOLS_CATENA_SERVER_MOUNTS_H

#include <limits.h>

#include "tools/catena/common/words.h"

struct mount {
    char point[PATH_MAX];
    /* It shows a whole file system or subvolume, and not just a directory of one. A container's
     * volume changes in this way if its disk is not mounted on the host. */
    bool is_whole;
    char device[24]; /* MAJOR:MINOR; all subvolumes of a btrfs have the same */
    char type[32];
    char source[PATH_MAX];
};

/* Absolute, and without symbolic links as far as the path exists. Free the result. */
char *path_resolve(const char *path);
/* For resolved paths. A path is within itself. */
bool path_is_within(const char *inner, const char *outer);

/* The mount that holds the resolved path, or would if the path existed. A directory that is bound
 * onto itself, as by systemd's ReadWritePaths=, does not count. False: the kernel does not tell. */
bool mount_find(const char *path, struct mount *ret_mount);
/* For a path that was on the mount at `point` ("": unknown), and is now on `current`. */
bool mount_is_gone(const char *point, bool was_whole, const struct mount *current);
/* True if fstab or a systemd mount unit names a mount point that would hold the path instead of
 * `current`. */
bool mount_is_pending(const char *path, const struct mount *current, char ret_point[PATH_MAX]);

#endif
