/* Reads from the device, on a file system that behaves as btrfs does: a direct read into memory
 * that is not resident is answered from the page cache. */
#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/system/device_read.h"
#include "base/system/disk_read.h"
#include "base/system/file.h"
#include "base/text.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

/* So large that the allocator maps new pages for it. */
enum { READ_BYTES = 40 << 20 };
enum { ON_DEVICE = 'd', IN_CACHE = 'c' };

static bool is_resident(uint8_t *byte)
{
    unsigned char state = 0;
    uintptr_t page_bytes = (uintptr_t)sysconf(_SC_PAGESIZE);
    ck_assert_int_eq(mincore(byte - (uintptr_t)byte % page_bytes, 1, &state), 0);
    return (state & 1) != 0;
}

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
ssize_t __wrap_pread(int fd, void *into, size_t length, off_t offset);

ssize_t __wrap_pread(int fd, void *into, size_t length, off_t offset)
{
    (void)fd;
    (void)offset;
    if (length % DISK_BLOCK_BYTES != 0) {
        errno = EINVAL;
        return -1;
    }
    bool is_direct = true;
    for (size_t at = 0; is_direct && at < length; at += DISK_BLOCK_BYTES)
        is_direct = is_resident((uint8_t *)into + at);
    memset(into, is_direct ? ON_DEVICE : IN_CACHE, length);
    return (ssize_t)length;
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

START_TEST(a_read_into_new_memory_reaches_the_device)
{
    char directory[100];
    char path[120];
    temp_directory_make(directory, sizeof directory);
    text_format(path, sizeof path, "%s/file", directory);
    ck_assert_int_eq(file_write(path, slice_of_text("x")), ERR_OK);
    uint8_t *into = mem_alloc(READ_BYTES);
    size_t got = 0;
    ck_assert_int_eq(device_read(path, 0, READ_BYTES, into, &got), ERR_OK);
    ck_assert_uint_eq(got, READ_BYTES);
    ck_assert_int_eq(into[0], ON_DEVICE);
    mem_free(into);
    temp_directory_remove(directory);
}
END_TEST

SUITE_MAIN("device_read", a_read_into_new_memory_reaches_the_device)
