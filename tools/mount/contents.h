/* The bytes of files, between the cluster and the cache. With the mutex and a claim on the inode,
 * whose cache file is in use. Everything may wait. */
#ifndef CATENA_TOOLS_MOUNT_CONTENTS_H
#define CATENA_TOOLS_MOUNT_CONTENTS_H

#include "tools/mount/fs.h"

/* Larger files, and those over a quarter of the cache, are fetched whole only to be changed. */
enum { CONTENTS_WHOLE_BYTES_MAX = 64 * 1024 * 1024 };

/* Where one descriptor reads a file that is not in the cache. Begin with zeros. */
struct window {
    struct object of;
    uint64_t offset;
    struct buf *bytes;
};
void window_release(struct window *window);

/* Brings the whole file into the cache, unless it is there. ESTALE: it is gone. */
int contents_fetch(struct fs *fs, struct inode *inode);
/* The same if it is small enough and the cache takes it. */
int contents_prefetch(struct fs *fs, struct inode *inode);
/* *length: wanted, then read; less only at the end of the file. */
int contents_read(struct fs *fs, struct inode *inode, struct window *window, uint64_t offset,
                  uint8_t *bytes, size_t *length);

#define CONTENTS_AT_END UINT64_MAX
int contents_write(struct fs *fs, struct inode *inode, uint64_t offset, struct slice bytes);
int contents_resize(struct fs *fs, struct inode *inode, uint64_t size);

/* What is at a key now, into an empty cache file. Without the mutex. */
int contents_download(struct fs *fs, struct slice key, struct cache_file *file,
                      struct object *ret_object);

#endif
