/* The journal layer of a store whose system calls fail, or whose disk is full. */
#include <errno.h>

#include "base/contract.h"
#include "base/store/journal/journal.h"
#include "base/store/journal_layer/kv_journal_body.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/faults/failing_calls.h"
#include "tests/unit/faults/small_store.h"

enum { CHECKPOINT_RECORDS = 3000 }; /* more than the smallest segment holds */

static bool is_disk_full;

/* NOLINTBEGIN(clang-diagnostic-reserved-identifier): the linker's names */
enum err __real_host_disk_space(const char *path, uint64_t *ret_total, uint64_t *ret_free);
enum err __wrap_host_disk_space(const char *path, uint64_t *ret_total, uint64_t *ret_free);

enum err __wrap_host_disk_space(const char *path, uint64_t *ret_total, uint64_t *ret_free)
{
    enum err err = __real_host_disk_space(path, ret_total, ret_free);
    if (is_disk_full)
        *ret_free = 0;
    return err;
}
/* NOLINTEND(clang-diagnostic-reserved-identifier) */

static enum err begin_journal(void)
{
    enum err err = kv_store_begin_journal(store, text, sizeof text);
    expect_message(err);
    return err;
}

/* ---- a store gets its journal ---- */

/* Each attempt finds other short-lived records: none of an earlier attempt may come back. */
START_TEST(a_journal_that_could_not_begin_leaves_the_store_as_it_was)
{
    store_setup(false);
    ck_assert_int_eq(put_records(PENDING, 0, 100), ERR_OK);
    is_disk_full = true;
    ck_assert_int_eq(begin_journal(), ERR_NO_SPACE);
    is_disk_full = false;
    unsigned attempts = 0;
    for (enum err err = ERR_SHORTAGE; err != ERR_OK; attempts++) {
        ck_assert(!kv_store_has_journal(store));
        ck_assert_int_eq(delete_records(PENDING, attempts, attempts + 1), ERR_OK);
        fail_nth_call(attempts + 1, ENOSPC);
        err = begin_journal();
        (void)stop_failing();
        ck_assert(err == ERR_OK || err == ERR_NO_SPACE);
        expect_records(PENDING, attempts + 1, 100);
    }
    ck_assert_uint_gt(attempts, 3);
    store_reopen();
    ck_assert(kv_store_has_journal(store));
    expect_records(PENDING, attempts, 100);
    store_teardown();
}
END_TEST

START_TEST(a_disk_that_fails_while_a_journal_begins_loses_nothing)
{
    static const char *const files[] = {".log", "journal/spare", "MANIFEST"};
    for (size_t i = 0; i < ARRAY_COUNT(files); i++) {
        store_setup(false);
        ck_assert_int_eq(put_records(PENDING, 0, 5), ERR_OK);
        fail_call("sync", files[i], EIO);
        ck_assert_int_eq(begin_journal(), ERR_DISK_LOST);
        ck_assert(stop_failing() && !kv_store_has_journal(store));
        store_reopen();
        expect_records(PENDING, 0, 5);
        store_teardown();
    }
}
END_TEST

/* ---- checkpoints ---- */

START_TEST(a_checkpoint_without_space_or_descriptors_is_put_off)
{
    store_setup(true);
    uint64_t segments = kv_store_journal(store).segments;
    ck_assert_int_eq(put_records(VALUES, 0, 1), ERR_OK);
    is_disk_full = true;
    ck_assert_int_eq(put_records(PENDING, 0, CHECKPOINT_RECORDS), ERR_OK);
    ck_assert_int_eq(kv_store_flush(store, text, sizeof text), ERR_NO_SPACE);
    expect_message(ERR_NO_SPACE);
    ck_assert_uint_eq(kv_store_property(store, VALUES, "rocksdb.live-sst-files-size"), 0);
    is_disk_full = false;
    fail_call("open", "journal/spare", EMFILE);
    ck_assert_int_eq(put_records(PENDING, 0, CHECKPOINT_RECORDS / 4), ERR_OK);
    ck_assert(stop_failing());
    ck_assert_uint_eq(kv_store_journal(store).segments, segments);
    ck_assert_int_eq(put_records(PENDING, 0, CHECKPOINT_RECORDS / 4), ERR_OK);
    ck_assert_uint_eq(kv_store_journal(store).segments, segments + 1);
    store_reopen();
    expect_records(VALUES, 0, 1);
    expect_records(PENDING, 0, CHECKPOINT_RECORDS);
    store_teardown();
}
END_TEST

static enum err checkpoint(void)
{
    return put_records(PENDING, 5, CHECKPOINT_RECORDS);
}

static enum err flush(void)
{
    return kv_store_flush(store, text, sizeof text);
}

static enum err idle(void)
{
    bool has_more = false;
    return kv_store_collect(store, 0, &has_more, text, sizeof text);
}

START_TEST(a_failed_journal_stops_all_writing_and_says_so)
{
    static const struct {
        enum err (*work)(void);
        const char *call;
        const char *file;
        unsigned records; /* afterwards */
    } cases[] = {
        {checkpoint, "rename", ".journal", CHECKPOINT_RECORDS},
        {flush, "sync", "journal/spare", 5},
        {idle, "pwritev", ".journal", 5},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        store_setup(true);
        ck_assert_int_eq(put_records(PENDING, 0, 5), ERR_OK);
        fail_call(cases[i].call, cases[i].file, EIO);
        for (size_t k = 0; k <= ARRAY_COUNT(cases); k++) { /* this work first, then each kind */
            ck_assert_int_eq(cases[k == 0 ? i : k - 1].work(), ERR_DISK_LOST);
            expect_message(ERR_DISK_LOST);
        }
        ck_assert(stop_failing());
        store_reopen();
        expect_records(PENDING, 0, cases[i].records);
        store_teardown();
    }
}
END_TEST

/* ---- opening ---- */

START_TEST(an_opening_that_fails_loses_nothing)
{
    static const char *const calls[][2] = {
        {"sync", ".journal"},   {"pread", ".journal"}, {"pwritev", "journal/spare"},
        {"rename", ".journal"}, {"opendir", "values"},
    };
    store_setup(true);
    ck_assert_int_eq(put_records(VALUES, 0, 10), ERR_OK);
    ck_assert_int_eq(put_records(PENDING, 0, 5), ERR_OK);
    store_close();
    for (size_t i = 0; i < ARRAY_COUNT(calls); i++) {
        /* After EIO a read is tried again. */
        fail_call(calls[i][0], calls[i][1], strcmp(calls[i][0], "pread") == 0 ? ENXIO : EIO);
        enum err err = store_open();
        ck_assert(stop_failing() && (err == ERR_IO || err == ERR_DISK_LOST));
        ck_assert_ptr_nonnull(strstr(text, options.directory));
        expect_message(err);
    }
    store_reopen();
    expect_records(VALUES, 0, 10);
    expect_records(PENDING, 0, 5);
    store_teardown();
}
END_TEST

static enum err skip_record(void *context, const struct journal_record *record)
{
    (void)context;
    (void)record;
    return ERR_OK;
}

/* The closed store's journal gets a record with right checksums and this body. */
static void append_record(struct slice bytes)
{
    char path[PATH_BYTES];
    struct journal_end end;
    struct kv_journal_body empty = {0};
    uint64_t place = 0;
    store_path("/journal", path);
    ck_assert_int_eq(journal_read(path, skip_record, NULL, &end, NULL, 0), ERR_OK);
    struct journal *journal = journal_new(path, 4096, &end, NULL);
    kv_journal_body_begin(&empty, 0);
    kv_journal_body_end(&empty, slice_of(NULL, 0), NULL, 0);
    ck_assert_int_eq(journal_begin(journal, 0, slice_of(empty.bytes, empty.length), &place),
                     ERR_OK);
    ck_assert_int_eq(journal_append(journal, bytes, &place), ERR_OK);
    journal_free(journal);
    mem_free(empty.bytes);
}

static void expect_refusal(struct kv_journal_body *body, struct slice batch)
{
    kv_journal_body_end(body, batch, NULL, 0);
    append_record(slice_of(body->bytes, body->length));
    for (unsigned read_only = 0; read_only < 2; read_only++) {
        options.read_only = read_only == 1;
        ck_assert_int_ne(store_open(), ERR_OK);
        ck_assert_ptr_nonnull(strstr(text, "cannot be applied"));
        text[0] = '\0';
    }
}

START_TEST(a_record_that_makes_no_sense_is_not_skipped)
{
    /* Batches of RocksDB: the sequence number, the count, then a put of "k" in a family. */
    static const uint8_t cut_short[] = {[8] = 1, [12] = 5, 1, 1, 'k', 9, 'v'};
    static const uint8_t of_no_family[] = {[8] = 1, [12] = 5, 99, 1, 'k', 1, 'v'};
    const struct slice none = slice_of(NULL, 0);
    struct kv_journal_body body = {0};
    store_setup(true);
    store_close();
    kv_journal_body_begin(&body, 1); /* a short-lived record in a family that has none */
    (void)kv_journal_body_add(&body, KV_OP_PUT, VALUES, slice_of_text("k"), none, none);
    expect_refusal(&body, none);
    kv_journal_body_begin(&body, 0);
    expect_refusal(&body, slice_of(cut_short, sizeof cut_short));
    kv_journal_body_begin(&body, 0);
    expect_refusal(&body, slice_of(of_no_family, sizeof of_no_family));
    mem_free(body.bytes);
    store_teardown();
}
END_TEST

SUITE_MAIN("fault_store_journal", a_journal_that_could_not_begin_leaves_the_store_as_it_was,
           a_disk_that_fails_while_a_journal_begins_loses_nothing,
           a_checkpoint_without_space_or_descriptors_is_put_off,
           a_failed_journal_stops_all_writing_and_says_so, an_opening_that_fails_loses_nothing,
           a_record_that_makes_no_sense_is_not_skipped)
