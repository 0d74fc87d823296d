/* Deletions that leave nothing behind in a bucket with versions, for objects that only the mount's
 * own work has made. What object lock protects stays, below a delete marker. Any thread; blocks.
 *
 * Errors as in store.h. It is no error if the key has another version by now, or none. */
#ifndef CATENA_TOOLS_MOUNT_STORE_ERASE_H
#define CATENA_TOOLS_MOUNT_STORE_ERASE_H

#include "tools/mount/store/store.h"

/* Takes back the put that made this version, which must have found no object at the key. */
int store_erase(struct store *store, struct slice key, struct catena_version version);
/* Deletes this version, and removes all earlier ones of the key. */
int store_erase_history(struct store *store, struct slice key, struct catena_version version);

#endif
