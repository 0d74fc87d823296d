/* base/store/space/kv_headroom.c and kv_reclaim.c, with RocksDB on a small tmpfs. Each test
 * mounts it in a mount namespace of its own, which needs root; otherwise all are skipped (status
 * 77). */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/store/journal_layer/kv_journal.h"
#include "base/store/kv_store_internal.h"
#include "base/store/rebuild/kv_rebuild.h"
#include "base/store/rocksdb/kv_tables.h"
#include "base/store/space/kv_ballast.h"
#include "base/store/space/kv_headroom.h"
#include "base/system/host.h"
#include "base/text.h"
#include "tests/lib/temp_directory.h"

enum { MIB = 1 << 20, VALUE_BYTES = 32 << 10, PER_MIB = MIB / VALUE_BYTES };
enum { RECORDS, CHUNKS, FULL_SHARE = 32 };

static const struct kv_store_family families[] = {
    {.name = "records", .reclaimed = true, .write_buffer_bytes = MIB / 2},
    {.name = "chunks", .write_buffer_bytes = MIB / 2, .external_min_bytes = 4096},
};

static char root[128];
static char directory[160];
static struct kv_store *store;
static atomic_bool holds_compaction;
static atomic_bool fails_compaction;
static sem_t level0_is_long;
static sem_t writes_are_done;

/* Holds one compaction until level 0 is long, and then long enough for writes that do not wait to
 * make it too long. RocksDB compacts on its threads of low priority. */
int fdatasync(int fildes)
{
    char name[16] = "";
    (void)pthread_getname_np(pthread_self(), name, sizeof name);
    bool is_compaction = strncmp(name, "rocksdb:low", 11) == 0;
    if (is_compaction && atomic_exchange(&fails_compaction, false)) {
        errno = ENOSPC;
        return -1;
    }
    if (is_compaction && atomic_exchange(&holds_compaction, false)) {
        struct timespec until;
        (void)sem_wait(&level0_is_long);
        (void)clock_gettime(CLOCK_REALTIME, &until);
        until.tv_sec++;
        (void)sem_timedwait(&writes_are_done, &until);
    }
    return (int)syscall(SYS_fdatasync, fildes);
}

static bool enter_namespace(void)
{
    return unshare(CLONE_NEWNS) == 0 && mount("none", "/", "", MS_REC | MS_PRIVATE, NULL) == 0;
}

static void setup(void)
{
    temp_directory_make(root, sizeof root);
    text_format(directory, sizeof directory, "%s/db", root);
    ck_assert(enter_namespace());
    ck_assert_int_eq(mount("catena-test", root, "tmpfs", 0, "size=64m"), 0);
}

static void teardown(void)
{
    kv_store_close(store);
    ck_assert_int_eq(umount(root), 0);
    temp_directory_remove(root);
}

static void resize_disk(const char *size)
{
    ck_assert_int_eq(mount("catena-test", root, "tmpfs", MS_REMOUNT, size), 0);
}

static uint64_t free_bytes(void)
{
    uint64_t total = 0;
    uint64_t available = 0;
    ck_assert_int_eq(host_disk_space(root, &total, &available), ERR_OK);
    return available;
}

/* Another program takes the rest of the disk. */
static void leave_free(uint64_t bytes)
{
    char path[200];
    int fd = open(text_format(path, sizeof path, "%s/foreign", root), O_WRONLY | O_CREAT, 0600);
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(fallocate(fd, 0, lseek(fd, 0, SEEK_END), (off_t)(free_bytes() - bytes)), 0);
    close(fd);
}

static struct kv_store_options options = {.directory = directory,
                                          .families = families,
                                          .family_count = 2,
                                          .create = true,
                                          .journal = true};

static void reopen(void)
{
    char text[300] = "";
    kv_store_close(store);
    kv_ballast_halve_if_short(directory);
    ck_assert_msg(kv_store_open(&options, &store, text, sizeof text) == ERR_OK, "%s", text);
}

/* Puts or deletes every step-th key of [from, to), one write each. */
static void change(unsigned family, unsigned from, unsigned to, unsigned step, bool is_put)
{
    struct buf *value = buf_new(VALUE_BYTES);
    memset(value->data, 'v', VALUE_BYTES);
    for (unsigned i = from; i < to; i += step) {
        char name[16];
        char text[300] = "";
        struct slice key = slice_of_text(text_format(name, sizeof name, "%06u", i));
        struct kv_batch *batch = kv_batch_new();
        if (is_put)
            kv_batch_put(batch, family, key, slice_of(NULL, 0), value);
        else
            kv_batch_delete(batch, family, key);
        ck_assert_msg(kv_store_write(store, batch, true, text, sizeof text) == ERR_OK, "%s", text);
        kv_batch_free(batch);
    }
    buf_unref(value);
}

/* The flush empties the journal. Otherwise the restart would replay it into a number of level-0
 * files that depends on timing, and enough of them start an automatic compaction. */
static void store_mib(unsigned mib)
{
    reopen();
    change(RECORDS, 0, mib * PER_MIB, 1, true);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    kv_journal_compact(store->journal, RECORDS, slice_of(NULL, 0), slice_of(NULL, 0),
                       KV_ROCKSDB_COMPACT_ALL_LEVELS);
    reopen();
    ck_assert_uint_lt(kv_store_journal(store).replayed_bytes, VALUE_BYTES);
}

static uint64_t table_bytes(void)
{
    return kv_store_property(store, RECORDS, "rocksdb.live-sst-files-size");
}

static unsigned level0_tables(void)
{
    struct kv_tables tables;
    kv_tables_list(store->db, &tables);
    unsigned count = 0;
    for (size_t i = 0; i < tables.count; i++)
        count += tables.items[i].family == RECORDS && tables.items[i].level == 0 ? 1 : 0;
    kv_tables_release(&tables);
    return count;
}

static uint64_t bytes_written(void)
{
    FILE *file = fopen("/proc/self/io", "r");
    ck_assert_ptr_nonnull(file);
    char line[100];
    uint64_t bytes = 0;
    while (fgets(line, sizeof line, file) != NULL)
        if (strncmp(line, "wchar: ", 7) == 0)
            bytes = strtoull(line + 7, NULL, 10);
    (void)fclose(file);
    return bytes;
}

/* The store has one large file, as earlier releases wrote them on any disk. */
START_TEST(a_compaction_that_does_not_fit_stops_nothing_and_deletions_end_that)
{
    resize_disk("size=128g");
    store_mib(30);
    resize_disk("size=64m");
    reopen();
    leave_free(12 * MIB);
    for (unsigned i = 0; i < 40 * PER_MIB; i++)
        change(RECORDS, 0, 1, 1, true);
    ck_assert_uint_gt(level0_tables(), 36); /* where RocksDB would stop all writes */
    ck_assert_uint_gt(kv_store_reserve_bytes(store), 30 * MIB);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    reopen();
    change(RECORDS, 0, 25 * PER_MIB, 1, false);
    kv_store_reclaim(store);
    ck_assert_uint_lt(table_bytes(), 6 * MIB);
    ck_assert_uint_lt(kv_store_reserve_bytes(store), free_bytes());
    ck_assert_uint_eq(level0_tables(), 0);
}
END_TEST

START_TEST(writes_wait_for_slow_compactions)
{
    resize_disk("size=128g");
    reopen();
    reopen(); /* RocksDB now flushes only when the journal begins a segment */
    ck_assert_int_eq(sem_init(&level0_is_long, 0, 0) | sem_init(&writes_are_done, 0, 0), 0);
    atomic_store(&holds_compaction, true);
    for (unsigned i = 0; i < 40 * PER_MIB / 2; i++) {
        change(RECORDS, 0, 2, 1, true);
        ck_assert_uint_le(level0_tables(), 22);
        if (level0_tables() >= 18)
            (void)sem_post(&level0_is_long);
    }
    ck_assert(!atomic_load(&holds_compaction));
    (void)sem_post(&writes_are_done);
}
END_TEST

START_TEST(the_ballast_carries_deletions_on_a_disk_without_a_free_byte)
{
    store_mib(20);
    while (kv_store_reserve_bytes(store) > MIB) /* the ballast grows in steps */
        kv_store_tend(store);
    leave_free(0);
    change(RECORDS, 20 * PER_MIB, 22 * PER_MIB, 1, true); /* accepted before that was known */
    change(CHUNKS, 0, 8, 1, true);
    change(RECORDS, 0, 22 * PER_MIB, 2, false);
    kv_store_reclaim(store);
    ck_assert_uint_lt(table_bytes(), 12 * MIB);
}
END_TEST

START_TEST(a_program_that_takes_all_that_is_released_leaves_room_for_deletions)
{
    store_mib(20);
    while (kv_store_reserve_bytes(store) > MIB)
        kv_store_tend(store);
    uint64_t held = kv_ballast_bytes(directory);
    for (unsigned i = 0; i < 4; i++) {
        if (free_bytes() > 0)
            leave_free(0);
        ck_assert(kv_headroom_claim(store->headroom, 0));
    }
    ck_assert_uint_gt(kv_ballast_bytes(directory), held / 3);
}
END_TEST

START_TEST(an_idle_flush_waits_while_another_program_is_taking_space)
{
    store_mib(20);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    while (kv_store_reserve_bytes(store) > MIB)
        kv_store_tend(store);
    change(RECORDS, 20 * PER_MIB, (20 * PER_MIB) + 12, 1, true); /* for the flush */
    kv_headroom_check(store->headroom);
    while (kv_headroom_spare_bytes(store->headroom) > -MIB / 2) {
        ck_assert(kv_headroom_release(store->headroom, 0));
        leave_free(MIB / 2);
    }
    ck_assert(kv_headroom_wants_flush(store->headroom));
    leave_free(0);
    ck_assert(!kv_headroom_wants_flush(store->headroom));
}
END_TEST

START_TEST(a_restart_on_a_full_disk_leaves_room_for_deletions)
{
    store_mib(20);
    while (kv_store_reserve_bytes(store) > MIB)
        kv_store_tend(store);
    leave_free(0);
    reopen();
    leave_free(0);
    change(RECORDS, 20 * PER_MIB, 22 * PER_MIB, 1, true); /* more than the journal's files hold */
    change(RECORDS, 0, 22 * PER_MIB, 1, false);
    kv_store_reclaim(store);
    ck_assert_uint_lt(table_bytes(), 10 * MIB);
}
END_TEST

START_TEST(a_flush_that_does_not_fit_is_put_off)
{
    reopen();
    reopen();
    change(RECORDS, 0, PER_MIB / 2, 1, true);
    leave_free(MIB / 4);
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_NO_SPACE);
    change(RECORDS, 0, 1, 1, false);
    resize_disk("size=80m");
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
}
END_TEST

/* While another program takes space, no more ballast is released than the flush has claimed. */
START_TEST(a_flush_claims_space_for_the_records_that_are_held_back)
{
    const struct kv_store_family held[] = {{.name = "records", .often_replaced = true},
                                           families[1]};
    char text[300] = "";
    options.families = held;
    reopen();
    reopen();
    change(RECORDS, 0, 6, 1, true);
    ck_assert_uint_eq(kv_ballast_resize(directory, MIB), MIB);
    leave_free(MIB / 4);
    kv_headroom_tend(store->headroom);
    leave_free(0);
    ck_assert_msg(kv_store_flush(store, text, sizeof text) == ERR_OK, "%s", text);
    ck_assert_uint_gt(table_bytes(), 6ULL * VALUE_BYTES);
    options.families = families;
}
END_TEST

START_TEST(the_work_follows_what_was_deleted)
{
    resize_disk("size=128m");
    store_mib(40);
    kv_store_set_reclaim_share(store, FULL_SHARE);
    uint64_t stored = table_bytes();
    uint64_t written = bytes_written();
    change(RECORDS, 20 * PER_MIB, 22 * PER_MIB, 2, false);
    change(RECORDS, 39 * PER_MIB, 39 * PER_MIB + 1, 1, false);
    kv_store_reclaim(store);
    ck_assert_uint_le(table_bytes(), stored - MIB);
    ck_assert_uint_lt(bytes_written() - written, 10 * MIB);
}
END_TEST

/* Another program took the space while the compaction ran. */
START_TEST(a_compaction_that_failed_is_tried_again)
{
    resize_disk("size=128g");
    store_mib(4);
    kv_store_reclaim(store);
    change(RECORDS, 0, 4 * PER_MIB, 2, false);
    atomic_store(&fails_compaction, true);
    kv_store_reclaim(store);
    ck_assert(!atomic_load(&fails_compaction));
    ck_assert_uint_gt(table_bytes(), 4 * MIB);
    kv_store_reclaim(store);
    ck_assert_uint_lt(table_bytes(), 3 * MIB);
}
END_TEST

/* On a small disk the levels are small too, and RocksDB would compact these tombstones by itself.
 */
START_TEST(what_was_deleted_before_a_restart_is_found)
{
    resize_disk("size=128g");
    store_mib(16);
    change(RECORDS, 0, 16 * PER_MIB, 2, false);
    reopen();
    ck_assert_uint_gt(table_bytes(), 16 * MIB);
    kv_store_reclaim(store);
    ck_assert_uint_lt(table_bytes(), 9 * MIB);
}
END_TEST

/* How many of the keys [from, to) have a record. */
static unsigned count_records(struct kv kv, unsigned from, unsigned to)
{
    unsigned count = 0;
    for (unsigned i = from; i < to; i++) {
        char name[16];
        struct buf *value = NULL;
        struct slice key = slice_of_text(text_format(name, sizeof name, "%06u", i));
        ck_assert_int_eq(kv_get(&kv, RECORDS, key, &value), ERR_OK);
        count += value != NULL ? 1 : 0;
        buf_unref(value);
    }
    return count;
}

START_TEST(files_without_a_live_record_go_although_no_compaction_fits)
{
    store_mib(20);
    leave_free(MIB);
    struct kv_store_view *view = kv_store_view_open(store, true);
    change(RECORDS, 4 * PER_MIB + 1, 12 * PER_MIB + 1, 1, false);
    kv_store_reclaim(store);
    ck_assert_uint_eq(count_records(kv_store_view_interface(view), 0, 20 * PER_MIB), 20 * PER_MIB);
    kv_store_view_close(view);
    kv_store_reclaim(store);
    ck_assert_uint_lt(table_bytes(), 13 * MIB);
    reopen();
    ck_assert_uint_eq(count_records(kv_store_interface(store), 0, 20 * PER_MIB), 12 * PER_MIB);
}
END_TEST

/* In the first record of the family's first file. */
static void corrupt_table(void)
{
    char path[200];
    struct kv_tables tables;
    kv_tables_list(store->db, &tables);
    text_format(path, sizeof path, "%s%s", directory, kv_tables_of(&tables, RECORDS).items[0].name);
    kv_tables_release(&tables);
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    ck_assert_int_eq(pwrite(fd, "X", 1, 1000), 1);
    close(fd);
}

START_TEST(deletions_free_space_beside_a_corrupt_table)
{
    store_mib(20);
    corrupt_table();
    options.never_compacts = true;
    reopen();
    options.never_compacts = false;
    change(RECORDS, 0, 16 * PER_MIB, 1, false);
    kv_store_set_reclaim_share(store, FULL_SHARE);
    kv_store_tend(store);
    ck_assert_uint_lt(table_bytes(), 5 * MIB);
    change(RECORDS, 0, 1, 1, true);
    ck_assert_uint_eq(count_records(kv_store_interface(store), PER_MIB, 20 * PER_MIB), 4 * PER_MIB);
}
END_TEST

START_TEST(a_corrupt_table_is_replaced_without_room_for_a_copy_of_the_store)
{
    char text[300] = "";
    struct kv_rebuild *rebuild = NULL;
    store_mib(20);
    corrupt_table();
    kv_store_close(store);
    store = NULL;
    leave_free(2 * MIB);
    ck_assert_msg(kv_rebuild_begin(&options, &rebuild, text, sizeof text) == ERR_OK, "%s", text);
    ck_assert_uint_eq(kv_rebuild_losses(rebuild)->range_count, 1);
    ck_assert_int_eq(kv_rebuild_finish(rebuild, NULL, 0), ERR_OK);
    ck_assert_int_eq(kv_rebuild_swap(directory, NULL, 0), ERR_OK);
    reopen();
    ck_assert_uint_eq(count_records(kv_store_interface(store), 0, 20 * PER_MIB), 20 * PER_MIB - 1);
    change(RECORDS, 0, 20 * PER_MIB, 1, false);
    kv_store_reclaim(store);
    ck_assert_uint_lt(table_bytes(), MIB);
}
END_TEST

static uint64_t collect_values(void)
{
    for (bool has_more = true; has_more;)
        ck_assert_int_eq(kv_store_collect(store, MIB, &has_more, NULL, 0), ERR_OK);
    return kv_store_values(store).bytes;
}

START_TEST(mostly_live_segments_are_collected_only_when_space_is_short)
{
    reopen();
    change(CHUNKS, 0, 24 * PER_MIB, 1, true);
    change(CHUNKS, 0, 24 * PER_MIB, 60, false);
    ck_assert_uint_gt(collect_values(), 24 * MIB);
    kv_store_set_reclaim_share(store, FULL_SHARE);
    uint64_t bytes = collect_values();
    ck_assert_uint_eq(bytes, kv_store_values(store).live_bytes);
}
END_TEST

int main(void)
{
    if (!enter_namespace()) {
        (void)puts("SKIPPED: mounting a tmpfs needs root (CAP_SYS_ADMIN)");
        return 77;
    }
    Suite *suite = suite_create("kv_full_disk");
    TCase *tcase = tcase_create("kv_full_disk");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_compaction_that_does_not_fit_stops_nothing_and_deletions_end_that);
    tcase_add_test(tcase, writes_wait_for_slow_compactions);
    tcase_add_test(tcase, the_ballast_carries_deletions_on_a_disk_without_a_free_byte);
    tcase_add_test(tcase, a_program_that_takes_all_that_is_released_leaves_room_for_deletions);
    tcase_add_test(tcase, an_idle_flush_waits_while_another_program_is_taking_space);
    tcase_add_test(tcase, a_restart_on_a_full_disk_leaves_room_for_deletions);
    tcase_add_test(tcase, a_flush_that_does_not_fit_is_put_off);
    tcase_add_test(tcase, a_flush_claims_space_for_the_records_that_are_held_back);
    tcase_add_test(tcase, the_work_follows_what_was_deleted);
    tcase_add_test(tcase, a_compaction_that_failed_is_tried_again);
    tcase_add_test(tcase, what_was_deleted_before_a_restart_is_found);
    tcase_add_test(tcase, mostly_live_segments_are_collected_only_when_space_is_short);
    if (kv_table_can_delete) {
        tcase_add_test(tcase, files_without_a_live_record_go_although_no_compaction_fits);
        tcase_add_test(tcase, deletions_free_space_beside_a_corrupt_table);
    } else {
        (void)puts("SKIPPED: this RocksDB cannot delete single SST files");
        (void)fflush(stdout);
    }
    tcase_add_test(tcase, a_corrupt_table_is_replaced_without_room_for_a_copy_of_the_store);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
