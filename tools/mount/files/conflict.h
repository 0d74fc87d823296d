/* A file has unsaved changes here, and its object has changed in the cluster meanwhile: which
 * attributes of each side last. With the mutex and a claim on the inode; nothing waits. */
#ifndef CATENA_TOOLS_MOUNT_CONFLICT_H
#define CATENA_TOOLS_MOUNT_CONFLICT_H

#include "tools/mount/state/fs.h"

/* ESTALE if `theirs` is encrypted, or another file of another user: the writer never had the right
 * to open that. */
int conflict_check(const struct fs *fs, const struct inode *inode, struct slice key,
                   const struct object *theirs);
/* Makes `theirs` the object that the changes are based on. The file takes its identity, or those
 * who have it open elsewhere would find it replaced. The caller deals with the bytes. */
void conflict_build_on(struct fs *fs, struct inode *inode, struct slice key, struct object *theirs);

#endif
