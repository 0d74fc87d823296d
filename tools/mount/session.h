/* The mount as the kernel has it, and the threads that serve it. */
#ifndef CATENA_TOOLS_MOUNT_SESSION_H
#define CATENA_TOOLS_MOUNT_SESSION_H

#include "tools/mount/options.h"
#include "tools/mount/state/fs.h"

/* directory: absolute. False: libfuse has said why on standard error. */
bool session_mount(struct fs *fs, const struct mount_options *options, const char *directory);
/* Until it is unmounted or SIGINT, SIGTERM or SIGHUP comes; then writes back, unlocks and unmounts.
 * False: changes were lost. Threads may be left waiting for the cluster: end with _exit(). */
bool session_serve(struct fs *fs, const struct mount_options *options);

#endif
