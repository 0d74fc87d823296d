#include "tools/mount/files/callback.h"

#include "base/daemon/log.h"
#include "base/system/clock.h"
#include "tools/mount/state/request.h"

/* After changes there is a pause, so that a busy bucket is told of in batches. */
enum { WAIT_MS = 5000, GATHER_NS = 50000000 };

/* Programs that cache a directory's names go by its time. Not for what this host has done itself,
 * or a late call would undo the time that tar has given the directory. */
static void note_new_name(struct inode *directory, uint64_t time_ms)
{
    struct timespec *ctime = &directory->file.ctime;
    struct timespec time = {.tv_sec = (time_t)(time_ms / 1000),
                            .tv_nsec = (long)(time_ms % 1000) * 1000000};
    directory->changed_us = clock_boot_us();
    if (time.tv_sec < ctime->tv_sec ||
        (time.tv_sec == ctime->tv_sec && time.tv_nsec <= ctime->tv_nsec))
        return;
    directory->file.mtime = *ctime = time;
    directory->complete_until_us = 0;
}

/* NULL: the kernel does not know it. */
static struct inode *find(struct fs *fs, const struct catena_change *change, size_t prefix_length)
{
    struct slice rest = slice_of(change->key + prefix_length, change->key_length - prefix_length);
    struct inode *inode = fs->inodes.root;
    if (prefix_length == 0 && slice_starts_with(rest, slice_of_text(PATH_OWN "/")))
        return inode;
    while (inode != NULL && rest.length > 0) {
        struct inode *parent = inode;
        inode = inode_child(&fs->inodes, parent, path_next_name(&rest));
        bool is_deletion =
            change->kind == CATENA_CHANGE_DELETED || change->kind == CATENA_CHANGE_MARKED;
        if (S_ISDIR(parent->file.mode) && rest.length == 0 && (inode == NULL || is_deletion))
            note_new_name(parent, change->kind == CATENA_CHANGE_RESTAMPED ? 0 : change->time_ms);
    }
    return inode;
}

static void take_change(struct fs *fs, const struct catena_change *change, size_t prefix_length)
{
    struct request request;
    request_begin_own(&request, fs);
    struct inode *inode = request_keep(&request, find(fs, change, prefix_length));
    if (inode != NULL && !version_equal(inode->stored.version, change->version)) {
        inode->told_us = clock_boot_us();
        if (inode->opens > 0 && inode->changes == INODE_CLEAN) {
            request_claim(&request, inode);
            (void)fs_freshen(fs, inode);
            fs_tell_kernel(fs, inode);
        }
    }
    (void)request_end(&request, 0);
}

static void set_watched(struct fs *fs, uint64_t since_us)
{
    fs_enter(fs);
    fs->watched_since_us = since_us;
    fs_leave(fs);
    log_event(LOG_LEVEL_INFO, since_us != 0 ? "watch_began" : "watch_ended");
}

enum catena_status callback_follow(struct fs *fs)
{
    struct catena_watch *watch = NULL;
    struct path prefix;
    (void)path_prefix(&fs->inodes.top, &prefix);
    enum catena_status status = catena_watch_open(fs->store.client, fs->store.bucket, prefix.bytes,
                                                  prefix.length, NULL, &watch);
    if (status != CATENA_OK)
        return status;
    set_watched(fs, clock_boot_us());
    while (status == CATENA_OK) {
        const struct catena_change *changes = NULL;
        size_t count = 0;
        status = catena_watch_next(watch, WAIT_MS, &changes, &count);
        for (size_t i = 0; status == CATENA_OK && i < count; i++)
            take_change(fs, &changes[i], prefix.length);
        if (count > 0)
            (void)nanosleep(&(struct timespec){.tv_nsec = GATHER_NS}, NULL);
    }
    set_watched(fs, 0);
    catena_watch_close(watch);
    return status;
}
