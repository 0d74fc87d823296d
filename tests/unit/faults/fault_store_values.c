/* The value layer of a store whose system calls fail: writes that are tried again, and garbage
 * collection. */
#include <errno.h>
#include <unistd.h>

#include "base/contract.h"
#include "base/store/value_log/value_log.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/faults/failing_calls.h"
#include "tests/unit/faults/small_store.h"

enum { KEY_BYTES = 6, FIRST_KEPT = SEGMENT_VALUES - 2, END = SEGMENT_VALUES + 1 };

static void expect_live_values(unsigned count)
{
    ck_assert_uint_eq(kv_store_values(store).live_bytes,
                      count * value_log_record_bytes(KEY_BYTES, VALUE_BYTES));
}

/* ---- writes ---- */

START_TEST(a_write_that_finds_the_disk_full_goes_on_with_the_ballast)
{
    store_setup(true);
    ck_assert_int_eq(put_records(VALUES, 0, 2), ERR_OK);
    fail_call("pwritev", ".seg", ENOSPC);
    ck_assert_int_eq(put_records(VALUES, 2, 3), ERR_NO_SPACE); /* there is no ballast yet */
    ck_assert(stop_failing());
    expect_message(ERR_NO_SPACE);
    expect_records(VALUES, 0, 2);
    kv_store_tend(store);
    struct kv_batch *batch = kv_batch_new();
    batch_put(batch, PENDING, 0);
    for (unsigned i = 1; i < 4; i++)
        batch_put(batch, VALUES, i);
    fail_call("sync", ".seg", ENOSPC);
    ck_assert_int_eq(write_batch(batch), ERR_OK);
    ck_assert(stop_failing());
    expect_live_values(4);
    store_reopen();
    expect_records(VALUES, 0, 4);
    expect_records(PENDING, 0, 1);
    store_teardown();
}
END_TEST

/* The end of a long range is deleted ahead of its batch, and stays deleted when that fails. */
START_TEST(values_that_a_failed_write_has_deleted_count_as_garbage)
{
    char key[16];
    char end[16];
    store_setup(false);
    struct kv_batch *batch = kv_batch_new();
    for (unsigned i = 0; i < KV_RANGE_ROWS_MAX; i++)
        kv_batch_put(batch, VALUES, key_of(i, key), slice_of(NULL, 0), NULL);
    ck_assert_int_eq(write_batch(batch), ERR_OK);
    const unsigned last = KV_RANGE_ROWS_MAX + SEGMENT_VALUES;
    ck_assert_int_eq(put_records(VALUES, KV_RANGE_ROWS_MAX, last), ERR_OK);
    kv_store_tend(store);
    batch = kv_batch_new();
    kv_batch_delete_range(batch, VALUES, key_of(0, key), key_of(last, end));
    batch_put(batch, VALUES, last);
    fail_call("pwritev", ".seg", ENOSPC);
    ck_assert_int_eq(write_batch(batch), ERR_OK);
    ck_assert(stop_failing());
    expect_records(VALUES, last, last + 1);
    expect_live_values(1);
    ck_assert_uint_eq(kv_store_values(store).segments, 1);
    store_teardown();
}
END_TEST

/* Without the old record it is not known which value a write drops. */
START_TEST(a_write_over_a_corrupt_record_is_refused_as_a_whole)
{
    store_setup(false);
    ck_assert_int_eq(put_records(VALUES, 0, 3), ERR_OK);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    ck_assert_uint_gt(temp_directory_damage(options.directory, ".sst", 20), 0);
    kv_store_drop_cache(store);
    struct kv_batch *batch = kv_batch_new();
    batch_put(batch, PENDING, 0);
    batch_put(batch, VALUES, 1);
    ck_assert_int_eq(write_batch(batch), ERR_CORRUPT);
    expect_message(ERR_CORRUPT);
    ck_assert_int_eq(delete_records(VALUES, 0, 3), ERR_CORRUPT);
    ck_assert_int_eq(put_records(PENDING, 1, 2), ERR_OK);
    expect_records(PENDING, 1, 2);
    expect_live_values(3);
    store_teardown();
}
END_TEST

/* Or the records that point into the lost one would be counted against its successor. */
START_TEST(the_number_of_a_lost_segment_is_not_used_again)
{
    char path[PATH_BYTES];
    store_setup(false);
    ck_assert_int_eq(put_records(VALUES, 0, 3), ERR_OK);
    store_close();
    ck_assert_int_eq(unlink(store_path("/values/0000000001.seg", path)), 0);
    ck_assert_int_eq(store_open(), ERR_OK);
    ck_assert_ptr_nonnull(strstr(text, "0000000001.seg is missing"));
    ck_assert_int_eq(put_records(VALUES, 3, 4), ERR_OK);
    ck_assert_int_eq(delete_records(VALUES, 0, 3), ERR_OK);
    expect_live_values(1);
    store_reopen();
    expect_records(VALUES, 3, 4);
    store_teardown();
}
END_TEST

/* ---- garbage collection ---- */

/* The first segment is sealed, and its last two values are live. */
static void make_garbage(bool has_journal)
{
    store_setup(has_journal);
    ck_assert_int_eq(put_records(VALUES, 0, END), ERR_OK);
    ck_assert_int_eq(delete_records(VALUES, 0, FIRST_KEPT), ERR_OK);
}

static bool has_first_segment(void)
{
    char path[PATH_BYTES];
    return access(store_path("/values/0000000001.seg", path), F_OK) == 0;
}

static enum err collect(void)
{
    enum err err = ERR_OK;
    for (bool has_more = true; has_more && err == ERR_OK;)
        err = kv_store_collect(store, 1 << 20, &has_more, text, sizeof text);
    expect_message(err);
    return err;
}

START_TEST(a_collection_that_finds_the_disk_full_is_done_later)
{
    static const char *const calls[] = {"pwritev", "sync"};
    make_garbage(false);
    for (size_t i = 0; i < ARRAY_COUNT(calls); i++) {
        fail_call(calls[i], ".seg", ENOSPC);
        ck_assert_int_eq(collect(), ERR_OK);
        ck_assert(stop_failing() && has_first_segment());
        expect_records(VALUES, FIRST_KEPT, END);
    }
    ck_assert_int_eq(collect(), ERR_OK);
    ck_assert(!has_first_segment());
    expect_live_values(END - FIRST_KEPT);
    store_reopen();
    expect_records(VALUES, FIRST_KEPT, END);
    store_teardown();
}
END_TEST

START_TEST(a_collection_that_cannot_make_its_copies_durable_removes_nothing)
{
    static const struct {
        bool has_journal;
        const char *file;
    } cases[] = {{true, ".seg"}, {true, ".journal"}, {false, ".log"}};
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        make_garbage(cases[i].has_journal);
        fail_call("sync", cases[i].file, EIO);
        ck_assert_int_eq(collect(), ERR_DISK_LOST);
        ck_assert(stop_failing());
        (void)collect();
        ck_assert(has_first_segment());
        store_reopen();
        expect_records(VALUES, FIRST_KEPT, END);
        store_teardown();
    }
}
END_TEST

START_TEST(a_segment_stays_until_the_deletion_of_its_records_is_durable)
{
    for (unsigned has_journal = 0; has_journal < 2; has_journal++) {
        char from[16];
        char to[16];
        store_setup(has_journal == 1);
        ck_assert_int_eq(put_records(VALUES, 0, END), ERR_OK);
        ck_assert_int_eq(collect(), ERR_OK); /* from now on the journal syncs only on request */
        struct kv_batch *batch = kv_batch_new();
        kv_batch_delete_range(batch, VALUES, key_of(0, from), key_of(SEGMENT_VALUES, to));
        ck_assert_int_eq(kv_store_write(store, batch, false, NULL, 0), ERR_OK);
        kv_batch_free(batch);
        fail_call("sync", has_journal == 1 ? ".journal" : ".log", EIO);
        ck_assert_int_eq(collect(), ERR_DISK_LOST);
        ck_assert(stop_failing() && has_first_segment());
        store_teardown();
    }
}
END_TEST

START_TEST(a_collection_leaves_a_corrupt_value_where_it_is)
{
    char path[PATH_BYTES];
    char key[16];
    struct value_place place;
    struct buf *value = NULL;
    make_garbage(false);
    ck_assert(kv_store_place(store, VALUES, key_of(FIRST_KEPT, key), &place));
    ck_assert_uint_eq(
        temp_directory_damage(store_path("/values", path), "01.seg", (long)place.offset), 1);
    ck_assert_int_eq(collect(), ERR_OK);
    ck_assert(has_first_segment());
    struct kv kv = kv_store_interface(store);
    ck_assert_int_eq(kv_get(&kv, VALUES, key_of(FIRST_KEPT, key), &value), ERR_CORRUPT);
    ck_assert_int_eq(delete_records(VALUES, FIRST_KEPT, FIRST_KEPT + 1), ERR_OK);
    expect_records(VALUES, FIRST_KEPT + 1, END);
    store_teardown();
}
END_TEST

START_TEST(a_segment_with_a_corrupt_header_keeps_its_values)
{
    char path[PATH_BYTES];
    make_garbage(false);
    ck_assert_uint_eq(temp_directory_damage(store_path("/values", path), "01.seg", 0), 1);
    ck_assert_int_eq(collect(), ERR_OK);
    expect_records(VALUES, FIRST_KEPT, END);
    ck_assert_int_eq(delete_records(VALUES, FIRST_KEPT, SEGMENT_VALUES), ERR_OK);
    ck_assert(!has_first_segment());
    store_teardown();
}
END_TEST

SUITE_MAIN("fault_store_values", a_write_that_finds_the_disk_full_goes_on_with_the_ballast,
           values_that_a_failed_write_has_deleted_count_as_garbage,
           a_write_over_a_corrupt_record_is_refused_as_a_whole,
           the_number_of_a_lost_segment_is_not_used_again,
           a_segment_with_a_corrupt_header_keeps_its_values,
           a_collection_that_finds_the_disk_full_is_done_later,
           a_collection_that_cannot_make_its_copies_durable_removes_nothing,
           a_segment_stays_until_the_deletion_of_its_records_is_durable,
           a_collection_leaves_a_corrupt_value_where_it_is)
