/* Where a cluster's masters were last heard of, in a small text file of a program that follows
 * them.
 *
 * Masters may move one by one while the program runs; when it starts again, none may be left at the
 * addresses of its options. The file is a hint: it names its cluster, and whoever reads it takes no
 * master of another one. It may be deleted at any time. */
#ifndef CATENA_BASE_DAEMON_KNOWN_MASTERS_H
#define CATENA_BASE_DAEMON_KNOWN_MASTERS_H

#include <stdbool.h>

#include "base/bounds.h"
#include "base/err.h"
#include "base/slice.h"
#include "base/uuid.h"

enum { KNOWN_MASTERS_BYTES = BOUND_MASTERS * (BOUND_ADDRESS_BYTES + 1) };

struct known_masters {
    struct uuid cluster;
    char list[KNOWN_MASTERS_BYTES]; /* "host:port,host:port" */
};

/* False: there is no room, or the address has a comma or a control character. */
bool known_masters_add(struct known_masters *known, struct slice address);
/* The next address of the list; *cursor begins at 0. False: there is none. */
bool known_masters_next(const struct known_masters *known, size_t *cursor,
                        struct slice *ret_address);
bool known_masters_equal(const struct known_masters *a, const struct known_masters *b);

/* ERR_NOT_FOUND; ERR_CORRUPT: it is something else; ERR_IO. */
enum err known_masters_read(const char *path, struct known_masters *ret_known);
/* As small_file_store. */
enum err known_masters_write(const char *path, const struct known_masters *known);

#endif
