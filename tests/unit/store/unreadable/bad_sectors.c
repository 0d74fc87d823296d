#include "tests/unit/store/unreadable/bad_sectors.h"

#include <check.h>
#include <errno.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

enum { SECTORS_MAX = 8 };

static struct sector {
    ino_t inode;
    off_t begin;
    int number;
} sectors[SECTORS_MAX];
static atomic_uint count;
static atomic_bool is_everywhere;

void bad_sector_add(const char *path, uint64_t offset, int number)
{
    struct stat status;
    ck_assert(count < SECTORS_MAX && stat(path, &status) == 0);
    sectors[count] = (struct sector){.inode = status.st_ino,
                                     .begin = (off_t)(offset - offset % BAD_BLOCK_BYTES),
                                     .number = number};
    count++;
}

void bad_sectors_everywhere(void)
{
    is_everywhere = true;
}

void bad_sectors_clear(void)
{
    count = 0;
    is_everywhere = false;
}

__attribute__((visibility("default"))) ssize_t pread(int fd, void *buf, size_t nbytes, off_t offset)
{
    struct iovec into = {.iov_base = buf, .iov_len = nbytes};
    struct stat status;
    int number = is_everywhere ? EIO : 0;
    for (unsigned i = 0; i < count; i++) {
        const struct sector *sector = &sectors[i];
        if (offset >= sector->begin + BAD_BLOCK_BYTES ||
            offset + (off_t)into.iov_len <= sector->begin || fstat(fd, &status) != 0 ||
            status.st_ino != sector->inode)
            continue;
        if (offset >= sector->begin)
            number = sector->number;
        else
            into.iov_len = (size_t)(sector->begin - offset);
    }
    if (number == 0)
        return preadv(fd, &into, 1, offset);
    errno = number;
    return -1;
}
