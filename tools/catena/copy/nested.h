/* Objects whose key is a directory to others: `dir` beside `dir/file`. Pure.
 *
 * A file system has one name for both, so the object's file is called NESTED_FILE and lies in the
 * directory. A copy that goes up gives it its key back.
 *
 * Whether `dir` is a directory too is known late: between it and `dir/file` a listing may have any
 * number of keys. But all of these begin with `dir`. So the objects that may still turn out to be
 * directories are those whose keys the present one begins with: at most one for each of its bytes.
 */
#ifndef CATENA_TOOLS_CATENA_NESTED_H
#define CATENA_TOOLS_CATENA_NESTED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tools/catena/common/name.h"

#define NESTED_FILE ".catena-object"

struct nested {
    char path[NAME_KEY_BYTES_MAX]; /* the last one */
    size_t length;
    uint16_t open[NAME_KEY_BYTES_MAX]; /* lengths of the paths that it begins with */
    size_t open_count;
};

/* Paths come in byte order, each once; begin with zeros. Returns the length of the earlier path
 * that this one makes a directory, 0: none. */
size_t nested_next(struct nested *nested, const char *path, size_t length);
/* Whether the last part of a path is NESTED_FILE. */
bool nested_is_file(const char *path);
/* The key for a local path below the directory of keys `prefix`. Free it. */
char *nested_key(const char *prefix, const char *path);

#endif
