/* The files of the journal and of the value log, with the N-th system call failing for N = 1, 2,
 * 3 ... until none is left: nothing that was reported as synced is lost. */
#include <errno.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/store/journal/journal.h"
#include "base/store/value_log/value_log.h"
#include "base/system/file.h"
#include "base/text.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/faults/failing_calls.h"

enum { STEPS = 7, SEGMENT_BYTES = 1000, VALUE_BYTES = 400, TEXT_BYTES = 400 };

static const int errnos[] = {ENOSPC, EMFILE, EIO};
static char directory[128];

/* Runs `attempt` in a new directory for each call that can fail, until it returns false: no call
 * was left. */
static void for_each_call(bool (*attempt)(unsigned call, int number), int number)
{
    bool has_failed = true;
    unsigned call = 0;
    while (has_failed) {
        temp_directory_make(directory, sizeof directory);
        has_failed = attempt(++call, number);
        temp_directory_remove(directory);
    }
    ck_assert_uint_gt(call, 10);
}

/* ---- the journal: a record holds the number of its step, a segment begins with the last one ----
 */

static enum err append_step(struct journal *journal, unsigned step)
{
    uint64_t place = 0;
    enum err err = journal_append(journal, slice_of(&step, sizeof step), &place);
    return err == ERR_OK ? journal_sync(journal) : err;
}

static enum err begin_segment(struct journal *journal, unsigned steps)
{
    uint64_t place = 0;
    return journal_begin(journal, journal_segment(journal), slice_of(&steps, sizeof steps), &place);
}

static struct journal *new_journal(void)
{
    const struct journal_end nothing = {0};
    struct journal *journal = journal_new(directory, SEGMENT_BYTES, &nothing, NULL);
    ck_assert_int_eq(begin_segment(journal, 0), ERR_OK);
    return journal;
}

/* As a store does it. Returns the number of steps that were synced. */
static unsigned write_steps(struct journal *journal, enum err *ret_err)
{
    unsigned steps = 0;
    *ret_err = ERR_OK;
    while (steps < STEPS && *ret_err == ERR_OK) {
        *ret_err = append_step(journal, steps + 1);
        if (*ret_err != ERR_OK || ++steps % 2 != 0)
            continue;
        enum err err = begin_segment(journal, steps);
        *ret_err = err == ERR_NO_SPACE || err == ERR_SHORTAGE ? ERR_OK : err;
    }
    return steps;
}

static enum err visit(void *context, const struct journal_record *record)
{
    unsigned *last = context;
    unsigned step = 0;
    ck_assert_uint_eq(record->body.length, sizeof step);
    memcpy(&step, record->body.data, sizeof step);
    ck_assert(record->is_first ? *last == 0 || step == *last : step == *last + 1);
    *last = step;
    return ERR_OK;
}

static enum err read_steps(unsigned *ret_steps, char *text)
{
    struct journal_end end;
    *ret_steps = 0;
    return journal_read(directory, visit, ret_steps, &end, text, TEXT_BYTES);
}

static bool write_journal(unsigned call, int number)
{
    struct journal *journal = new_journal();
    enum err err = ERR_OK;
    fail_nth_call(call, number);
    unsigned synced = write_steps(journal, &err);
    bool has_failed = stop_failing();
    if (err != ERR_OK) { /* it stays so, although the disk works again */
        ck_assert(err == ERR_DISK_LOST || (err == ERR_NO_SPACE && number == ENOSPC));
        ck_assert_int_eq(append_step(journal, synced + 1), err);
        ck_assert_int_eq(begin_segment(journal, synced), err);
    }
    journal_free(journal);
    unsigned found = 0;
    char text[TEXT_BYTES] = "";
    ck_assert_msg(read_steps(&found, text) == ERR_OK, "call %u: %s", call, text);
    ck_assert_msg(found == synced || found == synced + 1, "call %u: %u of %u", call, found, synced);
    return has_failed;
}

START_TEST(a_journal_keeps_what_was_synced_whichever_call_fails)
{
    for (size_t i = 0; i < ARRAY_COUNT(errnos); i++)
        for_each_call(write_journal, errnos[i]);
}
END_TEST

static bool read_journal(unsigned call, int number)
{
    struct journal *journal = new_journal();
    enum err err = ERR_OK;
    ck_assert_uint_eq(write_steps(journal, &err), STEPS);
    journal_free(journal);
    unsigned found = 0;
    char text[TEXT_BYTES] = "";
    fail_nth_call(call, number);
    enum err settle_err = journal_settle(directory, NULL);
    err = settle_err == ERR_OK ? read_steps(&found, text) : settle_err;
    bool has_failed = stop_failing();
    ck_assert_msg(err == ERR_OK || has_failed, "call %u: %s", call, err_name(err));
    ck_assert(err != ERR_CORRUPT || (number == EIO && strstr(text, "cannot be read") != NULL));
    if (settle_err == ERR_OK)
        ck_assert(err == ERR_OK ? found == STEPS : strstr(text, directory) != NULL);
    return has_failed;
}

START_TEST(a_journal_that_cannot_be_read_is_not_taken_for_short)
{
    for_each_call(read_journal, EIO);
    for_each_call(read_journal, EMFILE);
}
END_TEST

static bool count_request(void *context, uint64_t bytes)
{
    *(uint64_t *)context += bytes;
    return true;
}

START_TEST(a_journal_goes_on_after_a_signal_and_with_the_space_that_it_asks_for)
{
    temp_directory_make(directory, sizeof directory);
    struct journal *journal = new_journal();
    uint64_t requested = 0;
    journal_on_full_disk(journal, count_request, &requested);
    fail_call("pwritev", ".journal", EINTR);
    ck_assert_int_eq(append_step(journal, 1), ERR_OK);
    ck_assert(stop_failing() && requested == 0);
    fail_call("pwritev", ".journal", ENOSPC);
    ck_assert_int_eq(append_step(journal, 2), ERR_OK);
    ck_assert(stop_failing() && requested > 0);
    journal_free(journal);
    unsigned found = 0;
    fail_call("pread", ".journal", EINTR);
    ck_assert_int_eq(read_steps(&found, NULL), ERR_OK);
    ck_assert(stop_failing() && found == 2);
    temp_directory_remove(directory);
}
END_TEST

/* ---- the value log: value number i consists of the byte i ---- */

static const struct slice key = {.data = (const uint8_t *)"key", .length = 3};

static enum err open_log(struct value_log **ret_log, char *text)
{
    const struct value_log_options options = {.directory = directory,
                                              .segment_bytes = SEGMENT_BYTES};
    return value_log_open(&options, ret_log, text, TEXT_BYTES);
}

static enum err append_value(struct value_log *log, unsigned number,
                             struct value_pointer *ret_pointer)
{
    uint8_t bytes[VALUE_BYTES];
    memset(bytes, (int)number, sizeof bytes);
    const struct slice piece = slice_of(bytes, sizeof bytes);
    enum err err = value_log_append(log, 0, key, &piece, 1, ret_pointer);
    return err == ERR_OK ? value_log_sync(log) : err;
}

static void expect_values(const struct value_pointer *pointers, unsigned count)
{
    struct value_log *log = NULL;
    uint8_t bytes[VALUE_BYTES];
    ck_assert_int_eq(open_log(&log, NULL), ERR_OK);
    for (unsigned i = 0; i < count; i++)
        value_log_count(log, &pointers[i], key.length);
    value_log_settle(log);
    for (unsigned i = 0; i < count; i++) {
        ck_assert_int_eq(value_log_read(log, &pointers[i], key.length, bytes), ERR_OK);
        ck_assert_uint_eq(bytes[VALUE_BYTES - 1], i);
    }
    value_log_close(log);
}

static bool write_values(unsigned call, int number)
{
    struct value_log *log = NULL;
    struct value_pointer pointers[STEPS];
    char text[TEXT_BYTES] = "";
    fail_nth_call(call, number);
    if (open_log(&log, text) != ERR_OK) {
        ck_assert_ptr_nonnull(strstr(text, directory));
        ck_assert(stop_failing());
        return true;
    }
    value_log_settle(log);
    unsigned count = 0;
    enum err err = ERR_OK;
    while (count < STEPS && err == ERR_OK) {
        err = append_value(log, count, &pointers[count]);
        if (err == ERR_NO_SPACE || err == ERR_SHORTAGE) /* both may pass */
            err = append_value(log, count, &pointers[count]);
        count += err == ERR_OK ? 1 : 0;
    }
    bool has_failed = stop_failing();
    if (err != ERR_OK) { /* it stays so, although the disk works again */
        ck_assert(err == ERR_DISK_LOST && number != ENOSPC);
        ck_assert_int_eq(append_value(log, count, &pointers[count]), ERR_DISK_LOST);
        ck_assert_int_eq(value_log_rest(log), ERR_DISK_LOST);
    }
    value_log_close(log);
    expect_values(pointers, count);
    return has_failed;
}

START_TEST(a_value_log_keeps_what_was_synced_whichever_call_fails)
{
    for (size_t i = 0; i < ARRAY_COUNT(errnos); i++)
        for_each_call(write_values, errnos[i]);
}
END_TEST

START_TEST(a_failed_read_is_tried_again_unless_the_device_is_gone)
{
    static const struct {
        int number;
        enum err err;
    } cases[] = {{EIO, ERR_OK}, {EBADMSG, ERR_OK}, {ENXIO, ERR_IO}, {EINTR, ERR_OK}};
    temp_directory_make(directory, sizeof directory);
    struct value_log *log = NULL;
    struct value_pointer pointer;
    uint8_t bytes[VALUE_BYTES];
    ck_assert_int_eq(open_log(&log, NULL), ERR_OK);
    value_log_settle(log);
    ck_assert_int_eq(append_value(log, 1, &pointer), ERR_OK);
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        fail_call("pread", ".seg", cases[i].number);
        ck_assert_int_eq(value_log_read(log, &pointer, key.length, bytes), cases[i].err);
        ck_assert(stop_failing());
        ck_assert_int_eq(value_log_read(log, &pointer, key.length, bytes), ERR_OK);
    }
    value_log_close(log);
    temp_directory_remove(directory);
}
END_TEST

SUITE_MAIN("fault_store_logs", a_journal_keeps_what_was_synced_whichever_call_fails,
           a_journal_that_cannot_be_read_is_not_taken_for_short,
           a_journal_goes_on_after_a_signal_and_with_the_space_that_it_asks_for,
           a_value_log_keeps_what_was_synced_whichever_call_fails,
           a_failed_read_is_tried_again_unless_the_device_is_gone)
