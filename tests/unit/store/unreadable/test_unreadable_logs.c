/* R131 in the WAL and the value log. */
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/store/journal/journal_format.h"
#include "base/text.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/store/unreadable/bad_sectors.h"
#include "tests/unit/store/values_store.h"

enum { BLOCK = BAD_BLOCK_BYTES, BLOCKS = 8, WAL_BYTES = BLOCKS * BLOCK };

static char path[JOURNAL_PATH_BYTES];

static void finish(void)
{
    bad_sectors_clear();
    remove_directory();
}

/* ---- the WAL ---- */

/* Appends a synced record that ends at this offset. */
static void append_until(struct journal *journal, uint64_t end)
{
    static uint8_t body[WAL_BYTES];
    uint64_t place = journal_next_place(journal);
    memset(body, 1, sizeof body);
    ck_assert_int_eq(journal_append(journal, slice_of(body, end - place), &place), ERR_OK);
    ck_assert_int_eq(journal_sync(journal), ERR_OK);
}

static void begin_segment(struct journal *journal, uint64_t oldest)
{
    uint64_t place = 0;
    ck_assert_int_eq(journal_begin(journal, oldest, slice_of_text("rows"), &place), ERR_OK);
}

static struct journal *new_journal(void)
{
    new_directory();
    ck_assert_int_eq(mkdir(directory, 0700), 0);
    struct journal *journal = journal_new(directory, WAL_BYTES, &(struct journal_end){0}, NULL);
    begin_segment(journal, 0);
    ck_assert_int_eq(truncate(journal_path(directory, 1, path), WAL_BYTES), 0);
    return journal;
}

static enum err ignore(void *context, const struct journal_record *record)
{
    (void)context;
    (void)record;
    return ERR_OK;
}

/* A bit for each block of segment 1 without which the journal still has all its records. It must
 * be refused without any other. */
static unsigned dispensable_blocks(uint64_t records)
{
    unsigned blocks = 0;
    for (unsigned i = 0; i < BLOCKS; i++) {
        struct journal_end end = {0};
        bad_sectors_clear();
        bad_sector_add(journal_path(directory, 1, path), (uint64_t)i * BLOCK, EIO);
        enum err err = journal_read(directory, ignore, NULL, &end, NULL, 0);
        ck_assert(err == ERR_OK ? end.sequence == records : err == ERR_CORRUPT);
        blocks |= err == ERR_OK ? 1U << i : 0;
    }
    return blocks;
}

START_TEST(only_blocks_that_may_hold_records_are_needed_after_a_crash)
{
    static const struct {
        uint64_t first_end, second_end;
        unsigned dispensable;
    } cases[] = {
        {1000, 2000, 0xfe},
        {1000, 2 * BLOCK + 8, 0xf8},    /* the body of the last record reaches into a block */
        {BLOCK, BLOCK + 500, 0xfc},     /* the last record is alone in its block */
        {BLOCK - 8, BLOCK + 500, 0xfc}, /* its header lies in two blocks */
        {1000, BLOCK - 8, 0xfe},        /* the next header would */
        {1000, 2 * BLOCK + 0ULL, 0xf8}, /* nothing shows that the next block is unused */
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct journal *journal = new_journal();
        append_until(journal, cases[i].first_end);
        append_until(journal, cases[i].second_end);
        journal_free(journal);
        ck_assert_msg(dispensable_blocks(3) == cases[i].dispensable, "case %zu", i);
        finish();
    }
}
END_TEST

START_TEST(no_unused_block_is_needed_after_a_stop)
{
    struct journal *journal = new_journal();
    append_until(journal, BLOCK);
    journal_trim(journal);
    journal_free(journal);
    ck_assert_uint_eq(dispensable_blocks(2), 0xfe);
    finish();
}
END_TEST

START_TEST(the_next_segment_shows_that_a_bad_block_held_no_record)
{
    struct journal *journal = new_journal();
    append_until(journal, 2ULL * BLOCK);
    begin_segment(journal, 1);
    journal_free(journal);
    ck_assert_uint_eq(dispensable_blocks(3), 0xfc);
    finish();
}
END_TEST

START_TEST(a_wal_file_with_a_bad_block_is_not_used_again)
{
    struct journal_end end;
    journal_free(new_journal());
    bad_sector_add(path, WAL_BYTES - 1, EIO);
    ck_assert_int_eq(journal_read(directory, ignore, NULL, &end, NULL, 0), ERR_OK);
    struct journal *journal = journal_new(directory, WAL_BYTES, &end, NULL);
    begin_segment(journal, 0);
    ck_assert_int_ne(access(journal_spare_path(directory, path), F_OK), 0);
    begin_segment(journal, 0);
    ck_assert_int_eq(access(path, F_OK), 0);
    journal_free(journal);
    finish();
}
END_TEST

/* ---- the value log ---- */

enum { VALUES = 40 }; /* four segments */

static const char *segment_file(unsigned id)
{
    return text_format(path, sizeof path, "%s/values/%010u.seg", directory, id);
}

static unsigned count_failures(struct kv_store *store, enum err expected)
{
    unsigned failures = 0;
    for (unsigned i = 0; i < VALUES; i++) {
        struct buf *value = NULL;
        enum err err = get(store, i, &value);
        ck_assert_int_eq(err, value == NULL ? expected : ERR_OK);
        failures += value == NULL ? 1 : 0;
        buf_unref(value);
    }
    return failures;
}

START_TEST(a_bad_sector_costs_one_value_and_errors_everywhere_the_disk)
{
    static const int numbers[] = {EIO, EBADMSG, EUCLEAN, ENODATA};
    new_directory();
    struct kv_store *store = must_open();
    put_many(store, 0, VALUES, 1);
    for (unsigned i = 0; i < 4; i++) {
        bad_sector_add(segment_file(1 + i % 2), (uint64_t)i * VALUE_BYTES + VALUE_BYTES / 2,
                       numbers[i]);
        ck_assert_uint_eq(count_failures(store, ERR_CORRUPT), i + 1);
    }
    bad_sectors_everywhere();
    ck_assert_uint_eq(count_failures(store, ERR_IO), VALUES);
    kv_store_close(store);
    finish();
}
END_TEST

START_TEST(a_value_is_repaired_although_the_open_segment_has_vanished)
{
    struct buf *value = NULL;
    new_directory();
    struct kv_store *store = must_open();
    put(store, 0, 1, VALUE_BYTES);
    ck_assert_int_eq(unlink(segment_file(1)), 0);
    ck_assert_int_eq(get(store, 0, &value), ERR_CORRUPT);
    put(store, 0, 2, VALUE_BYTES);
    expect(store, 0, 2);
    kv_store_close(store);
    finish();
}
END_TEST

START_TEST(a_segment_whose_inode_cannot_be_read_does_not_stop_a_start)
{
    new_directory();
    struct kv_store *store = must_open();
    put_many(store, 0, VALUES, 1);
    kv_store_close(store);
    ck_assert(unlink(segment_file(1)) == 0 && symlink("nowhere", path) == 0); /* stat fails */
    store = must_open();
    ck_assert_uint_eq(count_failures(store, ERR_CORRUPT), SEGMENT_BYTES / VALUE_BYTES);
    kv_store_close(store);
    finish();
}
END_TEST

SUITE_MAIN("unreadable_logs", only_blocks_that_may_hold_records_are_needed_after_a_crash,
           no_unused_block_is_needed_after_a_stop,
           the_next_segment_shows_that_a_bad_block_held_no_record,
           a_wal_file_with_a_bad_block_is_not_used_again,
           a_bad_sector_costs_one_value_and_errors_everywhere_the_disk,
           a_value_is_repaired_although_the_open_segment_has_vanished,
           a_segment_whose_inode_cannot_be_read_does_not_stop_a_start)
