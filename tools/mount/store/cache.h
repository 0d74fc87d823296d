/* Whole files on the local disk. They have no names there, so the kernel takes them away however
 * the mount ends, and any number of mounts can share a directory.
 *
 * A file is in use from cache_use() to cache_rest(), by one thread at a time. Only files at rest
 * are evicted, the longest first; those in use may take the cache beyond its size. Errors are
 * errno. */
#ifndef CATENA_TOOLS_MOUNT_CACHE_H
#define CATENA_TOOLS_MOUNT_CACHE_H

#include <pthread.h>
#include <stdint.h>

#include "base/list.h"

struct cache {
    const char *directory;
    uint64_t bytes_max;
    uint64_t files_max;    /* each takes a descriptor */
    uint64_t disk_bytes;   /* no file can be larger */
    pthread_mutex_t mutex; /* guards what follows, and the files at rest */
    uint64_t bytes;
    uint64_t files;
    struct list_node resting;
    int spare_fd; /* an empty file for who needs the next; -1: none */
};

struct cache_file {
    struct list_node node;
    bool is_whole; /* it has the bytes of the file; set by the user, cleared by eviction */
    int fd;        /* -1 until there is a byte */
    uint64_t size;
};

/* Tries the directory. */
int cache_init(struct cache *cache, const char *directory, uint64_t bytes_max, uint64_t files_max);

/* Makes the next file ahead of its first write. For a moment at which nobody waits. */
void cache_make_spare(struct cache *cache);

void cache_file_init(struct cache_file *file);
void cache_use(struct cache *cache, struct cache_file *file);
void cache_rest(struct cache *cache, struct cache_file *file);
/* Empty and not whole afterwards. In use or not. */
void cache_drop(struct cache *cache, struct cache_file *file);

/* Exactly so many bytes, which are within its size. */
int cache_read(const struct cache_file *file, uint64_t offset, void *bytes, size_t length);
/* ENOSPC only after all files at rest are gone. The size stays after an error. */
int cache_write(struct cache *cache, struct cache_file *file, uint64_t offset, const void *bytes,
                size_t length);
int cache_resize(struct cache *cache, struct cache_file *file, uint64_t size);
/* Adds the bytes of `from` that begin at the offset. */
int cache_append(struct cache *cache, struct cache_file *file, const struct cache_file *from,
                 uint64_t offset);
/* Drops `file` and puts `other` in its place. Both are in use. */
void cache_replace(struct cache *cache, struct cache_file *file, struct cache_file *other);
/* A copy with a name, which outlives the mount. ret_path: PATH_MAX bytes. */
int cache_rescue(const struct cache *cache, const struct cache_file *file, char *ret_path);

#endif
