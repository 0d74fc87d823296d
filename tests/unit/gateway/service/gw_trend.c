#include "tools/gateway/admin/trend.h"

#include "tests/unit/base/suite.h"

#define DAY_MS UINT64_C(86400000)

static void assert_says(const struct trend *trend, struct trend_sample now, const char *text)
{
    static char document[1 << 16];
    struct json json;
    FILE *out = fmemopen(document, sizeof document, "w");
    json_begin_line(&json, out);
    trend_write(trend, now, &json);
    json_finish(&json);
    ck_assert_int_eq(fclose(out), 0);
    ck_assert_ptr_nonnull(strstr(document, text));
}

START_TEST(old_samples_are_thinned_out_and_survive_a_restart)
{
    struct trend trend = {0};
    struct trend again = {0};
    struct text lines = {0};
    for (uint64_t ms = 0; ms <= 100 * DAY_MS; ms += TREND_STEP_MS) {
        ck_assert(trend_add(&trend, (struct trend_sample){ms, ms, 1}));
        ck_assert_uint_le(trend.count, TREND_SAMPLES_MAX);
    }
    ck_assert_uint_eq(trend.samples[0].time_ms, 10 * DAY_MS + DAY_MS / 4);
    ck_assert_uint_eq(trend.samples[trend.count - 145].time_ms, 99 * DAY_MS);
    trend_encode(&trend, &lines);
    text_append(&lines, "garbage\n1 2\n1 2 3 4\n99999999999 1 1");
    trend_decode(slice_of(lines.data, lines.length), &again);
    ck_assert_uint_eq(again.count, trend.count);
    ck_assert_int_eq(memcmp(again.samples, trend.samples, trend.count * sizeof *trend.samples), 0);
    text_release(&lines);
}
END_TEST

START_TEST(growth_is_that_of_the_last_week)
{
    struct trend trend = {0};
    ck_assert(trend_add(&trend, (struct trend_sample){DAY_MS, 900, 1000}));
    ck_assert(trend_add(&trend, (struct trend_sample){20 * DAY_MS, 100, 1000}));
    assert_says(&trend, (struct trend_sample){20 * DAY_MS + 1000, 300, 1000},
                "\"bytes_per_day\": null");
    assert_says(&trend, (struct trend_sample){22 * DAY_MS, 300, 1000},
                ": 100, \"days_until_full\": 7}");
    assert_says(&trend, (struct trend_sample){22 * DAY_MS, 300, 200},
                ": 100, \"days_until_full\": 0}");
    assert_says(&trend, (struct trend_sample){22 * DAY_MS, 0, 1000},
                ": -50, \"days_until_full\": null}");
}
END_TEST

START_TEST(sampling_goes_on_after_the_clock_was_set_back)
{
    struct trend trend = {0};
    ck_assert(trend_add(&trend, (struct trend_sample){DAY_MS, 1, 1}));
    ck_assert(!trend_add(&trend, (struct trend_sample){DAY_MS + 1, 1, 1}));
    ck_assert(trend_add(&trend, (struct trend_sample){9 * DAY_MS, 1, 1}));
    ck_assert(trend_add(&trend, (struct trend_sample){2 * DAY_MS, 1, 1}));
    ck_assert(!trend_add(&trend, (struct trend_sample){3 * DAY_MS, 0, 0}));
    ck_assert_uint_eq(trend.count, 2);
}
END_TEST

SUITE_MAIN("gw_trend", old_samples_are_thinned_out_and_survive_a_restart,
           growth_is_that_of_the_last_week, sampling_goes_on_after_the_clock_was_set_back)
