/* A node that returns with its replica is the joiner, so that nothing is copied in full (R71). */
#include <string.h>

#include "base/buf.h"
#include "base/features.h"
#include "config_master/core/leader/rescue.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/world.h"

enum { CHAINS = 12 };
#define SECOND_US 1000000ULL

static struct world world;
static bool had[WORLD_NODES + 1][CHAINS];

/* One node for each letter, which names its host. */
static void start(const char *hosts)
{
    const struct wire_master_info master = {
        .master = 1, .reachable = true, .features = FEATURES_KNOWN};
    world_init(&world);
    world.options.replace_after_us = 300 * SECOND_US;
    cm_core_free(world.core);
    world.core = cm_core_new(&world.options, 7, world.now_us);
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = &master, .masters_count = 1});
    world_become_leader(&world);
    for (; *hosts != '\0'; hosts++) {
        struct world_node *node = world_add_node(&world, world.node_count + 1);
        node->profile.host = slice_of(hosts, 1);
        node->syncs = true;
    }
    world_run(&world, 3 * SECOND_US);
    world_admin(&world, world_connect(&world, WIRE_ROLE_CLIENT, 0, 0), WIRE_ADMIN_INIT_CHAINS,
                CHAINS, 3, "", 1);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    world_run(&world, 5 * SECOND_US);
    memset(world.is_copying, true, sizeof world.is_copying);
    for (uint32_t id = 1; id <= world.node_count; id++)
        for (uint32_t chain = 0; chain < CHAINS; chain++)
            had[id][chain] = cm_row_has_node(world_row(&world, chain), id);
}

static bool is_on(uint32_t id, char host)
{
    return world_node(&world, id)->profile.host.data[0] == (uint8_t)host;
}

static void stop_host(char host)
{
    for (uint32_t id = 1; id <= world.node_count; id++) {
        if (!is_on(id, host))
            continue;
        world_kill(&world, id);
        world_obituary(&world, id);
    }
}

static void start_host(char host)
{
    for (uint32_t id = 1; id <= world.node_count; id++)
        if (is_on(id, host))
            world_restart(&world, id);
}

/* A snapshot does not tell the new leader who has left a chain. */
static void restart_masters(void)
{
    struct buf *snapshot = cm_state_snapshot(cm_core_state(world.core));
    world_take_over(&world);
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_RESTORE, .index = world.index, .data = snapshot});
    buf_unref(snapshot);
    world_become_leader(&world);
}

/* A resync to a node that never had the chain does not end. Returns how many ticks had one. */
static unsigned run(uint64_t us)
{
    unsigned full_resyncs = 0;
    for (uint64_t end_us = world.now_us + us; world.now_us < end_us; world_run(&world, 10000)) {
        for (uint32_t chain = 0; chain < CHAINS; chain++) {
            uint32_t joiner = world_row(&world, chain)->joiner.node;
            full_resyncs += joiner != 0 && !had[joiner][chain];
            world.is_copying[chain] = joiner == 0 || !had[joiner][chain];
        }
    }
    return full_resyncs;
}

static void expect_replicas(uint32_t count)
{
    for (uint32_t chain = 0; chain < CHAINS; chain++)
        ck_assert_msg(world_row(&world, chain)->members_count >= count, "chain %u has %u replicas",
                      chain, world_row(&world, chain)->members_count);
}

static void stop_three_hosts_in_turn(void)
{
    start("aabbcc");
    stop_host('a');
    ck_assert_uint_eq(run(5 * SECOND_US), 0);
    world_lose_leader(&world);
    stop_host('b');
    stop_host('c');
    restart_masters();
}

START_TEST(two_of_three_hosts_return_and_copy_nothing)
{
    stop_three_hosts_in_turn();
    start_host('a');
    start_host('b');
    ck_assert_uint_eq(run(8 * SECOND_US), 0);
    expect_replicas(2);
    start_host('c');
    ck_assert_uint_eq(run(8 * SECOND_US), 0);
    expect_replicas(3);
    world_release(&world);
}
END_TEST

START_TEST(a_disk_that_starts_first_waits_for_the_other_disk_of_its_host)
{
    stop_three_hosts_in_turn();
    start_host('b');
    world_restart(&world, 1);
    ck_assert_uint_eq(run(2500000), 0);
    world_restart(&world, 2);
    ck_assert_uint_eq(run(8 * SECOND_US), 0);
    expect_replicas(2);
    world_release(&world);
}
END_TEST

START_TEST(a_new_leader_waits_for_the_disks_of_a_host_that_is_starting)
{
    stop_three_hosts_in_turn();
    start_host('b');
    ck_assert_uint_eq(run(3 * SECOND_US), 0);
    start_host('a');
    ck_assert_uint_eq(run(8 * SECOND_US), 0);
    expect_replicas(2);
    world_release(&world);
}
END_TEST

START_TEST(a_disk_that_never_starts_is_replaced_by_the_other_disk_of_its_host)
{
    stop_three_hosts_in_turn();
    start_host('b');
    world_restart(&world, 1);
    ck_assert_uint_gt(run(7 * SECOND_US), 0);
    world_release(&world);
}
END_TEST

/* The full resyncs of other chains also use up what each node may take at a time. */
START_TEST(a_full_resync_gives_way_to_a_host_that_returns)
{
    start("aabbccdd");
    stop_host('a');
    stop_host('b');
    ck_assert_uint_gt(run(20 * SECOND_US), 0);
    start_host('a');
    (void)run(3 * SECOND_US);
    expect_replicas(2);
    ck_assert_uint_eq(run(20 * SECOND_US), 0);
    world_release(&world);
}
END_TEST

START_TEST(a_host_that_returns_need_not_wait_for_one_that_a_new_leader_guesses)
{
    start("aabbccdd");
    stop_host('a');
    (void)run(5 * SECOND_US);
    restart_masters();
    (void)run(5 * SECOND_US);
    stop_host('d');
    start_host('a');
    (void)run(5 * SECOND_US);
    for (uint32_t chain = 0; chain < CHAINS; chain++)
        for (uint32_t id = 1; id <= 2; id++)
            ck_assert(cm_row_has_node(world_row(&world, chain), id) == had[id][chain]);
    world_release(&world);
}
END_TEST

/* The nodes could take nothing back meanwhile, so they have not stalled. */
START_TEST(nodes_that_return_long_before_the_last_replica_copy_nothing)
{
    start("aabbcc");
    stop_host('a');
    stop_host('b');
    (void)run(5 * SECOND_US);
    stop_host('c');
    start_host('a');
    start_host('b');
    (void)run(world.options.replace_after_us + SECOND_US);
    start_host('c');
    (void)run(SECOND_US / 10); /* the chains still name the joiners of before */
    ck_assert_uint_eq(run(8 * SECOND_US), 0);
    expect_replicas(3);
    world_release(&world);
}
END_TEST

/* Of the nodes 1 and 2, the newer replica has these flags. */
static void expect_joiners(uint32_t flags, bool are_newer)
{
    start("abc");
    for (uint32_t chain = 0; chain < CHAINS; chain++) {
        for (uint32_t id = 1; id <= 3; id++)
            world_node(&world, id)->applied[chain] = world_node(&world, id)->committed[chain] =
                id == 3 ? 9 : 5 + (id + chain) % 2;
        world_node(&world, 1 + chain % 2)->losses[chain] = flags;
    }
    stop_host('a');
    stop_host('b');
    world_run(&world, 10 * SECOND_US);
    start_host('a');
    start_host('b');
    world_run(&world, 2 * SECOND_US);
    unsigned joiners = 0;
    for (uint32_t chain = 0; chain < CHAINS; chain++) {
        uint32_t joiner = world_row(&world, chain)->joiner.node;
        joiners += joiner != 0;
        ck_assert(joiner == 0 || (joiner + chain) % 2 == are_newer);
    }
    ck_assert_uint_gt(joiners, 0);
    world_release(&world);
}

START_TEST(the_newest_replica_that_can_catch_up_joins_first)
{
    expect_joiners(0, true);
    expect_joiners(WIRE_REPORT_NEEDS_FULL, false);
}
END_TEST

/* An earlier heartbeat of the same process, from a time when it had no stale replica. */
static void be_late(const struct world_node *node, struct wire_heartbeat *beat)
{
    (void)node;
    beat->beat -= 2;
    for (uint32_t i = 0; i < beat->chains_count; i++)
        ((struct wire_chain_report *)beat->chains)[i].flags = 0;
}

static unsigned replicas_known_on(uint32_t id)
{
    unsigned count = 0;
    for (uint32_t chain = 0; chain < CHAINS; chain++)
        count += cm_rescue_copy(world.core, id, chain) == JOIN_COPY_CURRENT;
    return count;
}

START_TEST(a_late_heartbeat_does_not_hide_a_stale_replica)
{
    start("abc");
    stop_host('a');
    world_run(&world, 10 * SECOND_US);
    start_host('a');
    world_run(&world, SECOND_US);
    unsigned known = replicas_known_on(1);
    ck_assert_uint_gt(known, 0);
    world.on_beat = be_late;
    world_beat(&world, world_node(&world, 1));
    ck_assert_uint_eq(replicas_known_on(1), known);
    world_release(&world);
}
END_TEST

SUITE_MAIN("cm_returns", two_of_three_hosts_return_and_copy_nothing,
           a_disk_that_starts_first_waits_for_the_other_disk_of_its_host,
           a_new_leader_waits_for_the_disks_of_a_host_that_is_starting,
           a_disk_that_never_starts_is_replaced_by_the_other_disk_of_its_host,
           a_full_resync_gives_way_to_a_host_that_returns,
           a_host_that_returns_need_not_wait_for_one_that_a_new_leader_guesses,
           nodes_that_return_long_before_the_last_replica_copy_nothing,
           the_newest_replica_that_can_catch_up_joins_first,
           a_late_heartbeat_does_not_hide_a_stale_replica)
