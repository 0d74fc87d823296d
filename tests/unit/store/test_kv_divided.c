/* Divided families: records keep the heads of their values, and the value log has the rests. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/hash.h"
#include "base/prng.h"
#include "base/text.h"
#include "tests/unit/store/values_store.h"

enum { OBJECTS = 0, PENDING = 2, META = 3, KEYS = 200, KEY_BYTES = 6, HEAD_BYTES = 8 };
enum { TINY = 100, SHORT = 1000, SMALL = 4096, LARGE = 48 << 10, BUFFER_BYTES = 512 << 10 };

static struct kv_store *store;
static struct prng prng;
static struct buf *model[META][KEYS]; /* whole values, by family and key */

/* ---- a disk on which a failed sync loses what was written since the last one ---- */

static struct {
    unsigned syncs;
    unsigned failing_sync; /* 0: none */
    int error;
    bool is_dirty;
    off_t dirty_from;
} disk;

static ssize_t disk_write(int fd, const struct iovec *pieces, int count, off_t offset)
{
    if (!disk.is_dirty)
        disk.dirty_from = offset;
    disk.is_dirty = true;
    return pwritev(fd, pieces, count, offset);
}

static int disk_sync(int fd)
{
    bool was_dirty = disk.is_dirty;
    disk.is_dirty = false;
    if (!was_dirty || ++disk.syncs != disk.failing_sync)
        return 0;
    ck_assert_int_eq(ftruncate(fd, disk.dirty_from), 0);
    errno = disk.error;
    return -1;
}

static int disk_open(const char *path, int flags, mode_t mode)
{
    return open(path, flags, mode);
}

/* ---- the store and its model ---- */

static size_t head_bytes(struct slice key, struct slice start, size_t length)
{
    (void)key;
    (void)start;
    return length > HEAD_BYTES + TINY ? HEAD_BYTES : length;
}

static void reopen(bool upgrade)
{
    static const struct value_log_system calls = {
        .open = disk_open, .pwritev = disk_write, .fdatasync = disk_sync};
    static const struct kv_store_family list[] = {
        {.name = "objects",
         .write_buffer_bytes = BUFFER_BYTES,
         .read_soon = true,
         .reclaimed = true,
         .head_bytes = head_bytes},
        {.name = "chunks", .write_buffer_bytes = BUFFER_BYTES, .external_min_bytes = SMALL},
        {.name = "pending",
         .write_buffer_bytes = BUFFER_BYTES,
         .single_deletes = true,
         .short_lived = true,
         .has_heirs = true},
        {.name = "meta",
         .write_buffer_bytes = BUFFER_BYTES,
         .often_replaced = true,
         .holds_counts = true},
    };
    const struct kv_store_options options = {.directory = directory,
                                             .families = list,
                                             .family_count = META + 1,
                                             .create = true,
                                             .journal = true,
                                             .upgrade = upgrade,
                                             .wal_bytes_max = BUFFER_BYTES,
                                             .segment_bytes = SEGMENT_BYTES,
                                             .system = &calls};
    char text[300] = "";
    kv_store_close(store);
    ck_assert_msg(kv_store_open(&options, &store, text, sizeof text) == ERR_OK, "%s", text);
}

static void set_model(unsigned family, unsigned number, struct buf *value)
{
    buf_unref(model[family][number]);
    model[family][number] = value;
}

static void set_up(void)
{
    new_directory();
    prng_init(&prng, 1);
    memset(&disk, 0, sizeof disk);
}

static void tear_down(void)
{
    kv_store_close(store);
    store = NULL;
    for (unsigned i = 0; i < META * KEYS; i++)
        set_model(i / KEYS, i % KEYS, NULL);
    remove_directory();
}

static struct buf *new_value(size_t bytes)
{
    struct buf *value = buf_new(HEAD_BYTES + bytes);
    uint64_t word = prng_next(&prng);
    memset(value->data, (int)(word % 100), value->length);
    memcpy(value->data + HEAD_BYTES - 2, &word, sizeof word);
    return value;
}

/* Takes the value. Its payload begins at `cut`. */
static void add_put(struct kv_batch *batch, unsigned family, unsigned number, struct buf *value,
                    size_t cut)
{
    char key[16];
    struct buf *payload = buf_view(value, cut, value->length - cut);
    kv_batch_put(batch, family, key_of(number, key), slice_of(value->data, cut), payload);
    if (family == PENDING)
        kv_batch_name_heir(batch, OBJECTS, key_of(number, key));
    buf_unref(payload);
    set_model(family, number, value);
}

static void add_apply(struct kv_batch *batch, unsigned number, unsigned object)
{
    char key[16];
    kv_batch_single_delete(batch, PENDING, key_of(number, key));
    add_put(batch, OBJECTS, object, buf_ref(model[PENDING][number]), HEAD_BYTES);
    set_model(PENDING, number, NULL);
}

static void add_range(struct kv_batch *batch, unsigned family, unsigned from, unsigned to)
{
    char first[16];
    char end[16];
    kv_batch_delete_range(batch, family, key_of(from, first), key_of(to, end));
    for (unsigned i = from; i < to && i < KEYS; i++)
        set_model(family, i, NULL);
}

/* Every key, in two writes each, as a chain does it. */
static void fill(size_t bytes)
{
    for (unsigned i = 0; i < KEYS; i++) {
        struct kv_batch *batch = kv_batch_new();
        add_put(batch, PENDING, i, new_value(bytes), HEAD_BYTES);
        must_write(store, batch, false);
        batch = kv_batch_new();
        add_apply(batch, i, i);
        must_write(store, batch, i + 1 == KEYS);
    }
}

/* Returns the bytes in the log that the family points to. */
static uint64_t check_family(unsigned family)
{
    struct kv kv = kv_store_interface(store);
    struct slice none = slice_of(NULL, 0);
    struct kv_scan heads = kv_scan_heads(&kv, family, none, none);
    struct kv_scan values = kv_scan_begin(&kv, family, none, none);
    uint64_t bytes = 0;
    for (unsigned i = 0; i < KEYS; i++) {
        char key[16];
        struct buf *found;
        struct slice value = buf_slice(model[family][i]);
        if (value.length == 0)
            continue;
        ck_assert(kv_get(&kv, family, key_of(i, key), &found) == ERR_OK &&
                  slice_equal(buf_slice(found), value));
        buf_unref(found);
        ck_assert(kv_scan_next(&values) && slice_equal(values.value, value));
        ck_assert(kv_scan_next(&heads) && slice_starts_with(value, heads.value) &&
                  kv_scan_length(&heads) == value.length &&
                  kv_scan_checksum(&heads) == checksum_bytes(value));
        if (heads.value.length < value.length)
            bytes += value_log_record_bytes(KEY_BYTES, (uint32_t)value.length - HEAD_BYTES);
    }
    ck_assert(!kv_scan_next(&heads));
    ck_assert(kv_scan_end(&heads) == ERR_OK && kv_scan_end(&values) == ERR_OK);
    return bytes;
}

static void check_all(void)
{
    ck_assert_uint_eq(check_family(OBJECTS) + check_family(PENDING),
                      kv_store_values(store).live_bytes);
}

static void flush(void)
{
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
}

static void check_all_are_in_the_log(uint32_t bytes)
{
    check_all();
    ck_assert_uint_eq(kv_store_values(store).live_bytes,
                      KEYS * value_log_record_bytes(KEY_BYTES, bytes));
    ck_assert_uint_lt(kv_store_property(store, OBJECTS, "rocksdb.live-sst-files-size"),
                      (uint64_t)KEYS * TINY);
}

/* ---- tests ---- */

START_TEST(a_small_put_does_not_sync_the_log_and_its_value_reaches_no_sst_file)
{
    reopen(true);
    collect_all(store); /* until its first idle steps, a new store flushes by itself */
    fill(SMALL);
    ck_assert_uint_eq(disk.syncs, 0);
    flush();
    check_all_are_in_the_log(SMALL);
}
END_TEST

START_TEST(a_large_value_is_written_once)
{
    reopen(true);
    fill(LARGE);
    flush();
    check_all_are_in_the_log(LARGE);
    ck_assert_uint_lt(kv_store_values(store).bytes + kv_store_journal(store).written_bytes,
                      (uint64_t)KEYS * LARGE * 11 / 10);
}
END_TEST

START_TEST(short_values_are_moved_only_in_a_family_that_has_grown)
{
    reopen(true);
    fill(SHORT);
    flush();
    ck_assert_uint_eq(check_family(OBJECTS), 0);
    struct kv_batch *batch = kv_batch_new();
    struct buf *filler = new_value(TINY);
    char key[1000] = "";
    for (unsigned i = 0; i < 5000; i++) {
        (void)key_of(KEYS + i, key);
        kv_batch_put(batch, OBJECTS, slice_of(key, sizeof key), buf_slice(filler), NULL);
    }
    buf_unref(filler);
    must_write(store, batch, true);
    flush();
    flush(); /* each checkpoint measures what the one before has written */
    fill(SHORT);
    flush();
    ck_assert_uint_eq(kv_store_values(store).live_bytes,
                      KEYS * value_log_record_bytes(KEY_BYTES, SHORT));
}
END_TEST

START_TEST(nothing_is_divided_before_the_upgrade)
{
    reopen(false);
    fill(LARGE);
    flush();
    collect_all(store);
    ck_assert_uint_eq(kv_store_values(store).bytes, 0);
}
END_TEST

/* The disk is full, or fails and loses what was not synced, at one of the first syncs. */
START_TEST(an_interrupted_conversion_loses_nothing_and_goes_on)
{
    reopen(false);
    fill(SMALL);
    reopen(true);
    disk.failing_sync = 1 + (unsigned)_i / 2 * 2;
    disk.error = _i % 2 == 0 ? ENOSPC : EIO;
    enum err err = ERR_OK;
    for (bool has_more = true; has_more && disk.syncs < disk.failing_sync;)
        err = kv_store_collect(store, 100000, &has_more, NULL, 0);
    ck_assert_uint_eq(disk.syncs, disk.failing_sync);
    ck_assert_int_eq(err, disk.error == EIO ? ERR_DISK_LOST : ERR_OK);
    if (err != ERR_OK)
        reopen(true);
    check_all();
    collect_all(store);
    kv_store_compact(store, OBJECTS, slice_of(NULL, 0), slice_of(NULL, 0));
    check_all_are_in_the_log(SMALL);
}
END_TEST

START_TEST(a_conversion_resumes_where_it_was_and_waits_for_space)
{
    reopen(false);
    fill(SMALL);
    for (uint64_t converted = 1; converted <= 3; converted++) {
        bool has_more;
        reopen(true);
        ck_assert_int_eq(kv_store_collect(store, 1, &has_more, NULL, 0), ERR_OK);
        kv_store_set_reclaim_share(store, 2 * KV_STORE_RECLAIM_SHARE);
        collect_all(store);
        ck_assert_uint_eq(check_family(OBJECTS),
                          converted * value_log_record_bytes(KEY_BYTES, SMALL));
        flush();
    }
}
END_TEST

START_TEST(values_that_find_the_disk_full_stay_in_their_records)
{
    reopen(true);
    fill(SMALL);
    disk.failing_sync = 2;
    disk.error = ENOSPC;
    flush();
    ck_assert_uint_eq(check_family(OBJECTS), 0);
    check_all();
}
END_TEST

START_TEST(a_lost_segment_leaves_its_records_readable_and_replaceable)
{
    char path[200];
    char key[16];
    struct buf *value;
    struct kv_rest rest;
    reopen(true);
    fill(SMALL);
    flush();
    ck_assert_int_eq(unlink(text_format(path, sizeof path, "%s/values/%010u.seg", directory, 1U)),
                     0);
    reopen(true);
    struct kv kv = kv_store_interface(store);
    ck_assert_int_eq(kv_get(&kv, OBJECTS, key_of(0, key), &value), ERR_CORRUPT);
    ck_assert_int_eq(kv_get_head(&kv, OBJECTS, key_of(0, key), &value, &rest), ERR_OK);
    ck_assert_uint_eq(rest.bytes, SMALL);
    buf_unref(value);
    ck_assert_uint_gt(kv_store_values(store).live_bytes, 0);
    fill(SMALL);
    flush();
    check_all();
}
END_TEST

static void add_random(struct kv_batch *batch)
{
    static const size_t sizes[] = {TINY, SMALL, LARGE, LARGE};
    char key[16];
    unsigned number = (unsigned)(prng_next(&prng) % 30);
    size_t bytes = sizes[prng_next(&prng) % 4];
    if (prng_once_in(&prng, 20)) {
        add_range(batch, prng_once_in(&prng, 2) ? OBJECTS : PENDING, number, number + 4);
    } else if (prng_once_in(&prng, 10)) {
        kv_batch_delete(batch, OBJECTS, key_of(number, key));
        set_model(OBJECTS, number, NULL);
    } else if (prng_once_in(&prng, 5)) {
        add_put(batch, OBJECTS, number, new_value(bytes), prng_next(&prng) % 3 * HEAD_BYTES);
    } else if (model[PENDING][number] == NULL) {
        add_put(batch, PENDING, number, new_value(bytes), HEAD_BYTES);
    } else {
        add_apply(batch, number, prng_once_in(&prng, 8) ? number + 1 : number);
    }
}

START_TEST(random_writes_collections_and_restarts_match_the_model)
{
    uint64_t collected = 0;
    prng_init(&prng, (uint64_t)_i);
    reopen(false);
    for (unsigned round = 1; round <= 200; round++) {
        struct kv_batch *batch = kv_batch_new();
        for (uint64_t i = prng_next(&prng) % 12; i > 0; i--)
            add_random(batch);
        must_write(store, batch, round % 40 == 0);
        if (round == 20)
            ck_assert_int_eq(kv_store_upgrade(store, NULL, 0), ERR_OK);
        if (prng_once_in(&prng, 20))
            collect_all(store);
        collected += kv_store_values(store).collected_bytes;
        if (round % 40 == 0)
            reopen(true);
        else if (round % 25 == 0)
            flush();
        check_all();
    }
    ck_assert_uint_gt(collected, 0);
    struct kv_batch *batch = kv_batch_new();
    add_range(batch, OBJECTS, 0, KEYS);
    add_range(batch, PENDING, 0, KEYS);
    must_write(store, batch, true);
    collect_all(store);
    ck_assert_uint_eq(kv_store_values(store).bytes, 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("kv_divided");
    TCase *tcase = tcase_create("divided");
    tcase_set_timeout(tcase, 120);
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, a_small_put_does_not_sync_the_log_and_its_value_reaches_no_sst_file);
    tcase_add_test(tcase, a_large_value_is_written_once);
    tcase_add_test(tcase, short_values_are_moved_only_in_a_family_that_has_grown);
    tcase_add_test(tcase, nothing_is_divided_before_the_upgrade);
    tcase_add_loop_test(tcase, an_interrupted_conversion_loses_nothing_and_goes_on, 0, 6);
    tcase_add_test(tcase, a_conversion_resumes_where_it_was_and_waits_for_space);
    tcase_add_test(tcase, values_that_find_the_disk_full_stay_in_their_records);
    tcase_add_test(tcase, a_lost_segment_leaves_its_records_readable_and_replaceable);
    tcase_add_loop_test(tcase, random_writes_collections_and_restarts_match_the_model, 0, 2);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
