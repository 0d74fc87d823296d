/* R131 with the real RocksDB: an SST block that cannot be read is corrupt, and only that block. */
#include <errno.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/kv_gap.h"
#include "base/store/kv_store_internal.h"
#include "base/store/rebuild/kv_rebuild.h"
#include "base/store/rocksdb/kv_tables.h"
#include "base/text.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/store/unreadable/bad_sectors.h"
#include "tests/unit/store/values_store.h"

/* Each record is larger than a block of RocksDB, so it has one of its own. */
enum { PLAIN = 0, RECORDS = 24, RECORD_BYTES = 20000, PATH_BYTES = 256, TEXT_BYTES = 600 };
enum { ALL = (1 << RECORDS) - 1 };

static const struct kv_store_family in_tables[KV_CONFORMANCE_FAMILIES] = {
    {.name = "objects", .bloom_bits = 10}, {.name = "chunks"}, {.name = "state"}};

static struct kv_store_options options(void)
{
    struct kv_store_options plain = options_with(in_tables);
    plain.journal = true;
    return plain;
}

static struct kv_store *open_store(void)
{
    struct kv_store *store = NULL;
    char text[TEXT_BYTES] = "";
    const struct kv_store_options plain = options();
    ck_assert_msg(kv_store_open(&plain, &store, text, sizeof text) == ERR_OK, "%s", text);
    return store;
}

static enum err write_records(struct kv_store *store, unsigned from, unsigned to, unsigned stride)
{
    static uint8_t value[RECORD_BYTES];
    char key[16];
    struct kv_batch *batch = kv_batch_new();
    for (unsigned i = from; i < to; i += stride) {
        memset(value, (int)i, sizeof value);
        kv_batch_put(batch, PLAIN, key_of(i, key), slice_of(value, sizeof value), NULL);
    }
    enum err err = kv_store_write(store, batch, true, NULL, 0);
    kv_batch_free(batch);
    return err == ERR_OK ? kv_store_flush(store, NULL, 0) : err;
}

static void find_table(struct kv_store *store, size_t index, char path[PATH_BYTES])
{
    struct kv_tables all;
    kv_tables_list(store->db, &all);
    struct kv_tables tables = kv_tables_of(&all, PLAIN);
    ck_assert_uint_lt(index, tables.count);
    text_format(path, PATH_BYTES, "%s%s", directory, tables.items[index].name);
    kv_tables_release(&all);
}

static struct kv_store *open_with_table(char path[PATH_BYTES])
{
    new_directory();
    struct kv_store *store = open_store();
    ck_assert_int_eq(write_records(store, 0, RECORDS, 1), ERR_OK);
    find_table(store, 0, path);
    return store;
}

static void finish(struct kv_store *store)
{
    kv_store_close(store);
    bad_sectors_clear();
    remove_directory();
}

static uint64_t middle_of(unsigned record)
{
    return (uint64_t)record * RECORD_BYTES + RECORD_BYTES / 2;
}

/* A bit for each record that a get returns. The others must fail with `expected`. */
static uint32_t get_all(struct kv_store *store, enum err expected)
{
    const struct kv kv = kv_store_interface(store);
    uint32_t found = 0;
    char key[16];
    kv_store_drop_cache(store);
    for (unsigned i = 0; i < RECORDS; i++) {
        struct buf *value = NULL;
        enum err err = kv_get(&kv, PLAIN, key_of(i, key), &value);
        ck_assert_int_eq(err, value == NULL ? expected : ERR_OK);
        found |= value == NULL ? 0 : 1U << i;
        buf_unref(value);
    }
    return found;
}

/* The same for a walk that goes on behind each gap. */
static uint32_t walk_all(struct kv_store *store)
{
    const struct kv kv = kv_store_interface(store);
    const struct slice to = slice_of_text("z");
    struct kv_gap_key next = {.length = 0};
    uint32_t found = 0;
    kv_store_drop_cache(store);
    while (!slice_equal(kv_gap_key_slice(&next), to)) {
        struct kv_scan records = kv_scan_begin(&kv, PLAIN, kv_gap_key_slice(&next), to);
        while (kv_scan_next(&records)) {
            found |= 1U << records.value.data[0];
            kv_gap_key_after(records.key, &next);
        }
        enum err err = kv_scan_end(&records);
        if (err == ERR_OK)
            break;
        ck_assert_int_eq(err, ERR_CORRUPT);
        const struct kv_gap_key from = next;
        ck_assert_int_eq(kv_gap_end(&kv, PLAIN, kv_gap_key_slice(&from), to, &next), ERR_OK);
    }
    return found;
}

/* The walk reads ahead by the time it comes to the later ones. */
START_TEST(a_bad_sector_costs_one_block)
{
    static const int numbers[] = {EIO, EBADMSG, EUCLEAN, ENODATA, EILSEQ};
    static const unsigned bad[] = {0, 9, 11, 12, 20};
    char path[PATH_BYTES];
    struct kv_store *store = open_with_table(path);
    uint32_t left = ALL;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        bad_sector_add(path, middle_of(bad[i]), numbers[i]);
        left ^= 1U << bad[i];
        ck_assert_uint_eq(get_all(store, ERR_CORRUPT), left);
        ck_assert_uint_eq(walk_all(store), left);
    }
    finish(store);
}
END_TEST

START_TEST(errors_in_all_files_are_a_lost_disk_and_no_corruption)
{
    char path[PATH_BYTES];
    struct kv_store *store = open_with_table(path);
    const struct kv kv = kv_store_interface(store);
    bad_sector_add(path, middle_of(3), ENXIO);
    ck_assert_uint_eq(get_all(store, ERR_IO), ALL ^ 1U << 3);
    bad_sectors_everywhere();
    ck_assert_uint_eq(get_all(store, ERR_IO), 0);
    struct kv_scan records = kv_scan_begin(&kv, PLAIN, slice_of(NULL, 0), slice_of(NULL, 0));
    ck_assert(!kv_scan_next(&records));
    ck_assert_int_eq(kv_scan_end(&records), ERR_IO);
    bad_sectors_clear();
    ck_assert_uint_eq(get_all(store, ERR_OK), ALL);
    finish(store);
}
END_TEST

START_TEST(a_table_that_is_cut_short_while_it_is_open_is_corrupt)
{
    char path[PATH_BYTES];
    struct kv_store *store = open_with_table(path);
    ck_assert_int_eq(truncate(path, (off_t)middle_of(10)), 0);
    ck_assert_uint_eq(get_all(store, ERR_CORRUPT) >> 10, 0);
    ck_assert_uint_eq(walk_all(store) >> 10, 0);
    finish(store);
}
END_TEST

/* One table for each record, and so few descriptors for RocksDB that most tables are closed. */
static struct kv_store *open_with_closed_tables(void)
{
    struct kv_store *store = NULL;
    new_directory();
    struct kv_store_options few = options();
    few.open_files_max = 20;
    few.never_compacts = true;
    ck_assert_int_eq(kv_store_open(&few, &store, NULL, 0), ERR_OK);
    for (unsigned i = 0; i < RECORDS; i++)
        ck_assert_int_eq(write_records(store, i, i + 1, 1), ERR_OK);
    return store;
}

START_TEST(tables_that_vanish_are_corrupt)
{
    char path[PATH_BYTES];
    struct kv_store *store = open_with_closed_tables();
    for (size_t i = 0; i < RECORDS; i++) {
        find_table(store, i, path);
        ck_assert_int_eq(unlink(path), 0);
    }
    ck_assert_uint_ne(get_all(store, ERR_CORRUPT), ALL);
    finish(store);
}
END_TEST

static struct rlimit usual_limit;
static unsigned waits;

static void take_all_descriptors(void)
{
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &usual_limit), 0);
    const struct rlimit none = {.rlim_max = usual_limit.rlim_max};
    waits = 0;
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &none), 0);
}

/* The shortage ends when the store has waited three times. */
/* NOLINTBEGIN(clang-diagnostic-reserved-identifier): the linker's name */
bool __wrap_disk_read_wait(unsigned *attempt);
bool __wrap_disk_read_wait(unsigned *attempt)
{
    waits = ++*attempt;
    return waits < 3 || setrlimit(RLIMIT_NOFILE, &usual_limit) == 0;
}
/* NOLINTEND(clang-diagnostic-reserved-identifier) */

START_TEST(reads_wait_for_a_descriptor)
{
    struct kv_store *store = open_with_closed_tables();
    take_all_descriptors();
    ck_assert_uint_eq(get_all(store, ERR_OK), ALL);
    ck_assert_uint_eq(waits, 3);
    take_all_descriptors();
    ck_assert_uint_eq(walk_all(store), ALL);
    ck_assert_uint_eq(waits, 3);
    finish(store);
}
END_TEST

static void rebuild_without_gaps(void)
{
    const struct kv_store_options plain = options();
    struct kv_rebuild *rebuild = NULL;
    char text[TEXT_BYTES] = "";
    ck_assert_msg(kv_rebuild_begin(&plain, &rebuild, text, sizeof text) == ERR_OK, "%s", text);
    ck_assert_int_eq(kv_rebuild_finish(rebuild, NULL, 0), ERR_OK);
    ck_assert_int_eq(kv_rebuild_swap(directory, NULL, 0), ERR_OK);
}

START_TEST(a_compaction_that_meets_a_bad_sector_drops_nothing_and_a_rebuild_one_block)
{
    char path[PATH_BYTES];
    char kept[PATH_BYTES];
    struct kv_store *store = open_with_table(path);
    /* No new file gets the number of its inode. */
    ck_assert_int_eq(link(path, text_format(kept, sizeof kept, "%s.kept", directory)), 0);
    ck_assert_int_eq(write_records(store, 0, RECORDS, RECORDS - 1), ERR_OK);
    bad_sector_add(path, middle_of(7), EIO);
    kv_store_compact(store, PLAIN, slice_of(NULL, 0), slice_of(NULL, 0));
    ck_assert_int_eq(write_records(store, 0, 1, 1), ERR_CORRUPT);
    ck_assert_uint_eq(get_all(store, ERR_CORRUPT), ALL ^ 1U << 7);
    kv_store_close(store);
    rebuild_without_gaps();
    store = open_store();
    ck_assert_uint_eq(get_all(store, ERR_OK), ALL ^ 1U << 7);
    ck_assert_int_eq(write_records(store, 7, 8, 1), ERR_OK);
    kv_store_compact(store, PLAIN, slice_of(NULL, 0), slice_of(NULL, 0));
    ck_assert_uint_eq(walk_all(store), ALL);
    finish(store);
}
END_TEST

START_TEST(a_store_does_not_open_as_corrupt_if_its_disk_is_lost)
{
    char path[PATH_BYTES];
    char text[TEXT_BYTES] = "";
    struct stat status;
    struct kv_store *store = NULL;
    kv_store_close(open_with_table(path));
    const struct kv_store_options plain = options();
    ck_assert_int_eq(stat(path, &status), 0);
    bad_sector_add(path, (uint64_t)status.st_size - 1, EIO);
    enum err err = kv_store_open(&plain, &store, text, sizeof text);
    ck_assert_msg(err == ERR_CORRUPT, "%s: %s", err_name(err), text);
    bad_sectors_everywhere();
    err = kv_store_open(&plain, &store, text, sizeof text);
    ck_assert_msg(err == ERR_DISK_LOST, "%s: %s", err_name(err), text);
    finish(NULL);
}
END_TEST

SUITE_MAIN("unreadable_tables", a_bad_sector_costs_one_block,
           errors_in_all_files_are_a_lost_disk_and_no_corruption,
           a_table_that_is_cut_short_while_it_is_open_is_corrupt, tables_that_vanish_are_corrupt,
           reads_wait_for_a_descriptor,
           a_compaction_that_meets_a_bad_sector_drops_nothing_and_a_rebuild_one_block,
           a_store_does_not_open_as_corrupt_if_its_disk_is_lost)
