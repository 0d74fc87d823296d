#include "client/io/buckets/fold.h"

#include <string.h>

struct fold fold_new(const char *delimiter, struct slice prefix, struct slice *ret_for_servers)
{
    struct slice all = delimiter == NULL ? slice_of(NULL, 0) : slice_of_text(delimiter);
    bool is_long = all.length > FOLD_SERVER_BYTES;
    *ret_for_servers = is_long ? slice_of(NULL, 0) : all;
    return (struct fold){.delimiter = is_long ? all : slice_of(NULL, 0), .prefix = prefix};
}

size_t fold_group(const struct fold *fold, struct slice key)
{
    struct slice delimiter = fold->delimiter;
    if (delimiter.length == 0 || key.length < fold->prefix.length ||
        !slice_equal(slice_of(key.data, fold->prefix.length), fold->prefix))
        return 0;
    for (size_t at = fold->prefix.length; at + delimiter.length <= key.length; at++) {
        if (memcmp(key.data + at, delimiter.data, delimiter.length) == 0)
            return at + delimiter.length;
    }
    return 0;
}

struct slice fold_behind(struct fold *fold, struct slice after)
{
    size_t group = fold_group(fold, after);
    if (group == 0 || group >= sizeof fold->behind)
        return after; /* a group as long as a key may be has one key */
    memmove(fold->behind, after.data, group);
    fold->behind[group] = 0xff; /* which UTF-8 does not have: behind all keys of the group */
    return slice_of(fold->behind, group + 1);
}
