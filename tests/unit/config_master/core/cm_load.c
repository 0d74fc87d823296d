/* The evidence sets the pace of a failover (R117, R118). */
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/world.h"

enum { SECOND = 1000000, LAST_COPIES_US = 5 * SECOND };

static struct world world;

static void begin(uint32_t nodes, uint32_t chains)
{
    world_init(&world);
    world.options.last_copies_us = LAST_COPIES_US;
    cm_core_free(world.core);
    world.core = cm_core_new(&world.options, 7, world.now_us);
    world_start(&world, nodes, chains);
}

static struct world_node *member(uint32_t index)
{
    return world_node(&world, world_row(&world, 0)->members[index].node);
}

/* Until the leader decides that chain 0 loses a replica. */
static uint64_t removal_us(void)
{
    uint64_t begun_us = world.now_us;
    uint32_t count = world_row(&world, 0)->members_count;
    while (!cm_core_state(world.core)->chains[0].has_decided &&
           world_row(&world, 0)->members_count == count && world.now_us < begun_us + 20ULL * SECOND)
        world_run(&world, 10000);
    return world.now_us - begun_us;
}

static void expect_removal_between(uint64_t least_us, uint64_t most_us)
{
    uint64_t took_us = removal_us();
    ck_assert_uint_ge(took_us, least_us);
    ck_assert_uint_le(took_us, most_us);
    world_release(&world);
}

START_TEST(a_host_that_nobody_hears_fails_within_a_lease_also_under_load)
{
    begin(3, 1);
    member(0)->is_loaded = true;
    world_run(&world, SECOND);
    member(2)->is_mute = true;
    expect_removal_between(650000, SECOND);
}
END_TEST

START_TEST(a_node_that_its_peers_hear_gets_two_seconds)
{
    begin(3, 1);
    member(1)->hears = member(2)->id;
    member(2)->is_mute = true;
    expect_removal_between(1800000, 2200000);
}
END_TEST

START_TEST(a_node_that_its_peers_hear_gets_four_seconds_under_load)
{
    begin(3, 1);
    member(1)->is_loaded = true;
    member(1)->hears = member(2)->id;
    member(2)->is_mute = true;
    expect_removal_between(3800000, 4200000);
}
END_TEST

START_TEST(the_word_of_peers_brings_no_failed_node_back)
{
    begin(3, 1);
    struct world_node *tail = member(2);
    tail->is_mute = true;
    world_run(&world, 600000);
    member(0)->hears = tail->id;
    member(0)->is_loaded = true;
    world_run(&world, 500000);
    ck_assert_int_eq(cm_state_node(cm_core_state(world.core), tail->id)->state, WIRE_NODE_DOWN);
    world_release(&world);
}
END_TEST

START_TEST(a_death_notice_waits_for_nothing_under_load)
{
    begin(3, 1);
    uint32_t tail = member(2)->id;
    member(1)->is_loaded = true;
    member(1)->hears = tail;
    world_run(&world, SECOND);
    world_kill(&world, tail);
    world_obituary(&world, tail);
    world_run(&world, 200000);
    ck_assert_uint_eq(world_row(&world, 0)->members_count, 2);
    world_release(&world);
}
END_TEST

/* The load ends with the cut, because nothing moves any more. */
START_TEST(a_link_that_was_busy_gets_seconds)
{
    begin(3, 1);
    member(1)->is_loaded = true;
    world_run(&world, SECOND);
    member(1)->is_loaded = false;
    member(1)->accuses = member(2)->id;
    expect_removal_between(4ULL * SECOND, 4400000);
}
END_TEST

START_TEST(complaints_that_no_single_node_explains_mean_overload)
{
    begin(3, 3);
    for (uint32_t node = 1; node <= 3; node++)
        world_node(&world, node)->accuses = node % 3 + 1;
    expect_removal_between(4ULL * SECOND, 4400000);
}
END_TEST

START_TEST(a_cut_link_takes_the_last_copy_but_one_later)
{
    begin(3, 1);
    uint32_t tail = member(2)->id;
    world_kill(&world, tail);
    world_obituary(&world, tail);
    world_run(&world, SECOND);
    ck_assert_uint_eq(world_row(&world, 0)->members_count, 2);
    member(0)->accuses = member(1)->id;
    expect_removal_between(LAST_COPIES_US, LAST_COPIES_US + 400000);
}
END_TEST

SUITE_MAIN("cm_load", a_host_that_nobody_hears_fails_within_a_lease_also_under_load,
           a_node_that_its_peers_hear_gets_two_seconds,
           a_node_that_its_peers_hear_gets_four_seconds_under_load,
           the_word_of_peers_brings_no_failed_node_back,
           a_death_notice_waits_for_nothing_under_load, a_link_that_was_busy_gets_seconds,
           complaints_that_no_single_node_explains_mean_overload,
           a_cut_link_takes_the_last_copy_but_one_later)
