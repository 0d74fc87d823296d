/* Loaded into a daemon before everything else (LD_PRELOAD): a disk that hangs, is slow, fails a
 * sync or reads, and remembers what was synced, so that a power cut can take back the rest.
 *
 * Each regular file that is written below the host's directory counts; its log does not. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/xattr.h>
#include <time.h>
#include <unistd.h>

#include "base/generic/u64.h"
#include "tools/chaos/layer/layer.h"
#include "tools/chaos/layer/layer_hard_disk.h"

/* A thread that waits for a real disk sleeps, so one that hangs here looks up only rarely. */
enum { FILES_MAX = 65536, FIRST_FILE = 3, HANG_SLICE_US = 20000 };

/* By descriptor: how far this file was written. Two threads may write one file; the larger wins. */
static struct {
    _Atomic uint64_t inode;
    _Atomic uint64_t end;
} files[FILES_MAX];

static pthread_mutex_t renewal = PTHREAD_MUTEX_INITIALIZER;

/* What the C library does; looked up once, before main. */
static int (*real_fsync)(int);
static int (*real_fdatasync)(int);
static ssize_t (*real_read)(int, void *, size_t);
static ssize_t (*real_pread)(int, void *, size_t, off_t);
static ssize_t (*real_preadv2)(int, const struct iovec *, int, off_t, int);
static ssize_t (*real_write)(int, const void *, size_t);
static ssize_t (*real_pwrite)(int, const void *, size_t, off_t);
static ssize_t (*real_pwritev)(int, const struct iovec *, int, off_t);

__attribute__((constructor)) static void start(void)
{
    (void)REAL(fsync);
    (void)REAL(fdatasync);
    (void)REAL(read);
    (void)REAL(pread);
    (void)REAL(preadv2);
    (void)REAL(write);
    (void)REAL(pwrite);
    (void)REAL(pwritev);
}

static bool is_file(int fd, struct stat *ret_info)
{
    return fd >= FIRST_FILE && fstat(fd, ret_info) == 0 && S_ISREG(ret_info->st_mode);
}

static void pause_us(uint64_t us)
{
    struct timespec time = {.tv_sec = (time_t)(us / 1000000),
                            .tv_nsec = (long)(us % 1000000) * 1000};
    (void)nanosleep(&time, NULL);
}

static void wait_for_disk(void)
{
    unsigned slow_us = atomic_load_explicit(&layer_control->slow_us, memory_order_relaxed);
    if (slow_us > 0)
        pause_us(slow_us);
    while (atomic_load_explicit(&layer_control->is_hanging, memory_order_relaxed) != 0)
        pause_us(HANG_SLICE_US);
}

static bool is_troubled(void)
{
    return atomic_load_explicit(&layer_control->slow_us, memory_order_relaxed) != 0 ||
           atomic_load_explicit(&layer_control->is_hanging, memory_order_relaxed) != 0;
}

static void before_read(int fd)
{
    struct stat info;
    /* A file without bytes is read without the disk. Those of /proc look like that too. */
    if (is_troubled() && is_file(fd, &info) && info.st_size > 0)
        wait_for_disk();
}

static void after_write(int fd, const struct stat *info, uint64_t end, ssize_t bytes)
{
    hard_disk_write(fd, end - (uint64_t)bytes, (uint64_t)bytes);
    if (fd >= FILES_MAX)
        return;
    if (atomic_load(&files[fd].inode) != info->st_ino) {
        /* One thread begins anew; a second would forget what the first has noted since. */
        (void)pthread_mutex_lock(&renewal);
        if (atomic_load(&files[fd].inode) != info->st_ino) {
            atomic_store(&files[fd].end, 0);
            atomic_store(&files[fd].inode, info->st_ino);
        }
        (void)pthread_mutex_unlock(&renewal);
    }
    uint64_t former = atomic_load(&files[fd].end);
    while (end > former && !atomic_compare_exchange_weak(&files[fd].end, &former, end))
        ;
}

/* Syncs of one file may end in any order. The recorded size shrinks only with the file. */
static void record_sync(int fd, struct disk_synced synced)
{
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    struct disk_synced former;
    struct stat info;
    (void)pthread_mutex_lock(&mutex);
    if (fgetxattr(fd, DISK_SYNCED_NAME, &former, sizeof former) == (ssize_t)sizeof former &&
        fstat(fd, &info) == 0) {
        synced.written = u64_max(synced.written, former.written);
        synced.size = u64_max(synced.size, u64_min(former.size, (uint64_t)info.st_size));
    }
    if (fsetxattr(fd, DISK_SYNCED_NAME, &synced, sizeof synced, 0) != 0)
        atomic_store(&layer_control->is_unsupported, 1);
    (void)pthread_mutex_unlock(&mutex);
}

static int sync_file(int fd, int (*real)(int))
{
    struct stat info;
    if (!is_file(fd, &info))
        return real(fd);
    wait_for_disk();
    hard_disk_sync(fd);
    if (atomic_load(&layer_control->is_lying) != 0)
        return 0;
    unsigned left = atomic_load(&layer_control->syncs_to_fail);
    while (left > 0 &&
           !atomic_compare_exchange_weak(&layer_control->syncs_to_fail, &left, left - 1))
        ;
    if (left > 0) {
        errno = atomic_load(&layer_control->is_out_of_space) != 0 ? ENOSPC : EIO;
        return -1;
    }
    /* As of before the sync: what is written meanwhile may or may not be in it. A descriptor that
     * wrote nothing syncs what others wrote. */
    bool is_known = fd < FILES_MAX && atomic_load(&files[fd].inode) == info.st_ino;
    uint64_t size = (uint64_t)info.st_size;
    struct disk_synced synced = {is_known ? atomic_load(&files[fd].end) : size, size};
    int result = real(fd);
    int error = errno;
    if (result == 0)
        record_sync(fd, synced);
    errno = error;
    return result;
}

LAYER int fsync(int fd)
{
    return sync_file(fd, REAL(fsync));
}

LAYER int fdatasync(int fd)
{
    return sync_file(fd, REAL(fdatasync));
}

LAYER ssize_t read(int fd, void *bytes, size_t length)
{
    before_read(fd);
    return REAL(read)(fd, bytes, length);
}

LAYER ssize_t pread(int fd, void *bytes, size_t length, off_t offset)
{
    struct stat info;
    before_read(fd);
    if (atomic_load_explicit(&layer_control->is_unreadable, memory_order_relaxed) != 0 &&
        is_file(fd, &info)) {
        errno = EIO;
        return -1;
    }
    ssize_t got = REAL(pread)(fd, bytes, length, offset);
    if (got > 0)
        hard_disk_read(fd, (uint64_t)offset, (uint64_t)got);
    return got;
}

LAYER ssize_t pread64(int fd, void *bytes, size_t length, off_t offset)
{
    return pread(fd, bytes, length, offset);
}

/* Stores call it only to ask the page cache for one range. A disk in trouble has nothing there. */
LAYER ssize_t preadv2(int fd, const struct iovec *parts, int count, off_t offset, int flags)
{
    if ((flags & RWF_NOWAIT) != 0 && count == 1 &&
        (is_troubled() || atomic_load(&layer_control->is_unreadable) != 0 ||
         !hard_disk_is_cached(fd, (uint64_t)offset, parts[0].iov_len))) {
        errno = EAGAIN;
        return -1;
    }
    return REAL(preadv2)(fd, parts, count, offset, flags);
}

LAYER ssize_t write(int fd, const void *bytes, size_t length)
{
    struct stat info;
    if (!is_file(fd, &info))
        return REAL(write)(fd, bytes, length);
    wait_for_disk();
    ssize_t written = REAL(write)(fd, bytes, length);
    if (written > 0) {
        int error = errno;
        off_t end = lseek(fd, 0, SEEK_CUR);
        after_write(fd, &info, end < 0 ? 0 : (uint64_t)end, written);
        errno = error;
    }
    return written;
}

LAYER ssize_t pwrite(int fd, const void *bytes, size_t length, off_t offset)
{
    struct stat info;
    bool counts = is_file(fd, &info);
    if (counts)
        wait_for_disk();
    ssize_t written = REAL(pwrite)(fd, bytes, length, offset);
    if (counts && written > 0)
        after_write(fd, &info, (uint64_t)(offset + written), written);
    return written;
}

LAYER ssize_t pwrite64(int fd, const void *bytes, size_t length, off_t offset)
{
    return pwrite(fd, bytes, length, offset);
}

LAYER ssize_t pwritev(int fd, const struct iovec *parts, int count, off_t offset)
{
    struct stat info;
    bool counts = is_file(fd, &info);
    if (counts)
        wait_for_disk();
    ssize_t written = REAL(pwritev)(fd, parts, count, offset);
    if (counts && written > 0)
        after_write(fd, &info, (uint64_t)(offset + written), written);
    return written;
}

LAYER ssize_t pwritev64(int fd, const struct iovec *parts, int count, off_t offset)
{
    return pwritev(fd, parts, count, offset);
}
