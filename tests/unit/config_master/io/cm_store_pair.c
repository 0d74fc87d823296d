/* R139: one damaged file costs a master nothing, and it never starts from an outdated store. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/daemon/log.h"
#include "base/store/kv_store.h"
#include "base/system/file.h"
#include "config_master/io/store_pair.h"
#include "config_master/raft/raft.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/store/unreadable/bad_sectors.h"

enum fault { FAULT_EIO, FAULT_BIT, FAULT_ZEROS, FAULT_CUT, FAULT_MISSING, FAULTS };
enum { ENTRIES_KEPT = 5 };

static const char *const kinds[] = {"CURRENT", "MANIFEST-", ".sst", ".log"};
static char directory[128];
static char text[512];
static struct store_pair *pair;
static uint64_t last;

static const char *path_of(const char *name)
{
    static char paths[2][PATH_MAX];
    static unsigned next;
    return text_format(paths[next++ % 2], PATH_MAX, "%s/%s", directory, name);
}

static enum err open_pair(enum small_file_source identity)
{
    store_pair_close(pair);
    pair = NULL;
    return store_pair_open(directory, identity, &pair, text, sizeof text);
}

/* Appends an entry, and drops the oldest. */
static struct kv_batch *next_batch(void)
{
    uint8_t key[8];
    uint8_t zero[8] = {0};
    struct kv_batch *batch = kv_batch_new();
    bytes_put_u64(key, ++last);
    kv_batch_put(batch, RAFT_FAMILY_LOG, slice_of(key, 8), slice_of(key, 8), NULL);
    kv_batch_put(batch, RAFT_FAMILY_META, slice_of_text("hard"), slice_of(key, 8), NULL);
    bytes_put_u64(key, last > ENTRIES_KEPT ? last - ENTRIES_KEPT + 1 : 1);
    kv_batch_delete_range(batch, RAFT_FAMILY_LOG, slice_of(zero, 8), slice_of(key, 8));
    return batch;
}

static void write_entry(void)
{
    struct kv_batch *batch = next_batch();
    const struct kv_batch *const batches[] = {batch};
    ck_assert_int_eq(store_pair_write(pair, batches, 1, text, sizeof text), ERR_OK);
    kv_batch_free(batch);
}

static void assert_complete(void)
{
    const struct kv kv = store_pair_interface(pair);
    struct kv_scan rows = kv_scan_begin(&kv, RAFT_FAMILY_LOG, slice_of(NULL, 0), slice_of(NULL, 0));
    uint64_t expected = last - ENTRIES_KEPT;
    while (kv_scan_next(&rows))
        ck_assert_uint_eq(bytes_get_u64(rows.value.data), ++expected);
    ck_assert_int_eq(kv_scan_end(&rows), ERR_OK);
    ck_assert_uint_eq(expected, last);
}

static bool verify(void)
{
    bool is_intact = false;
    ck_assert_int_eq(store_pair_verify(pair, &is_intact), ERR_OK);
    return is_intact;
}

/* Afterwards both stores have records in tables and in their log. */
static void fill(void)
{
    ck_assert_int_eq(open_pair(SMALL_FILE_CHECKED), ERR_OK);
    write_entry();
    write_entry();
}

static void begin(void)
{
    log_set_level(LOG_LEVEL_ERROR);
    temp_directory_make(directory, sizeof directory);
    for (unsigned i = 0; i < 3; i++)
        fill();
}

static void end(void)
{
    store_pair_close(pair);
    temp_directory_remove(directory);
}

/* In the middle of the newest file of that kind. */
static void damage(const char *store, const char *kind, enum fault fault)
{
    static const uint8_t zeros[64];
    char path[PATH_MAX] = "";
    struct dirent **names = NULL;
    struct stat status;
    int count = scandir(path_of(store), &names, NULL, alphasort);
    for (int i = 0; i < count; i++) {
        if (strstr(names[i]->d_name, kind) != NULL)
            text_format(path, sizeof path, "%s/%s", path_of(store), names[i]->d_name);
        free(names[i]);
    }
    free((void *)names);
    int fd = open(path, O_RDWR);
    ck_assert_int_eq(fstat(fd, &status), 0);
    off_t at = strcmp(kind, ".sst") == 0 ? 10 : status.st_size / 2;
    uint8_t byte = 0;
    ck_assert_int_eq(pread(fd, &byte, 1, at), 1);
    byte ^= 1;
    if (fault == FAULT_EIO)
        bad_sector_add(path, (uint64_t)at, EIO);
    ck_assert(fault != FAULT_BIT || pwrite(fd, &byte, 1, at) == 1);
    ck_assert(fault != FAULT_ZEROS || pwrite(fd, zeros, sizeof zeros, at) > 0);
    ck_assert(fault != FAULT_CUT || ftruncate(fd, at) == 0);
    ck_assert(fault != FAULT_MISSING || unlink(path) == 0);
    (void)close(fd);
}

/* RocksDB reads only its tables with pread, which is what bad_sectors.c fails. */
static enum fault first_fault(const char *kind)
{
    return strcmp(kind, ".sst") == 0 ? FAULT_EIO : FAULT_BIT;
}

START_TEST(a_start_repairs_any_damaged_file_of_either_store)
{
    unsigned round = 0;
    begin();
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        for (enum fault fault = first_fault(kinds[i]); fault < FAULTS; fault++) {
            const char *store = round++ % 3 == 2 ? "store.copy" : "store";
            store_pair_close(pair);
            pair = NULL;
            damage(store, kinds[i], fault);
            ck_assert_msg(open_pair(SMALL_FILE_CHECKED) == ERR_OK, "%s", text);
            ck_assert_msg(store_pair_repairs(pair) == 1, "%s, fault %d", kinds[i], fault);
            assert_complete();
            bad_sectors_clear();
            fill();
            ck_assert_uint_eq(store_pair_repairs(pair), 0);
        }
    }
    ck_assert_int_eq(access(path_of("store.damaged"), F_OK), 0);
    end();
}
END_TEST

START_TEST(a_scrub_rewrites_both_stores_from_memory)
{
    begin();
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        ck_assert(verify());
        ck_assert_uint_eq(store_pair_repairs(pair), 0);
        damage("store", kinds[i], first_fault(kinds[i]));
        damage("store.copy", kinds[i], FAULT_CUT);
        ck_assert(verify());
        ck_assert_uint_eq(store_pair_repairs(pair), 2);
        bad_sectors_clear();
        fill();
        assert_complete();
    }
    end();
}
END_TEST

START_TEST(a_cut_log_is_noticed_without_its_witness)
{
    begin();
    damage("store", ".log", FAULT_CUT);
    damage("store", "witness", FAULT_MISSING);
    ck_assert_int_eq(open_pair(SMALL_FILE_CHECKED), ERR_OK);
    assert_complete();
    end();
}
END_TEST

START_TEST(two_damaged_stores_are_refused_and_kept)
{
    begin();
    damage("store", ".log", FAULT_CUT);
    damage("store.copy", ".sst", FAULT_BIT);
    for (unsigned i = 0; i < 2; i++)
        ck_assert_int_eq(open_pair(SMALL_FILE_CHECKED), ERR_CORRUPT);
    ck_assert_int_eq(rename(path_of("store"), path_of("elsewhere")), 0);
    ck_assert_int_eq(open_pair(SMALL_FILE_CHECKED), ERR_CORRUPT);
    ck_assert_int_ne(access(path_of("store.copy.damaged"), F_OK), 0);
    end();
}
END_TEST

static void write_as_older_release(void)
{
    static const struct kv_store_family families[] = {
        [RAFT_FAMILY_LOG] = {.name = "log"}, [RAFT_FAMILY_META] = {.name = "meta"}};
    const struct kv_store_options options = {.directory = path_of("store"),
                                             .families = families,
                                             .family_count = 2,
                                             .has_witness = true};
    struct kv_store *store = NULL;
    struct kv_batch *batch = next_batch();
    store_pair_close(pair);
    pair = NULL;
    ck_assert_int_eq(kv_store_open(&options, &store, text, sizeof text), ERR_OK);
    ck_assert_int_eq(kv_store_write(store, batch, true, text, sizeof text), ERR_OK);
    kv_store_close(store);
    kv_batch_free(batch);
}

START_TEST(the_copy_never_undoes_what_an_older_release_wrote)
{
    static const enum small_file_source sources[] = {SMALL_FILE_UNCHECKED, SMALL_FILE_COPY};
    begin();
    for (size_t i = 0; i < 2; i++) {
        write_as_older_release();
        ck_assert_int_eq(open_pair(sources[i]), ERR_OK);
        ck_assert_uint_eq(store_pair_repairs(pair), 0);
        ck_assert_int_eq(open_pair(SMALL_FILE_CHECKED), ERR_OK);
        ck_assert_uint_eq(store_pair_repairs(pair), 0);
        assert_complete();
    }
    write_as_older_release();
    damage("store", "CURRENT", FAULT_MISSING);
    for (size_t i = 0; i < 2; i++)
        ck_assert_int_eq(open_pair(sources[i]), ERR_CORRUPT);
    end();
}
END_TEST

START_TEST(a_store_that_fails_for_another_reason_is_not_corrupt)
{
    static const struct kv_store_family foreign[] = {{.name = "other"}};
    struct kv_store *store = NULL;
    begin();
    store_pair_close(pair);
    pair = NULL;
    damage("store.copy", "CURRENT", FAULT_MISSING);
    ck_assert_int_eq(rename(path_of("store"), path_of("elsewhere")), 0);
    const struct kv_store_options options = {
        .directory = path_of("store"), .families = foreign, .family_count = 1, .create = true};
    ck_assert_int_eq(kv_store_open(&options, &store, text, sizeof text), ERR_OK);
    kv_store_close(store);
    ck_assert_int_eq(open_pair(SMALL_FILE_CHECKED), ERR_NOT_OURS);
    end();
}
END_TEST

SUITE_MAIN("cm_store_pair", a_start_repairs_any_damaged_file_of_either_store,
           a_scrub_rewrites_both_stores_from_memory, a_cut_log_is_noticed_without_its_witness,
           two_damaged_stores_are_refused_and_kept,
           the_copy_never_undoes_what_an_older_release_wrote,
           a_store_that_fails_for_another_reason_is_not_corrupt)
