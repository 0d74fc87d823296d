/* Before the block cache is emptied, the kernel is asked for the filters and indexes (D27). */
#include <fcntl.h>
#include <sys/stat.h>

#include "tests/unit/base/suite.h"
#include "tests/unit/store/values_store.h"

static struct {
    off_t file_bytes; /* of the largest file that was requested */
    off_t from;
    off_t to;
} requested;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
int __wrap_posix_fadvise(int fd, off_t offset, off_t length, int advice);
int __wrap_posix_fadvise(int fd, off_t offset, off_t length, int advice)
{
    struct stat file;
    if (advice != POSIX_FADV_WILLNEED || fstat(fd, &file) != 0 ||
        file.st_size < requested.file_bytes)
        return 0;
    if (file.st_size > requested.file_bytes)
        requested.from = offset;
    else
        ck_assert_int_eq(offset, requested.to);
    requested.file_bytes = file.st_size;
    requested.to = offset + length;
    return 0;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

START_TEST(the_end_of_a_table_is_requested_and_its_records_are_not)
{
    char text[256];
    new_directory();
    struct kv_store *store = must_open();
    struct kv_batch *batch = kv_batch_new();
    for (unsigned i = 0; i < 30000; i++)
        batch_put(batch, i, 1, 100);
    must_write(store, batch, false);
    ck_assert_int_eq(kv_store_flush(store, text, sizeof text), ERR_OK);
    requested.file_bytes = 0;
    kv_store_drop_cache(store);
    ck_assert_int_gt(requested.file_bytes, 3000000);
    ck_assert_int_eq(requested.to, requested.file_bytes);
    ck_assert_int_gt(requested.from, requested.file_bytes / 10 * 9);
    ck_assert_int_lt(requested.from, requested.file_bytes / 20 * 19);
    kv_store_close(store);
    remove_directory();
}
END_TEST

SUITE_MAIN("kv_drop_cache", the_end_of_a_table_is_requested_and_its_records_are_not)
