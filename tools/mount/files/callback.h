/* The cluster calls back when objects change (catena_watch.h). While it does, open files and
 * directories are believed for longer, and follow other hosts at once. Late or missing calls never
 * show at an open or a lock: those ask. */
#ifndef CATENA_TOOLS_MOUNT_CALLBACK_H
#define CATENA_TOOLS_MOUNT_CALLBACK_H

#include "tools/mount/state/fs.h"

/* Returns when the watch fails, with the error. Without the mutex. */
enum catena_status callback_follow(struct fs *fs);

#endif
