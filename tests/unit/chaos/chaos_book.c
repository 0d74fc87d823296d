/* What a history of one key says: each broken promise by its name. */
#include <check.h>

#include "base/contract.h"
#include "tools/chaos/history/book.h"

static struct book book;

static void begin(void)
{
    book_init(&book);
}

static void end(void)
{
    book_release(&book);
}

static void add(struct record record)
{
    book_add(&book, slice_of_text("key"), &record);
}

static struct record put(uint32_t value, uint64_t lsn, uint64_t call_us)
{
    return (struct record){.kind = LINEAR_PUT,
                           .value = value,
                           .version = {1, lsn},
                           .call_us = call_us,
                           .return_us = call_us + 5};
}

static struct record get(uint32_t value, uint64_t lsn, uint64_t call_us)
{
    struct record record = put(value, lsn, call_us);
    record.kind = LINEAR_READ;
    return record;
}

static void expect(enum judgement judgement)
{
    struct text why;
    text_init(&why);
    ck_assert_str_eq(judgement_text(page_judge(book.pages[0], &why)), judgement_text(judgement));
    ck_assert_int_eq(why.length == 0, judgement == JUDGED_GOOD);
    text_release(&why);
}

START_TEST(reads_of_what_was_written_are_good)
{
    add(put(1, 1, 10));
    add(get(1, 1, 20));
    add(put(2, 2, 30));
    add(get(2, 2, 40));
    expect(JUDGED_GOOD);
}

START_TEST(an_acknowledged_value_that_is_not_there_is_missing)
{
    add(put(1, 1, 10));
    add(get(0, 0, 20));
    expect(JUDGED_MISSING);
}

START_TEST(nothing_is_missing_after_a_deletion)
{
    add(put(1, 1, 10));
    add((struct record){.kind = LINEAR_DELETE, .version = {1, 2}, .call_us = 20, .return_us = 25});
    add(get(0, 0, 30));
    expect(JUDGED_GOOD);
}

START_TEST(an_older_value_than_was_seen_goes_back)
{
    add(put(1, 1, 10));
    add(put(2, 2, 20));
    add(get(1, 1, 30));
    expect(JUDGED_OLD);
}

START_TEST(what_failed_may_not_show)
{
    struct record failed = put(2, 0, 20);
    failed.outcome = RECORD_FAILED;
    failed.version = (struct origin){0, 0};
    add(put(1, 1, 10));
    add(failed);
    add(get(2, 2, 30));
    expect(JUDGED_NOT_LINEARIZABLE);
}

START_TEST(what_was_lost_may_show_or_not)
{
    struct record lost = put(2, 0, 20);
    lost.outcome = RECORD_UNKNOWN;
    lost.version = (struct origin){0, 0};
    add(put(1, 1, 10));
    add(lost);
    add(get(1, 1, 30));
    add(get(2, 2, 40));
    expect(JUDGED_GOOD);
}

START_TEST(two_creators_are_one_too_many)
{
    struct record first = put(1, 1, 10);
    struct record second = put(2, 2, 11);
    first.condition = second.condition = WIRE_CONDITION_ABSENT;
    add(first);
    add(second);
    expect(JUDGED_WINNERS);
}

START_TEST(a_loss_is_not_hidden_by_the_second_creator_that_it_lets_in)
{
    struct record first = put(1, 1, 10);
    struct record second = put(2, 2, 11);
    first.condition = second.condition = WIRE_CONDITION_ABSENT;
    add(first);
    add(second);
    add(get(0, 0, 30));
    expect(JUDGED_MISSING);
}

START_TEST(two_versions_of_one_value_are_two_executions)
{
    add(put(1, 1, 10));
    add(get(1, 2, 20));
    expect(JUDGED_TWICE);
}

START_TEST(unknown_bytes_are_told)
{
    struct record garbled = get(0, 1, 20);
    garbled.outcome = RECORD_GARBLED;
    add(put(1, 1, 10));
    add(garbled);
    expect(JUDGED_GARBLED);
}

/* A refusal told the version of a lost put that nobody read; whoever replaces that version is
 * right. */
START_TEST(a_version_known_from_a_refusal_may_be_replaced)
{
    struct record lost = put(2, 0, 20);
    struct record refused = put(3, 2, 30);
    struct record swap = put(4, 3, 40);
    lost.outcome = RECORD_UNKNOWN;
    lost.version = (struct origin){0, 0};
    refused.outcome = RECORD_REFUSED;
    refused.condition = swap.condition = WIRE_CONDITION_MATCH;
    refused.expected = (struct origin){1, 1};
    swap.expected = (struct origin){1, 2};
    add(put(1, 1, 10));
    add(lost);
    add(refused);
    add(swap);
    add(get(4, 3, 50));
    expect(JUDGED_GOOD);
}

/* Two swaps of the same version: one of them replaced something else. */
START_TEST(one_version_is_replaced_once)
{
    struct record first = put(2, 2, 20);
    struct record second = put(3, 3, 30);
    first.condition = second.condition = WIRE_CONDITION_MATCH;
    first.expected = second.expected = (struct origin){1, 1};
    add(put(1, 1, 10));
    add(first);
    add(second);
    expect(JUDGED_NOT_LINEARIZABLE);
}

static struct record plain(enum linear_kind kind, enum record_outcome outcome, uint32_t value,
                           uint64_t call_us)
{
    return (struct record){.kind = kind,
                           .outcome = outcome,
                           .value = value,
                           .call_us = call_us,
                           .return_us = call_us + 5};
}

/* Stores that name no versions, and do not tell what a deletion found. */
START_TEST(values_alone_are_enough)
{
    add(plain(LINEAR_PUT, RECORD_DONE, 1, 10));
    add(plain(LINEAR_PUT, RECORD_DONE, 2, 20));
    add(plain(LINEAR_READ, RECORD_DONE, 2, 30));
    add(plain(LINEAR_DELETE, RECORD_GONE, 0, 40));
    add(plain(LINEAR_DELETE, RECORD_GONE, 0, 50));
    add(plain(LINEAR_READ, RECORD_DONE, 0, 60));
    expect(JUDGED_GOOD);
    add(plain(LINEAR_READ, RECORD_DONE, 2, 70));
    expect(JUDGED_NOT_LINEARIZABLE);
}

START_TEST(a_deletion_beside_a_write_may_come_after_it)
{
    struct record deletion = plain(LINEAR_DELETE, RECORD_GONE, 0, 10);
    deletion.return_us = 40;
    add(deletion);
    add(plain(LINEAR_PUT, RECORD_DONE, 1, 20));
    add(plain(LINEAR_READ, RECORD_DONE, 0, 50));
    expect(JUDGED_GOOD);
}

START_TEST(a_condition_may_name_a_value)
{
    struct record swap = plain(LINEAR_PUT, RECORD_DONE, 2, 20);
    swap.condition = WIRE_CONDITION_MATCH;
    swap.expected_value = 1;
    add(plain(LINEAR_PUT, RECORD_DONE, 1, 10));
    add(swap);
    expect(JUDGED_GOOD);
    swap.value = 3; /* a second one that replaced the same */
    swap.call_us = 30;
    swap.return_us = 35;
    add(swap);
    expect(JUDGED_NOT_LINEARIZABLE);
}

static void list(uint64_t call_us, bool has_key)
{
    book_add_list(&book, "k", call_us, call_us + 5);
    if (has_key)
        book_list_name(&book, "key");
}

START_TEST(a_list_with_what_was_there_is_good)
{
    list(1, false);
    add(plain(LINEAR_PUT, RECORD_DONE, 1, 10));
    list(12, false); /* beside the write: either is right */
    list(20, true);
    add(plain(LINEAR_DELETE, RECORD_GONE, 0, 30));
    list(40, false);
    book_spread_lists(&book);
    expect(JUDGED_GOOD);
}

START_TEST(a_key_left_out_of_a_list_is_noticed)
{
    add(plain(LINEAR_PUT, RECORD_DONE, 1, 10));
    list(20, false);
    book_spread_lists(&book);
    expect(JUDGED_LIST);
}

START_TEST(a_deleted_key_in_a_list_is_noticed)
{
    add(plain(LINEAR_PUT, RECORD_DONE, 1, 10));
    add(plain(LINEAR_DELETE, RECORD_GONE, 0, 20));
    list(30, true);
    book_spread_lists(&book);
    expect(JUDGED_LIST);
}

START_TEST(a_listed_key_that_nobody_wrote_is_noticed)
{
    list(30, true);
    book_spread_lists(&book);
    expect(JUDGED_LIST);
}

int main(void)
{
    Suite *suite = suite_create("chaos_book");
    TCase *tcase = tcase_create("judgements");
    tcase_add_checked_fixture(tcase, begin, end);
    tcase_add_test(tcase, reads_of_what_was_written_are_good);
    tcase_add_test(tcase, an_acknowledged_value_that_is_not_there_is_missing);
    tcase_add_test(tcase, nothing_is_missing_after_a_deletion);
    tcase_add_test(tcase, an_older_value_than_was_seen_goes_back);
    tcase_add_test(tcase, what_failed_may_not_show);
    tcase_add_test(tcase, what_was_lost_may_show_or_not);
    tcase_add_test(tcase, two_creators_are_one_too_many);
    tcase_add_test(tcase, a_loss_is_not_hidden_by_the_second_creator_that_it_lets_in);
    tcase_add_test(tcase, two_versions_of_one_value_are_two_executions);
    tcase_add_test(tcase, unknown_bytes_are_told);
    tcase_add_test(tcase, a_version_known_from_a_refusal_may_be_replaced);
    tcase_add_test(tcase, one_version_is_replaced_once);
    tcase_add_test(tcase, values_alone_are_enough);
    tcase_add_test(tcase, a_deletion_beside_a_write_may_come_after_it);
    tcase_add_test(tcase, a_condition_may_name_a_value);
    tcase_add_test(tcase, a_list_with_what_was_there_is_good);
    tcase_add_test(tcase, a_key_left_out_of_a_list_is_noticed);
    tcase_add_test(tcase, a_deleted_key_in_a_list_is_noticed);
    tcase_add_test(tcase, a_listed_key_that_nobody_wrote_is_noticed);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
