/* What a node makes of the losses of a store that it has to recover (R135 to R137). */
#include <glob.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/store/journal/journal_format.h"
#include "base/store/rebuild/kv_rebuild.h"
#include "base/store/rocksdb/kv_rocksdb.h"
#include "base/system/file.h"
#include "base/text.h"
#include "chainnode/core/format/chunk_record.h"
#include "chainnode/core/format/disk_chains.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/replica/set_aside_table.h"
#include "chainnode/io/families.h"
#include "chainnode/io/rebuild.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

enum { MEMORY = 8 << 20, CHAINS = 2, KEYS = 4, PATH_BYTES = 400 };

static char directory[256];
static char text[512];
static struct kv_store *store;
static struct kv kv;
static uint64_t versions[CHAINS][KEYS];
static const struct uuid cluster = {{1}};

static bool is_crashing;      /* a checkpoint gets no further than its flush */
static bool crashes_in_flush; /* is_crashing begins with the next flush */
static enum err seal_failure; /* ERR_IO comes after the file has got its name */

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
__typeof__(file_write) __real_file_write, __wrap_file_write;
__typeof__(fsetxattr) __real_fsetxattr, __wrap_fsetxattr;
__typeof__(journal_begin) __real_journal_begin, __wrap_journal_begin;
__typeof__(kv_rocksdb_flush_all) __real_kv_rocksdb_flush_all, __wrap_kv_rocksdb_flush_all;

enum err __wrap_file_write(const char *path, struct slice contents)
{
    if (seal_failure == ERR_OK || strstr(path, ".whole") == NULL)
        return __real_file_write(path, contents);
    if (seal_failure == ERR_IO)
        ck_assert_int_eq(__real_file_write(path, contents), ERR_OK);
    return seal_failure;
}

int __wrap_fsetxattr(int fd, const char *name, const void *value, size_t size, int flags)
{
    return is_crashing ? 0 : __real_fsetxattr(fd, name, value, size, flags);
}

enum err __wrap_journal_begin(struct journal *journal, uint64_t oldest, struct slice rows,
                              uint64_t *ret_place)
{
    return is_crashing ? ERR_NO_SPACE : __real_journal_begin(journal, oldest, rows, ret_place);
}

enum err __wrap_kv_rocksdb_flush_all(struct kv_rocksdb *db, bool wait, char *ret_text,
                                     size_t text_size)
{
    is_crashing = is_crashing || crashes_in_flush;
    return __real_kv_rocksdb_flush_all(db, wait, ret_text, text_size);
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

static enum err try_to_open_store(void)
{
    struct families families;
    families_layout(directory, MEMORY, MEMORY, &families);
    families.options.journal = true;
    families.options.never_compacts = true;
    return kv_store_open(&families.options, &store, text, sizeof text);
}

static void open_store(void)
{
    ck_assert_msg(try_to_open_store() == ERR_OK, "%s", text);
    kv = kv_store_interface(store);
}

static struct cn_key key_of(uint32_t chain, unsigned number)
{
    const uint8_t name = (uint8_t)('a' + number);
    return cn_key_object(chain, 1, slice_of(&name, 1));
}

static void write_and_flush(struct kv_batch *batch)
{
    ck_assert_int_eq(kv_store_write(store, batch, true, NULL, 0), ERR_OK);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    kv_batch_free(batch);
}

/* Gives the keys [from, to) of a chain this version, in new SST files of objects, sessions and
 * META.
 */
static void write_version(uint32_t chain, unsigned from, unsigned to, uint64_t version)
{
    struct kv_batch *batch = kv_batch_new();
    struct cn_sum_row sum = {.at = {1, version}};
    for (unsigned i = 0; i < KEYS; i++) {
        struct cn_key key = key_of(chain, i);
        if (i >= from && i < to) {
            versions[chain][i] = version;
            cn_inline_row_put(batch, &key, &(struct cn_row_facts){.version = {1, version}}, NULL);
        }
        struct content_sum part = content_sum_of(content_sum_seed(&cluster), CN_FAMILY_OBJECTS,
                                                 cn_key_slice(&key), 1, versions[chain][i], 0);
        content_sum_add(&sum.sum, &part);
    }
    cn_session_row_put(batch, chain, version, &(struct cn_session_state){.exists = true});
    cn_sum_row_put(batch, chain, &sum);
    cn_state_row_put(batch, chain,
                     &(struct cn_state_row){.committed = sum.at, .is_complete = true});
    write_and_flush(batch);
}

/* Each family has three files: of chain 0, of chain 1, and of two newer records of chain 0. */
static void set_up(void)
{
    temp_directory_make(directory, sizeof directory);
    open_store();
    write_version(0, 0, KEYS, 1);
    write_version(1, 0, KEYS, 1);
    write_version(0, 1, 3, 2);
}

static void tear_down(void)
{
    kv_store_close(store);
    store = NULL;
    temp_directory_remove(directory);
}

/* The path of the family's n-th SST file. */
static const char *table_of(const char *family, unsigned n, char path[PATH_BYTES])
{
    char property[32];
    glob_t found;
    text_format(property, sizeof property, "name%s", family);
    ck_assert_int_eq(
        glob(text_format(path, PATH_BYTES, "%s/store/*.sst", directory), 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        struct buf *bytes = NULL;
        ck_assert_int_eq(file_read(found.gl_pathv[i], MEMORY, &bytes), ERR_OK);
        if (memmem(bytes->data, bytes->length, property, strlen(property)) != NULL && n-- == 0)
            text_format(path, PATH_BYTES, "%s", found.gl_pathv[i]);
        buf_unref(bytes);
    }
    globfree(&found);
    return path;
}

static void lose(const char *family, unsigned n)
{
    char path[PATH_BYTES];
    ck_assert_int_eq(unlink(table_of(family, n, path)), 0);
}

static void lose_vital_copy(void)
{
    char path[PATH_BYTES];
    ck_assert_int_eq(unlink(text_format(path, sizeof path, "%s/store/vital", directory)), 0);
}

static void corrupt(const char *name)
{
    char path[PATH_BYTES];
    text_format(path, sizeof path, "%s/store%s", directory,
                strcmp(name, ".journal") == 0 ? "/journal" : "");
    ck_assert_uint_gt(temp_directory_damage(path, name, 10), 0);
}

static void corrupt_file(const char *pattern)
{
    char path[PATH_BYTES];
    glob_t found;
    text_format(path, sizeof path, "%s/store/%s", directory, pattern);
    ck_assert_int_eq(glob(path, 0, NULL, &found), 0);
    corrupt(strrchr(found.gl_pathv[0], '/') + 1);
    globfree(&found);
}

static struct rebuild_result recover(enum rebuild_cause cause)
{
    const struct rebuild_options options = {directory, cluster, MEMORY, MEMORY, cause};
    struct rebuild_result result;
    kv_store_close(store);
    ck_assert_int_eq(rebuild_run(&options, &result, text, sizeof text), ERR_OK);
    ck_assert_msg(!result.has_failed, "%s", text);
    open_store();
    return result;
}

static struct buf *record_of(unsigned family, struct cn_key key)
{
    struct buf *record;
    ck_assert_int_eq(kv_get(&kv, family, cn_key_slice(&key), &record), ERR_OK);
    return record;
}

static bool has(unsigned family, struct cn_key key)
{
    struct buf *record = record_of(family, key);
    bool is_there = record != NULL;
    buf_unref(record);
    return is_there;
}

static struct cn_state_row state_of(uint32_t chain)
{
    struct cn_state_row state;
    struct buf *record = record_of(CN_FAMILY_META, cn_key_state(chain));
    ck_assert(cn_state_row_decode(buf_slice(record), &state));
    buf_unref(record);
    return state;
}

/* `objects` has a character for each key: x if it has a record. */
static void expect(uint32_t chain, bool is_complete, bool has_gaps, const char *objects)
{
    ck_assert(state_of(chain).is_complete == is_complete);
    ck_assert(has(CN_FAMILY_META, cn_key_gaps(chain)) == has_gaps);
    for (unsigned i = 0; i < KEYS; i++)
        ck_assert(has(CN_FAMILY_OBJECTS, key_of(chain, i)) == (objects[i] == 'x'));
}

START_TEST(a_guessed_list_of_files_counts_as_far_as_the_checksums_confirm_it)
{
    set_up();
    corrupt_file("MANIFEST-*");
    struct rebuild_result result = recover(REBUILD_IF_DUE);
    ck_assert(result.is_done && result.incomplete_count == 0);
    expect(0, true, false, "xxxx");
    corrupt_file("MANIFEST-*");
    lose("objects", 2);
    ck_assert_uint_eq(recover(REBUILD_IF_DUE).incomplete_count, 1);
    expect(0, false, false, "xxxx");
    expect(1, true, false, "xxxx");
    tear_down();
}
END_TEST

static const char *manifest_path(char path[PATH_BYTES])
{
    glob_t found;
    text_format(path, PATH_BYTES, "%s/store/MANIFEST-*", directory);
    ck_assert(glob(path, 0, NULL, &found) == 0 && found.gl_pathc == 1);
    text_format(path, PATH_BYTES, "%s", found.gl_pathv[0]);
    globfree(&found);
    return path;
}

/* Where the n-th record from the end begins; 0: the end. The file has one block. */
static off_t manifest_boundary(unsigned n)
{
    char path[PATH_BYTES];
    off_t begins[256] = {0};
    unsigned count = 0;
    struct buf *bytes = NULL;
    ck_assert_int_eq(file_read(manifest_path(path), 32 << 10, &bytes), ERR_OK);
    for (size_t at = 0; at < bytes->length;
         at += 7u + bytes->data[at + 4] + 256u * bytes->data[at + 5])
        begins[count++] = (off_t)at;
    begins[count] = (off_t)bytes->length;
    buf_unref(bytes);
    ck_assert_uint_le(n, count);
    return begins[count - n];
}

static void cut_manifest(off_t bytes)
{
    char path[PATH_BYTES];
    kv_store_close(store); /* that sets the length too */
    store = NULL;
    ck_assert_int_eq(truncate(manifest_path(path), bytes), 0);
}

static bool has_attributes(void)
{
    return setxattr(directory, "user.test", "", 0, 0) == 0;
}

static void make_sum_relative(uint32_t chain)
{
    struct kv_batch *batch = kv_batch_new();
    cn_sum_row_put(batch, chain,
                   &(struct cn_sum_row){.at = state_of(chain).committed, .is_relative = true});
    write_and_flush(batch);
}

START_TEST(a_manifest_that_has_lost_whole_records_is_recovered)
{
    for (unsigned lost = 1; lost <= 3; lost++) {
        set_up();
        cut_manifest(manifest_boundary(lost));
        if (has_attributes()) {
            struct rebuild_result result = recover(REBUILD_IF_DUE);
            ck_assert(result.is_done && result.incomplete_count == 0);
            ck_assert(state_of(0).committed.lsn == 2);
            ck_assert(has(CN_FAMILY_SESSIONS, cn_key_session(0, 2)));
        }
        tear_down();
    }
}
END_TEST

/* The manifest ends before the flush's first record, or within it. From 2 on, nothing tells how
 * far it was synced. */
START_TEST(a_crash_in_a_flush_costs_nothing_even_without_a_checksum)
{
    char path[PATH_BYTES];
    for (unsigned i = 0; i < 5; i++) {
        bool is_torn = i != 0 && i != 2;
        set_up();
        make_sum_relative(1);
        off_t bytes = manifest_boundary(0);
        is_crashing = true;
        write_version(0, 0, KEYS, 3);
        is_crashing = false;
        cut_manifest(bytes + (is_torn ? 10 : 0));
        if (i == 4) /* the file's length has reached the disk, and a part of its data has not */
            cut_manifest(bytes + 1000);
        if (i >= 2)
            (void)removexattr(manifest_path(path), JOURNAL_SYNCED_ATTRIBUTE);
        struct rebuild_result result = recover(i == 2 ? REBUILD_ANYWAY : REBUILD_IF_DUE);
        ck_assert(result.is_done == (i >= 2 || (is_torn && !has_attributes())));
        ck_assert_uint_eq(result.incomplete_count, 0);
        ck_assert(state_of(0).committed.lsn == 3 && has(CN_FAMILY_SESSIONS, cn_key_session(0, 3)));
        expect(1, true, false, "xxxx");
        tear_down();
    }
}
END_TEST

/* Each start has a new manifest, and flushes what it has replayed. */
START_TEST(a_crash_in_the_flush_of_a_start_is_no_damage)
{
    set_up();
    is_crashing = true;
    write_version(0, 0, KEYS, 3);
    kv_store_close(store);
    store = NULL;
    is_crashing = false;
    crashes_in_flush = true;
    ck_assert_int_eq(try_to_open_store(), ERR_NO_SPACE);
    is_crashing = crashes_in_flush = false;
    cut_manifest(manifest_boundary(1) + 10);
    ck_assert(recover(REBUILD_IF_DUE).is_done == !has_attributes());
    ck_assert(state_of(0).committed.lsn == 3 && has(CN_FAMILY_SESSIONS, cn_key_session(0, 3)));
    expect(0, true, false, "xxxx");
    expect(1, true, false, "xxxx");
    tear_down();
}
END_TEST

enum use { USE_NONE, USE_WRITE, USE_FLUSH };

/* A store of which only RocksDB has made its part. Its manifest ends with a record per family. */
static void make_bare_store(enum use use)
{
    const struct kv_rocksdb_family families[] = {{.name = "meta", .write_buffer_bytes = MEMORY},
                                                 {.name = "objects", .write_buffer_bytes = MEMORY}};
    char path[PATH_BYTES];
    struct kv_rocksdb *db = NULL;
    temp_directory_make(directory, sizeof directory);
    const struct kv_rocksdb_options options = {
        .directory = text_format(path, sizeof path, "%s/store", directory),
        .families = families,
        .family_count = 2,
        .create = true,
        .cache_bytes = MEMORY,
        .sizes = {MEMORY, MEMORY, MEMORY, MEMORY, MEMORY, MEMORY}};
    ck_assert_int_eq(directory_make(path), ERR_OK);
    ck_assert_int_eq(kv_rocksdb_open(&options, &db, text, sizeof text), ERR_OK);
    if (use != USE_NONE)
        ck_assert_int_eq(kv_rocksdb_put_setting(db, "key", "value", NULL, 0), ERR_OK);
    if (use == USE_FLUSH)
        ck_assert_int_eq(kv_rocksdb_flush_all(db, true, NULL, 0), ERR_OK);
    kv_rocksdb_close(db);
}

START_TEST(a_crash_while_the_store_is_made_is_no_damage)
{
    static const off_t kept_bytes[] = {2, 7, 20};
    for (unsigned family = 1; family <= 2; family++)
        for (unsigned i = 0; i < sizeof kept_bytes / sizeof *kept_bytes; i++) {
            make_bare_store(USE_NONE);
            cut_manifest(manifest_boundary(family) + kept_bytes[i]);
            ck_assert(!recover(REBUILD_IF_DUE).is_done);
            write_version(0, 0, KEYS, 1);
            ck_assert(!recover(REBUILD_IF_DUE).is_done);
            expect(0, true, false, "xxxx");
            tear_down();
        }
}
END_TEST

/* The write is in the WAL, or was in an SST file that is gone too. */
START_TEST(the_same_cut_is_damage_once_something_was_written)
{
    char path[PATH_BYTES];
    make_bare_store(USE_NONE);
    off_t bytes = manifest_boundary(1) + 2;
    tear_down();
    for (enum use use = USE_WRITE; use <= USE_FLUSH; use++) {
        bool is_due = false;
        make_bare_store(use);
        cut_manifest(bytes);
        if (use == USE_FLUSH)
            lose("default", 0);
        text_format(path, sizeof path, "%s/store", directory);
        ck_assert(kv_rebuild_is_due(path, &is_due, text, sizeof text) == ERR_OK && is_due);
        tear_down();
    }
}
END_TEST

START_TEST(a_guessed_list_of_files_does_not_count_without_a_checksum)
{
    set_up();
    make_sum_relative(1);
    corrupt_file("MANIFEST-*");
    ck_assert_uint_eq(recover(REBUILD_IF_DUE).incomplete_count, 1);
    expect(0, true, false, "xxxx");
    expect(1, false, false, "xxxx");
    tear_down();
}
END_TEST

static void expect_failed_start(enum err failure)
{
    const struct rebuild_options options = {directory, cluster, MEMORY, MEMORY, REBUILD_IF_DUE};
    struct rebuild_result result;
    kv_store_close(store);
    store = NULL;
    seal_failure = failure;
    ck_assert_int_eq(rebuild_run(&options, &result, text, sizeof text), failure);
    seal_failure = ERR_OK;
    ck_assert(result.has_failed && recover(REBUILD_IF_DUE).is_done);
    expect(0, true, false, "xxxx");
}

START_TEST(a_damaged_manifest_is_not_opened_if_its_recovery_fails)
{
    set_up();
    cut_manifest(manifest_boundary(1) + 10);
    expect_failed_start(ERR_NO_SPACE);
    tear_down();
}
END_TEST

START_TEST(a_store_is_not_opened_if_the_next_start_would_replace_it)
{
    set_up();
    ck_assert_int_eq(rebuild_order(directory, NULL, 0), ERR_OK);
    expect_failed_start(ERR_IO);
    tear_down();
}
END_TEST

START_TEST(an_old_store_that_cannot_be_removed_stops_no_recovery)
{
    char path[PATH_BYTES];
    set_up();
    for (unsigned i = 0; i < 2; i++) {
        text_format(path, sizeof path, "%s/store.old/left/over", directory);
        ck_assert_int_eq(directory_make(path), ERR_OK);
        ck_assert(recover(REBUILD_ANYWAY).is_done);
    }
    expect(0, true, false, "xxxx");
    tear_down();
}
END_TEST

START_TEST(records_that_a_corrupt_block_had_replaced_become_a_gap)
{
    char path[PATH_BYTES];
    set_up();
    corrupt(strrchr(table_of("objects", 2, path), '/') + 1);
    ck_assert(!recover(REBUILD_IF_STUCK).is_done);
    ck_assert_uint_eq(recover(REBUILD_ANYWAY).incomplete_count, 0);
    expect(0, true, true, "x--x");
    expect(1, true, false, "xxxx");
    tear_down();
}
END_TEST

START_TEST(a_missing_file_is_a_gap_unless_older_records_lie_under_it)
{
    set_up();
    lose("objects", 1);
    lose("objects", 1);
    ck_assert_uint_eq(recover(REBUILD_ANYWAY).incomplete_count, 1);
    expect(0, false, false, "xxxx");
    expect(1, true, true, "----");
    tear_down();
}
END_TEST

START_TEST(a_missing_file_whose_records_were_all_replaced_costs_nothing)
{
    set_up();
    write_version(0, 1, 3, 3);
    lose("objects", 2);
    ck_assert(recover(REBUILD_ANYWAY).is_done);
    expect(0, true, false, "xxxx");
    tear_down();
}
END_TEST

START_TEST(a_damaged_wal_leaves_no_replica_complete)
{
    set_up();
    corrupt(".journal");
    ck_assert_uint_eq(recover(REBUILD_ANYWAY).incomplete_count, CHAINS);
    expect(0, false, false, "xxxx");
    expect(1, false, false, "xxxx");
    tear_down();
}
END_TEST

static bool is_prefix(uint32_t chain)
{
    struct cn_state_row state = state_of(chain);
    struct cn_sum_row sum;
    ck_assert_int_eq(cn_sum_row_get(&kv, chain, &state, &sum), ERR_OK);
    return sum.is_prefix;
}

START_TEST(an_incomplete_replica_is_a_prefix_only_if_its_checksum_confirms_it)
{
    set_up();
    lose("objects", 2);
    corrupt(".journal");
    recover(REBUILD_ANYWAY);
    ck_assert(!is_prefix(0));
    ck_assert(is_prefix(1));
    tear_down();
}
END_TEST

START_TEST(a_replica_without_its_state_is_a_prefix_only_if_its_objects_are_spared)
{
    set_up();
    lose("objects", 2);
    for (unsigned i = 0; i < 3; i++)
        lose("meta", 0);
    lose_vital_copy();
    recover(REBUILD_ANYWAY);
    ck_assert(!is_prefix(0));
    ck_assert(is_prefix(1));
    tear_down();
}
END_TEST

START_TEST(records_whose_entry_in_meta_is_lost_get_a_new_one)
{
    set_up();
    struct kv_batch *batch = kv_batch_new();
    struct cn_key key = key_of(CN_SET_ASIDE_FIRST, 0);
    struct cn_set_aside aside = {
        .copy = {.number = CN_SET_ASIDE_FIRST, .state = WIRE_COPY_SET_ASIDE}};
    cn_set_aside_put(&aside, batch);
    cn_inline_row_put(batch, &key, &(struct cn_row_facts){.version = {1, 1}}, NULL);
    write_and_flush(batch);
    lose("meta", 3);
    lose("meta", 1);
    lose_vital_copy();
    ck_assert_uint_eq(recover(REBUILD_ANYWAY).incomplete_count, CHAINS);
    expect(1, false, false, "xxxx");
    ck_assert_int_eq(cn_set_aside_stored_get(&kv, CN_SET_ASIDE_FIRST, &aside), ERR_OK);
    ck_assert(aside.copy.objects == 1 && aside.copy.flags == WIRE_COPY_INCOMPLETE);
    tear_down();
}
END_TEST

static void put_meta(struct cn_key key, bool is_there, bool flushes)
{
    struct kv_batch *batch = kv_batch_new();
    if (is_there)
        kv_batch_put(batch, CN_FAMILY_META, cn_key_slice(&key), slice_of_text("\1\1"), NULL);
    else
        kv_batch_delete(batch, CN_FAMILY_META, cn_key_slice(&key));
    ck_assert_int_eq(kv_store_write(store, batch, true, NULL, 0), ERR_OK);
    kv_batch_free(batch);
    if (flushes)
        ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
}

/* Each file of META in turn: with the newest states, with a deletion, and with what that deletes.
 * The start that meets the damage must leave the copy usable. */
START_TEST(the_states_of_replicas_outlast_a_damaged_file)
{
    char path[PATH_BYTES];
    for (unsigned i = 0; i < 2 * 5; i++) {
        set_up();
        put_meta(cn_key_gaps(0), true, true);
        put_meta(cn_key_gaps(0), false, true);
        kv_store_close(store);
        store = NULL;
        if (i % 2 == 0)
            lose("meta", i / 2);
        else
            corrupt(strrchr(table_of("meta", i / 2, path), '/') + 1);
        ck_assert_int_eq(try_to_open_store(), ERR_CORRUPT);
        ck_assert_uint_eq(recover(REBUILD_ANYWAY).incomplete_count, 0);
        expect(0, true, false, "xxxx");
        expect(1, true, false, "xxxx");
        ck_assert(state_of(0).committed.lsn == 2 && !is_prefix(0) && !is_prefix(1));
        tear_down();
    }
}
END_TEST

START_TEST(the_wal_is_newer_than_the_copy_of_the_states)
{
    set_up();
    put_meta(cn_key_gaps(0), true, true);
    put_meta(cn_key_gaps(0), false, false);
    put_meta(cn_key_gaps(1), true, false);
    for (unsigned i = 0; i < 4; i++)
        lose("meta", 0);
    ck_assert_uint_eq(recover(REBUILD_ANYWAY).incomplete_count, 0);
    expect(0, true, false, "xxxx");
    expect(1, true, true, "xxxx");
    tear_down();
}
END_TEST

/* An older release, or a full disk, leaves the copy of an earlier segment behind. */
START_TEST(an_outdated_or_corrupt_copy_of_the_states_is_not_used)
{
    char path[PATH_BYTES];
    for (unsigned is_outdated = 0; is_outdated < 2; is_outdated++) {
        struct buf *copy = NULL;
        set_up();
        text_format(path, sizeof path, "%s/store/vital", directory);
        ck_assert_int_eq(file_read(path, MEMORY, &copy), ERR_OK);
        if (is_outdated)
            write_version(0, 0, KEYS, 3);
        else
            copy->data[copy->length - 1] ^= 1;
        ck_assert_int_eq(file_write(path, buf_slice(copy)), ERR_OK);
        buf_unref(copy);
        lose("meta", 2 + is_outdated);
        ck_assert_uint_eq(recover(REBUILD_ANYWAY).incomplete_count, CHAINS);
        tear_down();
    }
}
END_TEST

/* No vital record is lost, so this needs no copy. */
START_TEST(a_replica_whose_counts_are_lost_counts_again)
{
    set_up();
    struct cn_state_row state = state_of(0);
    struct cn_sum_row sum;
    ck_assert_int_eq(cn_sum_row_get(&kv, 0, &state, &sum), ERR_OK);
    sum.counts = 7;
    struct kv_batch *batch = kv_batch_new();
    cn_sum_row_put(batch, 0, &sum);
    cn_count_row_put(batch, 0, 1, &(struct cn_count_row){.counts = 7, .rows = 1});
    write_and_flush(batch);
    batch = kv_batch_new();
    cn_count_row_put(batch, 0, 1, &(struct cn_count_row){.counts = 7, .rows = KEYS});
    write_and_flush(batch);
    lose("meta", 4);
    lose_vital_copy();
    ck_assert_uint_eq(recover(REBUILD_ANYWAY).incomplete_count, 0);
    ck_assert_int_eq(cn_sum_row_get(&kv, 0, &state, &sum), ERR_OK);
    ck_assert(sum.counts == 0 && !has(CN_FAMILY_META, cn_key_count(0, 1)));
    expect(0, true, false, "xxxx");
    tear_down();
}
END_TEST

START_TEST(all_sessions_of_a_replica_expire_if_some_are_lost)
{
    char path[PATH_BYTES];
    set_up();
    corrupt(strrchr(table_of("sessions", 2, path), '/') + 1);
    ck_assert(recover(REBUILD_IF_STUCK).is_done);
    expect(0, true, true, "xxxx");
    ck_assert(state_of(0).session_floor == CN_SESSION_FLOOR_ALL && state_of(0).trust.is_unverified);
    ck_assert(!has(CN_FAMILY_SESSIONS, cn_key_session(0, 1)));
    ck_assert(state_of(1).session_floor == 0 && has(CN_FAMILY_SESSIONS, cn_key_session(1, 1)));
    tear_down();
}
END_TEST

static struct cn_key listed_key(uint32_t index)
{
    struct cn_key key = {.length = CN_BAD_KEY_BYTES};
    (void)cn_bad_key((struct cn_chunk_name){.index = index}, key.bytes);
    return key;
}

static void put_listed_chunk(struct kv_batch *batch, uint32_t index, size_t bytes)
{
    static const uint8_t zeros[FAMILIES_EXTERNAL_BYTES_MIN];
    struct cn_key key = cn_key_chunk(0, (struct id128){0}, index);
    struct buf *value = buf_copy(slice_of(zeros, bytes));
    kv_batch_put(batch, CN_FAMILY_CHUNKS, cn_key_slice(&key), slice_of(NULL, 0), value);
    buf_unref(value);
    put_meta(listed_key(index), true, false);
}

START_TEST(a_chunk_whose_key_is_restored_is_no_longer_listed_as_corrupt)
{
    set_up();
    struct kv_batch *batch = kv_batch_new();
    put_listed_chunk(batch, 0, FAMILIES_EXTERNAL_BYTES_MIN);
    put_listed_chunk(batch, 1, 100); /* the value log does not have it */
    write_and_flush(batch);
    batch = kv_batch_new();
    put_listed_chunk(batch, 2, FAMILIES_EXTERNAL_BYTES_MIN);
    write_and_flush(batch);
    lose("chunks", 0);
    recover(REBUILD_ANYWAY);
    ck_assert(!has(CN_FAMILY_META, listed_key(0)));
    ck_assert(has(CN_FAMILY_META, listed_key(1)) && has(CN_FAMILY_META, listed_key(2)));
    tear_down();
}
END_TEST

START_TEST(an_incomplete_replica_may_have_leftovers_of_a_split_again)
{
    set_up();
    struct cn_state_row state = state_of(0);
    struct cn_sum_row sum;
    ck_assert_int_eq(cn_sum_row_get(&kv, 0, &state, &sum), ERR_OK);
    sum.pruned = 1;
    struct kv_batch *batch = kv_batch_new();
    cn_sum_row_put(batch, 0, &sum);
    write_and_flush(batch);
    corrupt_file("MANIFEST-*");
    lose("objects", 2);
    ck_assert_uint_eq(recover(REBUILD_IF_DUE).incomplete_count, 1);
    state = state_of(0);
    ck_assert_int_eq(cn_sum_row_get(&kv, 0, &state, &sum), ERR_OK);
    ck_assert_uint_eq(sum.pruned, 0);
    tear_down();
}
END_TEST

SUITE_MAIN("recovery", a_guessed_list_of_files_counts_as_far_as_the_checksums_confirm_it,
           a_manifest_that_has_lost_whole_records_is_recovered,
           a_crash_in_a_flush_costs_nothing_even_without_a_checksum,
           a_crash_in_the_flush_of_a_start_is_no_damage,
           a_crash_while_the_store_is_made_is_no_damage,
           the_same_cut_is_damage_once_something_was_written,
           a_guessed_list_of_files_does_not_count_without_a_checksum,
           a_damaged_manifest_is_not_opened_if_its_recovery_fails,
           a_store_is_not_opened_if_the_next_start_would_replace_it,
           an_old_store_that_cannot_be_removed_stops_no_recovery,
           records_that_a_corrupt_block_had_replaced_become_a_gap,
           a_missing_file_is_a_gap_unless_older_records_lie_under_it,
           a_missing_file_whose_records_were_all_replaced_costs_nothing,
           a_damaged_wal_leaves_no_replica_complete,
           a_replica_without_its_state_is_a_prefix_only_if_its_objects_are_spared,
           an_incomplete_replica_is_a_prefix_only_if_its_checksum_confirms_it,
           records_whose_entry_in_meta_is_lost_get_a_new_one,
           the_states_of_replicas_outlast_a_damaged_file,
           the_wal_is_newer_than_the_copy_of_the_states,
           an_outdated_or_corrupt_copy_of_the_states_is_not_used,
           a_replica_whose_counts_are_lost_counts_again,
           all_sessions_of_a_replica_expire_if_some_are_lost,
           a_chunk_whose_key_is_restored_is_no_longer_listed_as_corrupt,
           an_incomplete_replica_may_have_leftovers_of_a_split_again)
