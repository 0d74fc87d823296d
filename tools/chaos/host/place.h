/* The directory of a run: the hosts' disks, the history and the report.
 *
 * A run holds a lock in it. What a killed run left below TMPDIR is recognised by the lock that
 * nobody holds, and removed by the next run. */
#ifndef CATENA_TOOLS_CHAOS_PLACE_H
#define CATENA_TOOLS_CHAOS_PLACE_H

#include <stdbool.h>

#include "base/text.h"
#include "tools/chaos/host/host.h"

struct place {
    char dir[HOST_PATH_BYTES - 64];
    int lock;
};

/* dir "": a new one. A directory that was given has to be empty or missing. */
bool place_open(struct place *place, const char *dir, struct text *why);
void place_path(const struct place *place, const char *name, char *path, size_t size);
bool place_write(const struct place *place, const char *name, const struct text *content);
/* The disks go if nobody needs to look at them. */
void place_close(struct place *place, bool is_good);

#endif
