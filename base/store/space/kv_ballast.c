#include "base/store/space/kv_ballast.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/store/space/kv_space.h"
#include "base/system/file.h"
#include "base/text.h"

enum { STAT_BLOCK_BYTES = 512 };

static const char *path_of(const char *directory, char path[PATH_MAX])
{
    return text_format(path, PATH_MAX, "%s/ballast", directory);
}

uint64_t kv_ballast_bytes(const char *directory)
{
    char path[PATH_MAX];
    struct stat status;
    if (stat(path_of(directory, path), &status) != 0)
        return 0;
    /* A copy of the directory may have made the file sparse. */
    uint64_t allocated = (uint64_t)status.st_blocks * STAT_BLOCK_BYTES;
    return allocated < (uint64_t)status.st_size ? allocated : (uint64_t)status.st_size;
}

/* Not posix_fallocate, which writes every block where the file system cannot allocate. Returns 0 or
 * an errno. */
static int grow(const char *path, uint64_t held_bytes, uint64_t bytes)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0)
        return errno;
    if ((uint64_t)lseek(fd, 0, SEEK_END) != held_bytes) { /* it is sparse */
        held_bytes = 0;
        (void)!ftruncate(fd, 0);
    }
    int number = fallocate(fd, 0, (off_t)held_bytes, (off_t)(bytes - held_bytes)) == 0 ? 0 : errno;
    if (number != 0)
        (void)!ftruncate(fd, (off_t)held_bytes); /* ext4 keeps what it got before it failed */
    close(fd);
    return number;
}

/* btrfs frees an extent only as a whole, and at a quota it refuses to truncate but not to unlink.
 */
static int shrink(const char *path, uint64_t bytes)
{
    struct statfs system;
    bool is_btrfs = statfs(path, &system) == 0 && system.f_type == BTRFS_SUPER_MAGIC;
    if (!is_btrfs && truncate(path, (off_t)bytes) == 0)
        return 0;
    return unlink(path) == 0 && bytes > 0 ? grow(path, 0, bytes) : 0;
}

uint64_t kv_ballast_resize(const char *directory, uint64_t bytes)
{
    char path[PATH_MAX];
    uint64_t held_bytes = kv_ballast_bytes(directory);
    if (bytes == held_bytes)
        return held_bytes;
    int number = bytes > held_bytes ? grow(path_of(directory, path), held_bytes, bytes)
                                    : shrink(path_of(directory, path), bytes);
    if (err_of_errno(number) == ERR_NO_SPACE)
        kv_space_refused(directory);
    kv_space_changed(true);
    return kv_ballast_bytes(directory);
}

void kv_ballast_halve_if_short(const char *directory)
{
    uint64_t total_bytes = 0;
    uint64_t free_bytes = 0;
    uint64_t held_bytes = kv_ballast_bytes(directory);
    if (kv_space_get(directory, &total_bytes, &free_bytes) == ERR_OK && free_bytes < 2 * held_bytes)
        (void)kv_ballast_resize(directory, held_bytes / 2);
}

void kv_ballast_remove(const char *directory)
{
    char path[PATH_MAX];
    (void)unlink(path_of(directory, path));
    kv_space_changed(true);
}
