/* flock(2) and fcntl(2) across hosts.
 *
 * While any process of this host has any lock on a file, the mount holds the cluster's lock of its
 * key: the lease. Among themselves the processes go by range_lock.h. The file is looked at again
 * when the lease is taken, and written back before anything is unlocked.
 *
 * A shared lease cannot become exclusive without a gap, and fcntl allows none. So it is taken only
 * where no such step follows: for flock, and through descriptors that cannot write. */
#ifndef CATENA_TOOLS_MOUNT_FILE_LOCK_H
#define CATENA_TOOLS_MOUNT_FILE_LOCK_H

#include "tools/mount/rules/range_lock.h"
#include "tools/mount/state/request.h"

/* Each takes a thread. Beyond them, and beyond so many ranges of one file, the answer is ENOLCK. */
enum { FILE_LOCK_WAITERS_MAX = 512, FILE_LOCK_RANGES_MAX = 4096 };

/* Locks or unlocks. The request has no claim. Errors as in fcntl(2). */
int file_lock_set(struct request *request, struct inode *inode, const struct range_lock *wanted,
                  bool can_write, bool may_wait);
/* *lock becomes what is in its way, or RANGE_UNLOCKED. Another host's is over everything, pid 0. */
int file_lock_test(struct request *request, struct inode *inode, struct range_lock *lock);
/* Ends the locks of an open file. The inode is claimed. */
void file_lock_close(struct request *request, struct inode *inode, uint64_t handle);
/* Waits until no lock is dropping the kernel's pages; requests must still be served meanwhile. From
 * then on, a lock that would have to drop pages fails with ENOTCONN. With the mutex. */
void file_lock_stop_dropping_pages(struct fs *fs);
/* When no request is left. Without the mutex. */
void file_lock_release_all(struct fs *fs);

#endif
