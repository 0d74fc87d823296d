#include "tools/gateway/http/crowd.h"

#include "tests/unit/base/suite.h"

enum { SECOND = 1000000, NOW = 100 * SECOND };

/* `number` says who it was. */
static struct gw_guest guest(uint32_t number, uint64_t address, uint64_t key, uint64_t seconds)
{
    return (struct gw_guest){.number = number,
                             .address = address,
                             .key = key,
                             .since_us = seconds == 0 ? 0 : NOW - seconds * SECOND};
}

START_TEST(whoever_keeps_up_stays)
{
    struct gw_guest guests[] = {guest(0, 1, 1, 0), guest(1, 1, 1, 0), guest(2, 2, 2, 50),
                                guest(3, 3, 3, 1)};
    ck_assert_uint_eq(gw_crowd_choose(guests, 4, 4, NOW), 1); /* 3 has just begun to stall */
    ck_assert_uint_eq(guests[0].number, 2);
    ck_assert_uint_eq(gw_crowd_choose(guests, 0, 4, NOW), 0);
}
END_TEST

START_TEST(idle_connections_go_before_any_request)
{
    struct gw_guest guests[] = {guest(0, 1, 0, 90), guest(1, 2, 0, 2), guest(2, 3, 0, 5)};
    guests[1].is_idle = guests[2].is_idle = true;
    ck_assert_uint_eq(gw_crowd_choose(guests, 3, 2, NOW), 2);
    ck_assert_uint_eq(guests[0].number, 2); /* the longest idle */
    ck_assert_uint_eq(guests[1].number, 1);
}
END_TEST

START_TEST(whose_group_has_most_places_goes_first)
{
    /* Address 1 has five places, two of them stall; address 2 one that stalls for ages. */
    struct gw_guest guests[] = {guest(0, 1, 0, 0), guest(1, 1, 0, 0),  guest(2, 1, 0, 0),
                                guest(3, 1, 0, 3), guest(4, 1, 0, 10), guest(5, 2, 0, 90)};
    ck_assert_uint_eq(gw_crowd_choose(guests, 6, 2, NOW), 2);
    ck_assert_uint_eq(guests[0].number, 4);
    ck_assert_uint_eq(guests[1].number, 3);
}
END_TEST

START_TEST(large_groups_shrink_to_the_size_of_the_others)
{
    struct gw_guest guests[15];
    unsigned left[2] = {10, 5};
    for (uint32_t i = 0; i < 15; i++) /* one key from ten addresses, another from one */
        guests[i] = i < 10 ? guest(i, 100 + i, 7, 10 + i) : guest(i, 1, 8, 50 + i);
    ck_assert_uint_eq(gw_crowd_choose(guests, 15, 9, NOW), 9);
    for (unsigned i = 0; i < 9; i++)
        left[guests[i].key == 7 ? 0 : 1]--;
    ck_assert_uint_eq(left[0], 3);
    ck_assert_uint_eq(left[1], 3);
}
END_TEST

START_TEST(nobody_takes_the_last_places)
{
    uint32_t one = 0;
    uint32_t two = 0;
    while (gw_crowd_may_enter(one, one, 4096))
        one++;
    ck_assert_uint_ge(one, 3800);
    ck_assert_uint_le(one, 4000);
    while (gw_crowd_may_enter(two, one + two, 4096))
        two++;
    ck_assert_uint_ge(two, 200); /* the next one finds places too */
    ck_assert(gw_crowd_may_enter(0, one + two, 4096));
    ck_assert(!gw_crowd_may_enter(0, 4096, 4096));
    ck_assert(gw_crowd_may_enter(7, 7, 8)); /* of few places the last one counts */
}
END_TEST

SUITE_MAIN("crowd", whoever_keeps_up_stays, idle_connections_go_before_any_request,
           whose_group_has_most_places_goes_first, large_groups_shrink_to_the_size_of_the_others,
           nobody_takes_the_last_places)
