/* Grow and drain (D31) as the leader drives it: what moves, how much of it at a time, what goes
 * first, and that another leader goes on with it. */
#include <check.h>
#include <stdlib.h>

#include "base/buf.h"
#include "base/features.h"
#include "config_master/core/leader/moves.h"
#include "tests/unit/config_master/core/world.h"

enum { SETTLE_US = 2000000, CHAINS = 24 };

static struct world world;
static uint64_t nonce;

static void tell_masters(uint32_t features)
{
    const struct wire_master_info masters[] = {
        {.master = 1, .reachable = true, .features = features},
    };
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = masters, .masters_count = 1});
}

static void setup(void)
{
    world_init(&world);
    world.options.settle_us = SETTLE_US;
    cm_core_free(world.core);
    world.core = cm_core_new(&world.options, 7, world.now_us);
    nonce = 100;
}

static void teardown(void)
{
    world_release(&world);
}

static void set_syncs(bool syncs)
{
    for (uint32_t i = 0; i < world.node_count; i++)
        world.nodes[i].syncs = syncs;
}

static void start(uint32_t nodes)
{
    tell_masters(FEATURES_KNOWN);
    world_start(&world, nodes, CHAINS);
    ck_assert_uint_eq(cm_core_state(world.core)->features, FEATURES_KNOWN);
    set_syncs(true);
}

static void add_node(uint32_t id)
{
    world_add_node(&world, id)->syncs = true;
}

static uint32_t held_by(uint32_t node)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < CHAINS; i++)
        count += cm_row_has_node(world_row(&world, i), node) ? 1 : 0;
    return count;
}

static uint32_t copying(void)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < CHAINS; i++)
        count += world_row(&world, i)->joiner.node != 0 ? 1 : 0;
    return count;
}

static uint32_t count_in_story(const char *what)
{
    uint32_t count = 0;
    for (const char *at = text_cstr(&world.story); (at = strstr(at, what)) != NULL; at++)
        count++;
    return count;
}

static uint32_t fewest_members(void)
{
    uint32_t fewest = BOUND_CHAIN_MEMBERS;
    for (uint32_t i = 0; i < CHAINS; i++) {
        uint32_t count = world_row(&world, i)->members_count;
        fewest = count < fewest ? count : fewest;
    }
    return fewest;
}

/* No chain has fewer than three members at any moment. */
static void run_whole(uint64_t us)
{
    for (uint64_t end_us = world.now_us + us; world.now_us < end_us;) {
        world_run(&world, 10000);
        ck_assert_uint_ge(fewest_members(), 3);
    }
}

static enum err admin(enum wire_admin_op op, uint64_t a, uint64_t b, const char *name)
{
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, op, a, b, name, nonce++);
    return world_reply_err(&world);
}

static void expect_reply(const char *part)
{
    struct slice text = world.last_reply.u.admin_reply.text;
    ck_assert_msg(memmem(text.data, text.length, part, strlen(part)) != NULL, "%.*s",
                  (int)text.length, (const char *)text.data);
}

START_TEST(a_new_node_gets_its_share_and_nothing_else_moves)
{
    start(3);
    add_node(4);
    run_whole(60000000);
    for (uint32_t node = 1; node <= 4; node++)
        ck_assert_uint_eq(held_by(node), CHAINS * 3 / 4);
    ck_assert_uint_eq(count_in_story("step=ADD_JOINER"), CHAINS * 3 / 4);
    ck_assert_uint_eq(count_in_story("step=CANCEL_JOINER"), 0);
    text_clear(&world.story);
    run_whole(30000000);
    ck_assert_uint_eq(count_in_story("chain-plan"), 0);
}
END_TEST

/* Else status would say for a while that all is well with a node that has nothing. */
START_TEST(status_tells_of_moves_before_they_are_planned)
{
    start(3);
    run_whole(2 * SETTLE_US);
    ck_assert_int_eq(admin(WIRE_ADMIN_STATUS, 0, 0, ""), ERR_OK);
    ck_assert_uint_eq(world.last_reply.u.admin_reply.moves.left, 0);
    add_node(4);
    world_run(&world, SETTLE_US / 4);
    ck_assert_uint_eq(copying(), 0);
    ck_assert_int_eq(admin(WIRE_ADMIN_STATUS, 0, 0, ""), ERR_OK);
    ck_assert_uint_eq(world.last_reply.u.admin_reply.moves.left, CHAINS * 3 / 4);
    run_whole(60000000);
    ck_assert_int_eq(admin(WIRE_ADMIN_STATUS, 0, 0, ""), ERR_OK);
    ck_assert_uint_eq(world.last_reply.u.admin_reply.moves.left, 0);
    ck_assert_uint_eq(held_by(4), CHAINS * 3 / 4);
}
END_TEST

START_TEST(few_chains_move_at_a_time_and_not_before_it_is_calm)
{
    start(3);
    add_node(4);
    run_whole(SETTLE_US - 100000);
    ck_assert_uint_eq(copying(), 0);
    set_syncs(false);
    run_whole(SETTLE_US);
    /* joins_per_node_max is 2: half of it, and node 4 is at one end of each copy. */
    ck_assert_uint_eq(copying(), 1);
}
END_TEST

START_TEST(a_drained_node_is_emptied_and_removed_while_it_runs)
{
    start(4);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 2, 0, ""), ERR_BUSY);
    expect_reply("node-drain 2");
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 2, WIRE_DRAIN_ASK, ""), ERR_OK);
    ck_assert_uint_eq(world.last_reply.u.admin_reply.value, CHAINS * 3 / 4);
    run_whole(1000000);
    ck_assert_uint_eq(held_by(2), CHAINS * 3 / 4);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 2, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 2, 0, ""), ERR_BUSY);
    expect_reply("not empty yet");
    nonce--; /* the same request again: it is looked at anew */
    run_whole(30000000);
    ck_assert_uint_eq(held_by(2), 0);
    ck_assert_uint_eq(count_in_story("step=ADD_JOINER"), CHAINS * 3 / 4);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 2, 0, ""), ERR_OK);
    run_whole(1000000);
    ck_assert_ptr_null(cm_state_node(cm_core_state(world.core), 2));
    ck_assert_int_eq(world_node(&world, 2)->last_err, ERR_WRONG_DISK);
    /* Nor does it come back with the next start: only with an empty directory. */
    world_kill(&world, 2);
    world_restart(&world, 2);
    run_whole(1000000);
    ck_assert_ptr_null(cm_state_node(cm_core_state(world.core), 2));
    world_kill(&world, 2);
    world_node(&world, 2)->disk = world_uuid(77);
    world_restart(&world, 2);
    run_whole(1000000);
    ck_assert_ptr_nonnull(cm_state_node(cm_core_state(world.core), 2));
}
END_TEST

START_TEST(a_drained_node_that_is_down_is_not_removed_while_it_may_have_a_lost_chunk)
{
    start(4);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 2, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run_whole(30000000);
    world_kill(&world, 2);
    world_node(&world, world_row(&world, 0)->members[0].node)->losses[0] =
        WIRE_REPORT_CORRUPT | WIRE_REPORT_LOST;
    run_whole(3000000);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 2, 0, ""), ERR_BUSY);
    expect_reply("node-undrain 2");
    world_restart(&world, 2);
    run_whole(1000000);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 2, 0, ""), ERR_BUSY);
    run_whole(6000000); /* time proves nothing */
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 2, 0, ""), ERR_BUSY);
    world_node(&world, world_row(&world, 0)->members[0].node)->losses[0] = 0;
    run_whole(200000);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 2, 0, ""), ERR_OK);
}
END_TEST

START_TEST(a_drain_that_leaves_too_few_is_refused)
{
    start(4);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 9, WIRE_DRAIN_BEGIN, ""), ERR_NOT_FOUND);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 1, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 1, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 2, WIRE_DRAIN_BEGIN, ""), ERR_INVALID);
    expect_reply("without node 2, 2 would be left for chains of 3 replicas");
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 1, WIRE_DRAIN_END, ""), ERR_OK);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 2, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run_whole(30000000);
    ck_assert_uint_eq(held_by(1), CHAINS);
    ck_assert_uint_eq(held_by(2), 0);
}
END_TEST

static void block_other_chains(uint32_t node, bool is_blocked)
{
    for (uint32_t i = 0; i < CHAINS; i++)
        world_node(&world, node)->is_blocked[i] =
            is_blocked && !cm_row_has_node(world_row(&world, i), node);
    world_run(&world, 1000000);
}

START_TEST(a_drain_avoids_a_node_that_cannot_set_its_copies_aside)
{
    start(5);
    uint32_t held = held_by(5);
    block_other_chains(5, true);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 2, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run_whole(30000000);
    ck_assert_uint_eq(held_by(2), 0);
    ck_assert_uint_eq(held_by(5), held);
    ck_assert_ptr_nonnull(strstr(text_cstr(&world.story), "moves-done"));

    block_other_chains(5, false);
    run_whole(30000000);
    ck_assert_uint_eq(held_by(5), CHAINS * 3 / 4);
}
END_TEST

START_TEST(an_undrained_node_keeps_what_it_has)
{
    start(4);
    set_syncs(false);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 2, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run_whole(1000000);
    ck_assert_uint_gt(copying(), 0);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 2, WIRE_DRAIN_END, ""), ERR_OK);
    run_whole(1000000);
    ck_assert_uint_eq(copying(), 0);
    run_whole(10000000);
    ck_assert_uint_eq(held_by(2), CHAINS * 3 / 4);
    ck_assert_uint_eq(copying(), 0);
}
END_TEST

/* Also through a snapshot: the log may be gone. */
START_TEST(another_leader_goes_on_with_the_same_plan)
{
    start(3);
    add_node(4);
    while (held_by(4) < 5)
        run_whole(10000);
    set_syncs(false);
    while (copying() == 0)
        run_whole(10000);
    uint32_t chain = 0;
    while (world_row(&world, chain)->joiner.node == 0)
        chain++;
    uint64_t epoch = world_row(&world, chain)->epoch;
    uint32_t leaver = cm_core_state(world.core)->chains[chain].leaver;
    ck_assert_uint_ne(leaver, 0);
    struct buf *bytes = cm_state_snapshot(cm_core_state(world.core));
    struct cm_state *restored = NULL;
    ck_assert_int_eq(
        cm_state_restore(buf_slice(bytes), &world.options.cluster, world.index, &restored), ERR_OK);
    ck_assert_uint_eq(restored->chains[chain].leaver, leaver);
    cm_state_free(restored);
    buf_unref(bytes);
    world_take_over(&world);
    tell_masters(FEATURES_KNOWN);
    world_become_leader(&world);
    run_whole(1000000);
    ck_assert_uint_eq(world_row(&world, chain)->epoch, epoch);
    set_syncs(true);
    while (world_row(&world, chain)->epoch == epoch)
        run_whole(10000);
    ck_assert_uint_eq(world_row(&world, chain)->members_count, 4);
    run_whole(60000000);
    ck_assert(!cm_row_has_node(world_row(&world, chain), leaver));
    ck_assert_uint_eq(held_by(4), CHAINS * 3 / 4);
    ck_assert_uint_eq(count_in_story("step=ADD_JOINER"), CHAINS * 3 / 4);
    ck_assert_uint_eq(count_in_story("step=CANCEL_JOINER"), 0);
}
END_TEST

START_TEST(repairs_go_first)
{
    start(4);
    add_node(5);
    while (held_by(5) < 3)
        run_whole(10000);
    set_syncs(false);
    world_kill(&world, 1);
    world_obituary(&world, 1);
    world_run(&world, 300000);
    ck_assert_uint_eq(fewest_members(), 2);
    uint32_t moving = 0;
    for (int i = 0; i < 500; i++) {
        world_run(&world, 10000);
        uint32_t now = 0;
        for (uint32_t c = 0; c < CHAINS; c++)
            now +=
                world_row(&world, c)->joiner.node != 0 && world_row(&world, c)->members_count == 3;
        ck_assert(i == 0 || now <= moving); /* none is begun */
        moving = now;
    }
    ck_assert_uint_gt(copying(), moving);
    set_syncs(true);
    world_run(&world, 30000000);
    ck_assert_uint_eq(fewest_members(), 3);
    ck_assert_uint_eq(held_by(1), 0);
}
END_TEST

/* Its chains get other members, as ever; but nothing is evened out without it, and when it returns
 * it gets its share again. */
START_TEST(a_node_that_is_away_moves_nothing)
{
    start(5);
    world_kill(&world, 1);
    world_obituary(&world, 1);
    world_run(&world, 20000000);
    ck_assert_uint_eq(fewest_members(), 3);
    add_node(6);
    text_clear(&world.story);
    run_whole(120000000);
    ck_assert_uint_eq(count_in_story("chain-plan"), 0);
    world_restart(&world, 1);
    run_whole(90000000);
    for (uint32_t node = 1; node <= 6; node++)
        ck_assert_uint_eq(held_by(node), CHAINS * 3 / 6);
    world_kill(&world, 6);
    world_obituary(&world, 6);
    world_run(&world, 20000000);
    add_node(7);
    run_whole(400000000); /* it does not come back */
    for (uint32_t node = 1; node <= 7; node++)
        ck_assert_uint_eq(held_by(node), node == 6 ? 0 : CHAINS * 3 / 6);
}
END_TEST

/* A drain is an order of its own. */
START_TEST(the_setting_turns_all_but_drains_off_and_on)
{
    start(4);
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, 0, 0, "rebalance"), ERR_OK);
    add_node(5);
    run_whole(10000000);
    ck_assert_uint_eq(held_by(5), 0);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 1, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run_whole(30000000);
    ck_assert_uint_eq(held_by(1), 0);
    ck_assert_uint_eq(count_in_story("step=ADD_JOINER"), CHAINS * 3 / 4);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 1, WIRE_DRAIN_END, ""), ERR_OK);
    run_whole(10000000);
    ck_assert_uint_eq(held_by(1), 0);
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, 1, 0, "rebalance"), ERR_OK);
    run_whole(30000000);
    ck_assert_uint_ge(held_by(1), CHAINS * 3 / 5);
}
END_TEST

/* A master of the release before would halt on the log. */
START_TEST(nothing_moves_before_all_masters_know_how)
{
    tell_masters(FEATURES_SUMS);
    world_start(&world, 3, CHAINS);
    add_node(4);
    run_whole(10000000);
    ck_assert_uint_eq(held_by(4), 0);
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, 0, 0, "rebalance"), ERR_UNSUPPORTED);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 1, WIRE_DRAIN_BEGIN, ""), ERR_UNSUPPORTED);
    expect_reply("feature level 2");
}
END_TEST

START_TEST(the_death_of_who_was_to_leave_ends_the_move_with_the_same_copy)
{
    start(3);
    add_node(4);
    run_whole(SETTLE_US);
    set_syncs(false);
    while (copying() == 0)
        run_whole(10000);
    uint32_t chain = 0;
    while (world_row(&world, chain)->joiner.node == 0)
        chain++;
    uint32_t leaver = cm_core_state(world.core)->chains[chain].leaver;
    world_kill(&world, leaver);
    world_obituary(&world, leaver);
    world_run(&world, 1000000);
    ck_assert_uint_eq(world_row(&world, chain)->joiner.node, 4);
    ck_assert_uint_eq(world_row(&world, chain)->members_count, 2);
    ck_assert_uint_eq(cm_core_state(world.core)->chains[chain].leaver, 0);
    set_syncs(true);
    world_run(&world, 30000000);
    ck_assert_uint_eq(fewest_members(), 3);
}
END_TEST

/* A link fails in the tick in which the first move is ordered. The planner does not take a leaver
 * as a joiner, so the order must not outlast the removal: its node might be the one to catch up. */
START_TEST(an_order_to_move_ends_when_a_failure_shortens_the_chain)
{
    start(3);
    add_node(4);
    set_syncs(false);
    world_run(&world, SETTLE_US - 400000);
    world.nodes[0].accuses = 2;
    while (count_in_story("moves-planned") + count_in_story("link-bad") == 0)
        world_run(&world, 10000);
    ck_assert_uint_eq(count_in_story("moves-planned") + count_in_story("link-bad"), 2);
    while (world_row(&world, 0)->members_count == 3)
        world_run(&world, 10000);
    uint32_t to = 0;
    ck_assert_uint_eq(cm_moves_leaver(world.core, 0, &to), 0);
}
END_TEST

/* What status says of chain 0: "why | next | advice", with the seconds since. */
static const char *trouble(uint64_t *ret_since_s)
{
    static char text[600];
    ck_assert_int_eq(admin(WIRE_ADMIN_STATUS, 0, 0, ""), ERR_OK);
    const struct wire_admin_reply *reply = &world.last_reply.u.admin_reply;
    *ret_since_s = 0;
    if (reply->troubles_count == 0)
        return "";
    const struct wire_trouble *one = &reply->troubles[0];
    ck_assert_uint_eq(one->chain, 0);
    ck_assert_uint_eq(reply->troubles_count, CHAINS);
    *ret_since_s = one->since_ms / 1000;
    text_format(text, sizeof text, "%.*s | %.*s | %.*s", (int)one->why.length,
                (const char *)one->why.data, (int)one->next.length, (const char *)one->next.data,
                (int)one->advice.length, (const char *)one->advice.data);
    return text;
}

static void die(uint32_t node)
{
    world_kill(&world, node);
    world_obituary(&world, node);
}

START_TEST(status_says_when_a_resync_is_blocked)
{
    uint64_t since_s;
    start(3);
    set_syncs(false);
    die(2);
    world_run(&world, 1000000);
    world_restart(&world, 2);
    world_run(&world, 5000000);
    ck_assert_uint_eq(world_row(&world, 0)->joiner.node, 2);
    ck_assert_ptr_nonnull(strstr(trouble(&since_s), "| a resync to node 2 is in progress |"));

    uint32_t source = world_row(&world, 0)->members[1].node;
    char expected[128];
    text_format(expected, sizeof expected,
                "| the resync to node 2 is blocked: node %u cannot read a record | see the log",
                source);
    world_node(&world, source)->is_damaged[0] = true;
    world_run(&world, 200000);
    ck_assert_ptr_nonnull(strstr(trouble(&since_s), expected));
    world_node(&world, source)->is_damaged[0] = false;
    world_run(&world, 200000);
    ck_assert_ptr_nonnull(strstr(trouble(&since_s), "is in progress"));
}
END_TEST

START_TEST(status_says_when_the_write_floor_refuses_writes)
{
    uint64_t since_s;
    start(3);
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, 2, 0, "write-floor"), ERR_OK);
    world_run(&world, 1000000);
    die(2);
    world_run(&world, 5000000);
    ck_assert_ptr_null(strstr(trouble(&since_s), "refuses writes"));
    die(1);
    world_run(&world, 5000000);
    ck_assert_ptr_nonnull(
        strstr(trouble(&since_s), "it has 1 of 3 copies and refuses writes (write-floor 2) |"));
}
END_TEST

START_TEST(status_says_what_becomes_of_chains_that_are_not_whole)
{
    uint64_t since_s;
    start(3);
    ck_assert_str_eq(trouble(&since_s), "");
    die(2);
    world_run(&world, 5000000);
    ck_assert_str_eq(
        trouble(&since_s),
        "it has 2 of 3 copies | it stays under-replicated: no other node can take a replica | "
        "start node 2, or add a node");
    ck_assert_uint_ge(since_s, 4);
    ck_assert_uint_le(since_s, 5);
    die(1);
    world_run(&world, 1000000);
    die(3);
    world_run(&world, 1000000);
    const char *text = trouble(&since_s);
    ck_assert_msg(strncmp(text, "none of its replicas is alive | ", 32) == 0, "%s", text);
    ck_assert_ptr_nonnull(strstr(text,
                                 "| start node 3, the only in-sync replica; if its disk is "
                                 "lost permanently: catena admin chain-restart-from all best"));
    for (uint32_t node = 1; node <= 3; node++)
        world_restart(&world, node);
    world_run(&world, 60000000);
    ck_assert_str_eq(trouble(&since_s), "");
}
END_TEST

START_TEST(status_does_not_call_replicas_dead_whose_nodes_are_back)
{
    uint64_t since_s;
    start(3);
    for (uint32_t node = 1; node <= 3; node++)
        world_kill(&world, node);
    world_take_over(&world);
    world_become_leader(&world);
    for (uint32_t node = 1; node <= 3; node++)
        world_restart(&world, node);
    for (int i = 0; i < 1000 && strstr(trouble(&since_s), "| start node") != NULL; i++)
        world_run(&world, 10000);
    ck_assert_str_eq(trouble(&since_s),
                     "an in-sync replica is running, but it has not resumed yet | "
                     "it normally resumes by itself within seconds | if it does not, see the logs "
                     "of its nodes; as a last resort: catena admin chain-restart-from all best");
    world_run(&world, 60000000);
    ck_assert_str_eq(trouble(&since_s), "");
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cm_moves");
    TCase *tcase = tcase_create("moves");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_new_node_gets_its_share_and_nothing_else_moves);
    tcase_add_test(tcase, few_chains_move_at_a_time_and_not_before_it_is_calm);
    tcase_add_test(tcase, a_drained_node_is_emptied_and_removed_while_it_runs);
    tcase_add_test(tcase, a_drain_that_leaves_too_few_is_refused);
    tcase_add_test(tcase, a_drain_avoids_a_node_that_cannot_set_its_copies_aside);
    tcase_add_test(tcase, an_undrained_node_keeps_what_it_has);
    tcase_add_test(tcase, another_leader_goes_on_with_the_same_plan);
    tcase_add_test(tcase, repairs_go_first);
    tcase_add_test(tcase,
                   a_drained_node_that_is_down_is_not_removed_while_it_may_have_a_lost_chunk);
    tcase_add_test(tcase, a_node_that_is_away_moves_nothing);
    tcase_add_test(tcase, status_says_what_becomes_of_chains_that_are_not_whole);
    tcase_add_test(tcase, status_says_when_a_resync_is_blocked);
    tcase_add_test(tcase, status_says_when_the_write_floor_refuses_writes);
    tcase_add_test(tcase, the_setting_turns_all_but_drains_off_and_on);
    tcase_add_test(tcase, nothing_moves_before_all_masters_know_how);
    tcase_add_test(tcase, the_death_of_who_was_to_leave_ends_the_move_with_the_same_copy);
    tcase_add_test(tcase, status_does_not_call_replicas_dead_whose_nodes_are_back);
    tcase_add_test(tcase, status_tells_of_moves_before_they_are_planned);
    tcase_add_test(tcase, an_order_to_move_ends_when_a_failure_shortens_the_chain);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
