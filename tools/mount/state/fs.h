/* One mounted file system: its state, and keeping inodes in step with the cluster.
 *
 * One mutex guards everything here and in the inodes. Functions are called with it. Those that
 * wait for the cluster or the disk let go of it meanwhile, and need a claim on the inode (claim.h):
 * only who has that changes `stored`, the cached bytes and the changes. */
#ifndef CATENA_TOOLS_MOUNT_FS_H
#define CATENA_TOOLS_MOUNT_FS_H

#define FUSE_USE_VERSION 312
#include <fuse3/fuse_lowlevel.h>

#include "tools/mount/rules/scan.h"
#include "tools/mount/state/inode.h"
#include "tools/mount/store/store.h"

/* How long attributes of open files and directories are believed without asking: on their own, and
 * while the cluster announces changes. Opening never depends on either. */
enum { FS_TRUST_US = 1000000, FS_WATCHED_TRUST_US = 30000000 };

struct fs {
    /* Constant while it is mounted. */
    struct fuse_session *session;
    struct file_defaults defaults;
    uint64_t mounted_ms;
    uint32_t lock_ttl_ms;
    bool is_write_behind;
    bool has_local_mmap;
    bool has_local_locks; /* in a snapshot there is no writer to exclude */
    /* These guard themselves. */
    struct store store;
    struct cache cache;

    pthread_mutex_t mutex;
    pthread_cond_t lock_changed;
    struct inodes inodes;
    struct scans scans;
    struct list_node requests;
    struct list_node claims;
    struct list_node locks;
    uint32_t lock_waiters;
    uint32_t holds;           /* inodes with a `held` stream */
    uint32_t page_drops;      /* threads that are dropping the kernel's pages for a lock */
    bool is_ending;           /* no further thread may begin to drop pages */
    struct list_node unsaved; /* inodes with changes */
    uint32_t unsaved_count;
    int unreported_error;      /* of a write-back that nobody waited for; it stays */
    uint64_t watched_since_us; /* 0: changes are not announced */
    struct store_space space;
    uint64_t space_us;
};

/* After the constants, store and cache are set. Without the mutex. */
void fs_init(struct fs *fs, const struct path *top);
void fs_enter(struct fs *fs);
void fs_leave(struct fs *fs);
struct timespec fs_now(void);

void fs_unref(struct fs *fs, struct inode *inode, uint64_t count);
/* Of its object or marker. False: it has none any more. */
bool fs_key(const struct fs *fs, const struct inode *inode, struct path *ret_key);
struct stat fs_stat(const struct inode *inode);
struct fuse_entry_param fs_entry(const struct inode *inode);

/* An inode for what was found under a name, instead of any that had the name. No references. */
struct inode *fs_add(struct fs *fs, struct inode *parent, struct slice name, bool is_directory,
                     const struct object *object, uint64_t asked_us);
/* Takes what was found at the key of an inode without changes. ESTALE: it is unlinked now.
 * EAGAIN: the object is from a listing, which says too little; nothing was taken. Only for other
 * objects may it wait. */
int fs_adopt(struct fs *fs, struct inode *inode, const struct object *object, uint64_t asked_us);
bool fs_is_trusted(const struct fs *fs, const struct inode *inode);
/* Asks the cluster and adopts, unless this host has changes or has unlinked it. Waits. */
int fs_refresh(struct fs *fs, struct inode *inode);
/* The same if it is not trusted. A file that is gone stays what it was. */
int fs_freshen(struct fs *fs, struct inode *inode);
/* Before a new object is put into the directory, with a claim on that object's path. ESTALE:
 * another host has renamed or removed the directory. Waits, unless it is trusted. */
int fs_confirm_directory(struct fs *fs, struct inode *directory);
/* After that put: brings back the guards (store.h) that another host has deleted. May wait. */
void fs_guard_directory(struct fs *fs, const struct inode *directory);
/* Makes the kernel ask again for attributes that have changed. Not for an inode whose attributes
 * are about to be sent: the kernel would take that answer for an old one. Waits. */
void fs_tell_kernel(struct fs *fs, struct inode *inode);

void fs_set_changes(struct fs *fs, struct inode *inode, enum inode_changes changes);
/* A name in the directory came or went. */
void fs_touch_directory(struct inode *directory);
/* Is there a file in it that the cluster may not know of? */
bool fs_has_unsaved_child(const struct fs *fs, const struct inode *directory);
/* Gives a marker to a directory that only its content makes one. Waits. */
int fs_keep_directory(struct fs *fs, struct inode *directory);

#endif
