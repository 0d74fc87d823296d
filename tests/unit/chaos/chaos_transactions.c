/* Transactions on their way from the lines of a history to the verdict. */
#include <cjson/cJSON.h>
#include <string.h>

#include "base/contract.h"
#include "tests/unit/base/suite.h"
#include "tools/chaos/report/verdict.h"
#include "tools/chaos/workload/transaction_line.h"

enum { TRANSFER = 700, SECOND_US = 1000000 };

static const struct serial_value initial = {SERIAL_INITIAL, 0, 0};
static const struct serial_value paid = {TRANSFER, 1, -5};
static const struct serial_value received = {TRANSFER, 1, 5};

static struct book book;

static bool add_line(const char *text)
{
    cJSON *line = cJSON_Parse(text);
    ck_assert_msg(line != NULL, "%s", text);
    bool is_added = transaction_line_read(line, &book);
    cJSON_Delete(line);
    return is_added;
}

static void add(struct transaction_entry entry)
{
    struct text line;
    text_init(&line);
    transaction_line_format("bank", 2, &entry, &line);
    ck_assert_msg(add_line(text_cstr(&line)), "%s", text_cstr(&line));
    text_release(&line);
}

static void begin_with_transfer(enum serial_outcome outcome)
{
    struct transaction_access writes[] = {{0, true, paid}, {1, true, received}};
    book_init(&book);
    add((struct transaction_entry){.id = TRANSFER, .call_us = 1, .accesses = writes, .count = 2});
    if (outcome != SERIAL_UNKNOWN) {
        add((struct transaction_entry){.id = TRANSFER, .return_us = 2, .outcome = outcome});
    }
}

static void audit(uint32_t second, struct serial_value payer, struct serial_value payee)
{
    struct transaction_access reads[] = {{0, false, payer}, {1, false, payee}};
    uint64_t at_us = (uint64_t)second * SECOND_US;
    add((struct transaction_entry){second, TRANSACTION_READ, at_us, at_us, SERIAL_COMMITTED, reads,
                                   2});
}

/* `anomaly` NULL: there must be none. */
static void expect_verdict(const char *anomaly)
{
    static struct fault fault = {.name = "flood", .begin_us = SECOND_US, .end_us = SECOND_US};
    static const struct faults faults = {.items = &fault, .count = 1};
    struct verdict verdict;
    struct text report;
    text_init(&report);
    verdict_make(&verdict, &book, &faults, "");
    report_text(&verdict, &faults, &report);
    ck_assert(verdict.is_judged[PROMISE_SERIALIZABLE]);
    ck_assert_msg(anomaly == NULL ? verdict_is_good(&verdict)
                                  : strstr(text_cstr(&report), anomaly) != NULL,
                  "the verdict is: %s", text_cstr(&verdict.whys));
    text_release(&report);
    verdict_release(&verdict);
    book_release(&book);
}

START_TEST(the_transaction_of_a_killed_client_may_commit_late)
{
    begin_with_transfer(SERIAL_UNKNOWN);
    audit(1, initial, initial);
    audit(2, paid, received);
    expect_verdict(NULL);
}

START_TEST(half_a_transfer_is_dated_by_the_first_read_of_it)
{
    begin_with_transfer(SERIAL_UNKNOWN);
    for (uint32_t second = 1; second < 20; second++) {
        audit(second, second < 7 ? initial : paid, initial);
    }
    expect_verdict("total of -5, not 0, 6.0 s after the start of fault 1");
}

START_TEST(an_outcome_in_a_later_line_counts)
{
    begin_with_transfer(SERIAL_COMMITTED);
    audit(1, initial, initial);
    expect_verdict("returned before the call");
    begin_with_transfer(SERIAL_ABORTED);
    audit(1, paid, received);
    expect_verdict("was aborted");
}

START_TEST(a_snapshot_that_changes_later_is_noticed)
{
    struct transaction_access reread = {0, false, paid};
    begin_with_transfer(SERIAL_UNKNOWN);
    audit(1, initial, initial);
    add((struct transaction_entry){.id = 1, .accesses = &reread, .count = 1});
    expect_verdict("also read another value");
}

START_TEST(a_writer_that_was_never_called_is_noticed)
{
    begin_with_transfer(SERIAL_COMMITTED);
    audit(2, paid, (struct serial_value){1, 1, 5}); /* 1 is the checker's id of the transfer */
    expect_verdict("wrote no such value");
}

START_TEST(malformed_lines_are_refused)
{
    static const char *const fields[] = {
        "0",
        "\"1\"",
        "1,\"kind\":\"leap\"",
        "1,\"outcome\":3",
        "1,\"call_us\":1e99",
        "1,\"reads\":7",
        "1,\"reads\":[[0,1]]",
        "1,\"writes\":[[-1,1]]",
        "700,\"outcome\":\"done\",\"return_us\":0",
    };
    begin_with_transfer(SERIAL_UNKNOWN);
    for (size_t i = 0; i < ARRAY_COUNT(fields); i++) {
        char line[100];
        (void)text_format(line, sizeof line, "{\"group\":\"bank\",\"transaction\":%s}", fields[i]);
        ck_assert_msg(!add_line(line), "%s", line);
    }
    ck_assert(!add_line("{\"transaction\":1}"));
    expect_verdict(NULL);
}

SUITE_MAIN("chaos_transactions", the_transaction_of_a_killed_client_may_commit_late,
           half_a_transfer_is_dated_by_the_first_read_of_it, an_outcome_in_a_later_line_counts,
           a_snapshot_that_changes_later_is_noticed, a_writer_that_was_never_called_is_noticed,
           malformed_lines_are_refused)
