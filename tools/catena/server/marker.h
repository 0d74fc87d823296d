/* The marker of a data directory: a file outside the disks that names the mount that held it. With
 * it, a single host can tell its first start from one without any disk mounted (R219, D256). */
#ifndef CATENA_TOOLS_CATENA_SERVER_MARKER_H
#define CATENA_TOOLS_CATENA_SERVER_MARKER_H

#include "base/text.h"

/* Both take a resolved path. Without a place for markers, this does nothing. */
void marker_store(const char *directory);
/* If the mount is gone, says so in `error`, or adds the marker to what an earlier call has said. */
void marker_check(const char *directory, struct text *error);

#endif
