/* The tolerant reader with the real RocksDB: each file of a store is damaged in each way, and every
 * record is right, or the account says that it may not be. */
#include <dirent.h>
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/hash.h"
#include "base/store/journal_layer/kv_journal.h"
#include "base/store/kv_store_internal.h"
#include "base/store/rebuild/kv_rebuild.h"
#include "base/store/recover/kv_recover.h"
#include "base/store/recover/kv_sst.h"
#include "base/store/rocksdb/kv_files.h"
#include "base/system/file.h"
#include "base/text.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/store/unreadable/bad_sectors.h"

enum { KEYS = 300, VALUE_BYTES = 400, KEYS_PER_BLOCK = 42, PATH_BYTES = 300 };
enum { RECORDS, LARGE, SHORT, FAMILIES };
enum damage { FLIPPED, ZEROED, UNREADABLE, TRUNCATED, MISSING };

static const struct kv_store_family families[FAMILIES] = {
    {.name = "records", .write_buffer_bytes = 1 << 19, .bloom_bits = 10},
    {.name = "large", .write_buffer_bytes = 1 << 19, .external_min_bytes = VALUE_BYTES},
    {.name = "short", .write_buffer_bytes = 1 << 19, .short_lived = true},
};
static const struct slice none = {0};

static char root[128];
static char directory[160];
static char scratch[160];
static char text[512];
static struct kv_store_options options;
static char versions[FAMILIES][KEYS]; /* what each key should have; 0: no record */

static struct slice key_of(unsigned number, char name[16])
{
    return slice_of_text(text_format(name, 16, "%06u", number));
}

/* Puts that version, or deletes, every step-th key of [from, to). */
static void change(struct kv_store *store, unsigned family, unsigned from, unsigned to,
                   unsigned step, char version)
{
    char name[16];
    struct buf *value = buf_new(VALUE_BYTES);
    struct kv_batch *batch = kv_batch_new();
    memset(value->data, version, value->length);
    for (unsigned i = from; i < to; i += step) {
        versions[family][i] = version;
        if (version == 0)
            kv_batch_delete(batch, family, key_of(i, name));
        else
            kv_batch_put(batch, family, key_of(i, name), none, value);
    }
    ck_assert_int_eq(kv_store_write(store, batch, true, NULL, 0), ERR_OK);
    kv_batch_free(batch);
    buf_unref(value);
}

static void flush(struct kv_store *store)
{
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
}

static struct kv_store *open_new(bool has_journal)
{
    struct kv_store *store = NULL;
    memset(versions, 0, sizeof versions);
    temp_directory_make(root, sizeof root);
    text_format(directory, sizeof directory, "%s/db", root);
    text_format(scratch, sizeof scratch, "%s/scratch", root);
    options = (struct kv_store_options){.directory = directory,
                                        .families = families,
                                        .family_count = FAMILIES,
                                        .create = true,
                                        .journal = has_journal,
                                        .has_witness = !has_journal,
                                        .never_compacts = true};
    ck_assert_msg(kv_store_open(&options, &store, text, sizeof text) == ERR_OK, "%s", text);
    return store;
}

/* Three tables over the same keys, each of which replaces and deletes records of those before, and
 * newer changes that only the WAL has. */
static void make_store(bool has_journal)
{
    struct kv_store *store = open_new(has_journal);
    change(store, RECORDS, 0, KEYS, 1, 'a');
    change(store, LARGE, 0, 20, 1, 'a');
    flush(store);
    kv_journal_compact(store->journal, RECORDS, none, none, KV_ROCKSDB_COMPACT_ALL_LEVELS);
    change(store, RECORDS, 0, KEYS, 2, 'b');
    change(store, RECORDS, 1, KEYS, 6, 0);
    change(store, SHORT, 0, 10, 1, 'b');
    flush(store);
    change(store, RECORDS, 0, KEYS, 30, 'c');
    change(store, RECORDS, 2, KEYS, 12, 0);
    flush(store);
    for (unsigned i = 0; i < 30; i++)
        change(store, RECORDS, 7 * i, 7 * i + 1, 1, 'd');
    change(store, SHORT, 0, 10, 2, 0);
    bool has_more;
    ck_assert_int_eq(kv_store_collect(store, 0, &has_more, NULL, 0), ERR_OK); /* marks the end */
    kv_store_close(store);
}

static void find_files(const char *name, glob_t *ret_found)
{
    char pattern[PATH_BYTES];
    text_format(pattern, sizeof pattern, "%s/%s", directory, name);
    ck_assert_int_eq(glob(pattern, GLOB_BRACE, NULL, ret_found), 0);
}

/* Changes with any write to a file of the store, and with any new name or link. */
static uint64_t fingerprint(void)
{
    glob_t found;
    uint64_t hash = 0;
    find_files("{*,*/*}", &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        struct stat status;
        ck_assert_int_eq(stat(found.gl_pathv[i], &status), 0);
        hash = hash_bytes(slice_of(&status.st_ctim, sizeof status.st_ctim), hash);
    }
    globfree(&found);
    return hash;
}

struct outcome {
    unsigned wrong; /* records */
    bool has_lost_writes;
    bool is_guess;
    bool is_noticed;
};

static unsigned check_family(struct kv_recover *recover, unsigned family, const char *what)
{
    struct kv kv = kv_recover_interface(recover);
    struct kv_scan rows = kv_scan_begin(&kv, family, none, none);
    unsigned wrong = 0;
    for (unsigned i = 0; i < KEYS; i++) {
        char name[16];
        struct slice key = key_of(i, name);
        struct buf *value;
        bool is_right = kv_get(&kv, family, key, &value) == ERR_OK;
        if (value != NULL)
            is_right = kv_scan_next(&rows) && slice_equal(rows.key, key) &&
                       slice_equal(rows.value, buf_slice(value)) && value->length == VALUE_BYTES &&
                       memcmp(value->data, value->data + 1, VALUE_BYTES - 1) == 0 &&
                       value->data[0] >= 'a' && value->data[0] <= 'z';
        if ((value == NULL ? 0 : (char)value->data[0]) != versions[family][i]) {
            wrong++;
            is_right = is_right && (kv_recover_losses(recover)->has_lost_writes ||
                                    !kv_recover_is_current(recover, family, key));
        }
        if (!is_right)
            ck_abort_msg("%s: key %u of family %u", what, i, family);
        buf_unref(value);
    }
    ck_assert(!kv_scan_next(&rows) && kv_scan_end(&rows) == ERR_OK);
    return wrong;
}

static struct outcome read_all(const char *what)
{
    struct kv_recover *recover = NULL;
    uint64_t before = fingerprint();
    ck_assert_msg(kv_recover_open(&options, NULL, scratch, &recover, text, sizeof text) == ERR_OK,
                  "%s: %s", what, text);
    const struct kv_losses *losses = kv_recover_losses(recover);
    struct outcome outcome = {.has_lost_writes = losses->has_lost_writes,
                              .is_guess = losses->is_guess,
                              .is_noticed = losses->text[0] != '\0'};
    outcome.wrong = check_family(recover, RECORDS, what) + check_family(recover, SHORT, what);
    ck_assert_msg(check_family(recover, LARGE, what) == 0, "%s: the value log has them", what);
    kv_recover_close(recover);
    ck_assert(fingerprint() == before && access(scratch, F_OK) != 0);
    return outcome;
}

static struct buf *contents_of(const char *path)
{
    struct buf *bytes = NULL;
    ck_assert_int_eq(file_read(path, 1 << 24, &bytes), ERR_OK);
    return bytes;
}

static void overwrite(const char *path, struct slice bytes)
{
    FILE *file = fopen(path, "we");
    ck_assert(file != NULL && fwrite(bytes.data, 1, bytes.length, file) == bytes.length);
    ck_assert_int_eq(fclose(file), 0);
}

/* The file is as it was afterwards. */
static struct outcome read_damaged(const char *path, enum damage damage, size_t at)
{
    char what[PATH_BYTES];
    struct buf *intact = contents_of(path);
    struct buf *bytes = buf_copy(buf_slice(intact));
    size_t block = at - at % BAD_BLOCK_BYTES;
    if (damage == FLIPPED)
        bytes->data[at] ^= 4;
    for (size_t i = block; damage == ZEROED && i < block + BAD_BLOCK_BYTES && i < bytes->length;
         i++)
        bytes->data[i] = 0;
    overwrite(path, slice_of(bytes->data, damage == TRUNCATED ? at : bytes->length));
    if (damage == UNREADABLE)
        bad_sector_add(path, at, EIO);
    if (damage == MISSING)
        ck_assert_int_eq(unlink(path), 0);
    struct outcome outcome =
        read_all(text_format(what, sizeof what, "%s, damage %d at %zu", path, damage, at));
    bad_sectors_clear();
    overwrite(path, buf_slice(intact));
    buf_unref(intact);
    buf_unref(bytes);
    return outcome;
}

static size_t size_of(const char *path)
{
    struct stat status;
    ck_assert_int_eq(stat(path, &status), 0);
    return (size_t)status.st_size;
}

/* At the beginning, in the middle and at the end of each file. */
static void sweep(const char *pattern, void (*check)(struct outcome outcome, enum damage damage))
{
    glob_t found;
    find_files(pattern, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *path = found.gl_pathv[i];
        size_t size = size_of(path);
        for (unsigned damage = FLIPPED; damage < MISSING; damage++) {
            bool is_one_place =
                size <= BAD_BLOCK_BYTES && (damage == ZEROED || damage == UNREADABLE);
            for (size_t half = 0; half <= (is_one_place ? 0 : 2); half++)
                check(read_damaged(path, damage, (size - 1) * half / 2), damage);
        }
        check(read_damaged(path, MISSING, 0), MISSING);
    }
    globfree(&found);
}

static void loses_nothing(struct outcome outcome, enum damage damage)
{
    (void)damage;
    ck_assert(outcome.wrong == 0 && !outcome.has_lost_writes && outcome.is_noticed);
}

START_TEST(a_damaged_manifest_loses_nothing)
{
    for (unsigned has_journal = 0; has_journal < 2; has_journal++) {
        make_store(has_journal);
        struct outcome intact = read_all("intact");
        ck_assert(intact.wrong == 0 && !intact.is_noticed && !intact.is_guess);
        sweep("{CURRENT,MANIFEST-*}", loses_nothing);
        temp_directory_remove(root);
    }
}
END_TEST

/* So the file that is cut off at a record's end looks intact. */
START_TEST(a_manifest_without_its_last_records_loses_nothing)
{
    glob_t found;
    make_store(true);
    find_files("MANIFEST-*", &found);
    struct buf *bytes = contents_of(found.gl_pathv[0]);
    unsigned guesses = 0;
    for (size_t at = 0; at < bytes->length;
         at += 7u + bytes->data[at + 4] + 256u * bytes->data[at + 5]) {
        struct outcome outcome = read_damaged(found.gl_pathv[0], TRUNCATED, at);
        ck_assert_uint_eq(outcome.wrong, 0);
        guesses += outcome.is_guess;
    }
    ck_assert_uint_gt(guesses, 5);
    buf_unref(bytes);
    globfree(&found);
    temp_directory_remove(root);
}
END_TEST

static void write_table(const char *name, const unsigned (*records)[2], size_t count)
{
    char key[16];
    char value[VALUE_BYTES];
    struct text plain = {0};
    struct text file = {0};
    struct kv_block_builder block = {0};
    for (size_t i = 0; i < count; i++) {
        struct text internal = {0};
        text_append_bytes(&internal, key_of(records[i][0], key));
        kv_put_fixed(&internal, records[i][1] << 8 | 1, KV_KEY_SUFFIX_BYTES);
        memset(value, (int)('a' + records[i][1]), sizeof value);
        kv_block_add(&block, kv_output_slice(&internal), slice_of(value, sizeof value));
        if (value[0] > versions[RECORDS][records[i][0]])
            versions[RECORDS][records[i][0]] = value[0];
        text_release(&internal);
    }
    (void)kv_block_finish(&block, &plain);
    struct kv_sst sst;
    kv_sst_parse(kv_output_slice(&plain), NULL, &sst);
    sst.listed.family_id = 1;
    text_format(sst.family_name, sizeof sst.family_name, "%s", families[RECORDS].name);
    kv_sst_write(&sst, false, &file);
    ck_assert_int_eq(kv_file_write(directory, name, kv_output_slice(&file)), ERR_OK);
    kv_sst_release(&sst);
    text_release(&plain);
    text_release(&file);
}

/* The file with the older version of key 1 has the higher number, and its lowest and its highest
 * sequence number are above those of the other. Nine more files need level 0. */
START_TEST(files_without_a_manifest_are_ordered_by_their_records)
{
    char name[KV_NAME_BYTES];
    glob_t found;
    kv_store_close(open_new(true));
    write_table("000100.sst", (const unsigned[][2]){{0, 1}, {1, 3}}, 2);
    write_table("000101.sst", (const unsigned[][2]){{1, 2}, {2, 4}}, 2);
    for (unsigned i = 0; i < 9; i++)
        write_table(kv_table_name(200 - i, name), (const unsigned[][2]){{2, 5 + i}}, 1);
    find_files("MANIFEST-*", &found);
    loses_nothing(read_damaged(found.gl_pathv[0], MISSING, 0), MISSING);
    globfree(&found);
    temp_directory_remove(root);
}
END_TEST

static void loses_little(struct outcome outcome, enum damage damage)
{
    ck_assert(outcome.is_noticed && !outcome.has_lost_writes && !outcome.is_guess);
    if (damage != TRUNCATED && damage != MISSING)
        ck_assert_uint_le(outcome.wrong, 2 * KEYS_PER_BLOCK);
}

START_TEST(a_damaged_table_loses_only_its_bad_blocks)
{
    make_store(true);
    sweep("*.sst", loses_little);
    temp_directory_remove(root);
}
END_TEST

/* Its filter, indexes, properties and footer. */
START_TEST(a_damaged_frame_loses_nothing)
{
    glob_t found;
    struct kv_store *store = open_new(true);
    change(store, RECORDS, 0, KEYS, 1, 'a');
    flush(store);
    kv_store_close(store);
    find_files("*.sst", &found);
    const char *path =
        found.gl_pathv[size_of(found.gl_pathv[0]) > size_of(found.gl_pathv[1]) ? 0 : 1];
    for (size_t back = 1; back < 1500; back += back < 53 ? 6 : 70)
        loses_nothing(read_damaged(path, FLIPPED, size_of(path) - back), FLIPPED);
    globfree(&found);
    temp_directory_remove(root);
}
END_TEST

START_TEST(the_records_behind_a_damaged_one_of_the_wal_are_applied)
{
    for (unsigned has_journal = 0; has_journal < 2; has_journal++) {
        glob_t found;
        make_store(has_journal);
        find_files(has_journal ? "journal/*.journal" : "*.log", &found);
        const char *path = found.gl_pathv[found.gl_pathc - 1];
        struct outcome outcome = read_damaged(path, FLIPPED, 10000);
        ck_assert(outcome.has_lost_writes && outcome.wrong == 1);
        for (unsigned damage = ZEROED; damage <= UNREADABLE; damage++) {
            outcome = read_damaged(path, damage, 10000);
            ck_assert_msg(outcome.has_lost_writes && outcome.wrong > 1 && outcome.wrong <= 11,
                          "%u of %s", outcome.wrong, path);
        }
        ck_assert(read_damaged(path, FLIPPED, 20).has_lost_writes);
        ck_assert(read_damaged(path, TRUNCATED, 20).has_lost_writes);
        if (!has_journal || listxattr(path, NULL, 0) > 0)
            ck_assert(read_damaged(path, TRUNCATED, 10000).has_lost_writes);
        ck_assert(read_damaged(path, MISSING, 0).has_lost_writes);
        globfree(&found);
        temp_directory_remove(root);
    }
}
END_TEST

/* The journal has the payload once: in the record that put it into the short-lived family. */
START_TEST(a_payload_of_a_lost_record_is_not_made_up)
{
    char name[16];
    glob_t found;
    struct kv_store *store = open_new(true);
    struct buf *value = buf_new(VALUE_BYTES);
    memset(value->data, 'p', value->length);
    for (unsigned step = 0; step < 2; step++) {
        struct kv_batch *batch = kv_batch_new();
        if (step == 1)
            kv_batch_put(batch, RECORDS, key_of(1, name), none, value);
        if (step == 0)
            kv_batch_put(batch, SHORT, key_of(1, name), none, value);
        else
            kv_batch_delete(batch, SHORT, key_of(1, name));
        ck_assert_int_eq(kv_store_write(store, batch, true, NULL, 0), ERR_OK);
        kv_batch_free(batch);
    }
    versions[RECORDS][1] = 'p';
    change(store, RECORDS, 2, 3, 1, 'q');
    kv_store_close(store);
    find_files("journal/*.journal", &found);
    struct outcome outcome = read_damaged(found.gl_pathv[0], FLIPPED, 300);
    ck_assert(outcome.has_lost_writes && outcome.wrong == 1);
    buf_unref(value);
    globfree(&found);
    temp_directory_remove(root);
}
END_TEST

/* Each listing of this directory fails after so many entries. */
static struct {
    ino_t inode;
    unsigned entries_max;
    unsigned entries;
    bool has_failed;
    bool has_shown_segment;
} listing;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
struct dirent *__real_readdir(DIR *names);
struct dirent *__wrap_readdir(DIR *names);

struct dirent *__wrap_readdir(DIR *names)
{
    struct stat status;
    if (fstat(dirfd(names), &status) != 0 || status.st_ino != listing.inode)
        return __real_readdir(names);
    listing.entries = telldir(names) == 0 ? 0 : listing.entries;
    if (listing.entries++ == listing.entries_max) {
        listing.has_failed = true;
        errno = EIO;
        return NULL;
    }
    struct dirent *entry = __real_readdir(names);
    listing.has_shown_segment |= entry != NULL && kv_files_is_named(entry->d_name, "", ".journal");
    return entry;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* False: the directory has too few entries for that. */
static bool read_with_failing_listing(const char *name, unsigned entries, struct outcome *ret)
{
    char path[PATH_BYTES];
    struct stat status;
    ck_assert_int_eq(stat(text_format(path, sizeof path, "%s/%s", directory, name), &status), 0);
    listing.inode = status.st_ino;
    listing.entries_max = entries;
    listing.has_failed = listing.has_shown_segment = false;
    *ret = read_all(text_format(path, sizeof path, "%s fails after %u entries", name, entries));
    listing.inode = 0;
    return listing.has_failed;
}

START_TEST(a_listing_that_fails_loses_only_what_cannot_be_found_by_name)
{
    struct outcome outcome;
    struct kv_rebuild *rebuild = NULL;
    struct stat status;
    make_store(true);
    unsigned entries = 0;
    for (; read_with_failing_listing(".", entries, &outcome); entries++)
        ck_assert(outcome.wrong == 0 && outcome.is_noticed && !outcome.has_lost_writes);
    ck_assert_uint_gt(entries, 8);
    for (entries = 0; read_with_failing_listing("values", entries, &outcome); entries++)
        ck_assert(outcome.wrong == 0 && !outcome.has_lost_writes);
    ck_assert_uint_gt(entries, 2);
    for (entries = 0; read_with_failing_listing("journal", entries, &outcome); entries++)
        ck_assert(outcome.has_lost_writes && (outcome.wrong == 0) == listing.has_shown_segment);
    ck_assert_uint_gt(entries, 2);

    /* A rebuild replaces the store, so it must not leave out what it has not seen. */
    ck_assert_int_eq(stat(directory, &status), 0);
    listing.inode = status.st_ino;
    listing.entries_max = 3;
    ck_assert_int_eq(kv_rebuild_begin(&options, &rebuild, NULL, 0), ERR_IO);
    listing.inode = 0;
    temp_directory_remove(root);
}
END_TEST

START_TEST(what_is_no_such_store_is_refused)
{
    struct kv_recover *recover = NULL;
    make_store(true);
    options.family_count--;
    ck_assert_int_eq(kv_recover_open(&options, NULL, scratch, &recover, NULL, 0), ERR_NOT_OURS);
    options.directory = root;
    ck_assert_int_eq(kv_recover_open(&options, NULL, scratch, &recover, NULL, 0), ERR_NOT_FOUND);
    ck_assert_int_ne(access(scratch, F_OK), 0);
    temp_directory_remove(root);
}
END_TEST

START_TEST(a_deleted_range_stays_deleted_in_a_damaged_store)
{
    char from[16];
    char to[16];
    glob_t found;
    struct kv_store *store = open_new(true);
    change(store, RECORDS, 0, KEYS, 1, 'a');
    flush(store);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_delete_range(batch, RECORDS, key_of(100, from), key_of(200, to));
    ck_assert_int_eq(kv_store_write(store, batch, true, NULL, 0), ERR_OK);
    kv_batch_free(batch);
    memset(&versions[RECORDS][100], 0, 100);
    change(store, RECORDS, 150, 151, 1, 'b');
    flush(store);
    kv_store_close(store);
    find_files("MANIFEST-*", &found);
    loses_nothing(read_damaged(found.gl_pathv[0], MISSING, 0), MISSING);
    globfree(&found);
    find_files("*.sst", &found);
    for (size_t i = 0; i < found.gl_pathc; i++) { /* their footers */
        const char *path = found.gl_pathv[i];
        loses_nothing(read_damaged(path, FLIPPED, size_of(path) - 1), FLIPPED);
    }
    globfree(&found);
    temp_directory_remove(root);
}
END_TEST

SUITE_MAIN("kv_recover", a_damaged_manifest_loses_nothing,
           a_manifest_without_its_last_records_loses_nothing,
           files_without_a_manifest_are_ordered_by_their_records,
           a_damaged_table_loses_only_its_bad_blocks, a_damaged_frame_loses_nothing,
           the_records_behind_a_damaged_one_of_the_wal_are_applied,
           a_payload_of_a_lost_record_is_not_made_up,
           a_listing_that_fails_loses_only_what_cannot_be_found_by_name,
           what_is_no_such_store_is_refused, a_deleted_range_stays_deleted_in_a_damaged_store)
