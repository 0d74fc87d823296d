/* The names of the access keys, or of the buckets, that have changed most recently (R129).
 *
 * Every master builds it from the commands that it applies, so it survives a change of leader. It
 * is not in snapshots, and no command depends on it. */
#ifndef CATENA_CONFIG_MASTER_CORE_CHANGE_LOG_H
#define CATENA_CONFIG_MASTER_CORE_CHANGE_LOG_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

enum { CM_CHANGES_KEPT = 4096 }; /* at least; at twice as many the older half is forgotten */

/* Identifies a change. The stamp distinguishes it from one at the same index of another history,
 * which masters have after their disks were rolled back. It is never 0. */
struct cm_change_position {
    uint64_t index;
    uint64_t stamp;
};

struct cm_logged_change {
    struct cm_change_position position;
    char *name; /* NULL: a later change has the same name */
    uint64_t name_hash;
};

struct cm_change_log {
    struct cm_change_position floor; /* every change after this one is in `items` */
    struct cm_logged_change *items;  /* by strictly ascending index */
    uint32_t count;
    uint32_t capacity;
};

/* Forgets everything: the log begins after `index`. Also initializes a log that is all zero, and
 * frees its memory. */
void cm_change_log_reset(struct cm_change_log *log, uint64_t index);
void cm_change_log_add(struct cm_change_log *log, struct slice name, uint64_t index);
/* The position that precedes items[next]; with next == count, that of the newest change. */
struct cm_change_position cm_change_log_position(const struct cm_change_log *log, uint32_t next);
/* The first item after `position`. False: the log does not have that position. */
bool cm_change_log_find(const struct cm_change_log *log, struct cm_change_position position,
                        uint32_t *ret_next);

#endif
