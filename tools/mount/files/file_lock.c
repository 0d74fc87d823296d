#include "tools/mount/files/file_lock.h"

#include <stdlib.h>

#include "base/contract.h"
#include "base/system/clock.h"
#include "base/system/condition.h"
#include "tools/mount/files/contents.h"
#include "tools/mount/files/fence.h"
#include "tools/mount/files/write_back.h"

/* The kernel tells of the close that ends a flock only after close has returned. Who tries right
 * afterwards, without waiting, still has to get it. */
enum { FLOCK_GRACE_MS = 100 };
enum { LOOK_EVERY_US = 100000 };

static void wait_for_change(struct fs *fs)
{
    (void)condition_wait_until(&fs->lock_changed, &fs->mutex, clock_deadline_us(LOOK_EVERY_US));
}

/* A file that was unlinked or renamed keeps the lease of its old key. A new file there shares it,
 * or a program that locks both would wait for itself. */
static struct file_lock *find_lender(struct fs *fs, const struct path *key, bool is_shared)
{
    LIST_FOREACH (node, &fs->locks) {
        struct file_lock *lock = CONTAINER_OF(node, struct file_lock, node);
        if (lock->lease == NULL || (lock->is_shared && !is_shared) || fence_is_lost(lock->inode))
            continue;
        const struct catena_fence *fence = catena_lock_fence(lock->lease);
        if (slice_equal(slice_of(fence->key, fence->key_length), path_slice(key)))
            return lock;
    }
    return NULL;
}

static bool is_in_use(const struct fs *fs, const struct catena_lock *lease)
{
    LIST_FOREACH (node, &fs->locks) {
        if (CONTAINER_OF(node, struct file_lock, node)->lease == lease)
            return true;
    }
    return false;
}

/* ---- giving up ---- */

static void release_if_unused(struct fs *fs, struct inode *inode)
{
    struct file_lock *lock = inode->lock;
    if (lock->ranges.count == 0) {
        struct catena_lock *lease = lock->lease;
        lock->lease = NULL;
        if (is_in_use(fs, lease))
            lease = NULL;
        lock->is_changing = true;
        fs_leave(fs);
        (void)catena_lock_release(lease); /* if that fails, it runs out */
        fs_enter(fs);
        list_remove(&lock->node);
        mem_free(lock);
        inode->lock = NULL;
    }
    (void)pthread_cond_broadcast(&fs->lock_changed);
}

/* What was done under the lock must not arrive after the next holder has begun: the request of a
 * holder that was killed amid it, and files beside this one that are still open. */
static void hand_over(struct request *request, struct inode *inode)
{
    struct fs *fs = request->fs;
    struct file_lock *lock = inode->lock;
    if (lock->ranges.count == 0 && lock->lease != NULL && !lock->is_shared) {
        lock->is_changing = true;
        request_unclaim(request);
        while (request_is_any_abandoned(fs, request->began_us))
            wait_for_change(fs);
        (void)write_back_each(fs, inode->parent, lock->taken_us, write_back_or_give_up);
        request_claim(request, inode);
    }
    release_if_unused(fs, inode);
}

static const struct range_lock *find_own(const struct inode *inode, const struct range_lock *wanted)
{
    for (size_t i = 0; inode->lock != NULL && i < inode->lock->ranges.count; i++) {
        const struct range_lock *held = &inode->lock->ranges.items[i];
        if (held->owner == wanted->owner && held->is_flock == wanted->is_flock)
            return held;
    }
    return NULL;
}

static int unlock(struct request *request, struct inode *inode, struct range_lock range)
{
    int error = 0;
    range.kind = RANGE_UNLOCKED;
    if (find_own(inode, &range) == NULL)
        return 0;
    request_claim(request, inode);
    if (find_own(inode, &range) != NULL) {
        error = write_back_or_give_up(request->fs, inode);
        range_locks_set(&inode->lock->ranges, &range);
        hand_over(request, inode);
    }
    request_unclaim(request);
    return error;
}

static bool is_locked_through(const struct inode *inode, uint64_t handle)
{
    for (size_t i = 0; inode->lock != NULL && i < inode->lock->ranges.count; i++)
        if (inode->lock->ranges.items[i].handle == handle)
            return true;
    return false;
}

void file_lock_close(struct request *request, struct inode *inode, uint64_t handle)
{
    if (!is_locked_through(inode, handle))
        return;
    (void)write_back_finally(request->fs, inode);
    range_locks_close(&inode->lock->ranges, handle);
    hand_over(request, inode);
}

void file_lock_release_all(struct fs *fs)
{
    fs_enter(fs);
    while (!list_is_empty(&fs->locks)) {
        struct file_lock *lock = CONTAINER_OF(list_first(&fs->locks), struct file_lock, node);
        range_locks_close(&lock->ranges, lock->ranges.items[0].handle);
        release_if_unused(fs, lock->inode);
    }
    fs_leave(fs);
}

/* ---- taking ---- */

static bool is_interrupted(const struct request *request)
{
    return request->kernel == NULL || fuse_req_interrupted(request->kernel) ||
           fuse_session_exited(request->fs->session);
}

static bool is_cancelled(void *context)
{
    struct request *request = context;
    fs_enter(request->fs);
    bool result = is_interrupted(request);
    fs_leave(request->fs);
    return result;
}

static int acquire(struct request *request, struct file_lock *lock, uint32_t wait_ms)
{
    struct fs *fs = request->fs;
    struct path key;
    struct catena_lock *lease = NULL;
    struct catena_lock_options options = CATENA_LOCK_OPTIONS_INIT;
    options.ttl_ms = fs->lock_ttl_ms;
    options.wait_ms = wait_ms;
    options.is_shared = lock->is_shared;
    options.is_cancelled = wait_ms == CATENA_WAIT_FOREVER ? is_cancelled : NULL;
    options.context = request;
    /* Also of a file that another host has removed: that one may still hold it. */
    (void)fs_key(fs, lock->inode, &key);
    const struct file_lock *lender = find_lender(fs, &key, lock->is_shared);
    if (lender != NULL) {
        lock->lease = lender->lease;
        lock->is_shared = lender->is_shared;
        return 0;
    }
    lock->is_queued = wait_ms == CATENA_WAIT_FOREVER;
    fs_leave(fs);
    int error =
        store_errno(&fs->store, catena_lock_acquire(fs->store.client, fs->store.bucket, key.bytes,
                                                    key.length, &options, &lease));
    fs_enter(fs);
    lock->is_queued = false;
    lock->lease = lease;
    /* To fcntl's callers EACCES means that somebody has it. */
    return error == ENOTSUP || error == EACCES ? ENOLCK : error;
}

/* What the last holder has written has to be seen, whatever was announced. */
static int catch_up(struct fs *fs, struct inode *inode)
{
    int error = inode->changes != INODE_CLEAN ? write_back(fs, inode) : fs_refresh(fs, inode);
    inode->has_old_attributes |= error == ESTALE;
    fs_tell_kernel(fs, inode);
    return error == ESTALE ? 0 : error;
}

static bool read_last_byte(struct fs *fs, struct inode *inode, uint8_t *ret_byte)
{
    struct window window = {0};
    uint64_t size = inode->size;
    size_t length = 1;
    bool is_read = size > 0 && contents_read(fs, inode, &window, size - 1, ret_byte, &length) == 0;
    window_release(&window);
    return is_read && length == 1 && inode->size == size;
}

/* The kernel asks for attributes before read(2), but not before a page fault or sendfile(2), and
 * it keeps the pages of a file whose size and time are the same. So they are dropped from here.
 *
 * That waits for pages which are being read, so the claim has to go first. It is done only for
 * locks: if this process gets SIGKILL while it waits so, it hangs until `umount -f`. */
static int drop_old_pages(struct request *request, struct inode *inode)
{
    struct fs *fs = request->fs;
    uint8_t byte = 0;
    struct fuse_bufvec last = FUSE_BUFVEC_INIT(sizeof byte);
    last.buf[0].mem = &byte;
    if (!inode->has_old_pages_at_lock)
        return 0;
    /* Descriptors that can write bypass the page cache, and with it the kernel's idea of the size.
     * For the others, storing the last byte is the one way to raise that from here. */
    bool tells_size = inode->opens > inode->writers && read_last_byte(fs, inode, &byte);
    off_t offset = (off_t)inode->size - 1;
    if (fs->is_ending)
        return ENOTCONN;
    fs->page_drops++;
    inode->has_old_pages_at_lock = false;
    request_unclaim(request);
    fs_leave(fs);
    if (tells_size)
        (void)fuse_lowlevel_notify_store(fs->session, inode->id, offset, &last, 0);
    (void)fuse_lowlevel_notify_inval_inode(fs->session, inode->id, 0, 0);
    fs_enter(fs);
    fs->page_drops--;
    (void)pthread_cond_broadcast(&fs->lock_changed);
    return 0;
}

void file_lock_stop_dropping_pages(struct fs *fs)
{
    fs->is_ending = true;
    while (fs->page_drops > 0)
        wait_for_change(fs);
}

static int lock_first(struct request *request, struct inode *inode, const struct range_lock *wanted,
                      bool is_shared, bool may_wait)
{
    struct fs *fs = request->fs;
    struct file_lock *lock = mem_alloc(sizeof *lock);
    *lock = (struct file_lock){.inode = inode, .is_shared = is_shared, .is_changing = true};
    list_append(&fs->locks, &lock->node);
    inode->lock = lock;
    uint32_t wait_ms = may_wait ? CATENA_WAIT_FOREVER : wanted->is_flock ? FLOCK_GRACE_MS : 0;
    bool is_local = fs->has_local_locks || inode->state == INODE_UNLINKED;
    int error = is_local ? 0 : acquire(request, lock, wait_ms);
    if (error == 0) {
        request_claim(request, inode);
        error = catch_up(fs, inode);
    }
    if (error == 0)
        error = drop_old_pages(request, inode);
    /* A killed caller's files are closed already: nothing would end its lock. */
    if (error == 0 && request->kernel != NULL)
        range_locks_set(&lock->ranges, wanted);
    lock->taken_us = clock_boot_us();
    lock->is_changing = false;
    release_if_unused(fs, inode);
    return error;
}

/* 0: nothing on this host is in the way any more. */
static int wait_for_host(struct request *request, struct inode *inode,
                         const struct range_lock *wanted, bool may_wait)
{
    for (bool has_grace = wanted->is_flock; request->kernel != NULL; has_grace = false) {
        const struct file_lock *lock = inode->lock;
        if (lock == NULL)
            return 0;
        bool needs_other_lease =
            !lock->is_changing && lock->is_shared && wanted->kind == RANGE_EXCLUSIVE;
        bool is_taken = lock->is_queued || needs_other_lease ||
                        range_locks_conflict(&lock->ranges, wanted) != NULL;
        if (!is_taken && !lock->is_changing)
            return 0;
        if (is_taken && !may_wait && !has_grace)
            return EAGAIN;
        if (needs_other_lease &&
            (find_own(inode, wanted) != NULL || is_locked_through(inode, wanted->handle)))
            return EDEADLK;
        if (may_wait && is_interrupted(request))
            break;
        wait_for_change(request->fs);
    }
    return EINTR;
}

static int lock_range(struct request *request, struct inode *inode, const struct range_lock *wanted,
                      bool can_write, bool may_wait)
{
    int error = wait_for_host(request, inode, wanted, may_wait);
    if (error != 0)
        return error;
    if (inode->lock == NULL)
        return lock_first(request, inode, wanted,
                          wanted->kind == RANGE_SHARED && (wanted->is_flock || !can_write),
                          may_wait);
    if (fence_is_lost(inode))
        return EIO;
    if (inode->lock->ranges.count >= FILE_LOCK_RANGES_MAX)
        return ENOLCK;
    range_locks_set(&inode->lock->ranges, wanted);
    (void)pthread_cond_broadcast(&request->fs->lock_changed);
    return 0;
}

int file_lock_set(struct request *request, struct inode *inode, const struct range_lock *wanted,
                  bool can_write, bool may_wait)
{
    struct fs *fs = request->fs;
    const struct range_lock *own = find_own(inode, wanted);
    /* flock(2) converts a lock by removing it first. */
    bool is_conversion = wanted->is_flock && own != NULL && own->kind != wanted->kind;
    int error =
        wanted->kind == RANGE_UNLOCKED || is_conversion ? unlock(request, inode, *wanted) : 0;
    if (error != 0 || wanted->kind == RANGE_UNLOCKED)
        return error;
    if (fs->lock_waiters == FILE_LOCK_WAITERS_MAX)
        return ENOLCK;
    fs->lock_waiters++;
    error = lock_range(request, inode, wanted, can_write, may_wait);
    fs->lock_waiters--;
    return error;
}

/* ---- asking ---- */

/* The strongest lease that others have; own: how many of the holders are this mount. */
static int ask_cluster(struct fs *fs, const struct path *key, size_t own, enum range_kind *ret_kind)
{
    struct catena_claim *claims = NULL;
    size_t count = 0;
    fs_leave(fs);
    int error =
        store_errno(&fs->store, catena_lock_claims(fs->store.client, fs->store.bucket, key->bytes,
                                                   key->length, &claims, &count));
    fs_enter(fs);
    if (error == 0 && count > own && !version_equal(claims[own].token, (struct catena_version){0}))
        *ret_kind = claims[own].is_shared ? RANGE_SHARED : RANGE_EXCLUSIVE;
    free(claims);
    return error == ENOTSUP ? ENOLCK : error;
}

int file_lock_test(struct request *request, struct inode *inode, struct range_lock *lock)
{
    const struct file_lock *here = inode->lock;
    const struct range_lock *conflict =
        here == NULL ? NULL : range_locks_conflict(&here->ranges, lock);
    if (conflict != NULL) {
        *lock = *conflict;
        return 0;
    }
    struct path key;
    enum range_kind theirs = RANGE_UNLOCKED;
    bool has_lease = here != NULL && here->lease != NULL;
    int error = fence_is_lost(inode) ? EIO : 0;
    if (error == 0 && !request->fs->has_local_locks && (!has_lease || here->is_shared) &&
        fs_key(request->fs, inode, &key))
        error = ask_cluster(request->fs, &key, has_lease ? 1 : 0, &theirs);
    if (theirs == RANGE_SHARED && lock->kind == RANGE_SHARED)
        theirs = RANGE_UNLOCKED;
    *lock = (struct range_lock){.kind = theirs, .last = INT64_MAX};
    return error;
}
