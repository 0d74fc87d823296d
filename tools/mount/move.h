/* Renames, in a store that has none: the two keys are on different chains. Any thread; blocks.
 *
 *   1. The journal is put, if there is none for the old name. Of two hosts that rename one file,
 *      one gets here first; the other finishes that rename and finds the name gone.
 *   2. The object is copied to the new key, if that is still as the journal says. The new name
 *      changes in one step. The copy names the version that it was made from (its origin).
 *   3. For a directory that was its marker. Each key below it is copied and deleted now.
 *   4. The old object is deleted, if it is still the version that was copied.
 *   5. The journal is deleted.
 *
 * Steps 2 to 5 may be repeated by anybody, also beside a host that only seemed dead: each has a
 * condition, and nothing is deleted whose copy is not known to be made. What another writer has put
 * under either name meanwhile stays. */
#ifndef CATENA_TOOLS_MOUNT_MOVE_H
#define CATENA_TOOLS_MOUNT_MOVE_H

#include "tools/mount/store.h"

/* Paths as in path.h. Errors as in store.h and rename(2); EACCES for encrypted objects. After EIO,
 * and after any error amid a directory, the journal may be left for move_recover(). */
int move_file(struct store *store, const struct path *from, const struct path *to,
              bool may_replace);
/* The directory has a marker. */
int move_directory(struct store *store, const struct path *from, const struct path *to,
                   bool may_replace);
/* Finishes the renames below `top` that began at least so long ago. */
int move_recover(struct store *store, const struct path *top, uint64_t age_ms);

#endif
