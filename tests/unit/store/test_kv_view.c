/* Views: all families at one moment, beside the thread that writes. */
#include <pthread.h>
#include <stdlib.h>

#include "tests/unit/store/values_store.h"

enum { PLAIN = 0, SHORT_LIVED = 2, ROWS = 60 };

/* One batch: the same version in both families, so a view that mixes moments shows it. */
static void write_version(struct kv_store *store, unsigned version)
{
    struct kv_batch *batch = kv_batch_new();
    char key[16];
    for (unsigned i = 0; i < ROWS; i++) {
        batch_put(batch, i, version, VALUE_BYTES);
        kv_batch_put(batch, PLAIN, key_of(i, key), slice_of(&version, sizeof version), NULL);
    }
    must_write(store, batch, true);
}

static void expect_version(struct kv_store_view *view, unsigned version)
{
    struct kv kv = kv_store_view_interface(view);
    struct slice none = slice_of(NULL, 0);
    struct kv_iterator *chunks = kv_iterate(&kv, CHUNKS, none, none);
    struct kv_iterator *plain = kv_iterate(&kv, PLAIN, none, none);
    struct slice key;
    struct slice value;
    for (unsigned i = 0; i < ROWS; i++) {
        unsigned found = 0;
        ck_assert(kv.ops->iterator_next(chunks, &key, &value));
        ck_assert(is_whole(i, value, &found));
        ck_assert_uint_eq(found, version);
        ck_assert(kv.ops->iterator_next(plain, &key, &value));
        ck_assert(slice_equal(value, slice_of(&version, sizeof version)));
    }
    ck_assert(!kv.ops->iterator_next(chunks, &key, &value));
    ck_assert(!kv.ops->iterator_next(plain, &key, &value));
    ck_assert_int_eq(kv.ops->iterator_err(chunks), ERR_OK);
    ck_assert_int_eq(kv.ops->iterator_err(plain), ERR_OK);
    kv.ops->iterator_free(chunks);
    kv.ops->iterator_free(plain);
    for (unsigned family = 0; family <= CHUNKS; family++) {
        char name[16];
        struct buf *one = NULL;
        ck_assert_int_eq(kv_get(&kv, family, key_of(7, name), &one), ERR_OK);
        ck_assert_ptr_nonnull(one);
        ck_assert_mem_eq(one->data, &version, sizeof version);
        buf_unref(one);
    }
}

START_TEST(view_shows_one_moment_of_all_families)
{
    struct kv_store *store = must_open();
    write_version(store, 1);
    struct kv_store_view *view = kv_store_view_open(store, true);
    write_version(store, 2);
    struct kv_batch *batch = kv_batch_new();
    for (unsigned family = 0; family <= CHUNKS; family++)
        kv_batch_delete_range(batch, family, slice_of_text("000000"), slice_of_text("000030"));
    must_write(store, batch, true);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    for (unsigned family = 0; family <= CHUNKS; family++)
        kv_store_compact(store, family, slice_of(NULL, 0), slice_of(NULL, 0));
    bool more = false;
    ck_assert_int_eq(kv_store_collect(store, STEP_BYTES, &more, NULL, 0), ERR_OK);
    expect_version(view, 1);
    kv_store_view_close(view);
    collect_all(store);
    struct kv_store_values values = kv_store_values(store);
    ck_assert_uint_lt(values.bytes, ROWS * VALUE_BYTES); /* what the view held is given back */
    kv_store_close(store);
}
END_TEST

/* The count of chunks needs no more, and reads no gigabytes for it. */
START_TEST(view_without_values_reads_none)
{
    struct kv_store *store = must_open();
    write_version(store, 1);
    struct kv_store_view *view = kv_store_view_open(store, false);
    struct kv kv = kv_store_view_interface(view);
    struct kv_iterator *chunks = kv_iterate(&kv, CHUNKS, slice_of(NULL, 0), slice_of(NULL, 0));
    struct slice key;
    struct slice value;
    char name[16];
    for (unsigned i = 0; i < ROWS; i++) {
        ck_assert(kv.ops->iterator_next(chunks, &key, &value));
        ck_assert(slice_equal(key, key_of(i, name)));
        ck_assert_uint_lt(value.length, 100);
    }
    ck_assert(!kv.ops->iterator_next(chunks, &key, &value));
    kv.ops->iterator_free(chunks);
    kv_store_view_close(view);
    kv_store_close(store);
}
END_TEST

/* With a journal such records are in memory, and not in RocksDB's snapshot. */
START_TEST(view_gets_short_lived_records_as_they_were)
{
    struct slice first = slice_of_text("first");
    struct slice second = slice_of_text("second");
    struct kv_store *store = must_open();
    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, SHORT_LIVED, second, second, NULL);
    must_write(store, batch, false);
    struct kv_store_view *view = kv_store_view_open(store, true);
    batch = kv_batch_new();
    kv_batch_single_delete(batch, SHORT_LIVED, second);
    kv_batch_put(batch, SHORT_LIVED, first, first, NULL);
    must_write(store, batch, false);
    struct kv kv = kv_store_view_interface(view);
    struct buf *value = NULL;
    ck_assert_int_eq(kv_get(&kv, SHORT_LIVED, first, &value), ERR_OK);
    ck_assert_ptr_null(value);
    ck_assert_int_eq(kv_get(&kv, SHORT_LIVED, second, &value), ERR_OK);
    ck_assert(slice_equal(buf_slice(value), second));
    buf_unref(value);
    kv_store_view_close(view);
    kv_store_close(store);
}
END_TEST

static void *look_through(void *store)
{
    for (unsigned round = 0; round < 20; round++) {
        struct kv_store_view *view = kv_store_view_open(store, true);
        struct kv kv = kv_store_view_interface(view);
        struct buf *row = NULL;
        char key[16];
        ck_assert_int_eq(kv_get(&kv, PLAIN, key_of(0, key), &row), ERR_OK);
        unsigned version = 0;
        memcpy(&version, row->data, sizeof version);
        buf_unref(row);
        expect_version(view, version);
        kv_store_view_close(view);
    }
    return NULL;
}

START_TEST(views_are_whole_beside_the_writing_thread)
{
    struct kv_store *store = must_open();
    write_version(store, 1);
    pthread_t thread;
    ck_assert_int_eq(pthread_create(&thread, NULL, look_through, store), 0);
    for (unsigned version = 2; version < 20; version++)
        write_version(store, version);
    ck_assert_int_eq(pthread_join(thread, NULL), 0);
    kv_store_close(store);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("kv_view");
    TCase *tcase = tcase_create("view");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, new_directory, remove_directory);
    tcase_add_test(tcase, view_shows_one_moment_of_all_families);
    tcase_add_test(tcase, view_without_values_reads_none);
    tcase_add_test(tcase, view_gets_short_lived_records_as_they_were);
    tcase_add_test(tcase, views_are_whole_beside_the_writing_thread);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
