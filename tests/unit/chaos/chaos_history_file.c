#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "tools/chaos/workload/history_file.h"

static char path[] = "/tmp/chaos-history-XXXXXX";
static struct book book;
static struct faults faults;
static struct text why;

static void begin(void)
{
    memcpy(path + sizeof path - 7, "XXXXXX", 6);
    int fd = mkstemp(path);
    ck_assert_int_ge(fd, 0);
    (void)close(fd);
    book_init(&book);
    text_init(&why);
    faults = (struct faults){0};
}

static void end(void)
{
    (void)unlink(path);
    book_release(&book);
    text_release(&why);
    faults_release(&faults);
}

START_TEST(what_is_written_is_read)
{
    struct history_writer writer;
    struct record record = {.kind = LINEAR_PUT,
                            .outcome = RECORD_REFUSED,
                            .condition = WIRE_CONDITION_MATCH,
                            .expected = {3, 4},
                            .version = {5, 6},
                            .value = 7,
                            .worker = 8,
                            .call_us = 9,
                            .return_us = 10};
    struct fault fault = {
        .name = "kill-worker", .detail = "node-\"1\"", .begin_us = 1, .end_us = 2};
    ck_assert(history_writer_open(&writer, path));
    history_write(&writer, "a \"key\"", &record);
    history_write_fault(&writer, &fault);
    ck_assert(history_writer_close(&writer));

    ck_assert_msg(history_read(path, &book, &faults, &why), "%s", text_cstr(&why));
    ck_assert_uint_eq(book.count, 1);
    ck_assert_str_eq(book.pages[0]->name, "a \"key\"");
    const struct record *read = &book.pages[0]->records[0];
    ck_assert_int_eq(read->kind, record.kind);
    ck_assert_int_eq(read->outcome, record.outcome);
    ck_assert_int_eq(read->condition, record.condition);
    ck_assert_int_eq(origin_compare(read->expected, record.expected), 0);
    ck_assert_int_eq(origin_compare(read->version, record.version), 0);
    ck_assert_uint_eq(read->value, record.value);
    ck_assert_uint_eq(read->worker, record.worker);
    ck_assert_uint_eq(read->call_us, record.call_us);
    ck_assert_uint_eq(read->return_us, record.return_us);
    ck_assert_uint_eq(faults.count, 1);
    ck_assert_str_eq(faults.items[0].name, fault.name);
    ck_assert_str_eq(faults.items[0].detail, fault.detail);
    ck_assert_uint_eq(faults.items[0].whole_us, 0);
}

START_TEST(what_other_stores_can_tell_is_read)
{
    static const char *const keys[] = {"key-1", "key-\"2\""};
    struct history_writer writer;
    struct record swap = {.kind = LINEAR_PUT,
                          .condition = WIRE_CONDITION_MATCH,
                          .expected_value = 6,
                          .value = 7,
                          .return_us = 1};
    struct record deletion = {.kind = LINEAR_DELETE, .outcome = RECORD_GONE, .return_us = 1};
    struct history_list list = {"key-", keys, 2, 3, 4, 5};
    struct fault fault = {.name = "kill-worker", .begin_us = 1, .end_us = 2, .is_hook = true};
    ck_assert(history_writer_open(&writer, path));
    history_write_repeat(&writer, "chaos \"again\"");
    history_write(&writer, "key-1", &swap);
    history_write(&writer, "key-1", &deletion);
    history_write_list(&writer, &list);
    history_write_fault(&writer, &fault);
    ck_assert(history_writer_close(&writer));

    ck_assert_msg(history_read(path, &book, &faults, &why), "%s", text_cstr(&why));
    ck_assert_str_eq(faults.repeat, "chaos \"again\"");
    ck_assert(faults.items[0].is_hook);
    const struct record *read = book.pages[0]->records;
    ck_assert_int_eq(read[0].condition, WIRE_CONDITION_MATCH);
    ck_assert_uint_eq(read[0].expected_value, 6);
    ck_assert_int_eq(read[1].outcome, RECORD_GONE);
    ck_assert_uint_eq(book.lists_count, 1);
    ck_assert_uint_eq(book.count, 2);
    ck_assert_str_eq(book.pages[1]->name, keys[1]);
    book_spread_lists(&book);
    ck_assert_uint_eq(book.pages[0]->listings_count, 1);
    ck_assert(book.pages[0]->listings[0].is_listed);
    ck_assert_uint_eq(book.pages[0]->listings[0].return_at, 5);
}

static void expect_refused(const char *line)
{
    FILE *file = fopen(path, "we");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_ge(fputs(line, file), 0);
    ck_assert_int_eq(fclose(file), 0);
    text_clear(&why);
    ck_assert_msg(!history_read(path, &book, &faults, &why), "%s", line);
    ck_assert_ptr_nonnull(strstr(text_cstr(&why), "line 1"));
}

START_TEST(what_is_no_operation_is_refused_with_its_line)
{
    expect_refused("nonsense\n");
    expect_refused("[]\n");
    expect_refused("{\"op\":\"get\"}\n");
    expect_refused("{\"op\":\"leap\",\"key\":\"a\",\"outcome\":\"done\"}\n");
    expect_refused("{\"op\":\"put\",\"key\":\"a\",\"outcome\":\"done\",\"value\":0}\n");
    expect_refused("{\"op\":\"get\",\"key\":\"a\",\"outcome\":\"done\",\"value\":-1}\n");
    expect_refused("{\"op\":\"get\",\"key\":\"a\",\"outcome\":\"done\",\"version\":\"1\"}\n");
    expect_refused(
        "{\"op\":\"get\",\"key\":\"a\",\"outcome\":\"done\",\"call_us\":2,\"return_us\":1}\n");
    expect_refused(
        "{\"op\":\"put\",\"key\":\"a\",\"outcome\":\"done\",\"value\":2,\"if\":\"value\"}\n");
    expect_refused("{\"list\":\"a\"}\n");
    expect_refused("{\"list\":\"a\",\"keys\":[\"b\"]}\n");
}

int main(void)
{
    Suite *suite = suite_create("chaos_history_file");
    TCase *tcase = tcase_create("files");
    tcase_add_checked_fixture(tcase, begin, end);
    tcase_add_test(tcase, what_is_written_is_read);
    tcase_add_test(tcase, what_other_stores_can_tell_is_read);
    tcase_add_test(tcase, what_is_no_operation_is_refused_with_its_line);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
