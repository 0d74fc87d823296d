/* The verdicts of admin scrub --wait, and how long it waits for them. */
#include "tools/catena/admin/scrub_watch.h"

#include <stdlib.h>

#include "tests/unit/base/suite.h"

enum { MINUTE_MS = 60000, BEFORE_MS = 1000, BEGUN_MS = 2000 };

/* Two nodes, and one chain over both. The tests change node 2. */
static struct catena_member members[2];
static struct catena_node nodes[2];
static struct catena_chain chain;
static struct catena_scrub scrubs[2];
static struct catena_fragment_scrub fragments[2];
static struct catena_damage damage;
static struct catena_cluster cluster;
static struct scrub_watch watch;
static uint64_t now_ms;

static void make_cluster(void)
{
    for (uint32_t i = 0; i < 2; i++) {
        members[i] = (struct catena_member){.node = i + 1, .role = i == 0 ? "head" : "tail"};
        nodes[i] = (struct catena_node){.node = i + 1, .state = "alive"};
        scrubs[i] =
            (struct catena_scrub){.node = i + 1, .is_conclusive = true, .last_begun_ms = BEFORE_MS};
    }
    chain = (struct catena_chain){.replicas = 2, .members = members, .member_count = 2};
    cluster = (struct catena_cluster){.nodes = nodes,
                                      .node_count = 2,
                                      .chains = &chain,
                                      .chain_count = 1,
                                      .scrubs = scrubs,
                                      .scrub_count = 2,
                                      .fragment_scrubs = fragments};
}

/* Node 1 ends its pass at once, and node 2 begins it. */
static void order(void)
{
    free(watch.disks);
    scrub_watch_begin(&watch, &cluster, 0, now_ms);
    scrubs[0].last_begun_ms = BEGUN_MS;
    scrubs[1].is_running = true;
    scrubs[1].pass_ms = BEGUN_MS;
}

static void end_pass(void)
{
    scrubs[1].is_running = false;
    scrubs[1].last_begun_ms = BEGUN_MS;
}

static void report(struct catena_damage found)
{
    damage = found;
    damage.text = "";
    scrubs[1].damages = &damage;
    scrubs[1].damage_count = 1;
    scrubs[1].damaged = found.repaired_ms == 0 && !found.is_unverified;
}

static bool is_done_after(uint64_t passed_ms)
{
    now_ms += passed_ms;
    return scrub_watch_look(&watch, &cluster, now_ms);
}

static void expect(bool has_damage, enum scrub_gap gap)
{
    ck_assert(!watch.disks[0].has_damage && watch.disks[0].gap == SCRUB_GAP_NONE);
    ck_assert_int_eq(watch.disks[1].has_damage, has_damage);
    ck_assert_int_eq(watch.disks[1].gap, gap);
}

START_TEST(only_a_pass_that_began_after_the_order_makes_a_disk_intact)
{
    make_cluster();
    scrubs[1].is_running = true;
    scrubs[1].pass_ms = BEFORE_MS + 1;
    order();
    scrubs[1].last_begun_ms = BEFORE_MS + 1;
    ck_assert(!is_done_after(20ULL * MINUTE_MS));
    end_pass();
    report((struct catena_damage){.found_ms = 1, .repaired_ms = BEGUN_MS - 1});
    ck_assert(is_done_after(1));
    expect(false, SCRUB_GAP_NONE);
}
END_TEST

START_TEST(a_fragment_is_awaited_only_if_enough_holders_run_to_rebuild_it)
{
    /* Node 1 stands for every holder that runs. */
    struct catena_coding_slot slots[] = {{.node = 2, .is_complete = true},
                                         {.node = 1, .is_complete = true, .is_available = true},
                                         {.node = 1, .is_complete = true, .is_available = true}};
    struct catena_coding_group group = {.shape = {2, 1}, .slots = slots, .slot_count = 3};
    struct catena_coding coding = {.groups = &group, .group_count = 1};
    make_cluster();
    cluster.coding = &coding;
    order();
    end_pass();
    fragments[1].lacking = 1;
    ck_assert(!is_done_after(MINUTE_MS));
    slots[2] = (struct catena_coding_slot){.node = 3, .is_complete = true};
    ck_assert(is_done_after(1));
    ck_assert_uint_eq(watch.disks[1].open_fragments, 1);
    fragments[1].lacking = 0;
    cluster.coding = NULL;
}
END_TEST

START_TEST(a_node_that_is_down_is_not_verified)
{
    make_cluster();
    nodes[1].state = "down";
    order();
    ck_assert(is_done_after(1));
    expect(false, SCRUB_GAP_DOWN);
}
END_TEST

START_TEST(a_node_that_dies_in_its_pass_is_awaited_for_a_minute)
{
    make_cluster();
    order();
    nodes[1].state = "down";
    ck_assert(!is_done_after(1));
    ck_assert(!is_done_after(MINUTE_MS - 1));
    ck_assert(is_done_after(1));
    expect(false, SCRUB_GAP_DOWN);
    nodes[1].state = "alive";
    end_pass();
    ck_assert(is_done_after(1));
    nodes[1].state = "down"; /* its verdict stands */
    ck_assert(is_done_after(1));
    expect(false, SCRUB_GAP_NONE);
}
END_TEST

START_TEST(a_pass_that_was_stopped_or_has_left_something_out_is_not_verified)
{
    make_cluster();
    order();
    scrubs[1].is_running = false;
    ck_assert(is_done_after(1));
    expect(false, SCRUB_GAP_STOPPED);
    end_pass();
    report((struct catena_damage){.chain = CATENA_NO_CHAIN, .is_unverified = true});
    ck_assert(is_done_after(1));
    expect(false, SCRUB_GAP_UNREAD);
}
END_TEST

START_TEST(a_pass_that_an_older_release_has_begun_is_not_verified)
{
    make_cluster();
    scrubs[1].is_conclusive = false;
    order();
    ck_assert(!is_done_after(1));
    scrubs[1].is_conclusive = true;
    end_pass();
    ck_assert(is_done_after(1));
    expect(false, SCRUB_GAP_OLD);
}
END_TEST

START_TEST(a_node_that_is_being_rebuilt_is_not_verified)
{
    make_cluster();
    members[1].role = "joiner";
    order();
    end_pass();
    ck_assert(!is_done_after(1));
    ck_assert(is_done_after(MINUTE_MS));
    expect(false, SCRUB_GAP_REBUILDING);
    chain.replicas = 1; /* the target of a move lacks nothing that the chain needs */
    ck_assert(is_done_after(1));
    expect(false, SCRUB_GAP_NONE);
}
END_TEST

START_TEST(a_member_of_a_chain_that_is_down_is_not_verified)
{
    make_cluster();
    chain.members = &members[1];
    chain.member_count = 1;
    nodes[1].incarnation++;
    order();
    end_pass();
    ck_assert(!is_done_after(1));
    ck_assert(is_done_after(MINUTE_MS));
    expect(false, SCRUB_GAP_CHAIN_DOWN);
}
END_TEST

START_TEST(damage_of_a_node_that_stays_out_of_its_chain_ends_the_wait_unrepaired)
{
    make_cluster();
    chain.member_count = 1;
    order();
    end_pass();
    report((struct catena_damage){.found_ms = BEGUN_MS});
    scrubs[1].damaged = 0; /* a stale replica is only listed */
    ck_assert(!is_done_after(MINUTE_MS));
    ck_assert(is_done_after(20ULL * MINUTE_MS));
    expect(true, SCRUB_GAP_NONE);
    ck_assert_uint_eq(watch.disks[1].open, 1);
}
END_TEST

START_TEST(a_stale_replica_whose_place_is_taken_is_not_awaited)
{
    static struct catena_trouble trouble;
    static uint64_t until_ms = MINUTE_MS;
    for (int is_awaited = 0; is_awaited < 2; is_awaited++) {
        make_cluster();
        order();
        ck_assert(!is_done_after(1));
        end_pass();
        report((struct catena_damage){.found_ms = BEGUN_MS});
        members[1] = (struct catena_member){.node = 3, .role = "joiner"};
        if (is_awaited) {
            chain.member_count = 1;
            nodes[0].state = "down";
            cluster.troubles = &trouble;
            cluster.trouble_until_ms = &until_ms;
            cluster.trouble_count = 1;
        }
        ck_assert(!is_done_after(1));
        ck_assert(is_done_after(MINUTE_MS / 2));
        ck_assert_uint_eq(watch.disks[1].open, 1);
    }
}
END_TEST

START_TEST(older_damage_that_is_repaired_during_the_pass_counts)
{
    make_cluster();
    order();
    end_pass();
    report((struct catena_damage){.found_ms = BEFORE_MS, .repaired_ms = BEGUN_MS + 1});
    ck_assert(is_done_after(1));
    expect(true, SCRUB_GAP_NONE);
    ck_assert_uint_eq(watch.disks[1].open, 0);
}
END_TEST

SUITE_MAIN("cli_scrub_watch", only_a_pass_that_began_after_the_order_makes_a_disk_intact,
           a_node_that_is_down_is_not_verified,
           a_fragment_is_awaited_only_if_enough_holders_run_to_rebuild_it,
           a_node_that_dies_in_its_pass_is_awaited_for_a_minute,
           a_pass_that_was_stopped_or_has_left_something_out_is_not_verified,
           a_pass_that_an_older_release_has_begun_is_not_verified,
           a_node_that_is_being_rebuilt_is_not_verified,
           a_member_of_a_chain_that_is_down_is_not_verified,
           damage_of_a_node_that_stays_out_of_its_chain_ends_the_wait_unrepaired,
           a_stale_replica_whose_place_is_taken_is_not_awaited,
           older_damage_that_is_repaired_during_the_pass_counts)
