#include "base/store/space/kv_ballast.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/store/space/kv_space.h"
#include "base/system/file.h"
#include "base/text.h"

enum { STAT_BLOCK_BYTES = 512, PIECE_SHARE = 8, PIECE_BYTES_MIN = 256 << 10 };

/* The files "ballast", "ballast.1" and so on. There is one, except on btrfs and under a limit on
 * file size. */
struct pieces {
    unsigned count;
    uint64_t bytes;
    uint64_t last_bytes;
};

static const char *path_of(const char *directory, unsigned piece, char path[PATH_MAX])
{
    return piece == 0 ? text_format(path, PATH_MAX, "%s/ballast", directory)
                      : text_format(path, PATH_MAX, "%s/ballast.%u", directory, piece);
}

static struct pieces pieces_of(const char *directory)
{
    char path[PATH_MAX];
    struct stat status;
    struct pieces pieces = {0};
    for (; stat(path_of(directory, pieces.count, path), &status) == 0; pieces.count++) {
        /* A copy of the directory may have made the file sparse. */
        pieces.last_bytes = (uint64_t)MIN(status.st_blocks * STAT_BLOCK_BYTES, status.st_size);
        pieces.bytes += pieces.last_bytes;
    }
    return pieces;
}

uint64_t kv_ballast_bytes(const char *directory)
{
    return pieces_of(directory).bytes;
}

/* Not posix_fallocate, which writes every block where the file system cannot allocate. Returns 0 or
 * an errno. */
static int grow_file(const char *path, uint64_t held_bytes, uint64_t bytes)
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
 * Another program may take all that is unlinked, so each piece is small against those before it,
 * which remain. */
static bool needs_pieces(const char *directory)
{
    struct statfs system;
    return statfs(directory, &system) == 0 && system.f_type == BTRFS_SUPER_MAGIC;
}

static uint64_t last_piece_bytes_max(const char *directory, struct pieces pieces)
{
    uint64_t bytes =
        needs_pieces(directory) ? (pieces.bytes - pieces.last_bytes) / PIECE_SHARE : UINT64_MAX;
    return MAX(PIECE_BYTES_MIN, MIN(bytes, kv_space_file_bytes_max()));
}

static int grow(const char *directory, uint64_t bytes)
{
    char path[PATH_MAX];
    struct pieces pieces = pieces_of(directory);
    int number = 0;
    while (number == 0 && pieces.bytes < bytes) {
        if (pieces.count == 0 || pieces.last_bytes >= last_piece_bytes_max(directory, pieces)) {
            pieces.count++;
            pieces.last_bytes = 0;
        }
        uint64_t piece_bytes = last_piece_bytes_max(directory, pieces);
        uint64_t step = MIN(bytes - pieces.bytes, piece_bytes - pieces.last_bytes);
        number = grow_file(path_of(directory, pieces.count - 1, path), pieces.last_bytes,
                           pieces.last_bytes + step);
        pieces.bytes += step;
        pieces.last_bytes += step;
    }
    return number;
}

/* May leave less than `bytes`. */
static void shrink(const char *directory, uint64_t bytes)
{
    char path[PATH_MAX];
    for (;;) {
        struct pieces pieces = pieces_of(directory);
        if (pieces.count == 0 || (pieces.bytes <= bytes && bytes > 0))
            return;
        uint64_t excess = pieces.bytes - bytes;
        path_of(directory, pieces.count - 1, path);
        if (excess < pieces.last_bytes && !needs_pieces(directory) &&
            truncate(path, (off_t)(pieces.last_bytes - excess)) == 0)
            return;
        if (unlink(path) != 0)
            return;
    }
}

uint64_t kv_ballast_resize(const char *directory, uint64_t bytes)
{
    uint64_t held_bytes = kv_ballast_bytes(directory);
    if (bytes == held_bytes)
        return held_bytes;
    if (bytes < held_bytes)
        shrink(directory, bytes);
    int number = grow(directory, bytes);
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
    shrink(directory, 0);
    kv_space_changed(true);
}
