/* The memory of failed reads, over a disk and a clock that the test controls. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/clock.h"
#include "base/system/disk_read.h"
#include "base/system/failed_reads.h"
#include "base/text.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

enum { BLOCK = DISK_BLOCK_BYTES, BAD_BLOCK = 10, BLOCKS_MAX = 32 };
#define SECOND_US UINT64_C(1000000)

static char directory[100];
static char path[120];
static int file; /* every other descriptor pretends to have O_DIRECT */
static bool refuses_direct;
static _Atomic uint64_t now_us = SECOND_US;
static uint64_t failure_us = 3 * SECOND_US;
static int failure_number = EIO;
static off_t bad_block = BAD_BLOCK;
static bool is_cached; /* the page cache has the bad block */
static atomic_uint failed;
static atomic_uint readers_to_come; /* a failure lasts until they are in the disk, or wait */
/* A folio around the bad block that could not be read. It fails as a whole until it is dropped. */
static off_t folio_first, folio_blocks;
/* Linux's state of `file`. Each failure quarters the window. At 0, a read takes a request for each
 * page, whatever its size. */
enum { WINDOW_PAGES = 32 };
static atomic_uint window_pages = WINDOW_PAGES;
static atomic_bool is_random;

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
uint64_t __wrap_clock_monotonic_us(void);
int __wrap_fcntl(int fd, int command, ...);
int __wrap_posix_fadvise(int fd, off_t offset, off_t length, int advice);
int __wrap_open(const char *name, int flags, ...);
int __wrap_pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex);
int __real_pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex);

int __wrap_open(const char *name, int flags, ...)
{
    if ((flags & O_DIRECT) != 0 && refuses_direct) {
        errno = EINVAL;
        return -1;
    }
    return openat(AT_FDCWD, name, flags & ~O_DIRECT, 0600);
}

static void arrive(void)
{
    static _Thread_local bool has_arrived;
    if (!has_arrived && readers_to_come > 0)
        readers_to_come--;
    has_arrived = true;
}

int __wrap_pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex)
{
    arrive();
    return __real_pthread_cond_wait(condition, mutex);
}

uint64_t __wrap_clock_monotonic_us(void)
{
    return now_us;
}

int __wrap_fcntl(int fd, int command, ...)
{
    ck_assert_int_eq(command, F_GETFL);
    return fd == file ? 0 : O_DIRECT;
}

int __wrap_posix_fadvise(int fd, off_t offset, off_t length, int advice)
{
    if (fd == file && advice == POSIX_FADV_NORMAL)
        window_pages = WINDOW_PAGES;
    if (fd == file && (advice == POSIX_FADV_NORMAL || advice == POSIX_FADV_RANDOM))
        is_random = advice == POSIX_FADV_RANDOM;
    if (advice == POSIX_FADV_DONTNEED) {
        is_cached = false;
        if (offset <= folio_first * BLOCK &&
            offset + length >= (folio_first + folio_blocks) * BLOCK)
            folio_blocks = 0;
    }
    return 0;
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

static ssize_t disk(int fd, void *into, size_t length, off_t offset)
{
    (void)into;
    bool is_in_folio = folio_blocks > 0 && fd == file;
    off_t first = is_in_folio ? folio_first : bad_block;
    off_t blocks = is_in_folio ? folio_blocks : 1;
    if ((is_cached && fd == file) || offset >= (first + blocks) * BLOCK ||
        offset + (off_t)length <= first * BLOCK)
        return (ssize_t)length;
    for (arrive(); readers_to_come > 0;)
        (void)sched_yield();
    failed++;
    if (fd == file)
        window_pages = window_pages / 4;
    now_us += failure_us;
    errno = failure_number;
    return -1;
}

static bool reads(int fd, off_t first, size_t blocks)
{
    static uint8_t into[BLOCKS_MAX * BLOCK];
    errno = 0;
    ssize_t got = failed_reads_pread(disk, fd, into, blocks * BLOCK, first * BLOCK);
    ck_assert(got >= 0 || errno == failure_number);
    return got >= 0;
}

static void open_file(void)
{
    file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    ck_assert_int_ge(file, 0);
}

static void begin(void)
{
    temp_directory_make(directory, sizeof directory);
    text_format(path, sizeof path, "%s/file", directory);
    open_file();
}

static void end(void)
{
    temp_directory_remove(directory);
}

/* The disk fails the read, and once more in the search for the block. */
static void fail_twice(void)
{
    ck_assert(!reads(file, 8, 4) && !reads(file, 8, 4));
    ck_assert_uint_eq(failed, 2);
    failed = 0;
}

START_TEST(a_read_that_covers_a_failed_one_does_not_reach_the_disk)
{
    begin();
    ck_assert_uint_eq(failed_reads_total(), 0);
    fail_twice();
    ck_assert(!reads(file, 8, 4) && !reads(file, 0, BLOCKS_MAX));
    ck_assert(failed_reads_cover(file, (uint64_t)8 * BLOCK + 1, (size_t)3 * BLOCK));
    ck_assert_uint_eq(failed, 0);
    ck_assert_uint_eq(failed_reads_total(), 2);
    end();
}
END_TEST

START_TEST(blocks_beside_the_bad_one_stay_readable)
{
    begin();
    fail_twice();
    ck_assert(reads(file, 8, 2) && reads(file, 11, 4));
    ck_assert(!reads(file, BAD_BLOCK, 1) && !reads(file, 9, 2));
    ck_assert_uint_eq(failed, 0);
    end();
}
END_TEST

START_TEST(without_direct_reads_the_request_is_remembered)
{
    begin();
    refuses_direct = true;
    fail_twice();
    ck_assert(!reads(file, 8, 4) && reads(file, 8, 2) && failed == 0);
    ck_assert(!reads(file, BAD_BLOCK, 1) && !reads(file, BAD_BLOCK, 1) && !reads(file, 9, 2));
    ck_assert_uint_eq(failed, 1);
    end();
}
END_TEST

/* As the kernel does with a request that begins before the bad block. */
static ssize_t disk_with_short_reads(int fd, void *into, size_t length, off_t offset)
{
    ssize_t got = disk(fd, into, length, offset);
    return got < 0 && fd == file && offset < bad_block * BLOCK ? (bad_block * BLOCK) - offset : got;
}

START_TEST(a_slow_read_that_ends_at_the_bad_block_counts_as_its_failure)
{
    begin();
    ck_assert_int_eq(ftruncate(file, (off_t)BLOCKS_MAX * BLOCK), 0);
    ck_assert_int_eq(
        failed_reads_pread(disk_with_short_reads, file, NULL, (size_t)4 * BLOCK, 8L * BLOCK),
        2L * BLOCK);
    ck_assert(!reads(file, BAD_BLOCK, 2) && !reads(file, 8, 4));
    ck_assert_uint_eq(failed, 2);
    end();
}
END_TEST

static void *read_bad_block(void *ret_is_read)
{
    static atomic_long next;
    off_t offset = ((off_t)BAD_BLOCK * BLOCK) + (100 * next++);
    *(bool *)ret_is_read = failed_reads_pread(disk, file, NULL, 100, offset) >= 0;
    return NULL;
}

START_TEST(threads_that_read_one_sector_together_share_its_failure)
{
    enum { THREADS = 8 };
    pthread_t threads[THREADS];
    bool is_read[THREADS];
    begin();
    readers_to_come = THREADS;
    for (unsigned i = 0; i < THREADS; i++)
        ck_assert_int_eq(pthread_create(&threads[i], NULL, read_bad_block, &is_read[i]), 0);
    for (unsigned i = 0; i < THREADS; i++)
        ck_assert(pthread_join(threads[i], NULL) == 0 && !is_read[i]);
    ck_assert_uint_eq(failed, 2);
    end();
}
END_TEST

START_TEST(the_folio_of_a_bad_block_does_not_fail_its_neighbours)
{
    begin();
    folio_first = 8;
    folio_blocks = 8;
    ck_assert(!reads(file, 8, 1));
    for (off_t block = 8; block < 16; block++)
        ck_assert(reads(file, block, 1) == (block != BAD_BLOCK));
    ck_assert_uint_eq(failed, 2);
    end();
}
END_TEST

START_TEST(failures_do_not_split_later_reads_into_pages)
{
    const uint64_t durations_us[] = {1, FAILED_READ_SLOW_US};
    begin();
    for (unsigned i = 0; i < 2; i++) {
        failure_us = durations_us[i];
        ck_assert(!reads(file, BAD_BLOCK, 1));
        ck_assert_uint_eq(window_pages, WINDOW_PAGES);
        ck_assert(is_random);
    }
    end();
}
END_TEST

START_TEST(the_pause_doubles_up_to_its_limit)
{
    begin();
    fail_twice();
    ck_assert(failed_reads_are_unconfirmed());
    uint64_t pause_us = FAILED_READ_PAUSE_TIMES * failure_us;
    for (unsigned round = 0; round < 10; round++) {
        now_us += pause_us - 1;
        ck_assert(!reads(file, BAD_BLOCK, 1) && failed == round);
        now_us++;
        ck_assert(!reads(file, BAD_BLOCK, 1) && failed == round + 1);
        ck_assert(!failed_reads_are_unconfirmed());
        pause_us *= 2;
        if (pause_us > FAILED_READ_PAUSE_MAX_S * SECOND_US)
            pause_us = FAILED_READ_PAUSE_MAX_S * SECOND_US;
    }
    end();
}
END_TEST

START_TEST(a_range_that_reads_again_is_forgotten)
{
    begin();
    fail_twice();
    bad_block = BLOCKS_MAX;
    ck_assert(!reads(file, 8, 4));
    failed_reads_retry();
    ck_assert(reads(file, 8, 4));
    bad_block = BAD_BLOCK;
    ck_assert(!reads(file, 8, 4) && failed_reads_are_unconfirmed());
    end();
}
END_TEST

START_TEST(a_range_that_is_written_again_is_forgotten)
{
    begin();
    fail_twice();
    bad_block = BLOCKS_MAX;
    failed_reads_forget(file, (uint64_t)BAD_BLOCK * BLOCK, 1);
    ck_assert(reads(file, 8, 4));
    end();
}
END_TEST

START_TEST(a_failure_of_the_device_leaves_the_cached_copy_readable)
{
    begin();
    int direct_file = dup(file);
    is_cached = true;
    ck_assert(!reads(direct_file, 8, 4) && reads(file, 8, 4) && !reads(direct_file, 8, 4));
    ck_assert_uint_eq(failed, 2);
    is_cached = false;
    ck_assert(!reads(file, 8, 4) && !reads(file, 8, 4));
    ck_assert_uint_eq(failed, 3);
    end();
}
END_TEST

START_TEST(quick_failures_and_shortages_are_not_remembered)
{
    begin();
    failure_number = ENOMEM;
    fail_twice();
    fail_twice();
    failure_number = EIO;
    failure_us = FAILED_READ_SLOW_US - 1;
    fail_twice();
    fail_twice();
    ck_assert_uint_eq(failed_reads_total(), 0);
    end();
}
END_TEST

static bool is_born_at(const struct stat *other)
{
    struct stat own;
    ck_assert_int_eq(fstat(file, &own), 0);
    return own.st_ctim.tv_sec == other->st_ctim.tv_sec &&
           own.st_ctim.tv_nsec == other->st_ctim.tv_nsec;
}

START_TEST(a_new_file_does_not_inherit_the_failures_of_its_inode)
{
    struct stat old;
    begin();
    fail_twice();
    ck_assert_int_eq(fstat(file, &old), 0);
    do { /* a real failure lasts longer than a tick of the file system's clock */
        ck_assert(close(file) == 0 && unlink(path) == 0);
        open_file();
    } while (is_born_at(&old));
    bad_block = BLOCKS_MAX;
    ck_assert(reads(file, 8, 4));
    end();
}
END_TEST

START_TEST(a_full_table_keeps_the_newest_failures)
{
    begin();
    failure_us = FAILED_READ_SLOW_US;
    for (bad_block = 0; bad_block < (off_t)2 * FAILED_READS_MAX; bad_block++)
        ck_assert(!reads(file, bad_block, 1));
    ck_assert(failed_reads_cover(file, (uint64_t)(bad_block - 1) * BLOCK, 1));
    ck_assert(failed_reads_cover(file, (uint64_t)(bad_block - 20) * BLOCK, 1));
    end();
}
END_TEST

SUITE_MAIN("failed_reads", a_read_that_covers_a_failed_one_does_not_reach_the_disk,
           blocks_beside_the_bad_one_stay_readable, the_pause_doubles_up_to_its_limit,
           the_folio_of_a_bad_block_does_not_fail_its_neighbours,
           failures_do_not_split_later_reads_into_pages, a_range_that_reads_again_is_forgotten,
           a_range_that_is_written_again_is_forgotten,
           a_failure_of_the_device_leaves_the_cached_copy_readable,
           quick_failures_and_shortages_are_not_remembered,
           a_slow_read_that_ends_at_the_bad_block_counts_as_its_failure,
           without_direct_reads_the_request_is_remembered,
           threads_that_read_one_sector_together_share_its_failure,
           a_new_file_does_not_inherit_the_failures_of_its_inode,
           a_full_table_keeps_the_newest_failures)
