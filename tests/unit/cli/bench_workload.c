/* tools/bench: the requests of a mixed load, and the verification of values. */
#include "tests/unit/base/suite.h"
#include "tools/bench/workload.h"

enum { VALUE_BYTES = 4096 + 100, KEYS_MAX = 60 };

START_TEST(every_wrong_byte_outside_the_nonces_is_found)
{
    struct values values;
    uint8_t value[VALUE_BYTES] = {0};
    struct slice whole = slice_of(value, sizeof value);
    values_init(&values, sizeof value);
    values_make(&values, 7, 12345, value);
    ck_assert(!values_match(&values, 8, 0, whole));
    ck_assert(!values_match(&values, 7, 1, whole));
    for (size_t at = 0; at < sizeof value; at++) {
        bool is_nonce = at % 4096 >= 8 && at % 4096 < 16;
        ck_assert(values_match(&values, 7, at, slice_of(value + at, sizeof value - at)));
        value[at] ^= 1;
        ck_assert(values_match(&values, 7, 0, whole) == is_nonce);
        ck_assert(values_match(&values, 7, at, slice_of(value + at, 1)) == is_nonce);
        value[at] ^= 1;
    }
    values_release(&values);
}
END_TEST

START_TEST(a_value_matches_only_its_own_generation)
{
    struct values values;
    uint8_t value[VALUE_BYTES] = {0};
    values_init(&values, sizeof value);
    values.generation = 3;
    values_make(&values, 7, 12345, value);
    for (values.generation = 0; values.generation <= VALUES_GENERATION_MAX; values.generation++)
        if (values_match(&values, 7, 0, slice_of(value, sizeof value)) != (values.generation == 3))
            ck_abort_msg("generation %u", values.generation);
    values_release(&values);
}
END_TEST

static void count_visits(const struct bench_settings *settings, unsigned visits[KEYS_MAX])
{
    static struct workload workload;
    struct bench_result result = {0};
    struct request request = {0};
    workload_init(&workload, settings, BENCH_MIXED, 16, 0, &result);
    while (workload_has_more(&workload)) {
        workload_next(&workload, &request);
        ck_assert_uint_lt(request.key - settings->first_key, settings->keys);
        visits[request.key - settings->first_key]++;
    }
    request_release(&request);
    workload_release(&workload);
}

START_TEST(a_fill_in_two_runs_visits_every_key_once)
{
    for (uint32_t keys = 2; keys <= KEYS_MAX; keys++) {
        unsigned visits[KEYS_MAX] = {0};
        struct bench_settings settings = {
            .once = true, .first_key = 500, .keys = keys, .operations = keys / 2};
        ck_assert(workload_mix_parse("put", &settings.mix));
        count_visits(&settings, visits);
        settings.skip = keys / 2;
        settings.operations = 0;
        count_visits(&settings, visits);
        for (uint32_t key = 0; key < keys; key++)
            ck_assert_uint_eq(visits[key], 1);
    }
}
END_TEST

START_TEST(a_malformed_mix_is_refused)
{
    static const char *const malformed[] = {"",      "put,",    "put=",
                                            "put=0", "put=-1",  "put=1x",
                                            "puts",  "get,get", "get=99999999999999999999999"};
    struct bench_mix mix;
    for (size_t i = 0; i < sizeof malformed / sizeof malformed[0]; i++)
        ck_assert_msg(!workload_mix_parse(malformed[i], &mix), "%s", malformed[i]);
    ck_assert(workload_mix_parse("range=30,put=0,delete", &mix));
    ck_assert_uint_eq(mix.weights[BENCH_RANGE], 30);
    ck_assert_uint_eq(mix.total, 31);
}
END_TEST

SUITE_MAIN("bench_workload", every_wrong_byte_outside_the_nonces_is_found,
           a_value_matches_only_its_own_generation, a_fill_in_two_runs_visits_every_key_once,
           a_malformed_mix_is_refused)
