/* A real mount of the clients' bucket, which only the thread that starts it can see.
 *
 * That thread gets a mount namespace of its own, and catena-mount is its child. So however the
 * client ends, neither the process nor the mount is left. */
#ifndef CATENA_TOOLS_CHAOS_OWN_MOUNT_H
#define CATENA_TOOLS_CHAOS_OWN_MOUNT_H

#include <limits.h>
#include <sys/types.h>

#include "tools/chaos/workload/load.h"

/* Begin with zeros. All calls come from one thread. */
struct own_mount {
    char base[PATH_MAX];      /* beside the history; it holds the cache and the mount point */
    char directory[PATH_MAX]; /* the mount point */
    pid_t pid;                /* 0: catena-mount does not run */
    bool is_mounted;
};

/* NULL if this process could mount; otherwise why not. Changes nothing. */
const char *own_mount_obstacle(void);
/* Starts catena-mount if it does not run, and does not wait. True: the bucket is mounted. A start
 * that fails, as it may during a fault, is repeated. *why tells of an end that no fault explains.
 */
bool own_mount_poll(struct own_mount *mount, const struct load_options *options, struct text *why);
/* Unmounts, and waits for the process. */
void own_mount_end(struct own_mount *own);

#endif
