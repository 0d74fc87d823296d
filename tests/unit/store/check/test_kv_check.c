/* The self-check of an open store, on real files. */
#include "base/store/check/kv_check.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/contract.h"
#include "base/store/check/kv_check_table.h"
#include "base/store/recover/kv_sst.h"
#include "base/system/file.h"
#include "base/text.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/store/values_store.h"

enum { SMALL = 200, SMALL_BYTES = 200, LARGE = 3, ALL = SMALL + LARGE };

static struct kv_store *store;

/* ---- a device that differs from the page cache ---- */

static struct {
    ino_t inode; /* 0: none */
    off_t offset;
    int number; /* the errno; 0: a bit is flipped */
} fault;

static ssize_t read_with_fault(int fd, void *into, size_t length, off_t offset)
{
    struct stat status;
    ssize_t got = preadv(fd, &(struct iovec){into, length}, 1, offset);
    if (fault.inode == 0 || (fcntl(fd, F_GETFL) & O_DIRECT) == 0 || fstat(fd, &status) != 0 ||
        status.st_ino != fault.inode || fault.offset < offset || fault.offset >= offset + got)
        return got;
    ((uint8_t *)into)[fault.offset - offset] ^= (uint8_t)(1 << fault.offset % 8);
    errno = fault.number;
    return fault.number == 0 ? got : -1;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
ssize_t __wrap_pread(int fd, void *into, size_t length, off_t offset);
ssize_t __wrap_pread64(int fd, void *into, size_t length, off_t offset);

ssize_t __wrap_pread(int fd, void *into, size_t length, off_t offset)
{
    return read_with_fault(fd, into, length, offset);
}

ssize_t __wrap_pread64(int fd, void *into, size_t length, off_t offset)
{
    return read_with_fault(fd, into, length, offset);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* False: the file system has no direct I/O, so there is nothing to tell apart. */
static bool add_fault(const char *path, off_t offset, int number)
{
    struct stat status;
    int fd = open(path, O_RDONLY | O_DIRECT);
    if (fd < 0)
        return false;
    ck_assert(fstat(fd, &status) == 0 && close(fd) == 0);
    fault.inode = status.st_ino;
    fault.offset = offset;
    fault.number = number;
    return true;
}

/* ---- the store and its files ---- */

/* Small write buffers make small segments of the journal. */
static void open_store(void)
{
    static struct kv_store_family small[COUNTS + 1];
    struct kv_store_options options = options_with(families);
    for (unsigned i = 0; i < options.family_count; i++) {
        small[i] = options.families[i];
        small[i].write_buffer_bytes = 256 << 10;
    }
    options.families = small;
    ck_assert_int_eq(kv_store_open(&options, &store, NULL, 0), ERR_OK);
}

/* With or without a journal. It has SST files, and newer records in its log. */
static void fill(bool has_journal)
{
    stores_counts = has_journal;
    new_directory();
    open_store();
    struct kv_batch *batch = kv_batch_new();
    for (unsigned i = 0; i < SMALL; i++)
        batch_put(batch, i, 1, SMALL_BYTES);
    must_write(store, batch, true);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    put_many(store, SMALL, ALL, 1);
}

static void finish(void)
{
    kv_store_close(store);
    remove_directory();
}

/* Closing flushes nothing, so this is also a start after a crash. */
static void expect_all_after_restart(void)
{
    kv_store_close(store);
    open_store();
    for (unsigned i = 0; i < ALL; i++)
        expect(store, i, 1);
}

/* The largest file that matches; returns its size. */
static off_t find_file(const char *pattern, char path[PATH_MAX])
{
    glob_t found;
    struct stat status;
    off_t size = -1;
    ck_assert_int_eq(
        glob(text_format(path, PATH_MAX, "%s/%s", directory, pattern), 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        if (stat(found.gl_pathv[i], &status) != 0 || status.st_size <= size)
            continue;
        size = status.st_size;
        text_format(path, PATH_MAX, "%s", found.gl_pathv[i]);
    }
    globfree(&found);
    return size;
}

static void flip(const char *path, off_t offset)
{
    uint8_t byte = 0;
    int fd = open(path, O_RDWR);
    ck_assert(fd >= 0 && pread(fd, &byte, 1, offset) == 1);
    byte ^= 16;
    ck_assert(pwrite(fd, &byte, 1, offset) == 1 && close(fd) == 0);
}

static struct kv_check_result run(struct kv_check *check)
{
    while (!kv_check_is_done(check))
        (void)kv_check_step(check, 20000);
    return kv_check_result(check);
}

static void expect_result(uint32_t rewritten, const char *text)
{
    struct kv_check *check = kv_check_new(store);
    struct kv_check_result result = run(check);
    kv_check_free(check);
    ck_assert_msg(result.damaged.count + result.unverified.count == 0, "%s%s", result.damaged.text,
                  result.unverified.text);
    ck_assert_msg(result.rewritten.count == rewritten &&
                      strstr(result.rewritten.text, text) != NULL,
                  "%u rewritten, \"%s\" instead of \"%s\"", result.rewritten.count,
                  result.rewritten.text, text);
}

/* ---- the tests ---- */

enum harm { FLIP, CUT, REMOVE };

static const struct {
    const char *pattern;
    off_t offset; /* negative: from the end */
    const char *text;
    enum harm harm;
    bool has_journal;
} harms[] = {
    {"CURRENT", 14, "CURRENT", FLIP, true},
    {"CURRENT", 0, "CURRENT was missing", REMOVE, false},
    {"MANIFEST-*", 40, "MANIFEST", FLIP, true},
    {"MANIFEST-*", -1, "MANIFEST", FLIP, false},
    {"MANIFEST-*", 0, "MANIFEST", REMOVE, true},
    {"*.sst", -3, ".sst was corrupt", FLIP, true},
    {"*.sst", -100, ".sst was corrupt", FLIP, false},
    {"*.sst", 0, ".sst was missing", REMOVE, true},
    {"journal/*.journal", 200, "journal", FLIP, true},
    {"journal/*.journal", 200, "journal", CUT, true},
    {"journal/*.journal", 0, "journal", REMOVE, true},
    {"*.log", 30, "RocksDB's WAL", FLIP, false},
    {"*.log", 0, "RocksDB's WAL", REMOVE, true},
    {"values/*.seg", 0, "value log", REMOVE, true},
};

START_TEST(a_damaged_file_is_rewritten_and_the_next_start_loses_nothing)
{
    for (size_t i = 0; i < ARRAY_COUNT(harms); i++) {
        char path[PATH_MAX];
        fill(harms[i].has_journal);
        off_t size = find_file(harms[i].pattern, path);
        off_t offset = harms[i].offset < 0 ? size + harms[i].offset : harms[i].offset;
        if (harms[i].harm == FLIP)
            flip(path, offset);
        else
            ck_assert_int_eq(harms[i].harm == CUT ? truncate(path, offset) : unlink(path), 0);
        expect_result(1, harms[i].text);
        put(store, ALL, 1, VALUE_BYTES);
        expect_all_after_restart();
        expect(store, ALL, 1);
        finish();
    }
}
END_TEST

START_TEST(logs_that_have_lost_whole_records_lose_nothing)
{
    char path[PATH_MAX];
    fill(false);
    off_t size = find_file("MANIFEST-*", path);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    ck_assert_int_eq(truncate(path, size), 0);
    expect_result(1, "MANIFEST");
    ck_assert_int_lt(find_file("*.sst", path), 100000); /* none with a huge key is left */
    put(store, ALL, 1, SMALL_BYTES);
    (void)find_file("*.log", path);
    ck_assert_int_eq(truncate(path, 0), 0);
    expect_result(0, "");
    expect_all_after_restart();
    expect(store, ALL, 1);
    finish();
}
END_TEST

static enum err verify_table(const char *path, off_t size)
{
    struct kv_check_table *table = kv_check_table_new(path, (uint64_t)size);
    uint64_t bytes = 0;
    bool is_done = false;
    enum err err = ERR_OK;
    while (err == ERR_OK && !is_done)
        err = kv_check_table_step(table, 1 << 20, &bytes, &is_done);
    kv_check_table_free(table);
    ck_assert(err != ERR_OK || bytes == (uint64_t)size);
    return err;
}

/* The last 2000 bytes hold the filter, the index, the properties, the metaindex and the footer. */
START_TEST(every_byte_of_a_table_is_verified)
{
    char path[PATH_MAX];
    fill(false);
    off_t size = find_file("*.sst", path);
    ck_assert_int_eq(verify_table(path, size), ERR_OK);
    for (off_t at = 0; at < size && add_fault(path, at, 0);
         at += at < size - 2000 ? 499 : (at < size - 60 ? 7 : 1))
        ck_assert_msg(verify_table(path, size) == ERR_CORRUPT, "byte %ld of %ld", (long)at,
                      (long)size);
    fault.inode = 0;
    ck_assert_int_eq(truncate(path, size + 1), 0);
    ck_assert_int_eq(verify_table(path, size), ERR_CORRUPT);
    finish();
}
END_TEST

START_TEST(a_table_that_a_recovery_has_written_is_verified)
{
    char path[PATH_MAX];
    struct buf *original = NULL;
    struct kv_sst sst;
    struct text copy;
    fill(false);
    off_t size = find_file("*.sst", path);
    ck_assert_int_eq(file_read(path, (size_t)size, &original), ERR_OK);
    text_init(&copy);
    kv_sst_parse(buf_slice(original), NULL, &sst);
    kv_sst_write(&sst, false, &copy);
    ck_assert_int_eq(file_write(path, kv_output_slice(&copy)), ERR_OK);
    ck_assert_int_eq(verify_table(path, (off_t)copy.length), ERR_OK);
    flip(path, 20000);
    ck_assert_int_eq(verify_table(path, (off_t)copy.length), ERR_CORRUPT);
    text_release(&copy);
    kv_sst_release(&sst);
    buf_unref(original);
    finish();
}
END_TEST

START_TEST(a_table_that_is_intact_only_in_the_page_cache_is_rewritten_from_there)
{
    char path[PATH_MAX];
    fill(true);
    (void)find_file("*.sst", path);
    if (add_fault(path, 20000, EIO)) {
        expect_result(1, ".sst was corrupt");
        ck_assert_int_ne(access(path, F_OK), 0);
    }
    expect_all_after_restart();
    finish();
}
END_TEST

START_TEST(a_file_that_cannot_be_verified_is_not_intact_until_it_can)
{
    char path[PATH_MAX];
    fill(true);
    (void)find_file("*.sst", path);
    struct kv_check *check = kv_check_new(store);
    if (add_fault(path, 20000, ENOMEM)) {
        struct kv_check_result result = run(check);
        ck_assert_uint_eq(result.unverified.count, 1);
        ck_assert_uint_eq(result.damaged.count + result.rewritten.count, 0);
        fault.inode = 0;
        kv_check_again(check);
    }
    ck_assert_uint_eq(run(check).unverified.count, 0);
    kv_check_free(check);
    finish();
}
END_TEST

START_TEST(no_family_is_compacted_while_one_of_its_tables_is_unverified)
{
    char older[PATH_MAX];
    char newer[PATH_MAX];
    fill(true);
    (void)find_file("*.sst", older);
    struct kv_batch *batch = kv_batch_new();
    for (unsigned i = 0; i < 2 * SMALL; i++)
        batch_put(batch, i, 1, SMALL_BYTES);
    must_write(store, batch, true);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    off_t size = find_file("*.sst", newer);
    flip(newer, size - 3);
    struct kv_check *check = kv_check_new(store);
    if (add_fault(older, 20000, ENOMEM)) {
        struct kv_check_result result = run(check);
        ck_assert_uint_eq(result.unverified.count, 1);
        ck_assert_uint_eq(result.damaged.count, 1);
        ck_assert_uint_eq(result.unreadable_families, 0);
        fault.inode = 0;
        kv_check_again(check);
    }
    ck_assert_uint_eq(run(check).rewritten.count, 1);
    kv_check_free(check);
    finish();
}
END_TEST

/* No get meets the block, for all its records are replaced. */
START_TEST(a_table_that_cannot_be_rewritten_is_reported_until_it_is_gone)
{
    char path[PATH_MAX];
    fill(true);
    (void)find_file("*.sst", path);
    struct kv_batch *batch = kv_batch_new();
    for (unsigned i = 0; i < SMALL; i++)
        batch_put(batch, i, 1, SMALL_BYTES);
    must_write(store, batch, true);
    flip(path, 20000);
    kv_store_drop_cache(store);
    struct kv_check *check = kv_check_new(store);
    for (unsigned i = 0; i < 2; i++) {
        struct kv_check_result result = run(check);
        ck_assert_uint_eq(result.damaged.count, 1);
        ck_assert_uint_eq(result.unreadable_families, 1U << CHUNKS);
        kv_check_again(check);
    }
    put(store, ALL, 1, SMALL_BYTES); /* no compaction has failed */
    flip(path, 20000);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    kv_store_compact(store, CHUNKS, slice_of(NULL, 0), slice_of(NULL, 0));
    ck_assert_uint_eq(run(check).damaged.count, 0);
    kv_check_free(check);
    finish();
}
END_TEST

static atomic_bool is_written;

static void *write_and_flush(void *context)
{
    for (unsigned i = 0; i < 60; i++) {
        put(store, ALL + i, 1, i % 2 == 0 ? SMALL_BYTES : VALUE_BYTES);
        if (i % 6 == 0)
            ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    }
    is_written = true;
    return context;
}

START_TEST(writes_flushes_and_compactions_do_not_look_like_damage)
{
    for (unsigned has_journal = 0; has_journal < 2; has_journal++) {
        pthread_t writer;
        fill(has_journal);
        is_written = false;
        ck_assert_int_eq(pthread_create(&writer, NULL, write_and_flush, NULL), 0);
        do
            expect_result(0, "");
        while (!is_written);
        ck_assert_int_eq(pthread_join(writer, NULL), 0);
        expect_all_after_restart();
        finish();
    }
}
END_TEST

START_TEST(an_unreadable_identity_is_removed_before_it_fails_a_start)
{
    char path[PATH_MAX];
    fill(true);
    (void)find_file("IDENTITY", path);
    if (add_fault(path, 0, EIO)) {
        expect_result(1, "IDENTITY");
        ck_assert_int_ne(access(path, F_OK), 0);
        fault.inode = 0;
    }
    expect_all_after_restart();
    finish();
}
END_TEST

SUITE_MAIN("kv_check", a_table_that_a_recovery_has_written_is_verified,
           a_damaged_file_is_rewritten_and_the_next_start_loses_nothing,
           logs_that_have_lost_whole_records_lose_nothing, every_byte_of_a_table_is_verified,
           a_table_that_is_intact_only_in_the_page_cache_is_rewritten_from_there,
           a_file_that_cannot_be_verified_is_not_intact_until_it_can,
           no_family_is_compacted_while_one_of_its_tables_is_unverified,
           a_table_that_cannot_be_rewritten_is_reported_until_it_is_gone,
           writes_flushes_and_compactions_do_not_look_like_damage,
           an_unreadable_identity_is_removed_before_it_fails_a_start)
