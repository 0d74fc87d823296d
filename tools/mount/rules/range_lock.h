/* The locks that processes of this host have on one file, by the rules of fcntl(2). Pure.
 *
 * Those of flock(2) are ranges over everything, and do not meet the others, as on a local disk. */
#ifndef CATENA_TOOLS_MOUNT_RANGE_LOCK_H
#define CATENA_TOOLS_MOUNT_RANGE_LOCK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum range_kind { RANGE_UNLOCKED, RANGE_SHARED, RANGE_EXCLUSIVE };

struct range_lock {
    uint64_t owner;
    uint64_t handle; /* that it was taken through */
    int32_t pid;
    bool is_flock;
    enum range_kind kind;
    uint64_t first; /* bytes, both inclusive; at most INT64_MAX */
    uint64_t last;
};

/* Begin with zeros. Holds no memory while it is empty. */
struct range_locks {
    struct range_lock *items;
    size_t count;
};

/* A lock of another owner that is in the way, or NULL. */
const struct range_lock *range_locks_conflict(const struct range_locks *locks,
                                              const struct range_lock *wanted);
/* Replaces what the owner has in that range. Nothing may be in the way. */
void range_locks_set(struct range_locks *locks, const struct range_lock *wanted);
/* The last descriptor of an open file is closed: the end of its flock and F_OFD_SETLK locks. */
void range_locks_close(struct range_locks *locks, uint64_t handle);

#endif
