/* Hosts (R71) and disk space (R72) as the leader handles them. Disks are modelled: a replica takes
 * space as it arrives, and for a while after it has left. */
#include "base/buf.h"
#include "base/features.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/world.h"

enum {
    CHAINS = 24,
    CHAIN_BYTES = 1000,
    LARGE = 1000000,
    TICK_US = 100000,
    COPY_PER_TICK = 500,
    STALE_TICKS = 100
};

static struct world world;
static uint64_t nonce;
static uint64_t sizes[CHAINS];
static struct disk {
    uint64_t stored[CHAINS];
    uint32_t stale_ticks[CHAINS];
    uint64_t foreign_bytes;
    uint64_t peak_bytes;
    uint32_t lag_ticks; /* the node measures its data only once in this many ticks; 0: always */
    uint32_t ticks;
} disks[WORLD_NODES + 1];

static enum err admin(enum wire_admin_op op, uint64_t a, uint64_t b, const char *name)
{
    world_admin(&world, world_connect(&world, WIRE_ROLE_CLIENT, 0, 0), op, a, b, name, ++nonce);
    return world_reply_err(&world);
}

static const struct wire_admin_reply *status(void)
{
    ck_assert_int_eq(admin(WIRE_ADMIN_STATUS, 0, 0, ""), ERR_OK);
    return &world.last_reply.u.admin_reply;
}

static bool contains(struct slice text, const char *part)
{
    return text.length > 0 && memmem(text.data, text.length, part, strlen(part)) != NULL;
}

static void masters_know(uint32_t level)
{
    const struct wire_master_info master = {.master = 1, .reachable = true, .features = level};
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = &master, .masters_count = 1});
}

static void begin(void)
{
    world_init(&world);
    world.options.settle_us = 2000000;
    cm_core_free(world.core);
    world.core = cm_core_new(&world.options, 7, world.now_us);
    memset(disks, 0, sizeof disks);
    for (uint32_t i = 0; i < CHAINS; i++)
        sizes[i] = CHAIN_BYTES;
    masters_know(FEATURES_KNOWN);
    world_become_leader(&world);
}

/* One node for each letter, which names its host. */
static void add_nodes(const char *hosts, uint64_t capacity)
{
    for (; *hosts != '\0'; hosts++)
        world_add_node(&world, world.node_count + 1)->profile =
            (struct wire_node_profile){.host = slice_of(hosts, 1),
                                       .is_weight_auto = true,
                                       .capacity = capacity,
                                       .free = capacity};
}

static void update_disk(struct world_node *node)
{
    struct disk *disk = &disks[node->id];
    uint64_t data_bytes = 0;
    node->stale_replicas = 0;
    for (uint32_t i = 0; i < CHAINS; i++) {
        const struct plan_row *row = world_row(&world, i);
        bool is_joiner = row->joiner.node == node->id;
        if (is_joiner || cm_row_has_node(row, node->id)) {
            disk->stale_ticks[i] = 0;
            disk->stored[i] += COPY_PER_TICK;
            if (!is_joiner || disk->stored[i] > sizes[i])
                disk->stored[i] = sizes[i];
            if (is_joiner && disk->stored[i] == sizes[i])
                world.is_copying[i] = false;
        } else if (disk->stored[i] > 0 && ++disk->stale_ticks[i] < STALE_TICKS) {
            node->stale_replicas++;
        } else {
            disk->stored[i] = 0;
        }
        data_bytes += disk->stored[i];
    }
    if (disk->lag_ticks == 0 || disk->ticks++ % disk->lag_ticks == 0)
        node->data_bytes = data_bytes;
    uint64_t used = data_bytes + disk->foreign_bytes;
    disk->peak_bytes = used > disk->peak_bytes ? used : disk->peak_bytes;
    node->has_no_space = used >= node->profile.capacity;
    node->profile.free = node->has_no_space ? 0 : node->profile.capacity - used;
}

static void run_ticks(uint32_t ticks)
{
    for (uint32_t tick = 0; tick < ticks; tick++) {
        memset(world.is_copying, true, sizeof world.is_copying);
        for (uint32_t i = 0; i < world.node_count; i++) {
            world.nodes[i].syncs = true;
            update_disk(&world.nodes[i]);
        }
        world_run(&world, TICK_US);
    }
}

/* Returns how many resyncs began. */
static uint32_t run(uint32_t seconds)
{
    text_clear(&world.story);
    run_ticks(seconds * (1000000 / TICK_US));
    uint32_t count = 0;
    for (const char *at = text_cstr(&world.story); (at = strstr(at, "step=ADD_JOINER")) != NULL;
         at++)
        count++;
    return count;
}

static void create_chains(uint32_t replicas)
{
    world_run(&world, 500000);
    ck_assert_int_eq(admin(WIRE_ADMIN_INIT_CHAINS, CHAINS, replicas, ""), ERR_OK);
    ck_assert_uint_eq(run(5), 0);
}

static uint32_t held_by(uint32_t node)
{
    return cm_state_memberships(cm_core_state(world.core), node, NULL);
}

static void expect_hosts_per_chain(int hosts)
{
    for (uint32_t i = 0; i < CHAINS; i++) {
        const struct plan_row *row = world_row(&world, i);
        unsigned seen = 0;
        for (uint32_t k = 0; k < row->members_count; k++)
            seen |= 1U << (world_node(&world, row->members[k].node)->profile.host.data[0] - 'a');
        ck_assert_int_eq(__builtin_popcount(seen), hosts);
    }
}

static void set(const char *name, uint64_t value)
{
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, value, 0, name), ERR_OK);
}

static void set_weight(uint32_t node, uint32_t weight)
{
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_WEIGHT, node, weight, ""), ERR_OK);
}

START_TEST(the_first_placement_respects_hosts_and_capacities)
{
    begin();
    add_nodes("abc", 300000);
    add_nodes("abc", 100000);
    create_chains(3);
    expect_hosts_per_chain(3);
    ck_assert_uint_eq(held_by(1), 18);
    ck_assert_uint_eq(held_by(4), 6);
    const struct wire_admin_reply *reply = status();
    ck_assert_uint_eq(reply->spaces[0].weight, 150);
    ck_assert_uint_eq(reply->spaces[3].weight, 50);
    ck_assert_uint_eq(reply->layout.hosts, 3);
    ck_assert_uint_eq(reply->layout.usable_bytes, 400000);
    ck_assert_uint_eq(reply->layout.used_bytes, 24000);
    ck_assert_uint_eq(reply->layout.chains_advised, 0);
    add_nodes("d", LARGE);
    run(1);
    ck_assert_uint_eq(status()->layout.chains_advised, 96);
    world_release(&world);
}
END_TEST

/* `catena server` raises the number of replicas permanently if this figure says that they fit. */
START_TEST(the_used_space_does_not_drop_while_new_replicas_are_not_measured_yet)
{
    begin();
    add_nodes("a", LARGE);
    create_chains(1);
    add_nodes("bc", LARGE);
    for (uint32_t node = 1; node <= 3; node++)
        disks[node].lag_ticks = 10;
    run(1);
    set("replicas", 3);
    for (uint32_t tick = 0; tick < 300; tick++) {
        run_ticks(1);
        ck_assert_uint_ge(status()->layout.used_bytes, (uint64_t)CHAINS * CHAIN_BYTES);
    }
    expect_hosts_per_chain(3);
    ck_assert_uint_eq(status()->layout.used_bytes, (uint64_t)CHAINS * CHAIN_BYTES);
    world_release(&world);
}
END_TEST

START_TEST(more_replicas_go_to_other_hosts_by_capacity)
{
    begin();
    add_nodes("aa", LARGE);
    create_chains(1);
    set("rebalance", 0);
    add_nodes("bc", 500000);
    add_nodes("bc", 100000);
    run(1);
    set("replicas", 3);
    run(30);
    expect_hosts_per_chain(3);
    ck_assert_uint_le(held_by(5), 5);
    ck_assert_uint_le(held_by(6), 5);
    world_release(&world);
}
END_TEST

START_TEST(chains_on_one_of_several_hosts_raise_an_alarm_until_they_are_spread)
{
    begin();
    add_nodes("aaaa", LARGE);
    create_chains(3);
    ck_assert_uint_eq(status()->layout.chains_exposed, CHAINS);
    ck_assert_uint_eq(status()->text.length, 0);
    set("rebalance", 0);
    add_nodes("b", 100000);
    ck_assert_uint_eq(run(5), 0);
    ck_assert(contains(status()->text, "24 chain(s) have all replicas on one host"));
    set("rebalance", 1);
    run(30);
    expect_hosts_per_chain(2);
    ck_assert_uint_eq(status()->text.length, 0);
    ck_assert_uint_eq(status()->layout.exposures.data[0], WIRE_EXPOSURE_SHARED_HOST);
    add_nodes("c", LARGE);
    run(30);
    expect_hosts_per_chain(3);
    world_release(&world);
}
END_TEST

START_TEST(chains_in_one_of_two_zones_are_reported_and_spread)
{
    begin();
    add_nodes("abc", LARGE);
    for (uint32_t i = 0; i < 3; i++)
        world.nodes[i].zone = "site/left";
    create_chains(3);
    ck_assert_uint_eq(status()->layout.chains_exposed, 0);
    add_nodes("d", LARGE);
    world_node(&world, 4)->zone = "site/right";
    run(1);
    ck_assert_uint_eq(status()->layout.exposures.data[0], WIRE_EXPOSURE_ZONE);
    ck_assert_uint_eq(run(30), CHAINS);
    ck_assert_uint_eq(status()->layout.chains_exposed, 0);
    world_release(&world);
}
END_TEST

START_TEST(a_zone_that_an_older_node_reports_in_quotes_is_the_same_zone)
{
    begin();
    add_nodes("abcd", LARGE);
    const char *zones[] = {"left", "\"left\"", "'left'", "right"};
    for (uint32_t i = 0; i < 4; i++)
        world.nodes[i].zone = zones[i];
    create_chains(2);
    ck_assert_uint_eq(held_by(4), CHAINS);
    world_release(&world);
}
END_TEST

START_TEST(an_upgraded_cluster_moves_only_from_level_8_on_and_gradually)
{
    begin();
    masters_know(FEATURES_HOSTS - 1);
    add_nodes("abcdef", LARGE);
    create_chains(3);
    for (uint32_t i = 0; i < 6; i++)
        world.nodes[i].profile.host = slice_of(&"aaaabc"[i], 1);
    world.nodes[0].profile.capacity /= 2;
    ck_assert_uint_eq(run(10), 0);
    ck_assert_uint_gt(status()->layout.chains_exposed, 0);
    ck_assert_uint_eq(status()->text.length, 0);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_WEIGHT, 1, 5, ""), ERR_UNSUPPORTED);
    ck_assert_uint_eq(cm_state_node(cm_core_state(world.core), 1)->profile.capacity, 0);
    masters_know(FEATURES_KNOWN);
    for (int i = 0; i < 30; i++) {
        run(1);
        ck_assert_uint_le(status()->moves.under_way, 3);
    }
    expect_hosts_per_chain(3);
    world_release(&world);
}
END_TEST

START_TEST(weights_and_hosts_survive_the_leader_and_a_snapshot)
{
    begin();
    add_nodes("abcd", LARGE);
    create_chains(2);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_WEIGHT, 9, 5, ""), ERR_NOT_FOUND);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_WEIGHT, 1, WIRE_WEIGHT_MAX + 1, ""), ERR_INVALID);
    set_weight(4, 20);
    run(15);
    ck_assert_uint_eq(held_by(4), 3);
    world_kill(&world, 4);
    world_take_over(&world);
    world_become_leader(&world);
    ck_assert(slice_equal(status()->spaces[3].host, slice_of_text("d")));
    ck_assert_uint_eq(status()->spaces[3].weight, 20);
    struct buf *bytes = cm_state_snapshot(cm_core_state(world.core));
    struct cm_state *copy = NULL;
    ck_assert_int_eq(cm_state_restore(buf_slice(bytes), &world.options.cluster, world.index, &copy),
                     ERR_OK);
    ck_assert_str_eq(cm_state_node(copy, 4)->profile.host, "d");
    ck_assert_uint_eq(cm_state_node(copy, 4)->profile.capacity, LARGE);
    ck_assert_uint_eq(cm_state_node(copy, 4)->weight_override, 20);
    cm_state_free(copy);
    buf_unref(bytes);
    world_release(&world);
}
END_TEST

START_TEST(an_explicit_weight_stays_and_a_shared_file_system_counts_once)
{
    begin();
    add_nodes("aabc", LARGE);
    world.nodes[0].profile.volume = 7;
    world.nodes[1].profile.volume = 7;
    world.nodes[3].profile.is_weight_auto = false;
    create_chains(2);
    ck_assert_uint_eq(status()->spaces[0].weight, 75);
    ck_assert_uint_eq(status()->spaces[2].weight, 150);
    ck_assert_uint_eq(status()->spaces[3].weight, 1);
    world.nodes[2].profile.capacity += LARGE / 20;
    ck_assert_uint_eq(run(5), 0);
    ck_assert_uint_eq(status()->spaces[2].weight, 150);
    world.nodes[2].profile.capacity = 2000000;
    run(1);
    ck_assert_uint_eq(status()->spaces[2].weight, 200);
    world_release(&world);
}
END_TEST

START_TEST(neither_moves_nor_repairs_fill_a_small_disk)
{
    begin();
    add_nodes("abc", LARGE);
    create_chains(3);
    add_nodes("d", 10000);
    run(1);
    set_weight(4, 100);
    ck_assert_uint_eq(run(30), 8);
    ck_assert_uint_eq(status()->moves.left, 0);
    ck_assert(contains(status()->notices, "node 4 is 80 % full"));
    world_kill(&world, 1);
    run(20);
    ck_assert_uint_le(disks[4].peak_bytes, 9000);
    ck_assert(contains(status()->troubles[0].next, "no other node has space"));
    world_release(&world);
}
END_TEST

START_TEST(replicas_share_a_host_without_an_alarm_until_another_has_space)
{
    begin();
    add_nodes("aabbcc", 100000);
    create_chains(3);
    disks[5].foreign_bytes = 85600; /* 83 % of the rest is used, and one more chain makes it 90 % */
    run(5);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 6, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run(100);
    ck_assert_uint_eq(held_by(6), 0);
    ck_assert_uint_eq(run(30), 0);
    ck_assert_uint_lt(held_by(5), CHAINS);
    ck_assert_uint_eq(status()->moves.left, 0);
    ck_assert_uint_eq(status()->text.length, 0);
    add_nodes("c", 100000);
    run(100);
    ck_assert_uint_eq(held_by(5) + held_by(7), CHAINS);
    world_release(&world);
}
END_TEST

START_TEST(chains_leave_a_filling_disk_and_return_only_when_it_has_space)
{
    begin();
    add_nodes("abcd", 100000);
    create_chains(3);
    disks[4].foreign_bytes = 79500; /* 88 % of the rest is used */
    ck_assert_uint_eq(run(10), 0);
    ck_assert_uint_eq(status()->layout.nodes_nearly_full, 1);
    disks[4].foreign_bytes = 81500;
    ck_assert_uint_eq(run(100), 2);
    ck_assert_uint_eq(held_by(4), 16);
    disks[4].foreign_bytes = 0;
    ck_assert_uint_eq(run(10), 2);
    ck_assert_uint_eq(held_by(4), 18);
    world_release(&world);
}
END_TEST

START_TEST(a_full_third_host_gives_chains_to_the_other_two)
{
    begin();
    add_nodes("aabb", LARGE);
    add_nodes("c", 30000);
    create_chains(3);
    disks[5].foreign_bytes = 5000;
    run(20);
    ck_assert_uint_eq(held_by(5), 22);
    ck_assert_uint_eq(status()->layout.chains_exposed, 0);
    ck_assert_uint_eq(run(70), 0);
    world_release(&world);
}
END_TEST

START_TEST(the_move_of_a_chain_that_is_too_large_is_cancelled_and_not_repeated)
{
    begin();
    sizes[0] = 60000;
    add_nodes("a", LARGE);
    create_chains(1);
    add_nodes("b", 40000);
    run(1);
    set_weight(2, 100);
    run(60);
    ck_assert_ptr_nonnull(strstr(text_cstr(&world.story), "move-cancelled chain=0"));
    ck_assert_uint_lt(disks[2].peak_bytes, 40000);
    ck_assert_uint_ge(held_by(2), 8);
    ck_assert_uint_eq(run(70), 0);
    world_release(&world);
}
END_TEST

START_TEST(a_drain_goes_where_there_is_space)
{
    begin();
    add_nodes("abc", 100000);
    create_chains(1);
    disks[2].foreign_bytes = 90000;
    run(1);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 1, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    ck_assert_uint_eq(run(20), 8);
    ck_assert_uint_eq(held_by(3), 16);
    world_release(&world);
}
END_TEST

START_TEST(a_drain_without_space_raises_an_alarm_until_a_disk_is_added)
{
    begin();
    add_nodes("abcd", 26000);
    create_chains(3);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 1, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run(20);
    ck_assert_uint_gt(held_by(1), 0);
    ck_assert(contains(status()->text, "a drain cannot finish"));
    add_nodes("e", 26000);
    run(20);
    ck_assert_uint_eq(held_by(1), 0);
    ck_assert_uint_eq(status()->text.length, 0);
    world_release(&world);
}
END_TEST

START_TEST(two_hosts_do_not_fill_up_to_replace_the_third)
{
    begin();
    add_nodes("aabbcc", 17000);
    create_chains(3);
    world_kill(&world, 5);
    world_kill(&world, 6);
    ck_assert_uint_gt(run(30), 0);
    for (uint32_t node = 1; node <= 4; node++)
        ck_assert_uint_le(disks[node].peak_bytes, 15300);
    world_release(&world);
}
END_TEST

START_TEST(a_cluster_that_is_nearly_full_is_not_filled_by_repairs)
{
    begin();
    add_nodes("abcd", 22000);
    create_chains(3);
    world_kill(&world, 4);
    ck_assert_uint_gt(run(30), 0);
    for (uint32_t node = 1; node <= 3; node++)
        ck_assert_uint_le(disks[node].peak_bytes, 22000 * 92 / 100);
    ck_assert(contains(status()->troubles[0].next, "no other node has space"));
    world_release(&world);
}
END_TEST

START_TEST(a_node_takes_back_its_place_in_a_cluster_that_is_nearly_full)
{
    begin();
    add_nodes("abc", 25000);
    create_chains(3);
    world_kill(&world, 3);
    run(15); /* its stale replicas are gone by then */
    world_restart(&world, 3);
    run(30);
    ck_assert_uint_eq(held_by(3), CHAINS);
    world_release(&world);
}
END_TEST

/* A snapshot does not say which node has left a chain. */
static void start_from_a_snapshot(void)
{
    struct buf *snapshot = cm_state_snapshot(cm_core_state(world.core));
    world_take_over(&world);
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_RESTORE, .index = world.index, .data = snapshot});
    buf_unref(snapshot);
    world_become_leader(&world);
}

/* Its disk is 94 % full, and a replica does not count as stale while it is resynced. */
START_TEST(a_nearly_full_node_takes_back_its_place_also_from_a_master_that_started_later)
{
    begin();
    add_nodes("abc", LARGE);
    create_chains(3);
    set("rebalance", 0);
    add_nodes("d", 100);
    world_kill(&world, 3);
    run(2);
    start_from_a_snapshot();
    for (uint32_t node = 1; node <= 3; node++)
        world_node(&world, node)->profile.capacity = LARGE / 2;
    for (uint32_t i = 0; i < CHAINS; i++)
        disks[3].stored[i] = sizes[i] = 19500;
    disks[3].stored[CHAINS - 1] -= 10000;
    world_restart(&world, 3);
    ck_assert_uint_eq(run(20), CHAINS);
    ck_assert_uint_eq(held_by(3), CHAINS);
    world_release(&world);
}
END_TEST

START_TEST(a_replaced_disk_is_refilled_also_by_a_master_that_started_later)
{
    begin();
    add_nodes("abc", 25000);
    create_chains(3);
    world_kill(&world, 3);
    run(15);
    start_from_a_snapshot();
    world_node(&world, 3)->disk.bytes[1]++;
    memset(world_node(&world, 3)->epochs, 0, sizeof world_node(&world, 3)->epochs);
    world_restart(&world, 3);
    run(30);
    ck_assert_uint_eq(held_by(3), CHAINS);
    world_release(&world);
}
END_TEST

START_TEST(a_host_that_returns_after_the_repair_gets_the_chains_that_it_stores)
{
    begin();
    add_nodes("aabbcc", LARGE);
    create_chains(3);
    bool was_member[CHAINS];
    for (uint32_t i = 0; i < CHAINS; i++)
        was_member[i] = cm_row_has_node(world_row(&world, i), 5);
    world_kill(&world, 5);
    world_kill(&world, 6);
    ck_assert_uint_eq(run(8), CHAINS);
    world_restart(&world, 5);
    world_restart(&world, 6);
    ck_assert_uint_eq(run(30), CHAINS);
    expect_hosts_per_chain(3);
    for (uint32_t i = 0; i < CHAINS; i++)
        ck_assert(cm_row_has_node(world_row(&world, i), 5) == was_member[i]);
    world_release(&world);
}
END_TEST

START_TEST(a_repair_leaves_a_filling_disk_for_one_that_is_large_enough)
{
    begin();
    add_nodes("ab", LARGE);
    create_chains(2);
    set("rebalance", 0);
    add_nodes("c", 30000);
    sizes[0] = 400000;
    world_kill(&world, 2);
    run(15);
    ck_assert(disks[3].peak_bytes > 27000 && disks[3].peak_bytes < 30000);
    add_nodes("d", 30000);
    run(3);
    ck_assert_uint_eq(world_row(&world, 0)->joiner.node, 0);
    add_nodes("e", LARGE);
    run(3);
    ck_assert_uint_eq(world_row(&world, 0)->joiner.node, 5);
    world_release(&world);
}
END_TEST

START_TEST(fewer_replicas_keep_all_hosts)
{
    begin();
    add_nodes("aabb", LARGE);
    create_chains(3);
    set("rebalance", 0);
    set("replicas", 2);
    run(10);
    ck_assert_uint_eq(world_row(&world, 0)->members_count, 2);
    expect_hosts_per_chain(2);
    world_release(&world);
}
END_TEST

/* A disk that is added before the cluster has settled is not part of the drain's plan. */
START_TEST(rebalancing_follows_a_drain)
{
    begin();
    for (uint32_t i = 0; i < CHAINS; i++)
        sizes[i] = 10000;
    add_nodes("aaa", 100000000);
    add_nodes("a", 5000000);
    create_chains(3);
    add_nodes("b", 100000000);
    run(1);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 4, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run(100);
    ck_assert_uint_eq(held_by(4), 0);
    expect_hosts_per_chain(2);
    world_release(&world);
}
END_TEST

START_TEST(chains_leave_a_disk_that_fills_further_while_one_is_leaving)
{
    for (uint32_t ticks = 1; ticks <= 20; ticks++) {
        begin();
        add_nodes("abcd", 110000);
        create_chains(3);
        disks[4].foreign_bytes = 90500;
        run_ticks(ticks);
        disks[4].foreign_bytes = 91900;
        run(5);
        ck_assert_uint_eq(held_by(4), 16);
        world_release(&world);
    }
}
END_TEST

START_TEST(chains_leave_a_full_disk_while_balancing_waits_for_a_node_that_is_away)
{
    begin();
    add_nodes("abc", 100000);
    create_chains(2);
    set("rebalance", 0);
    add_nodes("de", 100000);
    run(1);
    world_kill(&world, 5);
    run(3);
    set("rebalance", 1);
    ck_assert_uint_eq(run(10), 0);
    disks[1].foreign_bytes = 84000;
    ck_assert_uint_eq(run(30), 2);
    ck_assert_uint_eq(held_by(1), 14);
    ck_assert_uint_eq(held_by(4), 2);
    expect_hosts_per_chain(2);
    run(300);
    ck_assert_uint_eq(held_by(4), 12);
    world_release(&world);
}
END_TEST

SUITE_MAIN("cm_placement", fewer_replicas_keep_all_hosts, rebalancing_follows_a_drain,
           replicas_share_a_host_without_an_alarm_until_another_has_space,
           chains_leave_a_full_disk_while_balancing_waits_for_a_node_that_is_away,
           chains_leave_a_disk_that_fills_further_while_one_is_leaving,
           a_drain_without_space_raises_an_alarm_until_a_disk_is_added,
           two_hosts_do_not_fill_up_to_replace_the_third,
           a_cluster_that_is_nearly_full_is_not_filled_by_repairs,
           a_node_takes_back_its_place_in_a_cluster_that_is_nearly_full,
           a_nearly_full_node_takes_back_its_place_also_from_a_master_that_started_later,
           a_replaced_disk_is_refilled_also_by_a_master_that_started_later,
           a_host_that_returns_after_the_repair_gets_the_chains_that_it_stores,
           a_repair_leaves_a_filling_disk_for_one_that_is_large_enough,
           the_first_placement_respects_hosts_and_capacities,
           the_used_space_does_not_drop_while_new_replicas_are_not_measured_yet,
           more_replicas_go_to_other_hosts_by_capacity,
           chains_on_one_of_several_hosts_raise_an_alarm_until_they_are_spread,
           chains_in_one_of_two_zones_are_reported_and_spread,
           a_zone_that_an_older_node_reports_in_quotes_is_the_same_zone,
           an_upgraded_cluster_moves_only_from_level_8_on_and_gradually,
           weights_and_hosts_survive_the_leader_and_a_snapshot,
           an_explicit_weight_stays_and_a_shared_file_system_counts_once,
           neither_moves_nor_repairs_fill_a_small_disk,
           chains_leave_a_filling_disk_and_return_only_when_it_has_space,
           a_full_third_host_gives_chains_to_the_other_two,
           the_move_of_a_chain_that_is_too_large_is_cancelled_and_not_repeated,
           a_drain_goes_where_there_is_space)
