/* Groups of a listing whose delimiter is longer than servers take: they are folded here. The rows
 * of a group come one page at most, then the listing goes on behind it. */
#ifndef CATENA_CLIENT_IO_FOLD_H
#define CATENA_CLIENT_IO_FOLD_H

#include <stdbool.h>

#include "base/bounds.h"
#include "base/slice.h"

enum { FOLD_SERVER_BYTES = 16 }; /* of a delimiter, in a message */

struct fold {
    struct slice delimiter; /* empty: servers fold */
    struct slice prefix;
    uint8_t behind[BOUND_KEY_BYTES]; /* of fold_behind */
};

/* *ret_for_servers: the delimiter that they are to be given. */
struct fold fold_new(const char *delimiter, struct slice prefix, struct slice *ret_for_servers);
/* The length of the group that the key is in, or 0. */
size_t fold_group(const struct fold *fold, struct slice key);
/* What the next page begins after: `after`, or the end of its group. Valid until the next call. */
struct slice fold_behind(struct fold *fold, struct slice after);

#endif
