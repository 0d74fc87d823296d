/* A store with a table that cannot be read gives what is left to a new one, which takes its place.
 */
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/buf.h"
#include "base/store/rebuild/kv_rebuild.h"
#include "base/system/file.h"
#include "base/text.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/store/values_store.h"

enum { ROWS = 3000 };

static char text[512];

static struct kv_store_options options(void)
{
    return (struct kv_store_options){.directory = directory,
                                     .families = families,
                                     .family_count = KV_CONFORMANCE_FAMILIES,
                                     .segment_bytes = SEGMENT_BYTES};
}

static void setup(void)
{
    new_directory();
    struct kv_store *store = must_open();
    put_many(store, 0, 20, 1); /* in the family CHUNKS: its table is whole */
    struct kv_batch *batch = kv_batch_new();
    char key[16];
    for (unsigned i = 0; i < ROWS; i++)
        kv_batch_put(batch, 0, key_of(i, key), slice_of_text("a row of some length"), NULL);
    must_write(store, batch, true);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    kv_store_close(store);
}

static void teardown(void)
{
    remove_directory();
}

static unsigned count(struct kv_store *store, unsigned family)
{
    struct kv kv = kv_store_interface(store);
    struct slice none = slice_of(NULL, 0);
    struct kv_iterator *rows = kv_iterate(&kv, family, none, none);
    struct slice key;
    struct slice value;
    unsigned found = 0;
    while (kv.ops->iterator_next(rows, &key, &value))
        found++;
    ck_assert_int_eq(kv.ops->iterator_err(rows), ERR_OK);
    kv.ops->iterator_free(rows);
    return found;
}

static struct kv_rebuild *begin(void)
{
    struct kv_rebuild *rebuild = NULL;
    struct kv_store_options given = options();
    ck_assert_msg(kv_rebuild_begin(&given, &rebuild, text, sizeof text) == ERR_OK, "%s", text);
    return rebuild;
}

static enum err erase(struct kv_rebuild *rebuild, unsigned family, unsigned from, unsigned to)
{
    char first[16];
    char last[16];
    return kv_rebuild_erase(rebuild, family, key_of(from, first), key_of(to, last), text,
                            sizeof text);
}

static void expect_new(void)
{
    struct kv_store *store = must_open();
    ck_assert_uint_eq(count(store, 0), 1000);
    for (unsigned i = 0; i < 10; i++)
        expect(store, i, 1);
    expect_absent(store, 10);
    put(store, 50, 2, VALUE_BYTES);
    expect(store, 50, 2);
    kv_store_close(store);
}

static void copy_some(void)
{
    struct kv_rebuild *rebuild = begin();
    ck_assert_int_eq(erase(rebuild, 0, 0, 1000), ERR_OK);
    ck_assert_int_eq(erase(rebuild, 0, 2000, ROWS), ERR_OK);
    ck_assert_int_eq(erase(rebuild, CHUNKS, 10, 20), ERR_OK);
    ck_assert_int_eq(kv_rebuild_finish(rebuild, text, sizeof text), ERR_OK);
}

START_TEST(what_was_copied_takes_the_place_of_the_store)
{
    copy_some();
    ck_assert(kv_rebuild_is_whole(directory));
    ck_assert_msg(kv_rebuild_swap(directory, text, sizeof text) == ERR_OK, "%s", text);
    ck_assert(!kv_rebuild_is_whole(directory));
    expect_new();
}
END_TEST

/* After each of the moves of the swap. */
START_TEST(a_crash_in_the_middle_is_gone_on_from)
{
    char from[200];
    char to[200];
    copy_some();
    text_format(from, sizeof from, "%s/values", directory);
    text_format(to, sizeof to, "%s.new/values", directory);
    if (_i >= 1)
        ck_assert_int_eq(rename(from, to), 0);
    text_format(to, sizeof to, "%s.old", directory);
    if (_i >= 2)
        ck_assert_int_eq(rename(directory, to), 0);
    text_format(from, sizeof from, "%s.new", directory);
    if (_i >= 3)
        ck_assert_int_eq(rename(from, directory), 0);
    ck_assert_int_eq(kv_rebuild_swap(directory, text, sizeof text), ERR_OK);
    expect_new();
}
END_TEST

START_TEST(rows_that_cannot_be_read_are_told_and_others_copied)
{
    char key[16];
    ck_assert_uint_gt(temp_directory_damage(directory, ".sst", 20),
                      0); /* each table's first block */
    struct kv_rebuild *rebuild = begin();
    const struct kv_lost_range *lost = &kv_rebuild_losses(rebuild)->ranges[0];
    ck_assert(lost->family == 0 && slice_equal(buf_slice(lost->from), key_of(0, key)));
    ck_assert_int_lt(slice_compare(buf_slice(lost->to), key_of(2000, key)), 0);
    kv_rebuild_abandon(rebuild);
    ck_assert(!kv_rebuild_is_whole(directory));
}
END_TEST

/* The first block of each table: that of the formats too, and the only one of the pointers. */
START_TEST(lost_pointers_are_found_in_the_value_log)
{
    ck_assert_uint_gt(temp_directory_damage(directory, ".sst", 20), 0);
    ck_assert_int_eq(kv_rebuild_finish(begin(), text, sizeof text), ERR_OK);
    ck_assert_int_eq(kv_rebuild_swap(directory, text, sizeof text), ERR_OK);
    struct kv_store *store = must_open();
    for (unsigned i = 0; i < 20; i++)
        expect(store, i, 1);
    kv_store_close(store);
}
END_TEST

START_TEST(a_lost_deletion_brings_back_no_pointer_to_a_collected_value)
{
    char key[16];
    char pattern[200];
    glob_t tables;
    struct kv_store *store = must_open();
    struct kv_batch *batch = kv_batch_new();
    for (unsigned i = 0; i < 20; i++)
        kv_batch_delete(batch, CHUNKS, key_of(i, key));
    must_write(store, batch, true);
    collect_all(store);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    ck_assert_uint_eq(kv_store_values(store).segments, 0);
    kv_store_close(store);
    text_format(pattern, sizeof pattern, "%s/*.sst", directory);
    ck_assert_int_eq(glob(pattern, 0, NULL, &tables), 0);
    ck_assert_int_eq(remove(tables.gl_pathv[tables.gl_pathc - 1]), 0);
    globfree(&tables);
    struct kv_rebuild *rebuild = begin();
    ck_assert_uint_eq(kv_rebuild_losses(rebuild)->ranges[0].family, CHUNKS);
    ck_assert_int_eq(kv_rebuild_finish(rebuild, text, sizeof text), ERR_OK);
    ck_assert_int_eq(kv_rebuild_swap(directory, text, sizeof text), ERR_OK);
    store = must_open();
    ck_assert_uint_eq(count(store, CHUNKS), 0);
    kv_store_close(store);
}
END_TEST

START_TEST(an_abandoned_one_changes_nothing)
{
    struct kv_rebuild *rebuild = begin();
    ck_assert_int_eq(erase(rebuild, 0, 0, 2000), ERR_OK);
    kv_rebuild_abandon(rebuild);
    struct kv_store *store = must_open();
    ck_assert_uint_eq(count(store, 0), ROWS);
    expect(store, 19, 1);
    kv_store_close(store);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("kv_rebuild");
    TCase *tcase = tcase_create("kv_rebuild");
    tcase_set_timeout(tcase, 180);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, what_was_copied_takes_the_place_of_the_store);
    tcase_add_loop_test(tcase, a_crash_in_the_middle_is_gone_on_from, 0, 4);
    tcase_add_test(tcase, rows_that_cannot_be_read_are_told_and_others_copied);
    tcase_add_test(tcase, lost_pointers_are_found_in_the_value_log);
    tcase_add_test(tcase, a_lost_deletion_brings_back_no_pointer_to_a_collected_value);
    tcase_add_test(tcase, an_abandoned_one_changes_nothing);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
