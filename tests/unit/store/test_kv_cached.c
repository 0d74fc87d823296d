/* D140: reads that must not wait, over the real RocksDB and the real page cache. */
#include "base/store/kv_cached.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdatomic.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/text.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/store/values_store.h"

enum { TINY_BYTES = 3000 }; /* stays in its record; a few fill a block */

static struct kv_store *store;
static struct kv_cached cached;
static int nowait_errno; /* 0: the kernel answers */
static unsigned nowait_calls;
static _Atomic uint64_t now_us = 1;
static _Atomic uint64_t tick_us; /* what each read seems to take */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
ssize_t __real_preadv2(int fd, const struct iovec *parts, int count, off_t offset, int flags);
ssize_t __wrap_preadv2(int fd, const struct iovec *parts, int count, off_t offset, int flags);
uint64_t __wrap_clock_monotonic_us(void);

ssize_t __wrap_preadv2(int fd, const struct iovec *parts, int count, off_t offset, int flags)
{
    nowait_calls++;
    errno = nowait_errno;
    return nowait_errno != 0 ? -1 : __real_preadv2(fd, parts, count, offset, flags);
}

uint64_t __wrap_clock_monotonic_us(void)
{
    return atomic_fetch_add(&now_us, atomic_load(&tick_us));
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static void begin(void)
{
    new_directory();
    struct kv_store_options options = options_with(families);
    options.open_files_max = 20;
    options.never_compacts = true;
    ck_assert_int_eq(kv_store_open(&options, &store, NULL, 0), ERR_OK);
    kv_cached_init(&cached, store);
    nowait_errno = 0;
    tick_us = 0;
}

static void end(void)
{
    kv_store_close(store);
    remove_directory();
}

static void flush(void)
{
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
}

/* The version of the value; 0: absent, or the try has missed. */
static unsigned try_get(unsigned number, const struct kv_load *loads, bool is_disk_busy)
{
    char key[16];
    struct buf *value = NULL;
    unsigned version = 0;
    kv_cached_begin(&cached, loads, is_disk_busy);
    enum err err = kv_get(&cached.kv, CHUNKS, key_of(number, key), &value);
    ck_assert_int_eq(err, cached.has_missed ? ERR_NOT_READY : ERR_OK);
    ck_assert(value == NULL || is_whole(number, buf_slice(value), &version));
    buf_unref(value);
    return version;
}

static struct kv_load *load_miss(struct kv_load *loads)
{
    ck_assert(cached.has_missed);
    loads = kv_cached_take_miss(&cached, loads);
    kv_load_run(store, loads);
    kv_cached_note_load(&cached, loads);
    return loads;
}

/* Returns whether it took a load. */
static bool expect_version(unsigned number, unsigned version)
{
    struct kv_load *loads = NULL;
    unsigned found = try_get(number, NULL, false);
    bool has_missed = cached.has_missed;
    if (has_missed) {
        loads = load_miss(NULL);
        found = try_get(number, loads, false);
        ck_assert(!cached.has_missed);
    }
    ck_assert_uint_eq(found, version);
    kv_loads_free(loads);
    return has_missed;
}

static int open_segment(void)
{
    char pattern[200];
    glob_t found;
    ck_assert_int_eq(
        glob(text_format(pattern, sizeof pattern, "%s/values/0*", directory), 0, NULL, &found), 0);
    int fd = open(found.gl_pathv[0], O_RDWR | O_CLOEXEC);
    ck_assert_int_ge(fd, 0);
    globfree(&found);
    return fd;
}

/* More SST files than RocksDB keeps open: it then reports an empty value, not a miss. */
START_TEST(a_record_on_disk_is_never_taken_for_absent_empty_or_older)
{
    enum { FILES = 40 };
    begin();
    struct kv_batch *batch = kv_batch_new();
    for (unsigned i = 0; i < FILES; i++)
        batch_put(batch, i, 1, TINY_BYTES);
    must_write(store, batch, false);
    flush();
    for (unsigned i = 0; i < FILES; i++) {
        put(store, i, 2, TINY_BYTES);
        flush();
    }
    for (unsigned i = 0; i < FILES; i++) {
        kv_store_drop_cache(store);
        ck_assert(expect_version(i, 2));
    }
    ck_assert(!expect_version(FILES - 1, 2));
    ck_assert(!expect_version(FILES, 0));
    end();
}
END_TEST

START_TEST(a_range_misses_until_its_first_block_is_loaded)
{
    begin();
    put(store, 7, 1, TINY_BYTES);
    flush();
    for (unsigned round = 0; round < 4; round++) {
        bool is_loaded = round % 2 == 1;
        if (!is_loaded)
            kv_store_drop_cache(store);
        kv_cached_begin(&cached, NULL, false);
        struct kv_scan scan = (round < 2 ? kv_scan_heads : kv_scan_begin)(
            &cached.kv, CHUNKS, slice_of_text("0"), slice_of_text("1"));
        ck_assert(kv_scan_next(&scan) == is_loaded);
        ck_assert_int_eq(kv_scan_end(&scan), ERR_OK);
        ck_assert(cached.has_missed == !is_loaded);
        if (!is_loaded)
            kv_loads_free(load_miss(NULL));
    }
    end();
}
END_TEST

START_TEST(a_value_misses_exactly_when_the_page_cache_lacks_it)
{
    begin();
    put(store, 1, 1, VALUE_BYTES);
    expect(store, 1, 1);
    int fd = open_segment();
    char byte = 0;
    /* Not on tmpfs, for one. */
    if (preadv2(fd, &(struct iovec){&byte, 1}, 1, 0, RWF_NOWAIT) == 1) {
        ck_assert(!expect_version(1, 1));
        ck_assert_uint_eq(try_get(1, NULL, true), 1);
        ck_assert_int_eq(posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED), 0);
        nowait_calls = 0;
        ck_assert_uint_eq(try_get(1, NULL, true), 0);
        ck_assert_uint_eq(nowait_calls, 0); /* that could have started a read */
        kv_loads_free(load_miss(NULL));
        ck_assert(!expect_version(1, 1));
    }
    close(fd);
    end();
}
END_TEST

START_TEST(a_load_does_not_answer_for_a_record_that_has_changed)
{
    begin();
    nowait_errno = EAGAIN;
    put(store, 1, 1, VALUE_BYTES);
    (void)try_get(1, NULL, false);
    struct kv_load *loads = load_miss(NULL);
    put(store, 1, 2, VALUE_BYTES);
    ck_assert_uint_eq(try_get(1, loads, false), 0);
    loads = load_miss(loads);
    ck_assert_uint_eq(try_get(1, loads, false), 2);
    kv_loads_free(loads);
    end();
}
END_TEST

START_TEST(a_corrupt_value_is_an_error_after_one_load)
{
    char key[16];
    struct buf *value = NULL;
    begin();
    nowait_errno = EAGAIN;
    put(store, 1, 1, VALUE_BYTES);
    int fd = open_segment();
    ck_assert_int_eq(pwrite(fd, "damage", 6, VALUE_BYTES / 2), 6);
    close(fd);
    (void)try_get(1, NULL, false);
    struct kv_load *loads = load_miss(NULL);
    kv_cached_begin(&cached, loads, false);
    ck_assert_int_eq(kv_get(&cached.kv, CHUNKS, key_of(1, key), &value), ERR_CORRUPT);
    ck_assert(!cached.has_missed);
    kv_loads_free(loads);
    end();
}
END_TEST

static bool takes_a_load(void)
{
    kv_store_drop_cache(store);
    return expect_version(1, 1);
}

/* A block that only the page cache has, or a value on a file system without RWF_NOWAIT. */
static void expect_trust_while_reads_are_quick(size_t value_bytes)
{
    begin();
    nowait_errno = EOPNOTSUPP;
    put(store, 1, 1, value_bytes);
    if (value_bytes == TINY_BYTES)
        flush();
    now_us += KV_QUIET_US;
    for (unsigned i = 0; i < KV_QUICK_READS; i++)
        ck_assert(takes_a_load());
    ck_assert(!takes_a_load());

    tick_us = 8000;
    (void)takes_a_load();
    (void)takes_a_load();
    tick_us = 0;
    for (unsigned i = 0; i < 2 * KV_QUICK_READS; i++)
        ck_assert(takes_a_load());
    now_us += KV_QUIET_US;
    ck_assert(takes_a_load());
    ck_assert(!takes_a_load());
    end();
}

START_TEST(the_page_cache_is_trusted_while_reads_are_quick)
{
    expect_trust_while_reads_are_quick(TINY_BYTES);
    expect_trust_while_reads_are_quick(VALUE_BYTES);
}
END_TEST

SUITE_MAIN("kv_cached", a_record_on_disk_is_never_taken_for_absent_empty_or_older,
           a_range_misses_until_its_first_block_is_loaded,
           a_value_misses_exactly_when_the_page_cache_lacks_it,
           a_load_does_not_answer_for_a_record_that_has_changed,
           a_corrupt_value_is_an_error_after_one_load,
           the_page_cache_is_trusted_while_reads_are_quick)
