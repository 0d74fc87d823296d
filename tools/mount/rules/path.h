/* Names of files and keys of objects. Pure.
 *
 * The path of a file is the key of its object. That of a directory has no slash at its end; with
 * one it is the key of the directory's marker, and the prefix of what is in it. The top of the
 * bucket has the empty path. */
#ifndef CATENA_TOOLS_MOUNT_PATH_H
#define CATENA_TOOLS_MOUNT_PATH_H

#include "base/bounds.h"
#include "base/slice.h"
#include "tools/shared/mount_keys.h"

/* What mounts keep for themselves, at the top of a bucket. It is no file to anybody. */
#define PATH_OWN MOUNT_KEYS_DIRECTORY

enum { PATH_NAME_BYTES_MAX = 255 };

struct path {
    size_t length;
    char bytes[BOUND_KEY_BYTES]; /* no NUL at the end; keys may have some inside */
};

static inline struct slice path_slice(const struct path *path)
{
    return slice_of(path->bytes, path->length);
}

/* False: it would be longer than a key, and stays as it is. */
bool path_append(struct path *path, struct slice more);
/* From a directory to one of its names. 0, or why a file cannot be called so: ENAMETOOLONG, EILSEQ
 * (not UTF-8), EINVAL (empty, dots, a slash, a NUL), EPERM (PATH_OWN). */
int path_descend(struct path *path, struct slice name);
/* What the keys in a directory begin with. False: there is no room for the slash. */
bool path_prefix(const struct path *directory, struct path *ret_prefix);
/* The key of the object with a directory's attributes. False: as above. */
bool path_marker(const struct path *directory, struct path *ret_key);
/* Is it that directory, or anywhere below it? */
bool path_is_within(const struct path *path, const struct path *directory);
/* Takes the first name off `rest`, with the slash behind it. */
struct slice path_next_name(struct slice *rest);

#endif
