/* A library to preload: a hard disk with bad sectors. A read of one takes seconds to fail, and all
 * syncs wait meanwhile. As with the kernel, a read through the page cache ends in front of the
 * sector and the next one fails, while a direct read fails as a whole.
 *
 * CATENA_SLOW_SECTORS names a file with a line "INODE OFFSET MILLISECONDS" for each sector. Every
 * failure adds the line "INODE OFFSET" to the file of that name with the suffix ".failed". */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { SECTOR_BYTES = 4096 };

struct sector {
    unsigned long long inode;
    long long offset;
    long long ms;
};

static pthread_mutex_t arm = PTHREAD_MUTEX_INITIALIZER;

/* The first bad sector in the range. False: there is none. */
static bool find_sector(int fd, off_t offset, size_t length, struct sector *ret_sector)
{
    struct stat file;
    char line[100];
    const char *path = getenv("CATENA_SLOW_SECTORS");
    FILE *list = path != NULL && fstat(fd, &file) == 0 ? fopen(path, "re") : NULL;
    bool is_found = false;
    while (list != NULL && fgets(line, sizeof line, list) != NULL) {
        char *rest = line;
        struct sector sector = {.inode = strtoull(rest, &rest, 10)};
        sector.offset = strtoll(rest, &rest, 10) / SECTOR_BYTES * SECTOR_BYTES;
        sector.ms = strtoll(rest, &rest, 10);
        if (sector.inode != file.st_ino || offset >= sector.offset + SECTOR_BYTES ||
            offset + (off_t)length <= sector.offset ||
            (is_found && ret_sector->offset < sector.offset))
            continue;
        *ret_sector = sector;
        is_found = true;
    }
    if (list != NULL)
        (void)fclose(list);
    return is_found;
}

static void fail_slowly(const struct sector *sector)
{
    char path[PATH_MAX];
    const struct timespec time = {.tv_sec = sector->ms / 1000,
                                  .tv_nsec = sector->ms % 1000 * 1000000};
    (void)pthread_mutex_lock(&arm);
    (void)nanosleep(&time, NULL);
    (void)pthread_mutex_unlock(&arm);
    (void)snprintf(path, sizeof path, "%s.failed", getenv("CATENA_SLOW_SECTORS"));
    FILE *failed = fopen(path, "ae");
    if (failed == NULL)
        abort();
    (void)fprintf(failed, "%llu %lld\n", sector->inode, sector->offset);
    (void)fclose(failed);
}

__attribute__((visibility("default"))) ssize_t pread(int fd, void *buf, size_t nbytes, off_t offset)
{
    struct sector sector;
    if (!find_sector(fd, offset, nbytes, &sector))
        return syscall(SYS_pread64, fd, buf, nbytes, offset);
    if (offset < sector.offset && (fcntl(fd, F_GETFL) & O_DIRECT) == 0)
        return syscall(SYS_pread64, fd, buf, (size_t)(sector.offset - offset), offset);
    fail_slowly(&sector);
    errno = EIO;
    return -1;
}

/* Stores call it only to ask the page cache, which has no bad sector. */
__attribute__((visibility("default"))) ssize_t preadv2(int fp, const struct iovec *iovec, int count,
                                                       off_t offset, int flags)
{
    struct sector sector;
    if (!find_sector(fp, offset, iovec->iov_len, &sector))
        return syscall(SYS_preadv2, fp, iovec, count, offset, 0, flags);
    errno = EAGAIN;
    return -1;
}

__attribute__((visibility("default"))) int fdatasync(int fildes)
{
    (void)pthread_mutex_lock(&arm);
    (void)pthread_mutex_unlock(&arm);
    return (int)syscall(SYS_fdatasync, fildes);
}
