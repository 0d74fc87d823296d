#include <check.h>

#include "base/buf.h"
#include "tools/chaos/history/outage.h"

static struct book book;

static void add(const char *key, uint32_t worker, enum linear_kind kind,
                enum record_outcome outcome, uint64_t call_us, uint64_t return_us)
{
    struct record record = {.kind = kind,
                            .outcome = outcome,
                            .worker = worker,
                            .call_us = call_us,
                            .return_us = return_us};
    book_add(&book, slice_of_text(key), &record);
}

START_TEST(the_longest_wait_of_one_worker_counts)
{
    book_init(&book);
    add("a-1", 1, LINEAR_READ, RECORD_DONE, 10, 20);
    add("a-1", 2, LINEAR_READ, RECORD_DONE, 15, 25);
    add("a-1", 1, LINEAR_READ, RECORD_DONE, 30, 100); /* 80 after its last answer */
    add("a-1", 2, LINEAR_READ, RECORD_DONE, 30, 40);
    add("a-1", 2, LINEAR_READ, RECORD_DONE, 50, 95);
    ck_assert_uint_eq(outage_longest(&book, "a", true, 50, 60), 80);
    ck_assert_uint_eq(outage_longest(&book, "a", false, 50, 60), 0);
    ck_assert_uint_eq(outage_longest(&book, "b", true, 50, 60), 0);
    book_release(&book);
}

START_TEST(failures_and_lost_answers_do_not_end_a_wait)
{
    book_init(&book);
    add("a", 1, LINEAR_PUT, RECORD_DONE, 10, 20);
    add("a", 1, LINEAR_PUT, RECORD_FAILED, 21, 30);
    add("a", 1, LINEAR_PUT, RECORD_UNKNOWN, 31, 50);
    add("a", 1, LINEAR_PUT, RECORD_REFUSED, 51, 60);
    ck_assert_uint_eq(outage_longest(&book, "a", false, 22, 23), 40);
    book_release(&book);
}

START_TEST(waits_outside_the_time_do_not_count)
{
    book_init(&book);
    add("a", 1, LINEAR_PUT, RECORD_DONE, 10, 20);
    add("a", 1, LINEAR_PUT, RECORD_DONE, 80, 90);
    add("a", 1, LINEAR_PUT, RECORD_DONE, 95, 100);
    ck_assert_uint_eq(outage_longest(&book, "a", false, 92, 99), 10);
    book_release(&book);
}

START_TEST(who_is_never_answered_again_waits_to_the_end)
{
    book_init(&book);
    add("a", 1, LINEAR_PUT, RECORD_DONE, 10, 20);
    add("a", 1, LINEAR_PUT, RECORD_UNKNOWN, 30, 900);
    ck_assert_uint_eq(outage_longest(&book, "a", false, 100, 1000), 980);
    book_release(&book);
}

START_TEST(a_wait_lasts_over_failures_and_keys_until_an_answer)
{
    size_t count = 0;
    book_init(&book);
    add("a-1", 1, LINEAR_PUT, RECORD_DONE, 10, 20);
    add("a-2", 1, LINEAR_PUT, RECORD_UNKNOWN, 30, 70);
    add("a-2", 3, LINEAR_PUT, RECORD_DONE, 71, 72);
    add("a-1", 1, LINEAR_READ, RECORD_DONE, 75, 80);
    add("ab-1", 2, LINEAR_PUT, RECORD_DONE, 10, 90);
    struct wait *waits = waits_find(&book, "a", &count);
    ck_assert_uint_eq(waits_longest(waits, count, 15, 80), 50);
    ck_assert_uint_eq(waits_longest(waits, count, 15, 25), 10);
    mem_free(waits);
    book_release(&book);
}

int main(void)
{
    Suite *suite = suite_create("chaos_outage");
    TCase *tcase = tcase_create("outages");
    tcase_add_test(tcase, the_longest_wait_of_one_worker_counts);
    tcase_add_test(tcase, failures_and_lost_answers_do_not_end_a_wait);
    tcase_add_test(tcase, waits_outside_the_time_do_not_count);
    tcase_add_test(tcase, who_is_never_answered_again_waits_to_the_end);
    tcase_add_test(tcase, a_wait_lasts_over_failures_and_keys_until_an_answer);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
