/* The bounds on the value log's garbage, and what keeping them costs. */
#include <sys/resource.h>

#include "base/prng.h"
#include "base/store/space/kv_ballast.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/store/values_store.h"

enum { KEYS = 4000, GROUP = 100, SMALL_BYTES = 512 };

static struct kv_store *store;
static struct prng prng;
static unsigned reads;
static unsigned writes;
static uint64_t read_us; /* that each read takes; no other time passes */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
enum err __real_segment_read(struct value_log *log, uint64_t id, uint64_t offset, uint8_t *into,
                             size_t length);
enum err __wrap_segment_read(struct value_log *log, uint64_t id, uint64_t offset, uint8_t *into,
                             size_t length);
enum err __wrap_segment_read(struct value_log *log, uint64_t id, uint64_t offset, uint8_t *into,
                             size_t length)
{
    reads++;
    return __real_segment_read(log, id, offset, into, length);
}

uint64_t __wrap_clock_monotonic_us(void);
uint64_t __wrap_clock_monotonic_us(void)
{
    return 1 + reads * read_us;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static ssize_t counted_pwritev(int fd, const struct iovec *pieces, int count, off_t offset)
{
    writes++;
    return pwritev(fd, pieces, count, offset);
}

/* In two families; one value in a hundred has 64 KiB. */
static void change(struct kv_batch *batch, unsigned number, bool is_put)
{
    char key[16];
    if (!is_put) {
        kv_batch_delete(batch, number % 2, key_of(number, key));
    } else if (number % 2 == CHUNKS) {
        batch_put(batch, number, 1, number % 100 == 1 ? 64 << 10 : 4096);
    } else {
        struct buf *value = buf_new(SMALL_BYTES);
        memset(value->data, 'v', SMALL_BYTES);
        kv_batch_put(batch, 0, key_of(number, key), slice_of(NULL, 0), value);
        buf_unref(value);
    }
}

static void change_range(unsigned end, unsigned step, bool is_put)
{
    struct kv_batch *batch = kv_batch_new();
    for (unsigned i = 0; i < end; i += step)
        change(batch, i, is_put);
    must_write(store, batch, false);
}

static void begin(void)
{
    static const struct value_log_system counted = {.pwritev = counted_pwritev};
    new_directory();
    stores_counts = true;
    fake_system = &counted;
    prng_init(&prng, 1);
    store = must_open();
    change_range(KEYS, 1, true);
}

static void end(void)
{
    kv_store_close(store);
    remove_directory();
}

static void expect_garbage(unsigned percent, uint64_t more_bytes)
{
    struct kv_store_values values = kv_store_values(store);
    ck_assert_uint_le(values.bytes - values.live_bytes,
                      values.live_bytes * percent / 100 + more_bytes);
}

START_TEST(garbage_is_bounded_under_load_and_at_rest)
{
    begin();
    for (unsigned group = 0; group < 2 * KEYS / GROUP; group++) {
        struct kv_batch *batch = kv_batch_new();
        for (unsigned i = 0; i < GROUP; i++)
            change(batch, (unsigned)prng_below(&prng, KEYS), true);
        must_write(store, batch, false);
        expect_garbage(25, 0);
    }
    collect_all(store);
    expect_garbage(10, 0);
    ck_assert_uint_lt(reads + writes, KEYS / 2); /* system calls, for 3 * KEYS puts */
    for (unsigned i = CHUNKS; i < KEYS; i += 2)
        expect(store, i, 1);
    for (unsigned group = 0; group < KEYS / GROUP; group++) {
        struct kv_batch *batch = kv_batch_new();
        for (unsigned i = 0; i < GROUP; i++)
            change(batch, (unsigned)prng_below(&prng, KEYS), false);
        must_write(store, batch, false);
        expect_garbage(25, SEGMENT_BYTES);
    }
    end();
}
END_TEST

START_TEST(survivors_share_no_segment_with_new_values)
{
    char key[16];
    struct value_place fresh;
    struct value_place other;
    begin();
    put(store, KEYS, 1, SEGMENT_BYTES); /* ends the open segment */
    change_range(KEYS, 3, false);
    collect_all(store);
    ck_assert_uint_gt(kv_store_values(store).collected_bytes, 0);
    put(store, KEYS + 1, 1, 4096);
    ck_assert(kv_store_place(store, CHUNKS, key_of(KEYS + 1, key), &fresh));
    for (unsigned i = 0; i < KEYS; i++)
        if (kv_store_place(store, i % 2, key_of(i, key), &other))
            ck_assert_str_ne(other.file, fresh.file);
    end();
}
END_TEST

START_TEST(a_slow_disk_does_not_hold_a_write_for_a_second)
{
    bool has_more = false;
    read_us = 100000;
    begin();
    change_range(KEYS, 3, true);
    ck_assert(reads > 0 && reads * read_us <= 500000);
    unsigned before = reads;
    ck_assert_int_eq(kv_store_collect(store, 64 << 20, &has_more, NULL, 0), ERR_OK);
    ck_assert(has_more && reads - before <= 2);
    collect_all(store);
    expect_garbage(10, 0);
    end();
}
END_TEST

START_TEST(a_long_scan_does_not_make_collection_fill_the_disk)
{
    bool has_more = true;
    begin();
    uint64_t before = kv_store_values(store).bytes;
    struct kv_store_view *view = kv_store_view_open(store, true);
    change_range(KEYS, 7, false);
    for (unsigned i = 0; i < 50; i++)
        ck_assert_int_eq(kv_store_collect(store, STEP_BYTES, &has_more, NULL, 0), ERR_OK);
    ck_assert(has_more);
    ck_assert_uint_lt(kv_store_values(store).bytes, before + before / 20 + 2ull * SEGMENT_BYTES);
    kv_store_view_close(view);
    collect_all(store);
    expect_garbage(10, 0);
    end();
}
END_TEST

/* ---- a segment from a start that saw a larger disk, as before a quota was found ---- */

enum { OLD_VALUES = 80, OLD_BYTES = OLD_VALUES * SEGMENT_BYTES };

/* A limit on the size of files makes the store take its disk for 16 times that size. */
static void reopen_with_old_segment(rlim_t file_bytes_max)
{
    new_directory();
    stores_counts = true;
    struct kv_store_options options = options_with(families);
    options.segment_bytes = 2ull * OLD_BYTES;
    ck_assert_int_eq(kv_store_open(&options, &store, NULL, 0), ERR_OK);
    for (unsigned i = 0; i < OLD_VALUES; i++)
        put(store, i, 1, SEGMENT_BYTES);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    kv_store_close(store);
    ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &(struct rlimit){file_bytes_max, file_bytes_max}), 0);
    store = must_open();
    ck_assert_uint_eq(kv_store_values(store).segments, 1);
}

static uint64_t reserved_bytes(void)
{
    kv_store_tend(store);
    return kv_store_reserve_bytes(store) + kv_ballast_bytes(directory);
}

START_TEST(space_is_reserved_for_collecting_the_largest_segment)
{
    reopen_with_old_segment(OLD_BYTES + OLD_BYTES / 4);
    collect_all(store);
    ck_assert_uint_eq(kv_store_values(store).collected_bytes, 0);
    ck_assert_uint_ge(reserved_bytes(), 2ull * OLD_BYTES);
    end();
}
END_TEST

START_TEST(a_segment_that_is_too_large_for_the_disk_is_rewritten_without_garbage)
{
    reopen_with_old_segment(OLD_BYTES - OLD_BYTES / 5);
    collect_all(store);
    ck_assert_uint_ge(kv_store_values(store).segments, OLD_VALUES);
    ck_assert_uint_lt(reserved_bytes(), OLD_BYTES);
    for (unsigned i = 0; i < OLD_VALUES; i++)
        expect(store, i, 1);
    end();
}
END_TEST

SUITE_MAIN("kv_values_collect", space_is_reserved_for_collecting_the_largest_segment,
           a_segment_that_is_too_large_for_the_disk_is_rewritten_without_garbage,
           a_long_scan_does_not_make_collection_fill_the_disk,
           garbage_is_bounded_under_load_and_at_rest, survivors_share_no_segment_with_new_values,
           a_slow_disk_does_not_hold_a_write_for_a_second)
