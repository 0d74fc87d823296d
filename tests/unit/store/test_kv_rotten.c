/* Tables that rot: whatever byte of whatever level goes bad, rows are listed whole or refused with
 * an error, never fewer of them. Prints one line for each case. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/prng.h"
#include "base/store/journal_layer/kv_journal.h"
#include "base/store/kv_store_internal.h"
#include "base/store/rocksdb/kv_rocksdb_internal.h"
#include "base/system/file.h"
#include "base/text.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/store/values_store.h"

enum { PLAIN = 0, ROWS = 1500, RANDOM_CASES = 50, TABLE_BYTES_MAX = 1 << 20, FOOTER_BYTES = 53 };
enum { BUFFER_BYTES = 1 << 20 };
enum { LEVELS = 2 }; /* 0, and a deeper one of several tables */

static char pristine[160];

/* Small buffers: a store with a journal makes files of their size, and is opened for each case. */
static const struct kv_store_family kept[KV_CONFORMANCE_FAMILIES] = {
    {.name = "objects", .bloom_bits = 10, .write_buffer_bytes = BUFFER_BYTES},
    {.name = "chunks",
     .bloom_bits = 10,
     .write_buffer_bytes = BUFFER_BYTES,
     .external_min_bytes = 4096},
    {.name = "state", .write_buffer_bytes = BUFFER_BYTES},
};

/* The tables of the two kinds of family at the two levels. */
static char tables[2][LEVELS][64];
static const unsigned kinds[2] = {PLAIN, CHUNKS};
static const char *const kind_names[2] = {"plain", "large values"};

/* ---- the store ---- */

static void put_rows(struct kv_store *store, unsigned from, unsigned step)
{
    struct kv_batch *batch = kv_batch_new();
    struct buf *payload = buf_new(100);
    memset(payload->data, 'x', payload->length);
    char key[16];
    for (unsigned i = from; i < ROWS; i += step)
        for (unsigned kind = 0; kind < 2; kind++)
            kv_batch_put(batch, kinds[kind], key_of(i, key), slice_of_text("v"), payload);
    buf_unref(payload);
    must_write(store, batch, true);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
}

static void note_tables(const struct kv_store *store)
{
    const rocksdb_livefiles_t *files = rocksdb_livefiles(store->db->handle);
    unsigned deep[2] = {0};
    for (int i = 0; i < rocksdb_livefiles_count(files); i++) {
        const char *family = rocksdb_livefiles_column_family_name(files, i);
        unsigned kind = strcmp(family, kept[PLAIN].name) == 0 ? 0 : 1;
        bool is_deep = rocksdb_livefiles_level(files, i) > 0;
        if (strcmp(family, kept[kinds[kind]].name) != 0 || (is_deep && deep[kind]++ > 1))
            continue; /* the first two are left behind: one in the middle */
        text_format(tables[kind][is_deep ? 1 : 0], sizeof tables[0][0], "%s",
                    rocksdb_livefiles_name(files, i));
    }
    ck_assert_uint_gt(deep[0], 2);
    ck_assert_uint_gt(deep[1], 2);
    rocksdb_livefiles_destroy(files);
}

static void make_store(void)
{
    struct kv_store *store = NULL;
    ck_assert_int_eq(open_with(kept, &store, NULL, 0), ERR_OK);
    const char *const names[] = {"target_file_size_base", "level0_file_num_compaction_trigger"};
    const char *const values[] = {"30000", "10"};
    for (unsigned kind = 0; kind < 2; kind++) {
        char *message = NULL;
        rocksdb_set_options_cf(store->db->handle, store->db->families[kinds[kind]], 2, names,
                               values, &message);
        ck_assert_ptr_null(message);
    }
    put_rows(store, 0, 2);
    for (unsigned kind = 0; kind < 2; kind++)
        kv_journal_compact(store->journal, kinds[kind], slice_of(NULL, 0), slice_of(NULL, 0),
                           KV_ROCKSDB_COMPACT_ALL_LEVELS);
    put_rows(store, 1, 2);
    note_tables(store);
    kv_store_close(store);
}

/* ---- damage ---- */

enum spot {
    SPOT_DATA,
    SPOT_FILTER,
    SPOT_INDEX,
    SPOT_PROPERTIES,
    SPOT_METAINDEX,
    SPOT_FOOTER,
    SPOT_MAGIC,
    SPOT_MISSING,
    SPOT_COUNT, /* from here on: a random byte */
};

static const char *const spot_names[SPOT_COUNT] = {
    "data block",      "filter block", "index block", "properties",
    "index of blocks", "footer",       "magic",       "missing file",
};

static uint64_t varint(const uint8_t **at)
{
    uint64_t value = 0;
    for (unsigned shift = 0;; shift += 7) {
        uint8_t byte = *(*at)++;
        value |= (uint64_t)(byte & 127) << shift;
        if (byte < 128)
            return value;
    }
}

/* The file ends with: data blocks, filter, index, properties, index of these blocks, footer. */
static size_t offset_of(enum spot spot, struct slice table, struct prng *prng)
{
    const uint8_t *at = table.data + table.length - FOOTER_BYTES + 1;
    size_t metaindex = (size_t)varint(&at);
    (void)varint(&at);
    size_t index = (size_t)varint(&at);
    static const char property[] = "rocksdb.block.based.table";
    const uint8_t *properties = memmem(table.data, table.length, property, strlen(property));
    ck_assert_ptr_nonnull(properties);
    switch (spot) {
    case SPOT_DATA:
        return 1000;
    case SPOT_FILTER:
        return index - 40;
    case SPOT_INDEX:
        return index + 10;
    case SPOT_PROPERTIES:
        return (size_t)(properties - table.data) + 5;
    case SPOT_METAINDEX:
        return metaindex + 5;
    case SPOT_FOOTER:
        return table.length - FOOTER_BYTES + 2;
    case SPOT_MAGIC:
        return table.length - 3;
    case SPOT_MISSING:
    case SPOT_COUNT:
        break;
    }
    return (size_t)prng_below(prng, table.length);
}

static void damage(const char *name, enum spot spot, struct prng *prng)
{
    char path[300];
    text_format(path, sizeof path, "%s%s", directory, name);
    if (spot == SPOT_MISSING) {
        ck_assert_int_eq(unlink(path), 0);
        return;
    }
    struct buf *table = NULL;
    ck_assert_int_eq(file_read(path, TABLE_BYTES_MAX, &table), ERR_OK);
    size_t offset = offset_of(spot, buf_slice(table), prng);
    uint8_t byte = table->data[offset] ^ (uint8_t)(1u << prng_below(prng, 8));
    buf_unref(table);
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    ck_assert_int_eq(pwrite(fd, &byte, 1, (off_t)offset), 1);
    close(fd);
}

static void copy_pristine(void)
{
    temp_directory_remove(directory);
    pid_t child = fork();
    if (child == 0) {
        (void)execlp("cp", "cp", "-r", pristine, directory, (char *)NULL);
        _exit(127);
    }
    int status = -1;
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert_int_eq(status, 0);
}

/* ---- what is seen ---- */

static enum err list(struct kv_store *store, unsigned family, unsigned *ret_count)
{
    struct kv kv = kv_store_interface(store);
    struct kv_iterator *rows = kv_iterate(&kv, family, slice_of(NULL, 0), slice_of(NULL, 0));
    struct slice key;
    struct slice value;
    *ret_count = 0;
    while (kv.ops->iterator_next(rows, &key, &value))
        (*ret_count)++;
    enum err err = kv.ops->iterator_err(rows);
    kv.ops->iterator_free(rows);
    return err;
}

/* No row that is there reads as absent. */
static unsigned count_absent(struct kv_store *store, unsigned family)
{
    struct kv kv = kv_store_interface(store);
    unsigned absent = 0;
    for (unsigned i = 0; i < ROWS; i++) {
        char key[16];
        struct buf *value = NULL;
        if (kv_get(&kv, family, key_of(i, key), &value) == ERR_OK && value == NULL)
            absent++;
        buf_unref(value);
    }
    return absent;
}

static bool is_honest(const char *name, unsigned kind, unsigned level, enum spot spot,
                      struct prng *prng)
{
    copy_pristine();
    damage(tables[kind][level], spot, prng);
    struct kv_store *store = NULL;
    char text[300] = "";
    unsigned count = 0;
    unsigned absent = 0;
    bool is_right = true;
    enum err open_err = open_with(kept, &store, text, sizeof text);
    enum err err = open_err;
    if (err == ERR_OK) {
        err = list(store, kinds[kind], &count);
        absent = count_absent(store, kinds[kind]);
        /* The same when there may be range tombstones. */
        unsigned with_tombstones = 0;
        kv_rocksdb_set_has_range_tombstones(store->db, kinds[kind], true);
        is_right = list(store, kinds[kind], &with_tombstones) == err && with_tombstones == count;
        kv_store_close(store);
    }
    is_right = is_right && absent == 0 && (err != ERR_OK || count == ROWS);
    (void)printf("%-12s  level %s  %-15s  %s%s\n", kind_names[kind], level == 0 ? "0 " : "1+", name,
                 !is_right            ? "WRONG: rows are missing"
                 : err == ERR_OK      ? "listed whole"
                 : open_err == ERR_OK ? "the listing is refused: "
                                      : "the opening is refused: ",
                 err == ERR_OK ? "" : err_name(err));
    return is_right;
}

START_TEST(rows_are_listed_whole_or_refused)
{
    text_format(pristine, sizeof pristine, "%s-whole", directory);
    make_store();
    ck_assert_int_eq(rename(directory, pristine), 0);
    struct prng prng;
    prng_init(&prng, 1);
    unsigned wrong = 0;
    for (unsigned kind = 0; kind < 2; kind++)
        for (unsigned level = 0; level < LEVELS; level++)
            for (unsigned spot = 0; spot < SPOT_COUNT; spot++)
                wrong += is_honest(spot_names[spot], kind, level, (enum spot)spot, &prng) ? 0 : 1;
    for (unsigned i = 0; i < RANDOM_CASES; i++)
        wrong += is_honest("random bit", i % 2, i / 2 % LEVELS, SPOT_COUNT, &prng) ? 0 : 1;
    ck_assert_uint_eq(wrong, 0);
}
END_TEST

START_TEST(a_block_that_was_cached_is_verified_on_the_disk_again)
{
    struct kv_store *store = NULL;
    struct prng prng;
    unsigned count = 0;
    prng_init(&prng, 1);
    make_store();
    ck_assert_int_eq(open_with(kept, &store, NULL, 0), ERR_OK);
    ck_assert_uint_eq(count_absent(store, PLAIN), 0);
    damage(tables[0][1], SPOT_DATA, &prng);
    ck_assert_int_eq(list(store, PLAIN, &count), ERR_OK);
    kv_store_drop_cache(store);
    ck_assert_int_eq(list(store, PLAIN, &count), ERR_CORRUPT);
    kv_store_close(store);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("kv_rotten");
    TCase *tcase = tcase_create("rotten");
    tcase_set_timeout(tcase, 100);
    tcase_add_checked_fixture(tcase, new_directory, remove_directory);
    tcase_add_test(tcase, rows_are_listed_whole_or_refused);
    tcase_add_test(tcase, a_block_that_was_cached_is_verified_on_the_disk_again);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
