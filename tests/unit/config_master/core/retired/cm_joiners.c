/* The leader's choice of a joiner when a rebuild meets something else (R197, R199). plan_join.c has
 * the decision itself, and cm_patience.c the wait for a node that is away. */
#include <string.h>

#include "base/features.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/world.h"

#define SECOND_US 1000000ULL

static struct world world;
static uint64_t nonce;
static uint64_t synced_epochs[WORLD_CHAINS];

static void admin(enum wire_admin_op op, uint64_t a, uint64_t b, const char *name)
{
    world_admin(&world, world_connect(&world, WIRE_ROLE_CLIENT, 0, 0), op, a, b, name, ++nonce);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
}

static uint32_t joiner_of(uint32_t chain)
{
    return world_row(&world, chain)->joiner.node;
}

/* Every resync advances, but ends only by finish_resync(). */
static void report_resyncs(const struct world_node *node, struct wire_heartbeat *beat)
{
    static struct wire_job jobs[WORLD_CHAINS];
    static struct wire_chain_report reports[WORLD_CHAINS];
    for (uint32_t i = 0; i < beat->chains_count; i++) {
        uint32_t chain = beat->chains[i].chain;
        reports[i] = beat->chains[i];
        beat->old_copies += !node->in_chain[chain];
        if (!node->is_tail[chain] || joiner_of(chain) == 0)
            continue;
        reports[i].flags |= reports[i].epoch == synced_epochs[chain] ? WIRE_REPORT_SYNCED : 0;
        jobs[beat->jobs_count++] = (struct wire_job){.kind = WIRE_JOB_RESYNC,
                                                     .chain = chain,
                                                     .epoch = reports[i].epoch,
                                                     .position = world.now_us};
    }
    beat->chains = reports;
    beat->jobs = jobs;
}

/* One node for each letter, which names its host. */
static void start(const char *hosts, uint32_t chains)
{
    const struct wire_master_info master = {
        .master = 1, .reachable = true, .features = FEATURES_KNOWN};
    world_init(&world);
    world.options.replace_after_us = 10 * SECOND_US;
    cm_core_free(world.core);
    world.core = cm_core_new(&world.options, 7, world.now_us);
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = &master, .masters_count = 1});
    world_become_leader(&world);
    for (; *hosts != '\0'; hosts++) {
        struct world_node *node = world_add_node(&world, world.node_count + 1);
        node->profile.host = slice_of(hosts, 1);
        node->proves = true;
    }
    world_run(&world, 3 * SECOND_US);
    admin(WIRE_ADMIN_INIT_CHAINS, chains, 3, "");
    admin(WIRE_ADMIN_SETTING_SET, 2, 0, "write-floor");
    world_run(&world, 5 * SECOND_US);
    memset(synced_epochs, 0, sizeof synced_epochs);
    world.on_beat = report_resyncs;
}

static void replace_disk(uint32_t id)
{
    world_kill(&world, id);
    world_obituary(&world, id);
    world_run(&world, 2 * SECOND_US);
    struct world_node *node = world_node(&world, id);
    node->disk = world_uuid(50);
    memset(node->is_complete, 0, sizeof node->is_complete);
    memset(node->epochs, 0, sizeof node->epochs);
    world_restart(&world, id);
    world_run(&world, 2 * SECOND_US);
}

static void await_joiner(uint32_t chain, uint32_t node, uint64_t most_us)
{
    for (uint64_t end_us = world.now_us + most_us; joiner_of(chain) != node;) {
        ck_assert_msg(world.now_us < end_us, "node %u joins, not %u", joiner_of(chain), node);
        world_run(&world, 10000);
    }
}

static void finish_resync(uint32_t chain)
{
    uint32_t members = world_row(&world, chain)->members_count;
    synced_epochs[chain] = world_row(&world, chain)->epoch;
    world_run(&world, 200000);
    ck_assert_uint_eq(world_row(&world, chain)->members_count, members + 1);
}

/* Node 1 has left the chain while node 3 is being filled. */
static void expect_the_survivor_first(void)
{
    await_joiner(0, 1, 2 * SECOND_US);
    ck_assert_uint_eq(world_row(&world, 0)->members_count, 1);
    world_run(&world, 20 * SECOND_US);
    ck_assert_uint_eq(joiner_of(0), 1);
    world_node(&world, 1)->is_rotten[0] = false;
    finish_resync(0);
    await_joiner(0, 3, SECOND_US);
    world_release(&world);
}

START_TEST(a_corrupt_survivor_returns_before_the_empty_disk)
{
    start("abc", 1);
    replace_disk(3);
    ck_assert_uint_eq(joiner_of(0), 3);
    world_node(&world, 1)->is_rotten[0] = true;
    expect_the_survivor_first();
}
END_TEST

START_TEST(a_survivor_whose_resync_was_interrupted_returns_before_the_empty_disk)
{
    start("abc", 1);
    replace_disk(3);
    world_kill(&world, 1);
    world_obituary(&world, 1);
    world_run(&world, SECOND_US);
    world_node(&world, 1)->is_complete[0] = false;
    world_restart(&world, 1);
    expect_the_survivor_first();
}
END_TEST

START_TEST(a_survivor_whose_disk_stalls_returns_before_the_empty_disk_each_time)
{
    start("abc", 1);
    replace_disk(3);
    for (int i = 0; i < 2; i++) {
        world_node(&world, 1)->disk_since_us = world.now_us;
        world_run(&world, 3 * SECOND_US);
        ck_assert_uint_eq(world_row(&world, 0)->members_count, 1);
        world_node(&world, 1)->disk_since_us = 0;
        await_joiner(0, 1, SECOND_US);
        finish_resync(0);
        await_joiner(0, 3, 2 * SECOND_US);
    }
    world_release(&world);
}
END_TEST

/* Each resync takes longer than replace-after. */
START_TEST(a_replaced_disk_gets_its_chains_and_its_neighbour_gets_none)
{
    enum { CHAINS = 16 };
    start("aabbcc", CHAINS);
    replace_disk(6);
    for (int round = 0; round < CHAINS / 4; round++) {
        world_run(&world, 15 * SECOND_US);
        uint32_t joiners[CHAINS];
        for (uint32_t chain = 0; chain < CHAINS; chain++)
            joiners[chain] = joiner_of(chain);
        for (uint32_t chain = 0; chain < CHAINS; chain++)
            if (joiners[chain] != 0)
                finish_resync(chain);
    }
    ck_assert_uint_eq(cm_state_memberships(cm_core_state(world.core), 5, NULL), CHAINS / 2);
    ck_assert_uint_eq(cm_state_memberships(cm_core_state(world.core), 6, NULL), CHAINS / 2);
    world_release(&world);
}
END_TEST

/* The neighbour is in no chain at first, but is about to take its own back. */
START_TEST(a_neighbour_that_restarts_with_the_replaced_disk_gets_only_its_own_chains)
{
    enum { CHAINS = 16 };
    bool was_member[CHAINS];
    start("aabbcc", CHAINS);
    for (uint32_t chain = 0; chain < CHAINS; chain++)
        was_member[chain] = cm_row_has_node(world_row(&world, chain), 5);
    world_kill(&world, 5);
    world_obituary(&world, 5);
    replace_disk(6);
    world_restart(&world, 5);
    world_run(&world, 2 * SECOND_US);
    for (uint32_t chain = 0; chain < CHAINS; chain++)
        ck_assert(joiner_of(chain) != 5 || was_member[chain]);
    world_release(&world);
}
END_TEST

START_TEST(a_chain_that_refuses_writes_gets_the_next_free_resync)
{
    start("abc", 8);
    replace_disk(3);
    ck_assert_uint_eq(joiner_of(0), 3);
    ck_assert_uint_eq(joiner_of(7), 0);
    world_node(&world, 1)->is_rotten[7] = world_node(&world, 1)->is_blocked[7] = true;
    world_run(&world, SECOND_US);
    ck_assert_uint_eq(world_row(&world, 7)->members_count, 1);
    finish_resync(0);
    ck_assert_uint_eq(joiner_of(7), 3);
    world_release(&world);
}
END_TEST

static uint32_t count_joins(uint32_t node)
{
    uint32_t joins = 0;
    for (uint32_t chain = 0; chain < cm_core_state(world.core)->chain_count; chain++)
        joins += joiner_of(chain) == node;
    return joins;
}

START_TEST(a_slow_log_starts_no_more_resyncs_than_the_limit)
{
    start("abc", 32);
    replace_disk(3);
    ck_assert_uint_eq(count_joins(3), world.options.joins_per_node_max);
    synced_epochs[0] = world_row(&world, 0)->epoch;
    world.holds_log = true;
    world_run(&world, 200000);
    world_commit_one(&world);
    ck_assert_uint_eq(world_row(&world, 0)->members_count, 3);
    world_run(&world, 3 * SECOND_US);
    world.holds_log = false;
    world_commit(&world);
    ck_assert_uint_eq(count_joins(3), world.options.joins_per_node_max);
    world_release(&world);
}
END_TEST

/* Node 6 is away for longer than replace-after, so its chains are copied to its neighbour. */
static void begin_copies_to_the_neighbour(void)
{
    start("aabbcc", 32);
    world_kill(&world, 6);
    world_obituary(&world, 6);
    world_run(&world, 15 * SECOND_US);
    ck_assert_uint_eq(count_joins(5), world.options.joins_per_node_max);
}

/* No resync to node 6 is cancelled for that, because its sources do no better (R43). */
static void stall_all_but_the_neighbour(uint64_t since_us)
{
    for (uint32_t id = 1; id <= world.node_count; id++)
        world_node(&world, id)->disk_since_us = id == 5 ? 0 : since_us;
}

START_TEST(copies_that_began_while_its_disk_stalled_give_way_to_a_node_with_a_queue)
{
    begin_copies_to_the_neighbour();
    world_restart(&world, 6);
    world_run(&world, 2 * SECOND_US);
    ck_assert_uint_eq(count_joins(6), world.options.joins_per_node_max);
    stall_all_but_the_neighbour(world.now_us);
    world_run(&world, 1500000);
    ck_assert_uint_gt(count_joins(5), 0);
    stall_all_but_the_neighbour(0);
    world_run(&world, 2 * SECOND_US);
    ck_assert_uint_eq(count_joins(6), world.options.joins_per_node_max);
    ck_assert_uint_eq(count_joins(5), 0);
    world_release(&world);
}
END_TEST

START_TEST(a_new_leader_cancels_no_copy_for_a_node_that_may_be_starting)
{
    begin_copies_to_the_neighbour();
    text_clear(&world.story);
    world_take_over(&world);
    world_become_leader(&world);
    world_run(&world, 8 * SECOND_US);
    ck_assert_uint_eq(count_joins(5), world.options.joins_per_node_max);
    ck_assert_ptr_null(strstr(text_cstr(&world.story), "CANCEL_JOINER"));
    world_release(&world);
}
END_TEST

static uint32_t count_starts(void)
{
    uint32_t starts = 0;
    for (const char *at = text_cstr(&world.story); (at = strstr(at, "ADD_JOINER")) != NULL; at++)
        starts++;
    return starts;
}

START_TEST(a_full_node_that_has_missed_a_split_is_chosen_only_when_it_has_space)
{
    start("abc", 1);
    admin(WIRE_ADMIN_SETTING_SET, 0, 0, "replace-after");
    world_kill(&world, 3);
    world_obituary(&world, 3);
    world_run(&world, 2 * SECOND_US);
    admin(WIRE_ADMIN_CHAINS_SPLIT, 0, 0, "");
    world_run(&world, 5 * SECOND_US);
    ck_assert_uint_eq(cm_core_state(world.core)->chain_count, 2);
    struct world_node *node = world_node(&world, 3);
    node->has_no_space = true;
    node->losses[0] = WIRE_REPORT_UNSPLIT;
    text_clear(&world.story);
    world_restart(&world, 3);
    world_run(&world, 20 * SECOND_US);
    ck_assert_uint_eq(count_starts(), 0);
    node->has_no_space = false;
    await_joiner(0, 3, 2 * SECOND_US);
    await_joiner(1, 3, 2 * SECOND_US);
    world_release(&world);
}
END_TEST

/* As a full node does that has missed a split, at a feature level that does not report this. */
START_TEST(a_joiner_that_is_cancelled_each_time_is_tried_less_and_less_often)
{
    start("abc", 1);
    replace_disk(3);
    text_clear(&world.story);
    for (int i = 0; i < 6000; i++) {
        world_node(&world, 3)->is_blocked[0] = joiner_of(0) == 3;
        world_run(&world, 10000);
    }
    ck_assert_uint_ge(count_starts(), 3);
    ck_assert_uint_le(count_starts(), 8);
    world_node(&world, 3)->is_blocked[0] = false;
    await_joiner(0, 3, world.options.readmit_max_us);
    world_release(&world);
}
END_TEST

START_TEST(status_says_that_a_node_which_is_back_needs_space)
{
    start("abc", 1);
    world_kill(&world, 3);
    world_node(&world, 3)->is_blocked[0] = world_node(&world, 3)->has_no_space = true;
    world_restart(&world, 3);
    world_run(&world, 3 * SECOND_US);
    admin(WIRE_ADMIN_STATUS, 0, 0, "");
    ck_assert(slice_equal(world.last_reply.u.admin_reply.troubles[0].advice,
                          slice_of_text("free space on the disk of node 3")));
    world_release(&world);
}
END_TEST

SUITE_MAIN("cm_joiners", a_corrupt_survivor_returns_before_the_empty_disk,
           a_survivor_whose_resync_was_interrupted_returns_before_the_empty_disk,
           a_survivor_whose_disk_stalls_returns_before_the_empty_disk_each_time,
           a_replaced_disk_gets_its_chains_and_its_neighbour_gets_none,
           a_neighbour_that_restarts_with_the_replaced_disk_gets_only_its_own_chains,
           a_chain_that_refuses_writes_gets_the_next_free_resync,
           a_slow_log_starts_no_more_resyncs_than_the_limit,
           copies_that_began_while_its_disk_stalled_give_way_to_a_node_with_a_queue,
           a_new_leader_cancels_no_copy_for_a_node_that_may_be_starting,
           a_full_node_that_has_missed_a_split_is_chosen_only_when_it_has_space,
           a_joiner_that_is_cancelled_each_time_is_tried_less_and_less_often,
           status_says_that_a_node_which_is_back_needs_space)
