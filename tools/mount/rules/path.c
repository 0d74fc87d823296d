#include "tools/mount/rules/path.h"

#include <errno.h>

#include "base/text.h"

bool path_append(struct path *path, struct slice more)
{
    if (more.length > sizeof path->bytes - path->length)
        return false;
    if (more.length > 0)
        memcpy(path->bytes + path->length, more.data, more.length);
    path->length += more.length;
    return true;
}

static bool append_slash(struct path *path)
{
    return path->length == 0 || path_append(path, slice_of_text("/"));
}

int path_descend(struct path *path, struct slice name)
{
    if (name.length > PATH_NAME_BYTES_MAX)
        return ENAMETOOLONG;
    if (name.length == 0 || slice_equal(name, slice_of_text(".")) ||
        slice_equal(name, slice_of_text("..")) || memchr(name.data, '/', name.length) != NULL ||
        memchr(name.data, '\0', name.length) != NULL)
        return EINVAL;
    if (!utf8_is_valid(name))
        return EILSEQ;
    if (path->length == 0 && slice_equal(name, slice_of_text(PATH_OWN)))
        return EPERM;
    return append_slash(path) && path_append(path, name) ? 0 : ENAMETOOLONG;
}

bool path_prefix(const struct path *directory, struct path *ret_prefix)
{
    *ret_prefix = *directory;
    return append_slash(ret_prefix);
}

bool path_marker(const struct path *directory, struct path *ret_key)
{
    return path_prefix(directory, ret_key) &&
           (directory->length > 0 || path_append(ret_key, slice_of_text(PATH_OWN "/top")));
}

bool path_is_within(const struct path *path, const struct path *directory)
{
    return directory->length == 0 ||
           (slice_starts_with(path_slice(path), path_slice(directory)) &&
            (path->length == directory->length || path->bytes[directory->length] == '/'));
}

struct slice path_next_name(struct slice *rest)
{
    const uint8_t *slash = memchr(rest->data, '/', rest->length);
    struct slice name =
        slice_of(rest->data, slash == NULL ? rest->length : (size_t)(slash - rest->data));
    size_t taken = name.length + (slash != NULL);
    *rest = slice_of(rest->data + taken, rest->length - taken);
    return name;
}
