/* Reads of a value that has a bad sector, over a disk that the test controls. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/system/disk_read.h"
#include "base/text.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

enum { BLOCK = DISK_BLOCK_BYTES, VALUE = 256 * BLOCK, BAD = 128 * BLOCK };

static char directory[100];
static int bad_file = -1;
static off_t bad_offset = BAD;
static size_t bytes_read;

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
ssize_t __wrap_pread(int fd, void *into, size_t length, off_t offset);

/* As the page cache does, it returns the bytes before the bad block. */
ssize_t __wrap_pread(int fd, void *into, size_t length, off_t offset)
{
    (void)into;
    if (fd == bad_file && offset < bad_offset + BLOCK && offset + (off_t)length > bad_offset) {
        errno = EIO;
        if (offset >= bad_offset)
            return -1;
        length = (size_t)(bad_offset - offset);
    }
    bytes_read += length;
    return (ssize_t)length;
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

static int create(const char *name)
{
    char path[120];
    text_format(path, sizeof path, "%s/%s", directory, name);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    ck_assert_int_ge(fd, 0);
    return fd;
}

static enum err read_value(int fd, uint64_t offset)
{
    static uint8_t into[VALUE];
    bytes_read = 0;
    return disk_read(fd, NULL, offset, into, VALUE);
}

static void fail_once(void)
{
    temp_directory_make(directory, sizeof directory);
    bad_file = create("bad");
    ck_assert_int_eq(read_value(bad_file, 0), ERR_CORRUPT);
    ck_assert_uint_eq(bytes_read, BAD);
}

START_TEST(a_repeated_read_skips_the_blocks_before_the_bad_one)
{
    fail_once();
    ck_assert_int_eq(read_value(bad_file, 0), ERR_CORRUPT);
    ck_assert_uint_eq(bytes_read, 0);
    ck_assert_int_eq(read_value(bad_file, 100), ERR_CORRUPT);
    ck_assert_uint_eq(bytes_read, 0);
    temp_directory_remove(directory);
}
END_TEST

START_TEST(a_block_that_reads_again_does_not_fail_its_value)
{
    fail_once();
    bad_offset = (off_t)2 * VALUE;
    ck_assert_int_eq(read_value(bad_file, 0), ERR_OK);
    ck_assert_uint_ge(bytes_read, VALUE);
    temp_directory_remove(directory);
}
END_TEST

START_TEST(other_values_and_files_are_read_as_before)
{
    fail_once();
    ck_assert_int_eq(read_value(bad_file, BAD + BLOCK), ERR_OK);
    ck_assert_uint_eq(bytes_read, VALUE);
    ck_assert_int_eq(read_value(create("intact"), 0), ERR_OK);
    ck_assert_uint_eq(bytes_read, VALUE);
    temp_directory_remove(directory);
}
END_TEST

START_TEST(one_block_that_keeps_failing_does_not_displace_another)
{
    fail_once();
    bad_offset = VALUE + BAD;
    for (unsigned i = 0; i < 1000; i++)
        ck_assert_int_eq(read_value(bad_file, VALUE), ERR_CORRUPT);
    bad_offset = BAD;
    ck_assert_int_eq(read_value(bad_file, 0), ERR_CORRUPT);
    ck_assert_uint_eq(bytes_read, 0);
    temp_directory_remove(directory);
}
END_TEST

SUITE_MAIN("disk_read", a_repeated_read_skips_the_blocks_before_the_bad_one,
           a_block_that_reads_again_does_not_fail_its_value,
           other_values_and_files_are_read_as_before,
           one_block_that_keeps_failing_does_not_displace_another)
