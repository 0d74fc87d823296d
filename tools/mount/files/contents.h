/* The bytes of files, between the cluster and the cache. With the mutex and a claim on the inode,
 * whose cache file is in use. Everything may wait. */
#ifndef CATENA_TOOLS_MOUNT_CONTENTS_H
#define CATENA_TOOLS_MOUNT_CONTENTS_H

#include "tools/mount/state/fs.h"

/* Larger files, and those over a quarter of the cache, are fetched whole only to be changed. */
enum { CONTENTS_WHOLE_BYTES_MAX = 64 * 1024 * 1024 };

/* Where one descriptor reads a file that is not in the cache. Begin with zeros. */
struct window {
    struct object of;
    uint64_t offset;
    struct buf *bytes;
};
void window_release(struct window *window);

/* Brings the whole file into the cache, unless it is there. ESTALE: it is gone. What was
 * appended here goes behind what the cluster has now; EIO while it is not known whether the cluster
 * has those bytes already. */
int contents_fetch(struct fs *fs, struct inode *inode);
/* The same if it is small enough and the cache takes it. */
int contents_prefetch(struct fs *fs, struct inode *inode);
/* Keeps an open file that is not in the cache readable, should another host replace it (R188). */
void contents_hold(struct fs *fs, struct inode *inode);
void contents_let_go(struct fs *fs, struct inode *inode);
/* *length: wanted, then read; less only at the end of the file. */
int contents_read(struct fs *fs, struct inode *inode, struct window *window, uint64_t offset,
                  uint8_t *bytes, size_t *length);

/* An append at this offset does not fetch the file, if the cluster can append too. */
#define CONTENTS_AT_END UINT64_MAX
int contents_write(struct fs *fs, struct inode *inode, uint64_t offset, struct slice bytes);
int contents_resize(struct fs *fs, struct inode *inode, uint64_t size);

/* The cache file that has the changes: the whole file, or its last bytes. */
const struct cache_file *contents_changes(const struct inode *inode);
/* Of a file that was only appended to: where the unsaved bytes begin in that cache file. */
uint64_t contents_appended_offset(const struct inode *inode);
/* Moves those bytes behind `theirs`, another state of the object, without fetching it. The caller
 * makes that inode->stored. */
int contents_append_behind(struct fs *fs, struct inode *inode, const struct object *theirs);

#endif
