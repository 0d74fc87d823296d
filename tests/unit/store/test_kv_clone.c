/* base/store/rebuild/kv_clone.c with the real RocksDB, and what kv_rebuild.c makes of a clone. */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/store/journal_layer/kv_journal.h"
#include "base/store/kv_store_internal.h"
#include "base/store/rebuild/kv_clone.h"
#include "base/store/rebuild/kv_rebuild.h"
#include "base/store/rocksdb/kv_tables.h"
#include "base/text.h"
#include "tests/lib/temp_directory.h"

enum { KEYS = 600, VALUE_BYTES = 400, TABLES = 3, PATH_BYTES = 300, MANIFEST_BLOCK_BYTES = 32768 };
enum { OTHER, RECORDS }; /* so that RocksDB's number of the family matters */

static const struct kv_store_family families[] = {
    {.name = "other", .write_buffer_bytes = 1 << 19},
    {.name = "records", .write_buffer_bytes = 1 << 19},
};
static const struct slice none = {0};

static char root[128];
static char directory[160];
static char copy[160];
static char text[512];
static char versions[KEYS]; /* what each key should have; 0: no record */
static bool has_journal;
static bool has_no_links;

int __real_link(const char *from, const char *to);
int __wrap_link(const char *from, const char *to);
int __wrap_link(const char *from, const char *to)
{
    errno = EPERM;
    return has_no_links ? -1 : __real_link(from, to);
}

static struct kv_store_options options_of(const char *path)
{
    return (struct kv_store_options){.directory = path,
                                     .families = families,
                                     .family_count = 2,
                                     .create = true,
                                     .journal = has_journal,
                                     .never_compacts = true};
}

static struct kv_store *open_store(const char *path, bool read_only)
{
    struct kv_store *store = NULL;
    struct kv_store_options options = options_of(path);
    options.read_only = read_only;
    ck_assert_msg(kv_store_open(&options, &store, text, sizeof text) == ERR_OK, "%s", text);
    return store;
}

static struct slice key_of(unsigned number, char name[16])
{
    return slice_of_text(text_format(name, 16, "%06u", number));
}

/* Puts that version, or deletes, every step-th key. */
static void change(struct kv_store *store, unsigned from, unsigned step, char version)
{
    char name[16];
    char value[VALUE_BYTES];
    struct kv_batch *batch = kv_batch_new();
    memset(value, version, sizeof value);
    for (unsigned i = from; i < KEYS; i += step) {
        versions[i] = version;
        if (version == 0)
            kv_batch_delete(batch, RECORDS, key_of(i, name));
        else
            kv_batch_put(batch, RECORDS, key_of(i, name), slice_of(value, sizeof value), NULL);
    }
    ck_assert_int_eq(kv_store_write(store, batch, true, NULL, 0), ERR_OK);
    kv_batch_free(batch);
}

static void flush(struct kv_store *store)
{
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
}

/* Three tables over the same keys, each of which replaces and deletes records of those before, and
 * newer changes that no table has. */
static void make_store(bool with_journal)
{
    has_journal = with_journal;
    struct kv_store *store = open_store(directory, false);
    change(store, 0, 1, 'a');
    flush(store);
    kv_journal_compact(store->journal, RECORDS, none, none, KV_ROCKSDB_COMPACT_ALL_LEVELS);
    change(store, 0, 2, 'b');
    change(store, 1, 6, 0);
    flush(store);
    change(store, 0, 3, 'c');
    change(store, 2, 12, 0);
    flush(store);
    change(store, 0, 7, 'd');
    change(store, 3, 30, 0);
    kv_store_close(store);
}

static void setup(void)
{
    temp_directory_make(root, sizeof root);
    text_format(directory, sizeof directory, "%s/db", root);
    text_format(copy, sizeof copy, "%s/clone", root);
}

static void teardown(void)
{
    temp_directory_remove(root);
}

static void expect_versions(const char *path, const char wanted[KEYS])
{
    struct kv_store *store = open_store(path, false);
    struct kv kv = kv_store_interface(store);
    for (unsigned i = 0; i < KEYS; i++) {
        char name[16];
        struct buf *value = NULL;
        ck_assert_int_eq(kv_get(&kv, RECORDS, key_of(i, name), &value), ERR_OK);
        ck_assert_msg((value == NULL ? 0 : (char)value->data[0]) == wanted[i], "key %u", i);
        buf_unref(value);
    }
    kv_store_close(store);
}

struct found {
    size_t count;
    uint32_t family_id;
    int level;
    uint64_t number;
    uint64_t bytes;
    char path[PATH_BYTES];
};

/* The tables of RECORDS: those of level 0 come first. */
static struct found find_table(const char *path, size_t index)
{
    struct kv_store *store = open_store(path, true);
    struct kv_tables all;
    kv_tables_list(store->db, &all);
    struct kv_tables tables = kv_tables_of(&all, RECORDS);
    const struct kv_table *table = &tables.items[index];
    struct found found = {.count = tables.count,
                          .family_id = kv_rocksdb_family_id(store->db, RECORDS),
                          .level = table->level,
                          .number = strtoull(table->name + 1, NULL, 10),
                          .bytes = table->bytes};
    text_format(found.path, sizeof found.path, "%s%s", path, table->name);
    kv_tables_release(&all);
    kv_store_close(store);
    return found;
}

/* With and without a journal, with and without hard links. */
START_TEST(writing_to_a_clone_leaves_the_original_as_it_was)
{
    char original[KEYS];
    make_store(_i % 2 == 0);
    memcpy(original, versions, KEYS);
    has_no_links = _i >= 2;
    ck_assert_int_eq(kv_clone_make(directory, copy), ERR_OK);
    expect_versions(copy, original);
    struct kv_store *store = open_store(copy, false);
    for (int version = 'e'; version < 'h'; version++) { /* the journal reuses its files */
        change(store, 0, 1, (char)version);
        flush(store);
    }
    kv_journal_compact(store->journal, RECORDS, none, none, KV_ROCKSDB_COMPACT_ALL_LEVELS);
    kv_store_close(store);
    expect_versions(copy, versions);
    expect_versions(directory, original);
}
END_TEST

static int open_manifest(const char *path)
{
    char pattern[PATH_BYTES];
    glob_t found;
    text_format(pattern, sizeof pattern, "%s/MANIFEST-*", path);
    ck_assert_int_eq(glob(pattern, 0, NULL, &found), 0);
    ck_assert_uint_eq(found.gl_pathc, 1);
    int fd = open(found.gl_pathv[0], O_WRONLY | O_APPEND | O_CLOEXEC);
    globfree(&found);
    return fd;
}

static void drop(const struct found *table)
{
    ck_assert_int_eq(kv_clone_drop_table(copy, table->family_id, table->level, table->number),
                     ERR_OK);
}

START_TEST(a_table_is_dropped_behind_a_torn_record)
{
    make_store(true);
    ck_assert_int_eq(kv_clone_make(directory, copy), ERR_OK);
    int fd = open_manifest(copy);
    ck_assert_int_eq(write(fd, "crc!\x40\x00\x01half of a record, and longer than ours", 45), 45);
    close(fd);
    struct found table = find_table(copy, 1);
    drop(&table);
    ck_assert_uint_eq(find_table(copy, 0).count, TABLES - 1);
    expect_versions(directory, versions);
}
END_TEST

/* Of a manifest record that RocksDB ignores: a tag with kTagSafeIgnoreMask, a length, zeros. */
static void pad_manifest(size_t left_bytes)
{
    static uint8_t bytes[MANIFEST_BLOCK_BYTES];
    int fd = open_manifest(copy);
    size_t total = MANIFEST_BLOCK_BYTES - left_bytes - (size_t)lseek(fd, 0, SEEK_END);
    size_t length = total - 7;
    size_t zeros = length - 5;
    ck_assert(zeros >= 1 << 14 && zeros < MANIFEST_BLOCK_BYTES);
    const uint8_t head[] = {(uint8_t)length,
                            (uint8_t)(length >> 8),
                            1,
                            0xff,
                            0x7f,
                            (uint8_t)(zeros | 0x80),
                            (uint8_t)(zeros >> 7 | 0x80),
                            (uint8_t)(zeros >> 14)};
    memcpy(bytes + 4, head, sizeof head);
    uint32_t crc = UINT32_MAX;
    for (size_t bit = 6 * 8; bit < total * 8; bit++)
        crc = (crc >> 1) ^ (((crc ^ (uint32_t)(bytes[bit / 8] >> bit % 8)) & 1) * 0x82f63b78u);
    crc = (~crc >> 15 | ~crc << 17) + 0xa282ead8u;
    for (unsigned i = 0; i < 4; i++)
        bytes[i] = (uint8_t)(crc >> 8 * i);
    ck_assert(write(fd, bytes, total) == (ssize_t)total);
    close(fd);
}

/* No room for a header, for just a header, for a part of the record, and for all of it. */
START_TEST(tables_are_dropped_at_the_end_of_a_block_of_the_manifest)
{
    static const size_t left_bytes[] = {0, 6, 7, 9, 13};
    make_store(true);
    ck_assert_int_eq(kv_clone_make(directory, copy), ERR_OK);
    pad_manifest(left_bytes[_i]);
    for (size_t count = TABLES; count > 1; count--) {
        struct found table = find_table(copy, 0);
        ck_assert_uint_eq(table.count, count);
        drop(&table);
    }
    ck_assert_uint_eq(find_table(copy, 0).count, 1);
}
END_TEST

/* As a node does: a range that no walk can pass is erased, or read by key. Returns the number of
 * erased keys. */
static unsigned salvage(bool reads_by_key)
{
    struct kv_rebuild *rebuild = NULL;
    struct kv_store_options options = options_of(directory);
    struct kv_gap_key next = {.length = 0};
    struct slice end = slice_of_text("z");
    unsigned lost = 0;
    ck_assert_msg(kv_rebuild_begin(&options, &rebuild, text, sizeof text) == ERR_OK, "%s", text);
    struct kv source = kv_rebuild_source(rebuild);
    enum err err;
    while ((err = kv_rebuild_copy_from(rebuild, RECORDS, &next, end, NULL, 0)) == ERR_CORRUPT) {
        struct kv_gap_key gap = next;
        struct slice from = kv_gap_key_slice(&gap);
        ck_assert_int_eq(kv_gap_end(&source, RECORDS, from, end, &next), ERR_OK);
        struct slice to = kv_gap_key_slice(&next);
        if (reads_by_key) {
            ck_assert_int_eq(kv_rebuild_copy_gap(rebuild, RECORDS, from, to, NULL, 0), ERR_OK);
            continue;
        }
        ck_assert_int_eq(kv_rebuild_erase(rebuild, RECORDS, from, to, NULL, 0), ERR_OK);
        for (unsigned i = 0; i < KEYS; i++) {
            char name[16];
            if (slice_compare(key_of(i, name), from) < 0 || slice_compare(key_of(i, name), to) >= 0)
                continue;
            versions[i] = 0;
            lost++;
        }
    }
    ck_assert_int_eq(err, ERR_OK);
    ck_assert_int_eq(kv_rebuild_copy(rebuild, OTHER, none, none, NULL, 0), ERR_OK);
    ck_assert_int_eq(kv_rebuild_finish(rebuild, NULL, 0), ERR_OK);
    ck_assert_int_eq(kv_rebuild_swap(directory, NULL, 0), ERR_OK);
    return lost;
}

/* Each set of tables; some stores have no journal. The corrupt blocks cover the same keys. */
START_TEST(what_a_corrupt_table_has_replaced_or_deleted_does_not_come_back)
{
    struct found tables[TABLES];
    unsigned corrupt = (unsigned)_i;
    make_store(_i % 3 != 0);
    for (unsigned i = 0; i < TABLES; i++) {
        tables[i] = find_table(directory, i);
        ck_assert_uint_eq(tables[i].count, TABLES);
        int fd = open(tables[i].path, O_WRONLY | O_CLOEXEC);
        if ((corrupt >> i & 1) != 0)
            ck_assert_int_eq(pwrite(fd, "XXXX", 4, (off_t)tables[i].bytes / 2), 4);
        close(fd);
    }
    unsigned lost = salvage(false);
    ck_assert(lost > 0 && lost < KEYS / 3);
    for (unsigned i = 0; i < TABLES; i++) /* the others are not written again */
        ck_assert((access(tables[i].path, F_OK) != 0) == ((corrupt >> i & 1) != 0));
    expect_versions(directory, versions);
}
END_TEST

/* Each set of tables, with corrupt blocks that cover different keys. So the range of one corrupt
 * block has intact records of another corrupt table. */
START_TEST(every_record_that_can_be_read_by_key_is_kept)
{
    make_store(_i % 3 != 0);
    for (unsigned i = 0; i < TABLES; i++) {
        struct found table = find_table(directory, i);
        int fd = open(table.path, O_WRONLY | O_CLOEXEC);
        if (((unsigned)_i >> i & 1) != 0)
            ck_assert_int_eq(pwrite(fd, "XXXX", 4, (off_t)table.bytes * (i + 1) / 4), 4);
        close(fd);
    }
    struct kv_store *store = open_store(directory, true);
    struct kv kv = kv_store_interface(store);
    unsigned unreadable = 0;
    for (unsigned i = 0; i < KEYS; i++) {
        char name[16];
        struct buf *value = NULL;
        if (kv_get(&kv, RECORDS, key_of(i, name), &value) == ERR_CORRUPT) {
            versions[i] = 0;
            unreadable++;
        }
        buf_unref(value);
    }
    kv_store_close(store);
    ck_assert(unreadable > 0 && unreadable < KEYS / 2);
    (void)salvage(true);
    expect_versions(directory, versions);
    ck_assert_int_ne(access(text_format(text, sizeof text, "%s.view", directory), F_OK), 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("kv_clone");
    TCase *tcase = tcase_create("kv_clone");
    tcase_set_timeout(tcase, 180);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, writing_to_a_clone_leaves_the_original_as_it_was, 0, 4);
    tcase_add_test(tcase, a_table_is_dropped_behind_a_torn_record);
    tcase_add_loop_test(tcase, tables_are_dropped_at_the_end_of_a_block_of_the_manifest, 0, 5);
    tcase_add_loop_test(tcase, what_a_corrupt_table_has_replaced_or_deleted_does_not_come_back, 1,
                        1 << TABLES);
    tcase_add_loop_test(tcase, every_record_that_can_be_read_by_key_is_kept, 1, 1 << TABLES);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
