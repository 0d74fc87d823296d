/* tools/bench: which keys a load asks for, and when. */
#include <check.h>
#include <math.h>
#include <stdlib.h>

#include "tools/bench/keys.h"
#include "tools/bench/pace.h"

enum { KEYS = 1000, DRAWS = 200000 };

static void draw(enum keys_kind kind, uint32_t counts[KEYS])
{
    struct keys keys;
    keys_init(&keys, kind, KEYS);
    for (unsigned i = 0; i < KEYS; i++)
        counts[i] = 0;
    unsigned beyond = 0; /* an assertion costs more than a draw */
    for (unsigned i = 0; i < DRAWS; i++) {
        uint32_t key = keys_next(&keys);
        if (key < KEYS)
            counts[key]++;
        else
            beyond++;
    }
    ck_assert_uint_eq(beyond, 0);
}

START_TEST(zipf_asks_for_the_nth_key_as_often_as_its_rank_says)
{
    uint32_t counts[KEYS];
    double sum = 0;
    draw(KEYS_ZIPF, counts);
    for (unsigned rank = 1; rank <= KEYS; rank++)
        sum += pow(rank, -0.99);
    for (unsigned rank = 1; rank <= 32; rank *= 2) {
        double expected = DRAWS * pow(rank, -0.99) / sum;
        ck_assert_double_eq_tol(counts[rank - 1], expected, 5 * sqrt(expected));
    }
    ck_assert_uint_gt(counts[KEYS - 1] + counts[KEYS - 2] + counts[KEYS - 3], 0);
}
END_TEST

START_TEST(uniform_asks_for_all_alike_and_hot_for_one)
{
    uint32_t counts[KEYS];
    draw(KEYS_UNIFORM, counts);
    for (unsigned i = 0; i < KEYS; i++)
        ck_assert_double_eq_tol(counts[i], (double)DRAWS / KEYS, 6 * sqrt((double)DRAWS / KEYS));
    draw(KEYS_HOT, counts);
    ck_assert_uint_eq(counts[0], DRAWS);
}
END_TEST

START_TEST(one_key_is_enough_for_each_distribution)
{
    for (int kind = KEYS_UNIFORM; kind <= KEYS_HOT; kind++) {
        struct keys keys;
        keys_init(&keys, (enum keys_kind)kind, 1);
        for (unsigned i = 0; i < 100; i++)
            ck_assert_uint_eq(keys_next(&keys), 0);
    }
}
END_TEST

START_TEST(operations_are_due_at_their_rate_without_drift)
{
    struct pace pace = {.rate = 3, .started_ns = 1000};
    ck_assert_uint_eq(pace_due_ns(&pace), 1000);
    pace.count = 1;
    ck_assert_uint_eq(pace_due_ns(&pace), 1000 + 333333333);
    pace.count = UINT64_C(3) * 86400 * 365;
    ck_assert_uint_eq(pace_due_ns(&pace), 1000 + UINT64_C(86400) * 365 * 1000000000);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("bench_keys");
    TCase *cases = tcase_create("keys");
    tcase_set_timeout(cases, 60);
    tcase_add_test(cases, zipf_asks_for_the_nth_key_as_often_as_its_rank_says);
    tcase_add_test(cases, uniform_asks_for_all_alike_and_hot_for_one);
    tcase_add_test(cases, one_key_is_enough_for_each_distribution);
    tcase_add_test(cases, operations_are_due_at_their_rate_without_drift);
    suite_add_tcase(suite, cases);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
