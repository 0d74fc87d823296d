/* A rebuild with the real RocksDB: which records it keeps, and that the old store stays as it is.
 */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/store/journal_layer/kv_journal.h"
#include "base/store/kv_store_internal.h"
#include "base/store/rebuild/kv_rebuild.h"
#include "base/store/rocksdb/kv_tables.h"
#include "base/text.h"
#include "tests/lib/temp_directory.h"

enum { KEYS = 600, VALUE_BYTES = 400, TABLES = 3, PATH_BYTES = 300 };
enum { OTHER, RECORDS }; /* so that RocksDB's number of the family matters */

static const struct kv_store_family families[] = {
    {.name = "other", .write_buffer_bytes = 1 << 19},
    {.name = "records", .write_buffer_bytes = 1 << 19},
};
static const struct slice none = {0};

static char root[128];
static char directory[160];
static char text[512];
static char versions[KEYS]; /* what each key should have; 0: no record */
static bool has_journal;
static bool has_no_links;

/* NOLINTBEGIN(clang-diagnostic-reserved-identifier,bugprone-reserved-identifier) */
int __real_link(const char *from, const char *to);
int __wrap_link(const char *from, const char *to);
int __wrap_link(const char *from, const char *to)
{
    errno = EPERM;
    return has_no_links ? -1 : __real_link(from, to);
}
/* NOLINTEND(clang-diagnostic-reserved-identifier,bugprone-reserved-identifier) */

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
    struct found found = {.count = tables.count, .bytes = table->bytes};
    text_format(found.path, sizeof found.path, "%s%s", path, table->name);
    kv_tables_release(&all);
    kv_store_close(store);
    return found;
}

static struct kv_rebuild *begin(void)
{
    struct kv_rebuild *rebuild = NULL;
    struct kv_store_options options = options_of(directory);
    ck_assert_msg(kv_rebuild_begin(&options, &rebuild, text, sizeof text) == ERR_OK, "%s", text);
    return rebuild;
}

/* With and without a journal, with and without hard links. */
START_TEST(writing_to_the_new_store_leaves_the_old_one_as_it_was)
{
    char original[KEYS];
    char path[PATH_BYTES];
    make_store(_i % 2 == 0);
    memcpy(original, versions, KEYS);
    has_no_links = _i >= 2;
    ck_assert_int_eq(kv_rebuild_finish(begin(), NULL, 0), ERR_OK);
    expect_versions(text_format(path, sizeof path, "%s.new", directory), original);
    struct kv_store *store = open_store(path, false);
    for (int version = 'e'; version < 'h'; version++) { /* the journal reuses its files */
        change(store, 0, 1, (char)version);
        flush(store);
    }
    kv_journal_compact(store->journal, RECORDS, none, none, KV_ROCKSDB_COMPACT_ALL_LEVELS);
    kv_store_close(store);
    expect_versions(path, versions);
    expect_versions(directory, original);
}
END_TEST

/* As a node does. */
static void rebuild_without_outdated(void)
{
    struct kv_rebuild *rebuild = begin();
    ck_assert_int_eq(kv_rebuild_erase_outdated(rebuild, RECORDS, none, none, NULL, 0), ERR_OK);
    ck_assert_int_eq(kv_rebuild_finish(rebuild, NULL, 0), ERR_OK);
    ck_assert_int_eq(kv_rebuild_swap(directory, NULL, 0), ERR_OK);
}

/* Each set of tables; some stores have no journal. At first the corrupt blocks cover the same keys.
 * Then they cover different ones, so the range of one has intact records of another table. */
START_TEST(exactly_the_records_that_can_be_read_by_key_are_kept)
{
    struct found tables[TABLES];
    unsigned corrupt = (unsigned)_i % ((1 << TABLES) - 1) + 1;
    make_store(_i % 3 != 0);
    for (unsigned i = 0; i < TABLES; i++)
        tables[i] = find_table(directory, i);
    for (unsigned i = 0; i < TABLES; i++) {
        unsigned quarters = _i < (1 << TABLES) - 1 ? 2 : i + 1;
        int fd = open(tables[i].path, O_WRONLY | O_CLOEXEC);
        if ((corrupt >> i & 1) != 0)
            ck_assert_int_eq(pwrite(fd, "XXXX", 4, (off_t)tables[i].bytes * quarters / 4), 4);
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
    rebuild_without_outdated();
    for (unsigned i = 0; i < TABLES; i++) { /* the others are not written again */
        bool is_corrupt = (corrupt >> i & 1) != 0;
        ck_assert_uint_eq(tables[i].count, TABLES);
        text_format(text, sizeof text, "%s.damaged%s", directory, strrchr(tables[i].path, '/'));
        ck_assert((access(tables[i].path, F_OK) != 0) == is_corrupt);
        ck_assert((access(text, F_OK) == 0) == is_corrupt);
    }
    expect_versions(directory, versions);
    ck_assert_int_ne(access(text_format(text, sizeof text, "%s/view", directory), F_OK), 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("kv_outdated");
    TCase *tcase = tcase_create("kv_outdated");
    tcase_set_timeout(tcase, 180);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, writing_to_the_new_store_leaves_the_old_one_as_it_was, 0, 4);
    tcase_add_loop_test(tcase, exactly_the_records_that_can_be_read_by_key_are_kept, 0,
                        2 * ((1 << TABLES) - 1));
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
