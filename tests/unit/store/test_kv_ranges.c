/* Deleted ranges: what groups make of them, and those of an older version's stores. */
#include <stdlib.h>

#include "base/prng.h"
#include "base/store/kv_store_internal.h"
#include "base/store/rocksdb/kv_rocksdb_internal.h"
#include "base/text.h"
#include "tests/lib/kv_memory.h"
#include "tests/unit/store/values_store.h"

enum { PLAIN = 0, PENDING = KV_CONFORMANCE_SINGLE_DELETES, BATCHES = 6, KEYS = 40 };

static size_t count_rows(struct kv_store *store, unsigned family)
{
    struct kv kv = kv_store_interface(store);
    struct kv_iterator *rows = kv_iterate(&kv, family, slice_of(NULL, 0), slice_of(NULL, 0));
    struct slice key;
    struct slice value;
    size_t count = 0;
    while (kv.ops->iterator_next(rows, &key, &value))
        count++;
    ck_assert_int_eq(kv.ops->iterator_err(rows), ERR_OK);
    kv.ops->iterator_free(rows);
    return count;
}

/* ---- groups ---- */

static void add_random_op(struct prng *prng, struct kv_memory *model, struct kv_batch *batch)
{
    unsigned family = (unsigned)prng_below(prng, KV_CONFORMANCE_FAMILIES);
    unsigned number = (unsigned)prng_below(prng, KEYS);
    char key[16];
    char end[16];
    struct kv kv = kv_memory_interface(model);
    struct buf *found = NULL;
    (void)kv_get(&kv, family, key_of(number, key), &found);
    struct kv_batch *one = kv_batch_new();
    uint64_t dice = prng_below(prng, 10);
    if (dice < 3) {
        unsigned to = number + (unsigned)prng_below(prng, 15);
        kv_batch_delete_range(one, family, key_of(number, key), key_of(to, end));
    } else if (family != PENDING && dice < 5) {
        kv_batch_delete(one, family, key_of(number, key));
    } else if (family != PENDING || found == NULL) {
        struct buf *payload = buf_new(prng_below(prng, 6000));
        memset(payload->data, (int)dice, payload->length);
        kv_batch_put(one, family, key_of(number, key), slice_of_text("v"), payload);
        buf_unref(payload);
    } else {
        kv_batch_single_delete(one, family, key_of(number, key));
    }
    buf_unref(found);
    ck_assert_int_eq(kv_memory_apply(model, one), ERR_OK);
    const struct kv_op *op = &one->ops[0];
    if (op->kind == KV_OP_PUT)
        kv_batch_put(batch, family, op->key, op->value, op->payload);
    else if (op->kind == KV_OP_DELETE)
        kv_batch_delete(batch, family, op->key);
    else if (op->kind == KV_OP_SINGLE_DELETE)
        kv_batch_single_delete(batch, family, op->key);
    else
        kv_batch_delete_range(batch, family, op->key, op->value);
    kv_batch_free(one);
}

static void expect_same(struct kv_store *store, struct kv_memory *model)
{
    struct kv kv[] = {kv_store_interface(store), kv_memory_interface(model)};
    for (unsigned family = 0; family < KV_CONFORMANCE_FAMILIES; family++) {
        struct kv_iterator *rows[2];
        for (unsigned i = 0; i < 2; i++)
            rows[i] = kv_iterate(&kv[i], family, slice_of(NULL, 0), slice_of(NULL, 0));
        for (bool has_more = true; has_more;) {
            struct slice key[2];
            struct slice value[2];
            has_more = kv[0].ops->iterator_next(rows[0], &key[0], &value[0]);
            ck_assert(kv[1].ops->iterator_next(rows[1], &key[1], &value[1]) == has_more);
            if (has_more)
                ck_assert(slice_equal(key[0], key[1]) && slice_equal(value[0], value[1]));
        }
        for (unsigned i = 0; i < 2; i++) {
            ck_assert_int_eq(kv[i].ops->iterator_err(rows[i]), ERR_OK);
            kv[i].ops->iterator_free(rows[i]);
        }
    }
}

START_TEST(range_covers_what_its_group_has_put)
{
    struct kv_store *store = must_open();
    struct kv_memory *model = kv_memory_new(KV_CONFORMANCE_FAMILIES);
    struct prng prng;
    prng_init(&prng, (uint64_t)_i + 1);
    for (unsigned round = 0; round < 300; round++) {
        struct kv_batch *batches[BATCHES];
        for (unsigned i = 0; i < BATCHES; i++) {
            batches[i] = kv_batch_new();
            for (uint64_t ops = prng_below(&prng, 8); ops > 0; ops--)
                add_random_op(&prng, model, batches[i]);
        }
        ck_assert_int_eq(kv_store_write_many(store, (const struct kv_batch *const *)batches,
                                             BATCHES, false, NULL, 0),
                         ERR_OK);
        for (unsigned i = 0; i < BATCHES; i++)
            kv_batch_free(batches[i]);
        if (round % 60 == 20)
            ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
        if (round % 60 == 40)
            kv_store_compact(store, PENDING, slice_of(NULL, 0), slice_of(NULL, 0));
        expect_same(store, model);
    }
    kv_memory_free(model);
    kv_store_close(store);
}
END_TEST

START_TEST(range_larger_than_a_write_is_deleted_whole)
{
    enum { ROWS = 5 * KV_RANGE_ROWS_MAX / 2 };
    struct kv_store *store = must_open();
    struct kv_batch *batch = kv_batch_new();
    char key[16];
    char end[16];
    for (unsigned i = 0; i < ROWS; i++) {
        kv_batch_put(batch, CHUNKS, key_of(i, key), slice_of_text("v"), NULL);
        kv_batch_put(batch, PLAIN, key_of(i, key), slice_of_text("v"), NULL);
    }
    must_write(store, batch, false);
    batch = kv_batch_new();
    kv_batch_delete_range(batch, CHUNKS, key_of(1, key), key_of(ROWS - 1, end));
    kv_batch_delete_range(batch, PLAIN, key_of(1, key), key_of(ROWS - 1, end));
    must_write(store, batch, true);
    ck_assert_uint_eq(count_rows(store, CHUNKS), 2);
    ck_assert_uint_eq(count_rows(store, PLAIN), 2);
    kv_store_close(store);
}
END_TEST

/* ---- stores of an older version ---- */

/* As the version before wrote them: keys of [from, to) are gone by a range tombstone, which is in
 * the log alone or in a table. */
static void delete_as_before(unsigned from, unsigned to, bool flushed)
{
    const char *names[KV_CONFORMANCE_FAMILIES + 1] = {"default"};
    const rocksdb_options_t *options[KV_CONFORMANCE_FAMILIES + 1];
    rocksdb_column_family_handle_t *handles[KV_CONFORMANCE_FAMILIES + 1];
    rocksdb_options_t *plain = rocksdb_options_create();
    for (unsigned i = 0; i <= KV_CONFORMANCE_FAMILIES; i++) {
        options[i] = plain;
        if (i > 0)
            names[i] = families[i - 1].name;
    }
    char *message = NULL;
    rocksdb_t *db = rocksdb_open_column_families(plain, directory, KV_CONFORMANCE_FAMILIES + 1,
                                                 names, options, handles, &message);
    ck_assert_ptr_null(message);
    rocksdb_writeoptions_t *write = rocksdb_writeoptions_create();
    rocksdb_flushoptions_t *flush = rocksdb_flushoptions_create();
    char first[16];
    char end[16];
    struct slice key = key_of(from, first);
    struct slice limit = key_of(to, end);
    for (unsigned i = 1; i <= KV_CONFORMANCE_FAMILIES; i++) {
        rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
        rocksdb_writebatch_delete_range_cf(batch, handles[i], (const char *)key.data, key.length,
                                           (const char *)limit.data, limit.length);
        rocksdb_write(db, write, batch, &message);
        ck_assert_ptr_null(message);
        rocksdb_writebatch_destroy(batch);
        if (flushed)
            rocksdb_flush_cf(db, flush, handles[i], &message);
        ck_assert_ptr_null(message);
    }
    for (unsigned i = 0; i <= KV_CONFORMANCE_FAMILIES; i++)
        rocksdb_column_family_handle_destroy(handles[i]);
    rocksdb_close(db);
    rocksdb_writeoptions_destroy(write);
    rocksdb_flushoptions_destroy(flush);
    rocksdb_options_destroy(plain);
}

/* Nothing is cleared away, and what was deleted stays so. */
static void expect_rows_read_only(size_t count)
{
    const struct kv_store_options options = {
        .directory = directory,
        .families = families,
        .family_count = KV_CONFORMANCE_FAMILIES,
        .read_only = true,
    };
    struct kv_store *store = NULL;
    ck_assert_int_eq(kv_store_open(&options, &store, NULL, 0), ERR_OK);
    for (unsigned family = 0; family < KV_CONFORMANCE_FAMILIES; family++)
        ck_assert_uint_eq(count_rows(store, family), count);
    kv_store_close(store);
}

START_TEST(range_tombstones_of_an_older_version_are_cleared_away)
{
    bool flushed = _i == 1;
    if (kv_conformance_with_journal())
        return; /* the version before refuses such a store */
    struct kv_store *store = must_open();
    for (unsigned round = 0; round < 3; round++) {
        struct kv_batch *batch = kv_batch_new();
        char key[16];
        for (unsigned i = round == 0 ? 0 : 10; i < (round == 0 ? 60u : 30u); i++)
            for (unsigned family = 0; family < KV_CONFORMANCE_FAMILIES; family++)
                kv_batch_put(batch, family, key_of(i, key), slice_of_text("v"), NULL);
        must_write(store, batch, true);
        kv_store_close(store);
        delete_as_before(10, 30, flushed);
        expect_rows_read_only(40);
        store = must_open();
        for (unsigned family = 0; family < KV_CONFORMANCE_FAMILIES; family++) {
            char *text = rocksdb_property_value_cf(store->db->handle, store->db->families[family],
                                                   "rocksdb.aggregated-table-properties");
            ck_assert_ptr_nonnull(strstr(text, "# range deletions=0;"));
            rocksdb_free(text);
            ck_assert_uint_eq(count_rows(store, family), 40);
        }
    }
    kv_store_close(store);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("kv_ranges");
    TCase *tcase = tcase_create("ranges");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, new_directory, remove_directory);
    tcase_add_loop_test(tcase, range_covers_what_its_group_has_put, 0, 4);
    tcase_add_test(tcase, range_larger_than_a_write_is_deleted_whole);
    tcase_add_loop_test(tcase, range_tombstones_of_an_older_version_are_cleared_away, 0, 2);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
