/* The witness on a bad sector. A write to a part of a block has the kernel read the rest first. */
#include "base/store/rocksdb/kv_witness.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

static bool is_block_bad;
static unsigned failures;

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
ssize_t __wrap_pwrite(int fd, const void *bytes, size_t length, off_t offset);
ssize_t __real_pwrite(int fd, const void *bytes, size_t length, off_t offset);

ssize_t __wrap_pwrite(int fd, const void *bytes, size_t length, off_t offset)
{
    struct stat status;
    ck_assert_int_eq(fstat(fd, &status), 0);
    is_block_bad = is_block_bad && status.st_size > 0;
    if (!is_block_bad)
        return __real_pwrite(fd, bytes, length, offset);
    failures++;
    errno = EIO;
    return -1;
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

START_TEST(a_bad_sector_fails_only_one_write)
{
    char directory[100];
    int fd = -1;
    temp_directory_make(directory, sizeof directory);
    ck_assert_int_eq(kv_witness_open(directory, 0, &fd, NULL, 0), ERR_OK);
    kv_witness_record(fd, 1);
    is_block_bad = true;
    for (uint64_t sequence = 2; sequence < 5; sequence++) {
        kv_witness_record(fd, sequence);
        ck_assert_uint_eq(kv_witness_read(directory), sequence);
    }
    ck_assert_uint_eq(failures, 1);
    close(fd);
    temp_directory_remove(directory);
}
END_TEST

SUITE_MAIN("kv_witness", a_bad_sector_fails_only_one_write)
