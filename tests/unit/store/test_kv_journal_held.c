/* Rows that are held back from RocksDB: readers cannot tell. Power cuts: test_kv_journal.c. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/store/kv_store.h"
#include "base/text.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

enum { OBJECTS, STATES, FAMILIES };
enum { STEPS = 3000, PLACES = 251 /* more than are held */, VALUE_BYTES = 2000 };

static char root[128];
static struct kv_store *store;
static atomic_bool is_over;

static void open_store(bool read_only)
{
    static const struct kv_store_family families[FAMILIES] = {
        {.name = "objects"}, {.name = "states", .often_replaced = true}};
    char directory[160];
    const struct kv_store_options options = {
        .directory = text_format(directory, sizeof directory, "%s/db", root),
        .families = families,
        .family_count = FAMILIES,
        .create = !read_only,
        .read_only = read_only,
        .journal = true,
    };
    ck_assert_int_eq(kv_store_open(&options, &store, NULL, 0), ERR_OK);
}

/* Each family has one row, which moves and holds the number of the step. */
static void write_steps(uint32_t from, uint32_t to)
{
    uint8_t value[VALUE_BYTES] = {0};
    for (uint32_t step = from; step <= to; step++) {
        uint8_t old = (uint8_t)((step - 1) % PLACES);
        uint8_t place = (uint8_t)(step % PLACES);
        struct kv_batch *batch = kv_batch_new();
        bytes_put_u32(value, step);
        for (unsigned family = 0; family < FAMILIES; family++) {
            kv_batch_delete(batch, family, slice_of(&old, 1));
            kv_batch_put(batch, family, slice_of(&place, 1), slice_of(value, sizeof value), NULL);
        }
        ck_assert_int_eq(kv_store_write(store, batch, false, NULL, 0), ERR_OK);
        kv_batch_free(batch);
    }
}

/* 0: the rows are not those of any step. */
static uint32_t step_of(struct kv kv, unsigned family)
{
    struct kv_scan rows = kv_scan_begin(&kv, family, slice_of(NULL, 0), slice_of(NULL, 0));
    uint32_t step = kv_scan_next(&rows) ? bytes_get_u32(rows.value.data) : 0;
    bool has_more = step != 0 && kv_scan_next(&rows);
    return kv_scan_end(&rows) != ERR_OK || has_more ? 0 : step;
}

static void setup(void)
{
    temp_directory_make(root, sizeof root);
    open_store(false);
    kv_store_close(store);
    open_store(false); /* a journal that has just begun syncs every write */
    write_steps(1, 1);
}

static void teardown(void)
{
    kv_store_close(store);
    temp_directory_remove(root);
}

static uint64_t versions_in_rocksdb(void)
{
    return kv_store_property(store, STATES, "rocksdb.num-entries-active-mem-table");
}

/* As a node keeps outcomes: a row that is replaced, and one that comes as the last one goes. */
static void write_outcomes(bool is_new)
{
    uint8_t key[4];
    uint8_t value[100] = {0};
    for (uint32_t step = 1; step <= 4 * STEPS; step++) {
        struct kv_batch *batch = kv_batch_new();
        kv_batch_put(batch, OBJECTS, slice_of_text("object"), slice_of(value, 1), NULL);
        bytes_put_u32(key, step - 1);
        kv_batch_delete(batch, STATES, slice_of(key, sizeof key));
        kv_batch_put(batch, STATES, slice_of_text("session"), slice_of(key, sizeof key), NULL);
        bytes_put_u32(key, step);
        if (is_new)
            kv_batch_put_new(batch, STATES, slice_of(key, sizeof key),
                             slice_of(value, sizeof value));
        else
            kv_batch_put(batch, STATES, slice_of(key, sizeof key), slice_of(value, sizeof value),
                         NULL);
        ck_assert_int_eq(kv_store_write(store, batch, false, NULL, 0), ERR_OK);
        kv_batch_free(batch);
    }
}

static unsigned count_states(void)
{
    struct kv kv = kv_store_interface(store);
    struct kv_scan rows = kv_scan_begin(&kv, STATES, slice_of(NULL, 0), slice_of(NULL, 0));
    unsigned count = 0;
    while (kv_scan_next(&rows))
        count++;
    ck_assert_int_eq(kv_scan_end(&rows), ERR_OK);
    return count;
}

START_TEST(rocksdb_gets_few_versions_but_not_none)
{
    write_outcomes(true);
    ck_assert_uint_gt(versions_in_rocksdb(), 0);
    ck_assert_uint_lt(versions_in_rocksdb(), 100);
    ck_assert_uint_eq(count_states(), 3); /* with that of the first step */
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    ck_assert_uint_eq(count_states(), 3);
}
END_TEST

START_TEST(rocksdb_hears_of_the_end_of_each_row_that_it_may_have)
{
    write_outcomes(false);
    ck_assert_uint_gt(versions_in_rocksdb(), 2 * STEPS);
    ck_assert_uint_eq(count_states(), 3);
}
END_TEST

START_TEST(an_empty_range_has_no_held_rows)
{
    struct kv_store_view *view = kv_store_view_open(store, true);
    struct kv kv = _i < 2 ? kv_store_interface(store) : kv_store_view_interface(view);
    struct slice from = slice_of_text(_i % 2 == 0 ? "y" : "z");
    struct kv_scan rows = kv_scan_begin(&kv, STATES, from, slice_of_text("y"));
    ck_assert(!kv_scan_next(&rows));
    ck_assert_int_eq(kv_scan_end(&rows), ERR_OK);
    kv_store_view_close(view);
}
END_TEST

START_TEST(a_view_keeps_what_was_held_when_it_was_opened)
{
    struct kv_store_view *view = kv_store_view_open(store, true);
    write_steps(2, 10);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    ck_assert_uint_eq(step_of(kv_store_view_interface(view), STATES), 1);
    kv_store_view_close(view);
}
END_TEST

START_TEST(held_rows_outlive_their_segment)
{
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    kv_store_close(store);
    open_store(_i == 1);
    ck_assert_uint_eq(step_of(kv_store_interface(store), STATES), 1);
}
END_TEST

static void *read_meanwhile(void *context)
{
    bool *is_right = context;
    while (*is_right && !atomic_load(&is_over)) {
        uint32_t object = step_of(kv_store_interface(store), OBJECTS);
        uint32_t state = step_of(kv_store_interface(store), STATES);
        struct kv_store_view *view = kv_store_view_open(store, true);
        struct kv seen = kv_store_view_interface(view);
        uint32_t later = step_of(seen, OBJECTS);
        *is_right =
            object > 0 && state >= object && later >= state && step_of(seen, STATES) == later;
        kv_store_view_close(view);
    }
    return NULL;
}

START_TEST(readers_see_whole_steps_and_never_go_back)
{
    pthread_t reader;
    bool is_right = true;
    ck_assert_int_eq(pthread_create(&reader, NULL, read_meanwhile, &is_right), 0);
    write_steps(2, STEPS);
    atomic_store(&is_over, true);
    ck_assert_int_eq(pthread_join(reader, NULL), 0);
    ck_assert(is_right);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("kv_journal_held");
    TCase *tcase = tcase_create("held");
    tcase_set_timeout(tcase, 200);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, rocksdb_gets_few_versions_but_not_none);
    tcase_add_test(tcase, rocksdb_hears_of_the_end_of_each_row_that_it_may_have);
    tcase_add_loop_test(tcase, an_empty_range_has_no_held_rows, 0, 4);
    tcase_add_test(tcase, a_view_keeps_what_was_held_when_it_was_opened);
    tcase_add_loop_test(tcase, held_rows_outlive_their_segment, 0, 2);
    tcase_add_test(tcase, readers_see_whole_steps_and_never_go_back);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
