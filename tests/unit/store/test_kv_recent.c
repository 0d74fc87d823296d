/* The newest rows: what is found is the last version, whatever was overwritten in the ring. */
#include <pthread.h>
#include <stdatomic.h>

#include "base/bytes.h"
#include "base/prng.h"
#include "base/store/journal_layer/kv_journal.h"
#include "base/store/kv_store_internal.h"
#include "base/store/memtable/kv_recent.h"
#include "base/text.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

enum { KEYS = 200, VALUE_BYTES_MAX = 400, STEPS = 4000 };

static void put(struct kv_recent *recent, unsigned family, struct slice key, struct slice value)
{
    kv_recent_begin(recent);
    kv_recent_put(recent, family, key, value);
    kv_recent_end(recent);
}

START_TEST(a_row_is_found_as_it_was_put_last_or_not_at_all)
{
    struct kv_recent *recent = kv_recent_new(4096);
    struct buf *last[2][KEYS] = {{NULL}};
    unsigned found = 0;
    struct prng prng;
    prng_init(&prng, 1);
    for (unsigned step = 0; step < 100000; step++) {
        unsigned family = (unsigned)prng_below(&prng, 2);
        uint8_t name = (uint8_t)prng_below(&prng, KEYS);
        struct slice key = slice_of(&name, name == 0 ? 0 : 1);
        struct buf **wanted = &last[family][name];
        struct buf *value = kv_recent_get(recent, family, key);
        ck_assert(value == NULL ||
                  (*wanted != NULL && slice_equal(buf_slice(value), buf_slice(*wanted))));
        found += value != NULL ? 1 : 0;
        buf_unref(value);
        buf_unref(*wanted);
        *wanted = NULL;
        if (prng_once_in(&prng, 5)) {
            kv_recent_begin(recent);
            kv_recent_forget(recent, family, key);
            kv_recent_end(recent);
            continue;
        }
        *wanted = buf_new(prng_below(&prng, VALUE_BYTES_MAX)); /* some are too large to be kept */
        memset((*wanted)->data, (int)step, (*wanted)->length);
        put(recent, family, key, buf_slice(*wanted));
    }
    ck_assert_uint_gt(found, 1000);
    for (unsigned i = 0; i < 2 * KEYS; i++)
        buf_unref(last[i % 2][i / 2]);
    kv_recent_free(recent);
}
END_TEST

START_TEST(nearly_all_rows_that_fit_are_kept)
{
    static const uint8_t value[1000];
    struct kv_recent *recent = kv_recent_new(1 << 20);
    unsigned found = 0;
    for (uint32_t i = 0; i < 5000; i++)
        put(recent, 0, slice_of(&i, sizeof i), slice_of(value, sizeof value));
    for (uint32_t i = 4100; i < 5000; i++) {
        struct buf *row = kv_recent_get(recent, 0, slice_of(&i, sizeof i));
        found += row != NULL ? 1 : 0;
        buf_unref(row);
    }
    ck_assert_uint_gt(found, 890);
    kv_recent_free(recent);
}
END_TEST

/* ---- in a store ---- */

static char root[128];
static struct kv_store *store;
static atomic_bool is_over;

static void open_store(void)
{
    static const struct kv_store_family family = {.name = "objects", .read_soon = true};
    char directory[160];
    const struct kv_store_options options = {
        .directory = text_format(directory, sizeof directory, "%s/db", root),
        .families = &family,
        .family_count = 1,
        .create = true,
        .journal = true,
        .cache_bytes = 1 << 20,
    };
    ck_assert_int_eq(kv_store_open(&options, &store, NULL, 0), ERR_OK);
}

static uint32_t step_of(const char *key)
{
    struct kv kv = kv_store_interface(store);
    struct buf *value = NULL;
    enum err err = kv_get(&kv, 0, slice_of_text(key), &value);
    uint32_t step = err != ERR_OK || value == NULL ? 0 : bytes_get_u32(value->data);
    buf_unref(value);
    return step;
}

static void *read_meanwhile(void *is_wrong)
{
    for (uint32_t last = 0, turn = 0; !atomic_load(&is_over); turn++) {
        uint32_t step = step_of(turn % 2 == 0 ? "kept" : "large");
        *(bool *)is_wrong |= step < last;
        last = step;
    }
    return NULL;
}

/* One row of each step comes from here, the other from RocksDB. */
START_TEST(readers_see_whole_steps_and_never_go_back)
{
    static uint8_t value[20000];
    bool is_wrong = false;
    pthread_t reader;
    temp_directory_make(root, sizeof root);
    open_store();
    kv_store_close(store);
    open_store(); /* a journal that has just begun syncs every write */
    ck_assert_int_eq(pthread_create(&reader, NULL, read_meanwhile, &is_wrong), 0);
    for (uint32_t step = 1; step <= STEPS; step++) {
        struct kv_batch *batch = kv_batch_new();
        kv_batch_put(batch, 0, slice_of_text("kept"), slice_of("\0\0\0", 4), NULL);
        bytes_put_u32(value, step);
        kv_batch_put(batch, 0, slice_of_text("large"), slice_of(value, sizeof value), NULL);
        kv_batch_put(batch, 0, slice_of_text("kept"), slice_of(value, 4), NULL);
        ck_assert_int_eq(kv_store_write(store, batch, false, NULL, 0), ERR_OK);
        kv_batch_free(batch);
    }
    atomic_store(&is_over, true);
    ck_assert_int_eq(pthread_join(reader, NULL), 0);
    ck_assert(!is_wrong);
    ck_assert_uint_eq(step_of("kept"), STEPS);
    kv_store_close(store);
    temp_directory_remove(root);
}
END_TEST

static void write_step(const char *key, uint32_t step, size_t length)
{
    static uint8_t value[3000];
    struct kv_batch *batch = kv_batch_new();
    bytes_put_u32(value, step);
    kv_batch_put(batch, 0, slice_of_text(key), slice_of(value, length), NULL);
    ck_assert_int_eq(kv_store_write(store, batch, false, NULL, 0), ERR_OK);
    kv_batch_free(batch);
}

START_TEST(long_records_replace_their_short_versions_and_no_others)
{
    struct buf *value = NULL;
    temp_directory_make(root, sizeof root);
    open_store();
    kv_store_close(store);
    open_store();
    write_step("short", 1, 4);
    for (uint32_t step = 1; step <= 300; step++) {
        write_step("changing", step, step % 3 == 0 ? 4 : 3000);
        ck_assert_uint_eq(step_of("changing"), step);
    }
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    /* RocksDB would have to read an SST file. */
    ck_assert(kv_journal_get_cached(store->journal, 0, slice_of_text("short"), &value));
    ck_assert_ptr_nonnull(value);
    buf_unref(value);
    kv_store_close(store);
    temp_directory_remove(root);
}
END_TEST

SUITE_MAIN("kv_recent", a_row_is_found_as_it_was_put_last_or_not_at_all,
           nearly_all_rows_that_fit_are_kept, readers_see_whole_steps_and_never_go_back,
           long_records_replace_their_short_versions_and_no_others)
