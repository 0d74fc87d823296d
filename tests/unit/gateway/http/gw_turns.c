#include "tools/gateway/http/turns.h"

#include <stdint.h>

#include "tests/unit/base/suite.h"

enum { SECOND = 1000000, NOW = 100 * SECOND, UPLOADS = 100 };

static struct gw_turns *turns;
static int names[UPLOADS];

static void add(int number, uint64_t address, uint64_t key, uint64_t begun_us, uint64_t moved_us)
{
    const struct gw_turn turn = {
        .address = address, .key = key, .begun_us = begun_us, .moved_us = moved_us};
    names[number] = number;
    gw_turns_add(turns, &turn, &names[number]);
}

static int take(uint64_t now_us)
{
    const int *name = gw_turns_take(turns, now_us);
    return name == NULL ? -1 : *name;
}

START_TEST(the_first_that_came_ends_first)
{
    turns = gw_turns_new();
    ck_assert_int_eq(take(NOW), -1);
    for (int i = 0; i < UPLOADS; i++) /* the last number came first */
        add(i, 1, 1, NOW - (uint64_t)i, NOW);
    for (int piece = 0; piece < 24; piece++) {
        ck_assert_int_eq(take(NOW), UPLOADS - 1);
        add(UPLOADS - 1, 1, 1, NOW - UPLOADS + 1, NOW);
    }
    for (int i = UPLOADS; i-- > 0;)
        ck_assert_int_eq(take(NOW), i);
    ck_assert_int_eq(take(NOW), -1);
    gw_turns_free(turns);
}
END_TEST

START_TEST(keys_and_addresses_take_turns)
{
    unsigned served[3] = {0};
    turns = gw_turns_new();
    for (int i = 0; i < 50; i++)
        add(i, 1, 11, 1, NOW); /* many of one key from one address */
    for (int i = 50; i < 98; i++)
        add(i, 100 + (uint64_t)i, 12, 2, NOW); /* one key from many addresses */
    add(98, 3, 13, NOW, NOW);
    for (int i = 0; i < 30; i++) {
        int number = take(NOW);
        served[number < 50 ? 0 : number < 98 ? 1 : 2]++;
        if (number == 98)
            add(98, 3, 13, NOW, NOW);
    }
    for (int i = 0; i < 3; i++)
        ck_assert_uint_eq(served[i], 10);
    gw_turns_free(turns);
}
END_TEST

START_TEST(behind_one_address_keys_take_turns)
{
    turns = gw_turns_new();
    for (int i = 0; i < 10; i++)
        add(i, 1, 11, 1, NOW);
    ck_assert_int_lt(take(NOW), 10);
    add(10, 1, 12, NOW, NOW);
    ck_assert_int_eq(take(NOW), 10);
    gw_turns_free(turns);
}
END_TEST

START_TEST(whoever_made_no_progress_for_long_goes_before)
{
    turns = gw_turns_new();
    add(0, 1, 1, NOW - 90 * SECOND, NOW - SECOND);
    add(1, 1, 1, NOW - 20 * SECOND, NOW - 20 * SECOND);
    add(2, 1, 1, NOW - 40 * SECOND, NOW - 30 * SECOND);
    add(3, 1, 1, NOW - 14 * SECOND, NOW - 14 * SECOND);
    ck_assert_int_eq(take(NOW), 2);
    ck_assert_int_eq(take(NOW), 1);
    ck_assert_int_eq(take(NOW), 0);
    ck_assert_int_eq(take(NOW), 3);
    gw_turns_free(turns);
}
END_TEST

START_TEST(a_delay_counts_beyond_the_patience_and_only_for_its_address_or_key)
{
    turns = gw_turns_new();
    gw_turns_add(turns, &(struct gw_turn){.address = 1, .key = 1, .queued_us = NOW + SECOND},
                 names);
    gw_turns_add(turns, &(struct gw_turn){.address = 1, .key = 1, .queued_us = NOW}, names);
    uint64_t due_us = NOW + GW_TURN_PATIENCE_US;
    ck_assert_uint_eq(gw_turns_delay_us(turns, 1, 1, due_us - SECOND), 0);
    ck_assert_uint_eq(gw_turns_delay_us(turns, 1, 2, due_us + 5UL * SECOND), 5UL * SECOND);
    ck_assert_uint_eq(gw_turns_delay_us(turns, 2, 1, due_us + 5UL * SECOND), 5UL * SECOND);
    ck_assert_uint_eq(gw_turns_delay_us(turns, 2, 2, due_us + 5UL * SECOND), 0);
    gw_turns_free(turns);
}
END_TEST

SUITE_MAIN("turns", a_delay_counts_beyond_the_patience_and_only_for_its_address_or_key,
           the_first_that_came_ends_first, keys_and_addresses_take_turns,
           behind_one_address_keys_take_turns, whoever_made_no_progress_for_long_goes_before)
