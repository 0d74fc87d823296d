#include "tools/chaos/layer/layer_hard_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "tools/chaos/layer/layer.h"

enum {
    SEEK_US = 8000,
    BYTES_PER_US = 150,
    PAGE_BYTES = 4096,
    FILE_PAGES = 32768, /* later pages of a file are never cached */
    FILES = 1024,       /* the cache forgets the oldest of more files */
};

struct file {
    uint64_t inode;
    uint64_t dirty_bytes;
    bool is_cached[FILE_PAGES];
};

static const char *directory;
static int (*real_posix_fadvise)(int, off_t, off_t, int);

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* for what follows */
static struct file *files;
static size_t files_seen;
static const struct file *head_file;
static uint64_t head_offset;
static uint64_t idle_us; /* when the queue is empty */

__attribute__((constructor)) static void start_hard_disk(void)
{
    (void)REAL(posix_fadvise);
    directory = getenv("CATENA_CHAOS_HARD_DISK");
    if (directory != NULL)
        files = calloc(FILES, sizeof *files);
}

static bool is_on_disk(int fd, struct stat *ret_info)
{
    char fd_path[32];
    char name[PATH_MAX];
    int error = errno;
    size_t length = strlen(directory);
    (void)snprintf(fd_path, sizeof fd_path, "/proc/self/fd/%d", fd);
    bool is_below = readlink(fd_path, name, sizeof name) > (ssize_t)length &&
                    memcmp(name, directory, length) == 0 && name[length] == '/' &&
                    fstat(fd, ret_info) == 0;
    errno = error;
    return is_below;
}

/* Takes the mutex, unless it returns NULL: the file is elsewhere. */
static struct file *enter(int fd)
{
    struct stat info;
    if (files == NULL || !is_on_disk(fd, &info))
        return NULL;
    (void)pthread_mutex_lock(&mutex);
    for (size_t i = 0; i < files_seen && i < FILES; i++)
        if (files[i].inode == info.st_ino)
            return &files[i];
    struct file *file = &files[files_seen++ % FILES];
    memset(file, 0, sizeof *file);
    file->inode = info.st_ino;
    return file;
}

/* Queues that much work, releases the mutex, and waits for the work. */
static void leave(uint64_t work_us)
{
    struct timespec time;
    (void)clock_gettime(CLOCK_MONOTONIC, &time);
    uint64_t now_us = (uint64_t)time.tv_sec * 1000000 + (uint64_t)time.tv_nsec / 1000;
    idle_us = (idle_us > now_us ? idle_us : now_us) + work_us;
    uint64_t wait_us = idle_us - now_us;
    layer_control->hard_disk_us += work_us;
    (void)pthread_mutex_unlock(&mutex);
    time = (struct timespec){.tv_sec = (time_t)(wait_us / 1000000),
                             .tv_nsec = (long)(wait_us % 1000000) * 1000};
    if (work_us > 0)
        (void)clock_nanosleep(CLOCK_MONOTONIC, 0, &time, NULL);
}

/* Returns its cost, as the bytes that the disk could have transferred meanwhile. */
static uint64_t read_page(const struct file *file, uint64_t offset)
{
    const uint64_t seek_bytes = (uint64_t)SEEK_US * BYTES_PER_US;
    bool is_near = file == head_file && offset >= head_offset && offset - head_offset < seek_bytes;
    uint64_t cost = (is_near ? offset - head_offset : seek_bytes) + PAGE_BYTES;
    layer_control->hard_disk_seeks += is_near ? 0 : 1;
    layer_control->hard_disk_bytes += PAGE_BYTES;
    head_file = file;
    head_offset = offset + PAGE_BYTES;
    return cost;
}

static void set_cached(struct file *file, uint64_t offset, uint64_t end, bool is_cached)
{
    for (uint64_t page = offset / PAGE_BYTES; page * PAGE_BYTES < end && page < FILE_PAGES; page++)
        file->is_cached[page] = is_cached;
}

static bool has_page(const struct file *file, uint64_t page)
{
    return page < FILE_PAGES && file->is_cached[page] && layer_control->is_uncached == 0;
}

bool hard_disk_is_cached(int fd, uint64_t offset, uint64_t bytes)
{
    const struct file *file = enter(fd);
    bool is_cached = true;
    if (file == NULL)
        return true;
    for (uint64_t page = offset / PAGE_BYTES; page * PAGE_BYTES < offset + bytes; page++)
        is_cached = is_cached && has_page(file, page);
    (void)pthread_mutex_unlock(&mutex);
    return is_cached;
}

static void hold_read(void)
{
    const struct timespec period = {.tv_nsec = 20000000};
    layer_control->held_reads++;
    while (layer_control->is_holding_reads != 0)
        (void)clock_nanosleep(CLOCK_MONOTONIC, 0, &period, NULL);
    layer_control->held_reads--;
}

void hard_disk_read(int fd, uint64_t offset, uint64_t bytes)
{
    if (layer_control->is_holding_reads != 0 && !hard_disk_is_cached(fd, offset, bytes))
        hold_read();
    struct file *file = enter(fd);
    uint64_t cost = 0;
    if (file == NULL)
        return;
    for (uint64_t page = offset / PAGE_BYTES; page * PAGE_BYTES < offset + bytes; page++)
        if (!has_page(file, page))
            cost += read_page(file, page * PAGE_BYTES);
    set_cached(file, offset, offset + bytes, true);
    leave(cost / BYTES_PER_US);
}

void hard_disk_write(int fd, uint64_t offset, uint64_t bytes)
{
    struct file *file = enter(fd);
    if (file == NULL)
        return;
    file->dirty_bytes += bytes;
    set_cached(file, offset, offset + bytes, true);
    leave(0);
}

void hard_disk_sync(int fd)
{
    struct file *file = enter(fd);
    if (file == NULL)
        return;
    uint64_t work_us = SEEK_US + file->dirty_bytes / BYTES_PER_US;
    layer_control->hard_disk_seeks++;
    layer_control->hard_disk_bytes += file->dirty_bytes;
    file->dirty_bytes = 0;
    head_file = NULL;
    leave(work_us);
}

LAYER int posix_fadvise(int fd, off_t offset, off_t len, int advise)
{
    struct file *file = advise == POSIX_FADV_DONTNEED ? enter(fd) : NULL;
    if (file != NULL) {
        set_cached(file, (uint64_t)offset, len == 0 ? UINT64_MAX : (uint64_t)(offset + len), false);
        leave(0);
    }
    return REAL(posix_fadvise)(fd, offset, len, advise);
}

LAYER int posix_fadvise64(int fd, off_t offset, off_t len, int advise)
{
    return posix_fadvise(fd, offset, len, advise);
}
