#include "base/system/disk_read.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/system/failed_reads.h"
#include "base/system/file.h"

enum { PROBED_FILES_MIN = 3, PROBED_FILES_MAX = 8 };
enum { FOLIO_BYTES_MAX = 2 << 20 };
enum { SUSPECTS_MAX = 256 };
enum { DESCRIPTOR_WAIT_MS = 5000, PERIOD_MS = 10 };

/* ---- past the page cache ---- */

/* btrfs reads compressed and inline extents through the page cache, and all others directly. */
static bool has_plain_extents(int fd, uint64_t offset, size_t length)
{
    uint32_t count = (uint32_t)(length / DISK_BLOCK_BYTES);
    struct fiemap *map = mem_calloc(1, sizeof *map + count * sizeof map->fm_extents[0]);
    *map = (struct fiemap){.fm_start = offset, .fm_length = length, .fm_extent_count = count};
    bool is_plain = ioctl(fd, FS_IOC_FIEMAP, map) == 0;
    for (uint32_t i = 0; is_plain && i < map->fm_mapped_extents && i < count; i++)
        is_plain = (map->fm_extents[i].fe_flags &
                    (FIEMAP_EXTENT_ENCODED | FIEMAP_EXTENT_DATA_INLINE)) == 0;
    mem_free(map);
    return is_plain;
}

/* Some file systems accept O_DIRECT and ignore it, such as ext4 with data=journal. A device cannot
 * read a single byte, so such a read fails exactly where the flag is honoured. btrfs is the
 * exception: it ignores the flag for that read too. */
static bool is_read_directly(int fd, uint64_t offset, size_t length)
{
    struct statfs system;
    if ((fcntl(fd, F_GETFL) & O_DIRECT) == 0)
        return false;
    if (fstatfs(fd, &system) == 0 && (uint32_t)system.f_type == BTRFS_SUPER_MAGIC)
        return system.f_bsize <= DISK_BLOCK_BYTES && has_plain_extents(fd, offset, length);
    uint8_t byte = 0;
    ssize_t got = pread(fd, &byte, 1, (off_t)offset);
    return got == 0 || (got < 0 && errno == EINVAL); /* 0: the file ends before the blocks */
}

void disk_read_bypass_cache(int fd, uint64_t offset, void *into, size_t length)
{
    /* btrfs answers a direct read from the page cache if the read would cause a page fault. */
    memset(into, 0, length);
    /* The next call would drop what this one reads ahead. */
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
    if (!is_read_directly(fd, offset, length))
        disk_read_forget(fd, offset, length);
}

/* ---- one block, or the disk ---- */

/* The block layer reports a medium error as ENODATA and a failed integrity check as EILSEQ. ext4
 * and XFS report bad metadata as EBADMSG or EUCLEAN, and ZFS a bad checksum as EBADE. */
bool disk_read_is_damage(int number)
{
    return number == EIO || number == ENODATA || number == EILSEQ || number == EBADMSG ||
           number == EUCLEAN || number == EBADE;
}

enum probe { PROBE_SKIPPED, PROBE_READ, PROBE_FAILED };

/* Reads the first block of a file from the device. */
static enum probe probe_file(int directory, const char *name)
{
    _Alignas(DISK_BLOCK_BYTES) uint8_t block[DISK_BLOCK_BYTES];
    struct stat status;
    if (fstatat(directory, name, &status, 0) != 0)
        return disk_read_is_damage(errno) ? PROBE_FAILED : PROBE_SKIPPED;
    /* Closing a lock file, which is empty, would release the process's lock on it. */
    if (!S_ISREG(status.st_mode) || status.st_size == 0)
        return PROBE_SKIPPED;
    int fd = openat(directory, name, O_RDONLY | O_CLOEXEC | O_DIRECT);
    if (fd < 0 && errno == EINVAL)
        fd = openat(directory, name, O_RDONLY | O_CLOEXEC);
    if (fd >= 0)
        disk_read_bypass_cache(fd, 0, block, sizeof block);
    bool is_read = fd >= 0 && pread(fd, block, sizeof block, 0) >= 0;
    enum probe probe = is_read                      ? PROBE_READ
                       : disk_read_is_damage(errno) ? PROBE_FAILED
                                                    : PROBE_SKIPPED;
    if (fd >= 0)
        close(fd);
    return probe;
}

/* With too few files to tell, the disk counts as working: if it is not, a write will fail. */
static enum err probe_disk(const char *directory)
{
    DIR *names = opendir(directory);
    if (names == NULL)
        return errno == ENOENT ? ERR_CORRUPT : err_of_errno(errno);
    unsigned failures = 0;
    enum probe probe = PROBE_SKIPPED;
    while (probe != PROBE_READ && failures < PROBED_FILES_MAX) {
        errno = 0;
        const struct dirent *entry = readdir(names);
        if (entry == NULL) {
            failures = errno == 0 ? failures : PROBED_FILES_MAX;
            break;
        }
        probe = probe_file(dirfd(names), entry->d_name);
        failures += probe == PROBE_FAILED ? 1 : 0;
    }
    (void)closedir(names);
    return probe != PROBE_READ && failures >= PROBED_FILES_MIN ? ERR_IO : ERR_CORRUPT;
}

enum err disk_read_err(const char *directory, int number)
{
    if (number == ENOENT)
        return ERR_CORRUPT;
    if (directory == NULL && disk_read_is_damage(number))
        return ERR_CORRUPT;
    enum err err = disk_read_is_damage(number) ? probe_disk(directory) : err_of_errno(number);
    bool is_known = err == ERR_SHORTAGE || err == ERR_ACCESS ||
                    (err == ERR_CORRUPT && disk_read_is_damage(number));
    return is_known ? err : ERR_IO;
}

/* ---- where reads have failed (D273) ---- */

/* Only a hint: no read is refused because of it. So it may outlive its file. */
struct suspect {
    dev_t device;
    ino_t inode;
    uint64_t offset;
};

static pthread_mutex_t suspects_mutex = PTHREAD_MUTEX_INITIALIZER;
static struct suspect suspects[SUSPECTS_MAX]; /* a ring */
static _Atomic uint64_t suspects_added;       /* changed with the mutex held */

/* With the mutex held. Returns the newest one in the range, or NULL. */
static const struct suspect *suspect_within(const struct stat *file, uint64_t offset, size_t length)
{
    uint64_t end = suspects_added;
    for (uint64_t i = end; i > 0 && end - i < SUSPECTS_MAX; i--) {
        const struct suspect *suspect = &suspects[(i - 1) % SUSPECTS_MAX];
        if (suspect->device == file->st_dev && suspect->inode == file->st_ino &&
            suspect->offset >= offset && suspect->offset - offset < length)
            return suspect;
    }
    return NULL;
}

static void add_suspect(int fd, uint64_t offset)
{
    struct stat file;
    if (fstat(fd, &file) != 0)
        return;
    (void)pthread_mutex_lock(&suspects_mutex);
    if (suspect_within(&file, offset, 1) == NULL)
        suspects[suspects_added++ % SUSPECTS_MAX] =
            (struct suspect){.device = file.st_dev, .inode = file.st_ino, .offset = offset};
    (void)pthread_mutex_unlock(&suspects_mutex);
}

static bool find_suspect(int fd, uint64_t offset, size_t length, uint64_t *ret_offset)
{
    struct stat file;
    if (suspects_added == 0 || length <= DISK_BLOCK_BYTES || fstat(fd, &file) != 0)
        return false;
    (void)pthread_mutex_lock(&suspects_mutex);
    const struct suspect *suspect = suspect_within(&file, offset, length);
    if (suspect != NULL)
        *ret_offset = suspect->offset;
    (void)pthread_mutex_unlock(&suspects_mutex);
    return suspect != NULL;
}

/* ---- reading ---- */

void disk_read_forget(int fd, uint64_t offset, size_t length)
{
    uint64_t begin = offset - offset % FOLIO_BYTES_MAX;
    (void)posix_fadvise(fd, (off_t)begin, (off_t)(offset - begin + length + FOLIO_BYTES_MAX),
                        POSIX_FADV_DONTNEED);
}

static enum err read_range(int fd, const char *directory, uint64_t offset, void *into,
                           size_t length)
{
    bool has_failed = false;
    for (size_t done = 0; done < length;) {
        ssize_t got = pread(fd, (uint8_t *)into + done, length - done, (off_t)(offset + done));
        if (got == 0)
            return ERR_CORRUPT;
        if (got > 0) {
            done += (size_t)got;
        } else if (errno != EINTR) {
            enum err err = disk_read_err(directory, errno);
            if (err != ERR_CORRUPT || has_failed ||
                failed_reads_cover(fd, offset + done, length - done)) {
                if (err == ERR_CORRUPT)
                    add_suspect(fd, offset + done);
                return err;
            }
            has_failed = true;
            /* This loads just these pages, each in a folio of its own. */
            disk_read_forget(fd, offset + done, length - done);
            (void)posix_fadvise(fd, (off_t)(offset + done), (off_t)(length - done),
                                POSIX_FADV_WILLNEED);
        }
    }
    return ERR_OK;
}

enum err disk_read(int fd, const char *directory, uint64_t offset, void *into, size_t length)
{
    uint64_t suspect = 0;
    uint8_t byte = 0;
    enum err err = find_suspect(fd, offset, length, &suspect)
                       ? read_range(fd, directory, suspect, &byte, 1)
                       : ERR_OK;
    return err == ERR_OK ? read_range(fd, directory, offset, into, length) : err;
}

enum err disk_read_around(int fd, const char *directory, uint64_t offset, void *into, size_t length,
                          bool *ret_is_bad)
{
    enum err whole_err = disk_read(fd, directory, offset, into, length);
    for (size_t done = 0; done < length; done += DISK_BLOCK_BYTES) {
        uint8_t *block = (uint8_t *)into + done;
        size_t bytes = length - done < DISK_BLOCK_BYTES ? length - done : DISK_BLOCK_BYTES;
        enum err err = whole_err == ERR_CORRUPT
                           ? disk_read(fd, directory, offset + done, block, bytes)
                           : whole_err;
        if (err == ERR_CORRUPT)
            memset(block, 0, bytes);
        else if (err != ERR_OK)
            return err;
        if (ret_is_bad != NULL)
            ret_is_bad[done / DISK_BLOCK_BYTES] = err == ERR_CORRUPT;
    }
    return ERR_OK;
}

bool disk_read_wait(unsigned *attempt)
{
    const struct timespec period = {.tv_nsec = PERIOD_MS * 1000000L};
    (void)nanosleep(&period, NULL);
    return ++*attempt < DESCRIPTOR_WAIT_MS / PERIOD_MS;
}
