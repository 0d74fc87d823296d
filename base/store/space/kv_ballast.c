#include "base/store/space/kv_ballast.h"

#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/host.h"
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

/* Not posix_fallocate, which writes every block where the file system cannot allocate. */
static void grow(const char *path, uint64_t held_bytes, uint64_t bytes)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0)
        return;
    if ((uint64_t)lseek(fd, 0, SEEK_END) != held_bytes) { /* it is sparse */
        held_bytes = 0;
        (void)!ftruncate(fd, 0);
    }
    if (fallocate(fd, 0, (off_t)held_bytes, (off_t)(bytes - held_bytes)) != 0)
        (void)!ftruncate(fd, (off_t)held_bytes); /* ext4 keeps what it got before it failed */
    close(fd);
}

uint64_t kv_ballast_resize(const char *directory, uint64_t bytes)
{
    char path[PATH_MAX];
    uint64_t held_bytes = kv_ballast_bytes(directory);
    if (bytes > held_bytes)
        grow(path_of(directory, path), held_bytes, bytes);
    else if (bytes < held_bytes)
        (void)!truncate(path_of(directory, path), (off_t)bytes);
    return kv_ballast_bytes(directory);
}

void kv_ballast_drop_if_short(const char *directory)
{
    uint64_t total_bytes = 0;
    uint64_t free_bytes = 0;
    if (host_disk_space(directory, &total_bytes, &free_bytes) == ERR_OK &&
        free_bytes < 2 * kv_ballast_bytes(directory))
        kv_ballast_remove(directory);
}

void kv_ballast_remove(const char *directory)
{
    char path[PATH_MAX];
    (void)unlink(path_of(directory, path));
}
