#include "tools/mount/files/fence.h"

#include "base/contract.h"
#include "base/daemon/log.h"

bool fence_is_lost(const struct inode *inode)
{
    struct file_lock *lock = inode->lock;
    if (lock == NULL || lock->lease == NULL)
        return false;
    if (!lock->is_lost && !catena_lock_is_held(lock->lease)) {
        const struct catena_fence *fence = catena_lock_fence(lock->lease);
        char quoted[512];
        lock->is_lost = true;
        log_error(
            "lock_lost",
            "file=%s advice=\"its directory takes no changes until the program unlocks or ends\"",
            log_quote(slice_of(fence->key, fence->key_length), quoted, sizeof quoted));
    }
    return lock->is_lost;
}

int fence_check(struct fs *fs, const struct inode *directory)
{
    LIST_FOREACH (node, &fs->locks) {
        const struct file_lock *lock = CONTAINER_OF(node, struct file_lock, node);
        if (lock->inode->parent == directory && !lock->is_shared && fence_is_lost(lock->inode))
            return EIO;
    }
    return 0;
}

const struct catena_fence *fence_of(const struct inode *inode, struct slice key)
{
    const struct file_lock *lock = inode->lock;
    if (lock == NULL || lock->lease == NULL || lock->is_shared)
        return NULL;
    const struct catena_fence *fence = catena_lock_fence(lock->lease);
    return slice_equal(slice_of(fence->key, fence->key_length), key) ? fence
                                                                     : NULL; /* or renamed */
}
