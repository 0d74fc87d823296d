/* What keeps a host from writing after it has lost a lock (file_lock.h). With the mutex. */
#ifndef CATENA_TOOLS_MOUNT_FENCE_H
#define CATENA_TOOLS_MOUNT_FENCE_H

#include "tools/mount/rules/range_lock.h"
#include "tools/mount/state/fs.h"

/* There while a process of this host holds a lock on the file, or a lease is taken or given up. */
struct file_lock {
    struct list_node node; /* in fs->locks */
    struct inode *inode;
    struct range_locks ranges;
    struct catena_lock *lease; /* NULL for a file that this mount has unlinked */
    uint64_t taken_us;
    bool is_shared;
    bool is_changing; /* the lease is being taken or given up; there are no ranges */
    bool is_queued;   /* and that may take as long as another host likes */
    bool is_lost;
};

/* Do processes here believe in a lock on the file that has ended? */
bool fence_is_lost(const struct inode *inode);
/* EIO while that is so for an exclusive lock on any file in the directory. A lock stands for the
 * files beside it too, such as a database's journal, which the cluster's token does not guard. */
int fence_check(struct fs *fs, const struct inode *directory);
/* What a put of the file has to show, or NULL. Valid while the inode is claimed. */
const struct catena_fence *fence_of(const struct inode *inode, struct slice key);

#endif
