/* base/store/reclaim/kv_walked.c, and the purges of a real store that follow from it (D139). */
#include "base/store/journal_layer/kv_walk.h"
#include "base/store/kv_store_internal.h"
#include "base/store/reclaim/kv_walked.h"
#include "base/text.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

/* ---- ranges and plans ---- */

enum { MIB = 1 << 20 };

static void add(struct kv_walked *walked, const char *first, const char *last, uint64_t tombstones,
                unsigned times)
{
    for (unsigned i = 0; i < times; i++)
        kv_walked_add(walked, slice_of_text(first), slice_of_text(last), tombstones);
}

static bool is(const struct buf *key, const char *text)
{
    return slice_equal(buf_slice(key), slice_of_text(text));
}

START_TEST(overlapping_ranges_are_merged)
{
    struct kv_walked walked = {0};
    add(&walked, "m", "p", 40, 1);
    add(&walked, "a", "c", 50, 1);
    add(&walked, "x", "", 60, 1);
    add(&walked, "b", "n", 45, 1);
    add(&walked, "y", "z", 70, 1);
    ck_assert_uint_eq(walked.count, 2);
    ck_assert(is(walked.ranges[0].first, "a") && is(walked.ranges[0].last, "p"));
    ck_assert_uint_eq(walked.ranges[0].tombstones, 50);
    ck_assert_uint_eq(walked.ranges[0].steps, 135);
    ck_assert(is(walked.ranges[1].first, "x") && is(walked.ranges[1].last, ""));
    kv_walked_release(&walked);
}
END_TEST

START_TEST(a_full_table_keeps_the_ranges_that_cost_most)
{
    struct kv_walked walked = {0};
    char key[16];
    char last[16];
    add(&walked, "a", "b", 100000, 1);
    for (unsigned i = 0; i < 2 * KV_WALKED_RANGES_MAX; i++)
        add(&walked, text_format(key, sizeof key, "k%06u", i),
            text_format(last, sizeof last, "k%06uz", i), 40, 1);
    ck_assert_uint_le(walked.count, KV_WALKED_RANGES_MAX);
    ck_assert(is(walked.ranges[0].first, "a"));
    kv_walked_release(&walked);
}
END_TEST

/* The number of compactions, in a family with a small base level and three files of 64 MiB. */
static size_t planned(struct kv_walked *walked)
{
    struct kv_table items[] = {
        {.level = 5, .bytes = MIB, .first = slice_of_text("0"), .last = slice_of_text("1")},
        {.level = 6, .bytes = 64ULL * MIB, .first = slice_of_text("a"), .last = slice_of_text("h")},
        {.level = 6, .bytes = 64ULL * MIB, .first = slice_of_text("i"), .last = slice_of_text("p")},
        {.level = 6, .bytes = 64ULL * MIB, .first = slice_of_text("q"), .last = slice_of_text("z")},
    };
    struct kv_purges plan = kv_walked_plan(walked, &(struct kv_tables){items, 4, NULL}, MIB);
    size_t count = plan.count;
    kv_purges_release(&plan);
    return count;
}

START_TEST(a_compaction_needs_enough_walks_and_enough_tombstones)
{
    struct kv_walked walked = {0};
    add(&walked, "b", "c", 1000, 10000);
    ck_assert_uint_eq(planned(&walked), 0);
    kv_walked_release(&walked);
    add(&walked, "b", "c", 10000, 5);
    ck_assert_uint_eq(planned(&walked), 0);
    add(&walked, "b", "c", 10000, 5);
    ck_assert_uint_eq(planned(&walked), 1);
    ck_assert_uint_eq(walked.count, 0);
}
END_TEST

START_TEST(ranges_in_one_file_pay_for_it_together)
{
    struct kv_walked walked = {0};
    add(&walked, "b", "c", 3000, 100);
    add(&walked, "d", "e", 3000, 100);
    ck_assert_uint_eq(planned(&walked), 1);
    add(&walked, "b", "c", 5000, 100);
    add(&walked, "r", "s", 5000, 100);
    ck_assert_uint_eq(planned(&walked), 2); /* the file between them stays */
}
END_TEST

START_TEST(a_cheap_range_does_not_hold_back_an_expensive_one)
{
    struct kv_walked walked = {0};
    add(&walked, "b", "c", 5000, 100);
    add(&walked, "j", "r", 40, 1);
    ck_assert_uint_eq(planned(&walked), 1);
    ck_assert(walked.count == 1 && is(walked.ranges[0].first, "j"));
    kv_walked_release(&walked);
}
END_TEST

/* ---- a real store ---- */

enum { JOBS = 3000, POLLS = 10 };

static char directory[128];
static struct kv_store *store;
static unsigned compactions;

/* NOLINTBEGIN(clang-diagnostic-reserved-identifier): the linker's names */
void __real_kv_rocksdb_compact(struct kv_rocksdb *db, unsigned family, struct slice first,
                               struct slice last, enum kv_rocksdb_compaction kind);
void __wrap_kv_rocksdb_compact(struct kv_rocksdb *db, unsigned family, struct slice first,
                               struct slice last, enum kv_rocksdb_compaction kind);

void __wrap_kv_rocksdb_compact(struct kv_rocksdb *db, unsigned family, struct slice first,
                               struct slice last, enum kv_rocksdb_compaction kind)
{
    compactions++;
    __real_kv_rocksdb_compact(db, family, first, last, kind);
}
/* NOLINTEND(clang-diagnostic-reserved-identifier) */

/* A value of NULL deletes. */
static void write_keys(const char *prefix, unsigned count, const char *value)
{
    char key[32];
    struct kv_batch *batch = kv_batch_new();
    for (unsigned i = 0; i < count; i++) {
        struct slice name = slice_of_text(text_format(key, sizeof key, "%s%06u", prefix, i));
        if (value == NULL)
            kv_batch_delete(batch, 0, name);
        else
            kv_batch_put(batch, 0, name, slice_of_text(value), NULL);
    }
    ck_assert_int_eq(kv_store_write(store, batch, false, NULL, 0), ERR_OK);
    kv_batch_free(batch);
}

static void flush(void)
{
    ck_assert_int_eq(kv_store_flush(store, NULL, 0), ERR_OK);
}

/* So many records that the deleted ones are not worth a compaction for space. */
static void write_others(const char *prefix)
{
    char value[400] = {0};
    write_keys(prefix, JOBS, memset(value, 'v', sizeof value - 1));
}

static void open_store(void)
{
    static const struct kv_store_family families[] = {{.name = "objects", .reclaimed = true}};
    temp_directory_make(directory, sizeof directory);
    const struct kv_store_options options = {.directory = directory,
                                             .families = families,
                                             .family_count = 1,
                                             .create = true,
                                             .journal = true};
    ck_assert_int_eq(kv_store_open(&options, &store, NULL, 0), ERR_OK);
    compactions = 0;
    write_others("other/");
    write_keys("queue/z", 1, "job");
}

static void close_store(void)
{
    kv_store_close(store);
    temp_directory_remove(directory);
}

static void run_jobs(void)
{
    write_keys("queue/", JOBS, "job");
    write_keys("queue/", JOBS, NULL);
}

static void poll_queue(struct kv kv, unsigned times)
{
    for (unsigned i = 0; i < times; i++) {
        struct kv_scan scan =
            kv_scan_heads(&kv, 0, slice_of_text("queue/"), slice_of_text("queue0"));
        ck_assert(kv_scan_next(&scan) && slice_equal(scan.key, slice_of_text("queue/z000000")));
        ck_assert_int_eq(kv_scan_end(&scan), ERR_OK);
    }
    kv_store_reclaim(store);
}

static uint64_t tombstones(void)
{
    struct kv_walk walk;
    kv_walk_open(&walk, store->journal, 0, slice_of_text("queue/"), slice_of_text("queue0"));
    uint64_t count = walk.cursor.tombstones;
    ck_assert_int_eq(kv_walk_close(&walk, ERR_IO, NULL, 0), ERR_OK);
    return count;
}

static void assert_polls_purge(void)
{
    unsigned before = compactions;
    poll_queue(kv_store_interface(store), 1);
    ck_assert_uint_eq(tombstones(), JOBS);
    ck_assert_uint_eq(compactions, before);
    poll_queue(kv_store_interface(store), POLLS);
    ck_assert_uint_eq(tombstones(), 0);
    before = compactions;
    poll_queue(kv_store_interface(store), POLLS);
    ck_assert_uint_eq(compactions, before);
}

START_TEST(tombstones_that_are_walked_leave_memtables_and_files)
{
    open_store();
    run_jobs();
    assert_polls_purge(); /* there is no file yet */
    run_jobs();
    assert_polls_purge();
    run_jobs();
    write_others("rest/");
    flush();
    assert_polls_purge();
    close_store();
}
END_TEST

START_TEST(a_view_causes_no_compaction_and_defeats_only_one)
{
    open_store();
    flush();
    struct kv_store_view *view = kv_store_view_open(store, false);
    run_jobs();
    struct kv_store_view *later = kv_store_view_open(store, false);
    poll_queue(kv_store_view_interface(later), 2 * POLLS);
    kv_store_view_close(later);
    ck_assert_uint_eq(compactions, 0);

    poll_queue(kv_store_interface(store), 2 * POLLS);
    unsigned futile = compactions;
    ck_assert_uint_gt(futile, 0);
    poll_queue(kv_store_interface(store), 2 * POLLS);
    ck_assert_uint_eq(compactions, futile);
    kv_store_view_close(view);
    poll_queue(kv_store_interface(store), 1);
    ck_assert_uint_eq(tombstones(), 0);
    close_store();
}
END_TEST

SUITE_MAIN("kv_walked", overlapping_ranges_are_merged, a_full_table_keeps_the_ranges_that_cost_most,
           a_compaction_needs_enough_walks_and_enough_tombstones,
           ranges_in_one_file_pay_for_it_together,
           a_cheap_range_does_not_hold_back_an_expensive_one,
           tombstones_that_are_walked_leave_memtables_and_files,
           a_view_causes_no_compaction_and_defeats_only_one)
