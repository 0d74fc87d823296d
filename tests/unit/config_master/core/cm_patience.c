/* Patience before data moves (D35): who is waited for, for how long, and what ends that at once. */
#include <check.h>
#include <stdlib.h>

#include "base/buf.h"
#include "base/features.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/world.h"

enum { CHAINS = 12 };
#define SECOND_US 1000000ull
#define PATIENCE_US (300 * SECOND_US)

static struct world world;
static uint64_t nonce;

static enum err admin(enum wire_admin_op op, uint64_t a, uint64_t b, const char *name)
{
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, op, a, b, name, nonce++);
    return world_reply_err(&world);
}

/* Chains of three. */
static void start_with(uint32_t nodes)
{
    const struct wire_master_info masters[] = {
        {.master = 1, .reachable = true, .features = FEATURES_KNOWN},
    };
    world_init(&world);
    world.options.replace_after_us = PATIENCE_US;
    cm_core_free(world.core);
    world.core = cm_core_new(&world.options, 7, world.now_us);
    nonce = 100;
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = masters, .masters_count = 1});
    world_start(&world, nodes, CHAINS);
    for (uint32_t i = 0; i < world.node_count; i++)
        world.nodes[i].syncs = true;
}

static void start(void)
{
    start_with(5);
}

static uint32_t held_by(uint32_t node)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < CHAINS; i++)
        count += cm_row_has_node(world_row(&world, i), node) ? 1 : 0;
    return count;
}

static uint32_t short_chains(void)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < CHAINS; i++)
        count += world_row(&world, i)->members_count < 3 ? 1 : 0;
    return count;
}

static void lose(uint32_t node)
{
    world_kill(&world, node);
    world_obituary(&world, node);
}

/* A snapshot, unlike the log, does not tell who has left a chain: this master has to guess. */
static void take_over_from_a_snapshot(void)
{
    struct buf *snapshot = cm_state_snapshot(cm_core_state(world.core));
    world_take_over(&world);
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_RESTORE, .index = world.index, .data = snapshot});
    buf_unref(snapshot);
    world_become_leader(&world);
}

/* The first trouble that status tells, as text. */
static const char *trouble(char *out, size_t size)
{
    ck_assert_int_eq(admin(WIRE_ADMIN_STATUS, 0, 0, ""), ERR_OK);
    const struct wire_admin_reply *reply = &world.last_reply.u.admin_reply;
    if (reply->troubles_count == 0)
        return "";
    const struct wire_trouble *one = &reply->troubles[0];
    text_format(out, size, "%.*s; %llu s: %.*s", (int)one->why.length, (const char *)one->why.data,
                (unsigned long long)(one->until_ms / 1000), (int)one->next.length,
                (const char *)one->next.data);
    return out;
}

START_TEST(who_is_away_is_waited_for_and_then_replaced)
{
    start();
    uint32_t held = held_by(2);
    lose(2);
    world_run(&world, PATIENCE_US - 5 * SECOND_US);
    ck_assert_uint_eq(held_by(2), 0); /* the others serve without it */
    ck_assert_uint_eq(short_chains(), held);
    world_run(&world, 10 * SECOND_US);
    ck_assert_uint_eq(short_chains(), 0);
    ck_assert_uint_eq(held_by(2), 0);
    world_release(&world);
}
END_TEST

START_TEST(who_returns_in_time_gets_its_own_chains_again)
{
    start();
    uint32_t before[CHAINS];
    for (uint32_t i = 0; i < CHAINS; i++)
        before[i] = cm_row_has_node(world_row(&world, i), 2);
    lose(2);
    world_run(&world, PATIENCE_US - SECOND_US);
    world_restart(&world, 2);
    world_run(&world, 60 * SECOND_US);
    ck_assert_uint_eq(short_chains(), 0);
    for (uint32_t i = 0; i < CHAINS; i++)
        ck_assert_int_eq(cm_row_has_node(world_row(&world, i), 2), before[i]);
    world_release(&world);
}
END_TEST

/* Its copies never end: after as much time again the others get them. */
START_TEST(who_returns_and_takes_nothing_back_is_replaced)
{
    start();
    lose(2);
    world_run(&world, 10 * SECOND_US);
    world_restart(&world, 2);
    world_node(&world, 2)->has_no_space = true;
    for (uint32_t i = 0; i < world.node_count; i++)
        world.nodes[i].syncs = false;
    world_run(&world, 10 * SECOND_US);
    uint32_t others = 0;
    for (uint32_t i = 0; i < CHAINS; i++)
        others += world_row(&world, i)->joiner.node > 2 || world_row(&world, i)->joiner.node == 1;
    ck_assert_uint_eq(others, 0);
    world_run(&world, PATIENCE_US);
    for (uint32_t i = 0; i < CHAINS; i++)
        others += world_row(&world, i)->joiner.node > 2 || world_row(&world, i)->joiner.node == 1;
    ck_assert_uint_gt(others, 0);
    world_release(&world);
}
END_TEST

/* Node 1 returns after another disk of its host has replaced it. */
static void wait_for_the_third_host(bool does_return)
{
    start_with(3);
    world_add_node(&world, 4)->syncs = true;
    for (uint32_t i = 0; i < 4; i++)
        world.nodes[i].profile.host = slice_of(&"abca"[i], 1);
    world_run(&world, 2 * SECOND_US);
    lose(1);
    lose(3);
    world_run(&world, 20 * SECOND_US);
    ck_assert_uint_eq(held_by(4), CHAINS);
    world_restart(&world, 1);
    world_run(&world, 30 * SECOND_US);
    ck_assert_uint_eq(held_by(1), 0);
    if (does_return)
        world_restart(&world, 3);
    world_run(&world, does_return ? 30 * SECOND_US : PATIENCE_US);
    ck_assert_uint_eq(held_by(does_return ? 3 : 1), CHAINS);
    world_release(&world);
}

START_TEST(a_second_disk_of_a_host_does_not_take_the_place_of_an_awaited_host)
{
    wait_for_the_third_host(true);
    wait_for_the_third_host(false);
}
END_TEST

START_TEST(the_last_copy_waits_for_nobody)
{
    start();
    uint32_t first = world_row(&world, 0)->members[0].node;
    uint32_t second = world_row(&world, 0)->members[1].node;
    lose(first);
    world_run(&world, 5 * SECOND_US);
    ck_assert_uint_eq(world_row(&world, 0)->members_count, 2);
    lose(second);
    world_run(&world, 5 * SECOND_US);
    ck_assert_uint_ge(world_row(&world, 0)->members_count, 2);
    world_release(&world);
}
END_TEST

/* Else the chain would take no updates for five minutes. */
START_TEST(a_chain_below_its_write_floor_waits_for_nobody)
{
    start();
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, 3, 0, "write-floor"), ERR_OK);
    world_run(&world, SECOND_US);
    lose(2);
    world_run(&world, 10 * SECOND_US);
    ck_assert_uint_eq(short_chains(), 0);
    world_release(&world);
}
END_TEST

START_TEST(who_is_removed_or_drained_is_not_waited_for)
{
    start();
    lose(2);
    world_run(&world, 5 * SECOND_US);
    ck_assert_uint_gt(short_chains(), 0);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 2, 0, ""), ERR_OK);
    world_run(&world, 10 * SECOND_US);
    ck_assert_uint_eq(short_chains(), 0);
    lose(3);
    world_run(&world, 5 * SECOND_US);
    ck_assert_uint_gt(short_chains(), 0);
    world_release(&world);
}
END_TEST

/* A late heartbeat, or a machine that was cut off and is heard for a moment, makes it known again.
 */
static void hear_a_removed_node_once_more(void)
{
    start_with(3);
    for (uint32_t i = 0; i < world.node_count; i++)
        world.nodes[i].syncs = false; /* it becomes no member again */
    world_node(&world, 2)->is_cut = true;
    world_run(&world, 5 * SECOND_US);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 2, 0, ""), ERR_OK);
    world_node(&world, 2)->is_cut = false;
    world_run(&world, SECOND_US);
    ck_assert_ptr_nonnull(cm_state_node(cm_core_state(world.core), 2));
    world_node(&world, 2)->is_cut = true;
    world_run(&world, 5 * SECOND_US);
    ck_assert_uint_eq(short_chains(), CHAINS);
}

static void assert_that_a_new_node_gets_copies_at_once(void)
{
    (void)world_add_node(&world, 4);
    for (uint32_t i = 0; i < world.node_count; i++)
        world.nodes[i].syncs = true;
    world_run(&world, 30 * SECOND_US);
    ck_assert_uint_eq(short_chains(), 0);
}

START_TEST(who_was_removed_is_not_waited_for_after_a_sign_of_life)
{
    hear_a_removed_node_once_more();
    assert_that_a_new_node_gets_copies_at_once();
    world_release(&world);
}
END_TEST

START_TEST(a_master_that_has_to_guess_waits_for_no_removed_node)
{
    hear_a_removed_node_once_more();
    take_over_from_a_snapshot();
    assert_that_a_new_node_gets_copies_at_once();
    world_release(&world);
}
END_TEST

START_TEST(who_returns_with_another_disk_is_not_waited_for)
{
    start();
    lose(2);
    world_run(&world, 5 * SECOND_US);
    world_node(&world, 2)->disk = world_uuid(50);
    world_restart(&world, 2);
    lose(2);
    world_run(&world, 10 * SECOND_US);
    ck_assert_uint_eq(short_chains(), 0);
    world_release(&world);
}
END_TEST

/* R35: it is not away, and nobody knows when the link comes back. */
START_TEST(who_cannot_be_reached_by_the_tail_is_not_waited_for)
{
    start();
    uint32_t middle = world_row(&world, 0)->members[1].node;
    uint32_t tail = world_row(&world, 0)->members[2].node;
    world_node(&world, middle)->accuses = tail;
    for (int i = 0; i < 200 && cm_row_has_node(world_row(&world, 0), middle); i++)
        world_run(&world, 10000);
    ck_assert(!cm_row_has_node(world_row(&world, 0), middle));
    world_run(&world, 300000);
    ck_assert_uint_eq(world_row(&world, 0)->members_count, 3);
    ck_assert(!cm_row_has_node(world_row(&world, 0), middle));
    world_release(&world);
}
END_TEST

START_TEST(the_time_is_a_setting)
{
    start();
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, 604801, 0, "replace-after"), ERR_INVALID);
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, 0, 0, "replace-after"), ERR_OK);
    lose(2);
    world_run(&world, 5 * SECOND_US);
    ck_assert_uint_eq(short_chains(), 0);
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, 20, 0, "replace-after"), ERR_OK);
    lose(3);
    world_run(&world, 18 * SECOND_US);
    ck_assert_uint_gt(short_chains(), 0);
    world_run(&world, 5 * SECOND_US);
    ck_assert_uint_eq(short_chains(), 0);
    world_release(&world);
}
END_TEST

/* This master saw the node go while another one led, or before it led again. */
START_TEST(another_leader_goes_on_with_the_time_that_it_saw)
{
    start();
    lose(2);
    world_run(&world, PATIENCE_US / 2);
    world_lose_leader(&world);
    world_become_leader(&world);
    world_run(&world, PATIENCE_US / 2 - 5 * SECOND_US);
    ck_assert_uint_gt(short_chains(), 0);
    world_run(&world, 10 * SECOND_US);
    ck_assert_uint_eq(short_chains(), 0);
    world_release(&world);
}
END_TEST

/* One that has only the log counts from its start. */
START_TEST(a_master_that_started_since_counts_from_its_start)
{
    start();
    lose(2);
    world_run(&world, PATIENCE_US / 2);
    world_take_over(&world);
    world_become_leader(&world);
    world_run(&world, PATIENCE_US - 5 * SECOND_US);
    ck_assert_uint_gt(short_chains(), 0);
    world_run(&world, 10 * SECOND_US);
    ck_assert_uint_eq(short_chains(), 0);
    world_release(&world);
}
END_TEST

START_TEST(a_master_that_has_to_guess_waits_for_who_is_away)
{
    start();
    uint32_t held = held_by(2);
    lose(2);
    world_run(&world, PATIENCE_US / 2);
    take_over_from_a_snapshot();
    world_run(&world, PATIENCE_US - 5 * SECOND_US);
    ck_assert_uint_eq(short_chains(), held);
    world_run(&world, 10 * SECOND_US);
    ck_assert_uint_eq(short_chains(), 0);
    world_release(&world);
}
END_TEST

START_TEST(a_maintenance_extends_the_time)
{
    start();
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_MAINTENANCE, 9, 60, ""), ERR_NOT_FOUND);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_MAINTENANCE, 2, 604801, ""), ERR_INVALID);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_MAINTENANCE, 2, 1200, ""), ERR_OK);
    lose(2);
    world_run(&world, 600 * SECOND_US);
    ck_assert_uint_gt(short_chains(), 0);
    ck_assert_int_eq(admin(WIRE_ADMIN_STATUS, 0, 0, ""), ERR_OK);
    const struct wire_admin_reply *reply = &world.last_reply.u.admin_reply;
    ck_assert_uint_eq(reply->maintenances_count, 1);
    ck_assert_uint_eq(reply->maintenances[0].node, 2);
    ck_assert_uint_le(reply->maintenances[0].left_ms, 600000);
    ck_assert_uint_ge(reply->maintenances[0].left_ms, 590000);
    world_run(&world, 610 * SECOND_US);
    ck_assert_uint_eq(short_chains(), 0);
    ck_assert_uint_eq(cm_state_node(cm_core_state(world.core), 2)->maintenance_s, 0);
    world_release(&world);
}
END_TEST

/* What is left is written down as it shrinks: a master that starts later adds a third at most. */
START_TEST(a_maintenance_ends_under_a_master_that_started_since)
{
    start();
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_MAINTENANCE, 2, 4000, ""), ERR_OK);
    lose(2);
    world_run(&world, 3000 * SECOND_US);
    world_take_over(&world);
    world_become_leader(&world);
    world_run(&world, 990 * SECOND_US);
    ck_assert_uint_gt(short_chains(), 0);
    world_run(&world, 400 * SECOND_US);
    ck_assert_uint_eq(short_chains(), 0);
    world_release(&world);
}
END_TEST

START_TEST(a_maintenance_can_be_ended)
{
    start();
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_MAINTENANCE, 2, 7200, ""), ERR_OK);
    lose(2);
    world_run(&world, 400 * SECOND_US);
    ck_assert_uint_gt(short_chains(), 0);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_MAINTENANCE, 2, 0, ""), ERR_OK);
    world_run(&world, 5 * SECOND_US);
    ck_assert_uint_eq(short_chains(), 0);
    world_release(&world);
}
END_TEST

START_TEST(status_says_who_is_waited_for_and_what_comes_then)
{
    char text[400];
    start();
    lose(2);
    world_run(&world, 10 * SECOND_US);
    ck_assert_msg(strstr(trouble(text, sizeof text), "it has 2 of 3 copies: node 2 is away; 29") ==
                      text,
                  "%s", text);
    ck_assert_ptr_nonnull(
        strstr(text, " s: node 2 is awaited; then the chain re-replicates to node "));
    world_release(&world);
}
END_TEST

START_TEST(status_does_not_name_the_awaited_node_as_its_own_substitute)
{
    char text[400];
    start();
    lose(2);
    world_run(&world, 10 * SECOND_US);
    world_take_over(&world);
    world_become_leader(&world);
    bool is_said = false;
    for (uint32_t i = 0; i < 100; i++) {
        world_run(&world, SECOND_US / 10);
        const char *said = trouble(text, sizeof text);
        ck_assert_ptr_null(strstr(said, "re-replicates to node 2"));
        is_said = is_said || strstr(said, "node 2 is awaited, as it may be starting") != NULL;
    }
    ck_assert(is_said);
    world_release(&world);
}
END_TEST

SUITE_MAIN("cm_patience", status_does_not_name_the_awaited_node_as_its_own_substitute,
           who_is_away_is_waited_for_and_then_replaced,
           who_returns_in_time_gets_its_own_chains_again,
           who_returns_and_takes_nothing_back_is_replaced, the_last_copy_waits_for_nobody,
           a_second_disk_of_a_host_does_not_take_the_place_of_an_awaited_host,
           a_chain_below_its_write_floor_waits_for_nobody,
           who_is_removed_or_drained_is_not_waited_for,
           who_was_removed_is_not_waited_for_after_a_sign_of_life,
           a_master_that_has_to_guess_waits_for_no_removed_node,
           a_master_that_has_to_guess_waits_for_who_is_away,
           who_returns_with_another_disk_is_not_waited_for,
           who_cannot_be_reached_by_the_tail_is_not_waited_for, the_time_is_a_setting,
           another_leader_goes_on_with_the_time_that_it_saw,
           a_master_that_started_since_counts_from_its_start, a_maintenance_extends_the_time,
           a_maintenance_ends_under_a_master_that_started_since, a_maintenance_can_be_ended,
           status_says_who_is_waited_for_and_what_comes_then)
