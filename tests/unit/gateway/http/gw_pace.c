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

SUITE_MAIN("pace", a_client_that_trickles_is_found_after_a_minute,
           what_it_waited_for_us_is_not_its_own)
