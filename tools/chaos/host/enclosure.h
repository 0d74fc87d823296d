/* Runs a function in namespaces of its own: processes, mounts, network.
 *
 * The function's process is the first of its kind: when it ends, for whatever reason, the kernel
 * ends all processes that came of it, and their mounts and networks go with them. The function's
 * process in turn ends with the caller's. Without privileges a user namespace makes it possible,
 * where the system allows that. */
#ifndef CATENA_TOOLS_CHAOS_ENCLOSURE_H
#define CATENA_TOOLS_CHAOS_ENCLOSURE_H

#include <stdbool.h>

#include "base/text.h"

/* False: namespaces are not to be had here, and nothing was run; *why says the reason. Otherwise
 * *ret_status is the function's exit status, 128 + N after signal N. SIGTERM and SIGINT to the
 * caller are passed on. */
bool enclosure_run(int (*inside)(void *context), void *context, int *ret_status, struct text *why);

#endif
