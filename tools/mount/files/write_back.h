/* Changed files become objects, each in one put or append.
 *
 * The put has the condition that the object is the one that was changed. If another host was
 * faster, what was appended here goes behind that host's bytes; any other change replaces them.
 * Of a file that was only appended to, only the new bytes are sent (store_prefers_append()). */
#ifndef CATENA_TOOLS_MOUNT_WRITE_BACK_H
#define CATENA_TOOLS_MOUNT_WRITE_BACK_H

#include "tools/mount/state/fs.h"

/* All but write_back_each() need the mutex and a claim on the inode, and may wait. */

/* 0: there are no changes any more, all is on every replica. After an error they stay.
 * Also ends the file's placeholder (placeholder.h). */
int write_back(struct fs *fs, struct inode *inode);
/* For an empty file whose next write-back is certain to come: stores it as a placeholder. */
int write_back_as_placeholder(struct fs *fs, struct inode *inode);
/* Before the bytes up to offset `end` are read. Unsaved appends move if another host appends first,
 * and a reader that has passed them would then get some bytes twice and others never. So they are
 * written back, unless that would make a version. After a failure they stay, and nobody is told. */
void write_back_before_read(struct fs *fs, struct inode *inode, uint64_t end);
/* The file is again what the cluster has. Unless that has refused the bytes, a copy of them is left
 * in the cache directory. The log says so. */
void write_back_give_up(struct fs *fs, struct inode *inode, int error);
/* Nobody is left to try again. A file whose close or fsync has failed is not tried again here: its
 * program was told, and a late put could replace what was written since. */
int write_back_finally(struct fs *fs, struct inode *inode);
/* Before an unlock: changes that stayed would be written later, over those of the next holder. */
int write_back_or_give_up(struct fs *fs, struct inode *inode);

/* One of those for each file in the directory (NULL: anywhere) that was changed since then. Returns
 * the first error. With the mutex and without a claim. */
int write_back_each(struct fs *fs, const struct inode *directory, uint64_t since_us,
                    int (*how)(struct fs *, struct inode *));

#endif
