/* Renames of files and directories. Any thread; blocks.
 *
 * A file is renamed by one transaction, which puts the new key, deletes the old one, and checks
 * that no older mount has a journal for the old name (D116).
 *
 * Directories need a journal, and so do files below feature level 9. A committed rename (move.c):
 *
 *   1. The journal is put, if there is none for the old name. Of two hosts that rename one file,
 *      one gets here first; the other finishes that rename and finds the name gone.
 *   2. The object is copied to the new key, if that is still as the journal says. The new name
 *      changes in one step. The copy names the version that it was made from (its origin).
 *   3. For a directory that was its marker. Each key below it is copied, unless it has been
 *      already, and deleted (move_forward.c).
 *   4. The old object is deleted, if it is still the version that was copied.
 *   5. The journal is deleted.
 *
 * Steps 2 to 5 may be repeated by anybody, also beside a host that only seemed dead: each has a
 * condition, and nothing is deleted whose copy is not known to be made. What another writer has put
 * under either name meanwhile stays.
 *
 * Any copy can be refused, by a quota, a full disk or corruption. So a directory is copied before
 * its rename is committed (move_prepare.c), and until then a failure is rolled back by deleting the
 * copies, which needs no space. Only the host that began a rename commits it, by replacing its
 * journal. Any other host that finds it uncommitted replaces the journal first and rolls it back,
 * so exactly one of the two happens. A lock on the journal's key keeps them from doing that to a
 * host that is alive; safety does not depend on the lock. */
#ifndef CATENA_TOOLS_MOUNT_MOVE_H
#define CATENA_TOOLS_MOUNT_MOVE_H

#include "tools/mount/store/store.h"

/* Paths as in path.h. Errors as in store.h and rename(2); EACCES for encrypted objects. After EIO
 * the rename may still be finished by move_recover(); after any other error it never happens. */
int move_file(struct store *store, const struct path *from, const struct path *to,
              bool may_replace);
/* The directory has a marker. EBUSY: another host is still renaming it after the time-out. */
int move_directory(struct store *store, const struct path *from, const struct path *to,
                   bool may_replace);
/* Finishes or rolls back the renames below `top` whose journals are at least that old. It also
 * looks at the cluster's feature level, so call it before the first rename. */
int move_recover(struct store *store, const struct path *top, uint64_t age_ms);

#endif
