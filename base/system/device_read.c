#include "base/system/device_read.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/system/disk_read.h"
#include "base/text.h"

/* Whole blocks into aligned memory. Returns 0 or an errno. */
static int read_blocks(const char *path, int flags, uint64_t offset, size_t length, uint8_t *into,
                       size_t *ret_length)
{
    *ret_length = 0;
    int fd = open(path, O_RDONLY | O_CLOEXEC | flags);
    if (fd < 0)
        return errno;
    disk_read_bypass_cache(fd, offset, into, length);
    int number = 0;
    while (number == 0 && *ret_length < length && *ret_length % DISK_BLOCK_BYTES == 0) {
        ssize_t got =
            pread(fd, into + *ret_length, length - *ret_length, (off_t)(offset + *ret_length));
        if (got == 0)
            break;
        if (got > 0)
            *ret_length += (size_t)got;
        else if (errno != EINTR)
            number = errno;
    }
    close(fd);
    return number;
}

enum err device_read(const char *path, uint64_t offset, size_t length, uint8_t *into,
                     size_t *ret_length)
{
    size_t before = offset % DISK_BLOCK_BYTES;
    size_t blocks = (before + length + DISK_BLOCK_BYTES - 1) / DISK_BLOCK_BYTES;
    uint8_t *memory = mem_alloc((blocks + 1) * DISK_BLOCK_BYTES);
    uint8_t *aligned = memory + DISK_BLOCK_BYTES - (uintptr_t)memory % DISK_BLOCK_BYTES;
    size_t got = 0;
    int number =
        read_blocks(path, O_DIRECT, offset - before, blocks * DISK_BLOCK_BYTES, aligned, &got);
    if (number == EINVAL)
        number = read_blocks(path, 0, offset - before, blocks * DISK_BLOCK_BYTES, aligned, &got);
    got = got > before ? got - before : 0;
    *ret_length = got < length ? got : length;
    if (*ret_length > 0)
        memcpy(into, aligned + before, *ret_length);
    mem_free(memory);
    if (number == 0 || number == ENOENT)
        return number == 0 ? ERR_OK : ERR_NOT_FOUND;
    char directory[PATH_MAX];
    return disk_read_err(dirname(text_format(directory, sizeof directory, "%s", path)), number);
}
