/* Slow disks and disks with bad sectors, for loop devices: a file system with one file for each
 * image, named 1, 2 and so on. Without --write-through, writes stay in memory, so the images never
 * change.
 *
 *   bad_disk [--write-through] [--timing MB_PER_S SEEK_MS FLUSH_MS] MOUNT_POINT IMAGE...
 *
 * Setting the attribute user.bad of a file to a decimal offset makes that sector unreadable. As on
 * a real disk, it heals when it is written. With user.delay_ms, a read takes that long to fail, and
 * this process serves nothing else meanwhile.
 *
 * With --timing, the files together are one device, which serves one request at a time and has no
 * cache. A seek takes SEEK_MS, and up to 7 ms more with the distance; 0 is a device without a head.
 * The attribute user.counts says what it has done: seeks, flushes, bytes read, bytes written and
 * busy seconds. */
#define FUSE_USE_VERSION 312

#include <errno.h>
#include <fcntl.h>
#include <fuse.h>
#include <math.h>
#include <poll.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <time.h>
#include <unistd.h>

enum { DISKS_MAX = 9, SECTOR_BYTES = 4096, TRACK_BYTES = 1 << 20 };

static const double FULL_STROKE_SECONDS = 0.007;
static const double OVERHEAD_SECONDS = 0.002; /* a gap up to this long is FUSE's, not idle time */

struct disk {
    int fd;
    char *bytes; /* NULL: writes go through */
    size_t size;
    bool has_bad_sector;
    size_t bad_offset;
    unsigned long delay_ms;
};

static struct disk disks[DISKS_MAX];
static int disk_count;

static struct {
    double bytes_per_second; /* 0: requests take no time */
    double seek_seconds;
    double flush_seconds;
    double busy_until;
    double busy_seconds;
    size_t head;
    bool is_dirty;
    size_t seeks;
    size_t flushes;
    size_t read_bytes;
    size_t written_bytes;
} device;

static void take_time(double seconds)
{
    struct timespec time;
    (void)clock_gettime(CLOCK_MONOTONIC, &time);
    double now = (double)time.tv_sec + (double)time.tv_nsec / 1e9;
    if (device.busy_until < now - OVERHEAD_SECONDS)
        device.busy_until = now;
    device.busy_until += seconds;
    device.busy_seconds += seconds;
    time.tv_sec = (time_t)device.busy_until;
    time.tv_nsec = (long)((device.busy_until - (double)time.tv_sec) * 1e9);
    (void)clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, NULL);
}

/* A short way forward, the head waits for the platter instead of seeking. */
static void transfer(const struct disk *disk, size_t offset, size_t length)
{
    if (device.bytes_per_second == 0)
        return;
    double distance = (double)offset - (double)device.head;
    double travel_seconds = distance / device.bytes_per_second;
    if (distance < 0 || distance > TRACK_BYTES) {
        travel_seconds =
            device.seek_seconds + FULL_STROKE_SECONDS * sqrt(fabs(distance) / (double)disk->size);
        device.seeks++;
    }
    device.head = offset + length;
    take_time((double)length / device.bytes_per_second +
              (device.seek_seconds > 0 ? travel_seconds : 0));
}

static struct disk *disk_of(const char *path)
{
    int index = path[1] - '1';
    return index >= 0 && index < disk_count && path[2] == '\0' ? &disks[index] : NULL;
}

static size_t length_within(const struct disk *disk, size_t offset, size_t length)
{
    size_t left = offset < disk->size ? disk->size - offset : 0;
    return length < left ? length : left;
}

static void *on_init(struct fuse_conn_info *connection, struct fuse_config *config)
{
    (void)connection;
    config->direct_io = 1;
    config->attr_timeout = 3600;
    /* The last process of a mount namespace unmounts its file systems. If that were this one, it
     * would wait for its own answers. Its new one must not keep other disks mounted either. */
    if (unshare(CLONE_NEWNS) != 0 || (disks[0].bytes == NULL && umount2("/", MNT_DETACH) != 0)) {
        perror("bad_disk: cannot leave the mount namespace");
        _exit(1);
    }
    return NULL;
}

static int on_getattr(const char *path, struct stat *status, struct fuse_file_info *file)
{
    (void)file;
    const struct disk *disk = disk_of(path);
    if (strcmp(path, "/") == 0)
        *status = (struct stat){.st_mode = S_IFDIR | 0700, .st_nlink = 2};
    else if (disk != NULL)
        *status =
            (struct stat){.st_mode = S_IFREG | 0600, .st_nlink = 1, .st_size = (off_t)disk->size};
    else
        return -ENOENT;
    return 0;
}

static int on_read(const char *path, char *out, size_t length, off_t at,
                   struct fuse_file_info *file)
{
    (void)file;
    const struct disk *disk = disk_of(path);
    size_t offset = (size_t)at;
    length = length_within(disk, offset, length);
    device.read_bytes += length;
    transfer(disk, offset, length);
    if (disk->has_bad_sector && offset < disk->bad_offset + SECTOR_BYTES &&
        offset + length > disk->bad_offset) {
        (void)poll(NULL, 0, (int)disk->delay_ms);
        return -EIO;
    }
    if (disk->bytes == NULL)
        return pread(disk->fd, out, length, at) == (ssize_t)length ? (int)length : -EIO;
    memcpy(out, disk->bytes + offset, length);
    return (int)length;
}

static int on_write(const char *path, const char *in, size_t length, off_t at,
                    struct fuse_file_info *file)
{
    (void)file;
    struct disk *disk = disk_of(path);
    size_t offset = (size_t)at;
    length = length_within(disk, offset, length);
    device.written_bytes += length;
    device.is_dirty = true;
    transfer(disk, offset, length);
    if (offset <= disk->bad_offset && offset + length >= disk->bad_offset + SECTOR_BYTES)
        disk->has_bad_sector = false;
    if (disk->bytes == NULL)
        return pwrite(disk->fd, in, length, at) == (ssize_t)length ? (int)length : -EIO;
    memcpy(disk->bytes + offset, in, length);
    return (int)length;
}

static int on_fsync(const char *path, int is_data_only, struct fuse_file_info *file)
{
    (void)path;
    (void)is_data_only;
    (void)file;
    if (device.is_dirty) {
        device.flushes++;
        take_time(device.flush_seconds);
    }
    device.is_dirty = false;
    return 0;
}

/* A discard keeps the image sparse. */
static int on_fallocate(const char *path, int mode, off_t at, off_t length,
                        struct fuse_file_info *file)
{
    (void)file;
    const struct disk *disk = disk_of(path);
    if (disk->bytes != NULL)
        return -EOPNOTSUPP;
    return fallocate(disk->fd, mode, at, length) == 0 ? 0 : -errno;
}

static int on_setxattr(const char *path, const char *name, const char *value, size_t length,
                       int flags)
{
    (void)flags;
    struct disk *disk = disk_of(path);
    char digits[24] = {0};
    if (disk == NULL || length >= sizeof digits)
        return -EINVAL;
    memcpy(digits, value, length);
    if (strcmp(name, "user.delay_ms") == 0) {
        disk->delay_ms = strtoul(digits, NULL, 10);
        return 0;
    }
    if (strcmp(name, "user.bad") != 0)
        return -EINVAL;
    disk->bad_offset = strtoull(digits, NULL, 10) / SECTOR_BYTES * SECTOR_BYTES;
    disk->has_bad_sector = true;
    return 0;
}

static int on_getxattr(const char *path, const char *name, char *out, size_t size)
{
    if (disk_of(path) == NULL || strcmp(name, "user.counts") != 0)
        return -ENODATA;
    int length = snprintf(out, size, "%zu %zu %zu %zu %f", device.seeks, device.flushes,
                          device.read_bytes, device.written_bytes, device.busy_seconds);
    return size == 0 ? length + 1 : (size_t)length < size ? length : -ERANGE;
}

static bool open_image(const char *path, bool writes_through, struct disk *disk)
{
    disk->fd = open(path, (writes_through ? O_RDWR : O_RDONLY) | O_CLOEXEC);
    if (disk->fd < 0)
        return false;
    disk->size = (size_t)lseek(disk->fd, 0, SEEK_END);
    if (!writes_through)
        disk->bytes = mmap(NULL, disk->size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_NORESERVE,
                           disk->fd, 0);
    return disk->bytes != MAP_FAILED;
}

int main(int argc, char **argv)
{
    bool writes_through = argc > 1 && strcmp(argv[1], "--write-through") == 0;
    char **paths = argv + (writes_through ? 2 : 1);
    if (argv + argc - paths > 4 && strcmp(paths[0], "--timing") == 0) {
        device.bytes_per_second = strtod(paths[1], NULL) * 1e6;
        device.seek_seconds = strtod(paths[2], NULL) / 1e3;
        device.flush_seconds = strtod(paths[3], NULL) / 1e3;
        paths += 4;
    }
    disk_count = (int)(argv + argc - paths) - 1;
    if (disk_count < 1 || disk_count > DISKS_MAX) {
        fputs("usage: bad_disk [--write-through] [--timing MB_PER_S SEEK_MS FLUSH_MS] MOUNT_POINT "
              "IMAGE...\n",
              stderr);
        return 2;
    }
    for (int i = 0; i < disk_count; i++) {
        if (!open_image(paths[i + 1], writes_through, &disks[i])) {
            perror(paths[i + 1]);
            return 1;
        }
    }
    struct fuse_operations operations = {.init = on_init,
                                         .getattr = on_getattr,
                                         .read = on_read,
                                         .write = on_write,
                                         .fallocate = on_fallocate,
                                         .setxattr = on_setxattr};
    if (device.bytes_per_second > 0) { /* the kernel stops asking for what is left out */
        operations.fsync = on_fsync;
        operations.getxattr = on_getxattr;
    }
    char foreground[] = "-f";
    char one_thread[] = "-s";
    char *arguments[] = {argv[0], foreground, one_thread, paths[0], NULL};
    return fuse_main(4, arguments, &operations, NULL);
}
