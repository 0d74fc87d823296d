/* Disks with bad sectors, for loop devices: a file system with one file for each image, named 1, 2
 * and so on. Writes stay in memory, so the images never change.
 *
 *   bad_disk MOUNT_POINT IMAGE...
 *
 * Setting the attribute user.bad of a file to a decimal offset makes that sector unreadable. As on
 * a real disk, it heals when it is written. */
#define FUSE_USE_VERSION 312

#include <errno.h>
#include <fcntl.h>
#include <fuse.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

enum { DISKS_MAX = 9, SECTOR_BYTES = 4096 };

struct disk {
    char *bytes;
    size_t size;
    bool has_bad_sector;
    size_t bad_offset;
};

static struct disk disks[DISKS_MAX];
static int disk_count;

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
     * would wait for its own answers. */
    if (unshare(CLONE_NEWNS) != 0) {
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
    if (disk->has_bad_sector && offset < disk->bad_offset + SECTOR_BYTES &&
        offset + length > disk->bad_offset)
        return -EIO;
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
    if (offset <= disk->bad_offset && offset + length >= disk->bad_offset + SECTOR_BYTES)
        disk->has_bad_sector = false;
    memcpy(disk->bytes + offset, in, length);
    return (int)length;
}

static int on_setxattr(const char *path, const char *name, const char *value, size_t length,
                       int flags)
{
    (void)flags;
    struct disk *disk = disk_of(path);
    char digits[24] = {0};
    if (disk == NULL || strcmp(name, "user.bad") != 0 || length >= sizeof digits)
        return -EINVAL;
    memcpy(digits, value, length);
    disk->bad_offset = strtoull(digits, NULL, 10) / SECTOR_BYTES * SECTOR_BYTES;
    disk->has_bad_sector = true;
    return 0;
}

static bool map_image(const char *path, struct disk *disk)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    disk->size = (size_t)lseek(fd, 0, SEEK_END);
    disk->bytes =
        mmap(NULL, disk->size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_NORESERVE, fd, 0);
    close(fd);
    return disk->bytes != MAP_FAILED;
}

int main(int argc, char **argv)
{
    disk_count = argc - 2;
    if (disk_count < 1 || disk_count > DISKS_MAX) {
        fputs("usage: bad_disk MOUNT_POINT IMAGE...\n", stderr);
        return 2;
    }
    for (int i = 0; i < disk_count; i++) {
        if (!map_image(argv[i + 2], &disks[i])) {
            perror(argv[i + 2]);
            return 1;
        }
    }
    static const struct fuse_operations operations = {.init = on_init,
                                                      .getattr = on_getattr,
                                                      .read = on_read,
                                                      .write = on_write,
                                                      .setxattr = on_setxattr};
    char foreground[] = "-f";
    char one_thread[] = "-s";
    char *arguments[] = {argv[0], foreground, one_thread, argv[1], NULL};
    return fuse_main(4, arguments, &operations, NULL);
}
