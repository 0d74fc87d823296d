/* Ends the session at SIGINT, SIGTERM or SIGHUP, but not while a lock drops the kernel's pages.
 *
 * libfuse's own handlers stop the reading of requests at once. A thread that drops pages would then
 * wait forever for a page whose read nobody answers. */
#ifndef CATENA_TOOLS_MOUNT_SHUTDOWN_H
#define CATENA_TOOLS_MOUNT_SHUTDOWN_H

#include "tools/mount/state/fs.h"

/* Once, on the thread that will run libfuse's loop. A signal that is ignored stays ignored. */
void shutdown_catch_signals(void);
/* A thread of its own, for a struct fs: waits for a signal, and then makes that loop return. */
void *shutdown_at_signal(void *context);
/* To be called when the loop has returned, for whatever reason. With the mutex. */
void shutdown_note_loop_ended(void);

#endif
