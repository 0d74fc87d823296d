/* The stored live bytes of segments: starts without a scan, and counts that are wrong. */
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/store/kv_store_internal.h"
#include "base/store/rebuild/kv_rebuild.h"
#include "base/store/rocksdb/kv_tables.h"
#include "base/store/value_layer/kv_values.h"
#include "base/text.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/store/values_store.h"

enum { RECORD_BYTES = 48 + 6 + 4 + VALUE_BYTES, PER_SEGMENT = SEGMENT_BYTES / RECORD_BYTES };
enum { FULL_BYTES = PER_SEGMENT * RECORD_BYTES, VALUES = 4 * PER_SEGMENT + 2 };

static struct kv_store *store;

static void begin(void)
{
    new_directory();
    stores_counts = true;
    store = must_open();
    put_many(store, 0, VALUES, 1);
}

static void end(void)
{
    kv_store_close(store);
    remove_directory();
}

/* Returns the records that the start has scanned. */
static uint64_t restart(void)
{
    kv_store_close(store);
    store = must_open();
    return kv_store_values(store).scanned_records;
}

static void expect_values(unsigned from, unsigned to)
{
    for (unsigned i = from; i < to; i++)
        expect(store, i, 1);
    ck_assert_uint_eq(kv_store_values(store).live_bytes, (uint64_t)(to - from) * RECORD_BYTES);
}

static void delete_values(unsigned from, unsigned to)
{
    char first[16];
    char last[16];
    struct kv_batch *batch = kv_batch_new();
    kv_batch_delete_range(batch, CHUNKS, key_of(from, first), key_of(to, last));
    must_write(store, batch, true);
}

/* An empty record deletes the count. */
static void write_count(uint64_t segment, struct slice record)
{
    uint8_t key[sizeof KV_VALUES_COUNTS_KEY - 1 + 8] = KV_VALUES_COUNTS_KEY;
    bytes_put_u64(key + sizeof key - 8, segment);
    struct kv_batch *batch = kv_batch_new();
    if (record.length == 0)
        kv_batch_delete(batch, COUNTS, slice_of(key, sizeof key));
    else
        kv_batch_put(batch, COUNTS, slice_of(key, sizeof key), record, NULL);
    must_write(store, batch, true);
}

/* With a valid checksum, as a count that is out of date has. */
static void forge_count(uint64_t segment, uint64_t bytes, uint64_t live_bytes)
{
    uint8_t record[24];
    bytes_put_u64(record, bytes);
    bytes_put_u64(record + 8, live_bytes);
    bytes_put_u64(record + 16, hash_bytes(slice_of(record, 16), segment));
    write_count(segment, slice_of(record, sizeof record));
}

static const char *values_path(const char *name)
{
    static char path[256];
    return text_format(path, sizeof path, "%s/values/%s", directory, name);
}

START_TEST(a_start_scans_nothing_and_space_still_comes_back)
{
    struct stat status;
    begin();
    ck_assert_uint_eq(restart(), 0);
    expect_values(0, VALUES);
    ck_assert_int_eq(stat(values_path("0000000005.seg"), &status), 0);
    ck_assert_int_eq(status.st_size, 2L * RECORD_BYTES); /* its reserved space is free again */
    delete_values(0, VALUES);
    collect_all(store);
    ck_assert_uint_eq(kv_store_values(store).segments, 0);
    struct kv kv = kv_store_interface(store);
    struct kv_scan counts = kv_scan_begin(&kv, COUNTS, slice_of(NULL, 0), slice_of(NULL, 0));
    ck_assert(kv_scan_next(&counts)); /* the marker */
    ck_assert(!kv_scan_next(&counts));
    ck_assert_int_eq(kv_scan_end(&counts), ERR_OK);
    end();
}
END_TEST

START_TEST(an_older_store_is_scanned_until_all_its_counts_are_stored)
{
    new_directory();
    stores_counts = true;
    struct kv_store_options options = options_with(families);
    options.upgrade = false;
    ck_assert_int_eq(kv_store_open(&options, &store, NULL, 0), ERR_OK);
    put_many(store, 0, VALUES, 1);
    collect_all(store);
    ck_assert_int_eq(kv_store_upgrade(store, NULL, 0), ERR_OK);
    delete_values(0, 1);
    ck_assert_uint_eq(restart(), VALUES - 1);
    collect_all(store);
    ck_assert_uint_eq(restart(), 0);
    expect_values(1, VALUES);
    end();
}
END_TEST

START_TEST(counts_that_are_too_low_or_missing_lose_no_value)
{
    begin();
    forge_count(1, FULL_BYTES, RECORD_BYTES);
    forge_count(2, FULL_BYTES, 0);
    forge_count(3, RECORD_BYTES, 0);
    write_count(4, slice_of(NULL, 0));
    ck_assert_uint_eq(restart(), 0);
    delete_values(0, 2);
    collect_all(store);
    expect_values(2, VALUES);
    ck_assert_uint_gt(restart(), 0); /* other counts may be wrong too */
    expect_values(2, VALUES);
    end();
}
END_TEST

START_TEST(a_count_of_zero_and_a_corrupt_header_lose_no_value)
{
    begin();
    forge_count(1, FULL_BYTES, 0);
    ck_assert_uint_eq(temp_directory_damage(values_path(""), "01.seg", RECORD_BYTES), 1);
    ck_assert_uint_eq(restart(), 0);
    collect_all(store);
    ck_assert_uint_gt(restart(), 0);
    expect_values(0, VALUES);
    end();
}
END_TEST

START_TEST(a_count_that_is_too_high_or_corrupt_is_corrected)
{
    begin();
    delete_values(0, 1);
    forge_count(1, FULL_BYTES, FULL_BYTES);
    ck_assert_uint_eq(restart(), 0);
    delete_values(1, PER_SEGMENT);
    collect_all(store);
    ck_assert_uint_gt(restart(), 0);
    ck_assert_int_ne(access(values_path("0000000001.seg"), F_OK), 0);
    collect_all(store);
    const uint8_t zeros[24] = {0};
    write_count(2, slice_of(zeros, sizeof zeros));
    ck_assert_uint_gt(restart(), 0);
    expect_values(PER_SEGMENT, VALUES);
    end();
}
END_TEST

START_TEST(a_lost_segment_is_reported_at_every_start)
{
    begin();
    ck_assert_int_eq(unlink(values_path("0000000001.seg")), 0);
    for (unsigned i = 0; i < 2; i++) {
        char text[600] = "";
        kv_store_close(store);
        ck_assert_int_eq(open_with(families, &store, text, sizeof text), ERR_OK);
        ck_assert_ptr_nonnull(strstr(text, "0000000001.seg is missing"));
        collect_all(store);
    }
    end();
}
END_TEST

START_TEST(a_rebuilt_store_is_counted_again)
{
    char first[16];
    char last[16];
    struct kv_rebuild *rebuild = NULL;
    begin();
    kv_store_close(store);
    store = NULL;
    const struct kv_store_options options = options_with(families);
    ck_assert_int_eq(kv_rebuild_begin(&options, &rebuild, NULL, 0), ERR_OK);
    ck_assert_int_eq(kv_rebuild_erase(rebuild, CHUNKS, key_of(0, first), key_of(20, last), NULL, 0),
                     ERR_OK);
    ck_assert_int_eq(kv_rebuild_finish(rebuild, NULL, 0), ERR_OK);
    ck_assert_int_eq(kv_rebuild_swap(directory, NULL, 0), ERR_OK);
    ck_assert_uint_eq(restart(), VALUES - 20);
    expect_values(20, VALUES);
    end();
}
END_TEST

START_TEST(records_that_cannot_be_read_keep_their_segments)
{
    begin();
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    struct kv_tables all;
    char name[64];
    kv_tables_list(store->db, &all);
    text_format(name, sizeof name, "%s", kv_tables_of(&all, CHUNKS).items[0].name + 1);
    kv_tables_release(&all);
    forge_count(1, FULL_BYTES, 0);
    ck_assert_uint_eq(temp_directory_damage(directory, name, 20), 1);
    for (unsigned i = 0; i < 2; i++) { /* with the stored counts, then with a scan that fails */
        (void)restart();
        collect_all(store);
        ck_assert_uint_eq(kv_store_values(store).bytes, (uint64_t)VALUES * RECORD_BYTES);
    }
    end();
}
END_TEST

SUITE_MAIN("kv_values_counts", a_start_scans_nothing_and_space_still_comes_back,
           an_older_store_is_scanned_until_all_its_counts_are_stored,
           counts_that_are_too_low_or_missing_lose_no_value,
           a_count_of_zero_and_a_corrupt_header_lose_no_value,
           a_count_that_is_too_high_or_corrupt_is_corrected,
           a_lost_segment_is_reported_at_every_start, a_rebuilt_store_is_counted_again,
           records_that_cannot_be_read_keep_their_segments)
