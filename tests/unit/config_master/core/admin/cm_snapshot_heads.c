/* A chain gets another head while a snapshot is being taken (R93). */
#include "base/features.h"
#include "config_master/core/snapshots/holds.h"
#include "config_master/core/state/bucket_snapshots.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/world.h"

#define SECOND_US UINT64_C(1000000)
#define NOW_MS UINT64_C(1700000000000)
#define LOCK_MS (NOW_MS + 86400000)

enum { NODES = 3, NONCE = 77 };

static struct world world;

static struct world_node *head(void)
{
    return world_node(&world, world_row(&world, 0)->members[0].node);
}

static void ask(enum wire_admin_op op, uint64_t a, uint64_t b, const char *name, uint64_t nonce)
{
    world_admin(&world, world_connect(&world, WIRE_ROLE_CLIENT, 0, 0), op, a, b, name, nonce);
}

static void create(void)
{
    ask(WIRE_ADMIN_SNAPSHOT_CREATE, LOCK_MS, 0, "data@a", NONCE);
}

static void let_nodes_cut(bool may_cut)
{
    for (uint32_t i = 0; i < NODES; i++)
        world.nodes[i].never_cuts = !may_cut;
}

/* Returns the id of a snapshot whose cut no head reports. */
static uint64_t begin_hold(uint32_t features)
{
    const struct wire_master_info master = {.master = 1, .reachable = true, .features = features};
    world_init(&world);
    world.clocks.low_ms = world.clocks.high_ms = NOW_MS;
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = &master, .masters_count = 1});
    world_start(&world, NODES, 1);
    ask(WIRE_ADMIN_BUCKET_CREATE, 0, 0, "data", NONCE - 2);
    for (uint32_t i = 0; i < NODES; i++)
        world.nodes[i].applied[0] = world.nodes[i].committed[0] = 500;
    world_run(&world, 3 * SECOND_US);
    let_nodes_cut(false);
    create();
    const struct cm_snapshots *all = &cm_core_state(world.core)->snapshots;
    ck_assert_uint_eq(all->hold_count, 1);
    return all->by_id[0]->id;
}

static void kill_head(void)
{
    uint32_t id = head()->id;
    world_kill(&world, id);
    world_obituary(&world, id);
    world_run(&world, SECOND_US / 4);
    ck_assert_uint_ne(head()->id, id);
}

static void restart_chain(void)
{
    for (uint32_t id = 1; id <= NODES; id++) {
        world_kill(&world, id);
        world_obituary(&world, id);
    }
    world_node(&world, NODES)->applied[0] = world_node(&world, NODES)->committed[0] = 200;
    world_restart(&world, NODES);
    world_run(&world, SECOND_US / 4);
    ask(WIRE_ADMIN_CHAIN_FORGET, 0, NODES, "", NONCE - 1);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    world_run(&world, SECOND_US);
    ck_assert_uint_eq(world_row(&world, 0)->restarts_count, 1);
    create(); /* the last reply was that to the restart */
}

/* The former head may have a cut of `first`, which a chain restart would bring back. */
static void expect_later_id(uint64_t first)
{
    let_nodes_cut(true);
    world_run(&world, SECOND_US / 4);
    for (int copy = 0; copy < 2; copy++) {
        ck_assert_int_eq(world_reply_err(&world), ERR_OK);
        const struct wire_admin_reply *reply = &world.last_reply.u.admin_reply;
        ck_assert_uint_gt(reply->value, first);
        ck_assert_uint_eq(reply->snapshots[0].locked_until_ms, LOCK_MS);
        create();
    }
    const struct cm_state *state = cm_core_state(world.core);
    ck_assert_int_eq(cm_snapshot_by_id(state, first)->state, WIRE_SNAPSHOT_GONE);
    ck_assert_uint_eq(state->snapshots.live_count, 1);
    ck_assert_uint_ne(state->time_ms, 0);
    world_release(&world);
}

START_TEST(after_a_failover_the_snapshot_gets_a_new_id)
{
    uint64_t first = begin_hold(FEATURES_KNOWN);
    kill_head();
    expect_later_id(first);
}
END_TEST

START_TEST(after_a_chain_restart_the_snapshot_gets_a_new_id)
{
    uint64_t first = begin_hold(FEATURES_KNOWN);
    restart_chain();
    expect_later_id(first);
}
END_TEST

START_TEST(a_new_id_gives_no_more_time)
{
    uint64_t first = begin_hold(FEATURES_KNOWN);
    kill_head();
    world_run(&world, SECOND_US);
    world.holds_log = true;
    let_nodes_cut(true);
    world_run(&world, SECOND_US / 4);
    let_nodes_cut(false);
    world.holds_log = false;
    world_commit(&world);
    const struct cm_snapshots *all = &cm_core_state(world.core)->snapshots;
    ck_assert(all->hold_count == 1 && all->by_id[all->count - 1]->id > first);
    world_run(&world, CM_HOLD_US - SECOND_US);
    ck_assert_int_eq(world_reply_err(&world), ERR_CONDITION);
    world_release(&world);
}
END_TEST

START_TEST(below_level_10_a_chain_restart_calls_the_snapshot_off)
{
    begin_hold(FEATURES_RENEWED_HOLDS - 1);
    restart_chain();
    let_nodes_cut(true);
    world_run(&world, CM_HOLD_US);
    ck_assert_int_eq(world_reply_err(&world), ERR_CONDITION);
    ask(WIRE_ADMIN_SNAPSHOT_CREATE, 0, 0, "data@a", NONCE + 1);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    world_release(&world);
}
END_TEST

SUITE_MAIN("cm_snapshot_heads", after_a_failover_the_snapshot_gets_a_new_id,
           after_a_chain_restart_the_snapshot_gets_a_new_id, a_new_id_gives_no_more_time,
           below_level_10_a_chain_restart_calls_the_snapshot_off)
