#include "tools/gateway/http/pace.h"

#include "tests/unit/base/suite.h"

enum { SECOND = 1000000, BEGUN = 1000 * SECOND };

START_TEST(a_client_that_trickles_is_found_after_a_minute)
{
    struct gw_pace pace;
    gw_pace_begin(&pace, BEGUN);
    ck_assert(!gw_pace_is_trickle(&pace, BEGUN + 60ull * SECOND, 0));
    ck_assert(gw_pace_is_trickle(&pace, BEGUN + 100ull * SECOND, 99 * 1024));
    ck_assert(!gw_pace_is_trickle(&pace, BEGUN + 100ull * SECOND, 100 * 1024));
}
END_TEST

START_TEST(what_it_waited_for_us_is_not_its_own)
{
    struct gw_pace pace;
    gw_pace_begin(&pace, BEGUN);
    gw_pace_leave(&pace, BEGUN + 1ull * SECOND);
    gw_pace_return(&pace, BEGUN + 401ull * SECOND);
    gw_pace_return(&pace, BEGUN + 402ull * SECOND); /* it was back already */
    ck_assert(!gw_pace_is_trickle(&pace, BEGUN + 440ull * SECOND, 16 * 1024));
    ck_assert(gw_pace_is_trickle(&pace, BEGUN + 470ull * SECOND, 16 * 1024));
}
END_TEST

/* Samples a burst of `bytes` and then a pause, and returns the seconds of it that count as a stall.
 */
static unsigned stalled_seconds(struct gw_stall *stall, uint64_t bytes, unsigned pause)
{
    unsigned stalled = 0;
    for (unsigned i = 0; i <= pause; i++) {
        gw_stall_sample(stall, BEGUN, i == 0 ? bytes : 0);
        stalled += stall->since_us != 0;
    }
    return stalled;
}

START_TEST(a_steady_reader_keeps_up_between_the_steps_of_its_window)
{
    struct gw_stall stall = {0};
    ck_assert_uint_eq(stalled_seconds(&stall, 65536, 6), 6); /* it may have stopped */
    for (int i = 0; i < 10; i++)
        ck_assert_uint_eq(stalled_seconds(&stall, 65536, 6), 0);
    ck_assert_uint_eq(stalled_seconds(&stall, 65536, 30), 30 - 8);
}
END_TEST

START_TEST(a_fast_client_that_stops_and_a_slow_one_stall)
{
    struct gw_stall stall = {0};
    ck_assert_uint_eq(stalled_seconds(&stall, 100000000, 0), 0);
    ck_assert_uint_eq(stalled_seconds(&stall, 100000000, 5), 5);
    for (int i = 0; i < 10; i++)
        ck_assert_uint_eq(stalled_seconds(&stall, GW_STALL_BYTES_PER_SECOND - 1, 0), 1);
}
END_TEST

START_TEST(only_a_reader_that_resumes_gets_more_than_the_idle_timeout)
{
    ck_assert_uint_eq(gw_pace_idle_us(120, 0), 120ULL * SECOND);
    ck_assert_uint_gt(gw_pace_idle_us(120, 55), 128ULL * SECOND);
    ck_assert_uint_eq(gw_pace_idle_us(120, 200), 240ULL * SECOND);
}
END_TEST

SUITE_MAIN("pace", only_a_reader_that_resumes_gets_more_than_the_idle_timeout,
           a_client_that_trickles_is_found_after_a_minute, what_it_waited_for_us_is_not_its_own,
           a_steady_reader_keeps_up_between_the_steps_of_its_window,
           a_fast_client_that_stops_and_a_slow_one_stall)
