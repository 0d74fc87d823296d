#include "tools/mount/store/cache.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/sendfile.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/contract.h"
#include "base/text.h"

enum { COPY_BYTES = 65536 };

static int open_named(const struct cache *cache, const char *stem, char *ret_path)
{
    return mkostemp(text_format(ret_path, PATH_MAX, "%s/%s-XXXXXX", cache->directory, stem),
                    O_CLOEXEC);
}

static int open_nameless(const struct cache *cache)
{
    char path[PATH_MAX];
    int fd = open(cache->directory, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (fd >= 0 || errno != EOPNOTSUPP)
        return fd;
    fd = open_named(cache, "new", path);
    if (fd >= 0)
        (void)unlink(path);
    return fd;
}

int cache_init(struct cache *cache, const char *directory, uint64_t bytes_max, uint64_t files_max)
{
    struct statvfs disk;
    *cache = (struct cache){.directory = directory, .bytes_max = bytes_max, .files_max = files_max};
    (void)pthread_mutex_init(&cache->mutex, NULL);
    list_init(&cache->resting);
    cache->spare_fd = -1;
    int fd = open_nameless(cache);
    if (fd < 0)
        return errno;
    bool has_size = fstatvfs(fd, &disk) == 0 && disk.f_blocks > 0;
    cache->disk_bytes = has_size ? disk.f_blocks * disk.f_frsize : INT64_MAX;
    (void)close(fd);
    return 0;
}

void cache_file_init(struct cache_file *file)
{
    *file = (struct cache_file){.fd = -1};
    list_init(&file->node);
}

/* ---- with the mutex ---- */

static void drop(struct cache *cache, struct cache_file *file)
{
    if (file->fd >= 0) {
        (void)close(file->fd);
        cache->files--;
    }
    cache->bytes -= file->size;
    list_remove(&file->node);
    cache_file_init(file);
}

static bool evict(struct cache *cache)
{
    struct list_node *oldest = list_first(&cache->resting);
    if (oldest != NULL)
        drop(cache, CONTAINER_OF(oldest, struct cache_file, node));
    return oldest != NULL;
}

static void trim(struct cache *cache)
{
    while ((cache->bytes > cache->bytes_max || cache->files > cache->files_max) && evict(cache))
        continue;
}

/* ---- without ---- */

void cache_use(struct cache *cache, struct cache_file *file)
{
    (void)pthread_mutex_lock(&cache->mutex);
    list_remove(&file->node);
    (void)pthread_mutex_unlock(&cache->mutex);
}

void cache_rest(struct cache *cache, struct cache_file *file)
{
    (void)pthread_mutex_lock(&cache->mutex);
    if (file->fd >= 0)
        list_append(&cache->resting, &file->node);
    trim(cache);
    (void)pthread_mutex_unlock(&cache->mutex);
}

void cache_drop(struct cache *cache, struct cache_file *file)
{
    (void)pthread_mutex_lock(&cache->mutex);
    drop(cache, file);
    (void)pthread_mutex_unlock(&cache->mutex);
}

static void account(struct cache *cache, struct cache_file *file, int fd, uint64_t size)
{
    (void)pthread_mutex_lock(&cache->mutex);
    cache->files += fd != file->fd;
    cache->bytes = cache->bytes - file->size + size;
    file->fd = fd;
    file->size = size;
    trim(cache);
    (void)pthread_mutex_unlock(&cache->mutex);
}

/* 0: the call that failed so is worth another try. */
static int make_room(struct cache *cache, int error)
{
    if (error != ENOSPC && error != EDQUOT && error != EMFILE)
        return error == EFBIG ? EFBIG
                              : EIO; /* ENOENT, say, would seem to be about the user's file */
    (void)pthread_mutex_lock(&cache->mutex);
    bool has_evicted = evict(cache);
    (void)pthread_mutex_unlock(&cache->mutex);
    return has_evicted ? 0 : ENOSPC;
}

static int exchange_spare(struct cache *cache, int fd)
{
    (void)pthread_mutex_lock(&cache->mutex);
    int old = cache->spare_fd;
    cache->spare_fd = fd;
    (void)pthread_mutex_unlock(&cache->mutex);
    return old;
}

void cache_make_spare(struct cache *cache)
{
    (void)pthread_mutex_lock(&cache->mutex);
    bool has_one = cache->spare_fd >= 0;
    (void)pthread_mutex_unlock(&cache->mutex);
    int surplus = has_one ? -1 : exchange_spare(cache, open_nameless(cache));
    if (surplus >= 0)
        (void)close(surplus);
}

static int prepare(struct cache *cache, struct cache_file *file, uint64_t size)
{
    int error = size > cache->disk_bytes ? ENOSPC : 0;
    while (error == 0 && file->fd < 0) {
        int fd = exchange_spare(cache, -1);
        if (fd < 0)
            fd = open_nameless(cache);
        if (fd < 0)
            error = make_room(cache, errno);
        else
            account(cache, file, fd, 0);
    }
    return error;
}

int cache_read(const struct cache_file *file, uint64_t offset, void *bytes, size_t length)
{
    return length == 0 || pread(file->fd, bytes, length, (off_t)offset) == (ssize_t)length ? 0
                                                                                           : EIO;
}

int cache_write(struct cache *cache, struct cache_file *file, uint64_t offset, const void *bytes,
                size_t length)
{
    int error = prepare(cache, file, offset + length);
    for (size_t done = 0; error == 0 && done < length;) {
        ssize_t count =
            pwrite(file->fd, (const uint8_t *)bytes + done, length - done, (off_t)(offset + done));
        if (count < 0)
            error = make_room(cache, errno);
        else
            done += (size_t)count;
    }
    if (error == 0)
        account(cache, file, file->fd, MAX(file->size, offset + length));
    /* What did get beyond the end would show in a later hole. */
    else if (file->fd >= 0 && ftruncate(file->fd, (off_t)file->size) != 0)
        error = EIO;
    return error;
}

int cache_resize(struct cache *cache, struct cache_file *file, uint64_t size)
{
    if (size == file->size)
        return 0;
    int error = prepare(cache, file, size);
    while (error == 0 && ftruncate(file->fd, (off_t)size) != 0)
        error = make_room(cache, errno);
    if (error == 0)
        account(cache, file, file->fd, size);
    return error;
}

int cache_append(struct cache *cache, struct cache_file *file, const struct cache_file *from,
                 uint64_t offset)
{
    uint8_t bytes[COPY_BYTES];
    int error = 0;
    for (; error == 0 && offset < from->size; offset += sizeof bytes) {
        size_t length = MIN(from->size - offset, sizeof bytes);
        error = cache_read(from, offset, bytes, length);
        if (error == 0)
            error = cache_write(cache, file, file->size, bytes, length);
    }
    return error;
}

void cache_replace(struct cache *cache, struct cache_file *file, struct cache_file *other)
{
    cache_drop(cache, file);
    *file = *other;
    list_init(&file->node);
    cache_file_init(other);
}

int cache_rescue(const struct cache *cache, const struct cache_file *file, char *ret_path)
{
    int fd = open_named(cache, "unsaved", ret_path);
    if (fd < 0)
        return errno;
    off_t offset = 0;
    while ((uint64_t)offset < file->size && sendfile(fd, file->fd, &offset, INT32_MAX) > 0)
        continue;
    bool is_whole = (uint64_t)offset == file->size && fsync(fd) == 0;
    (void)close(fd);
    if (!is_whole)
        (void)unlink(ret_path);
    return is_whole ? 0 : EIO;
}
