/* When the leading master gives up the copy of a chain that its node has left (R44): only after the
 * chain was whole without it for the whole grace. */
#include "base/features.h"
#include "config_master/core/leader/rescue.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/world.h"

enum { GRACE_US = 600000000 };

static struct world world;

/* Four nodes; chain 0 has lost one of its members to the fourth, which is back. */
static struct world_node *start(void)
{
    const struct wire_master_info masters[] = {
        {.master = 1, .reachable = true, .features = FEATURES_KNOWN},
    };
    world_init(&world);
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = masters, .masters_count = 1});
    world_start(&world, 3, 1);
    uint32_t leaver = world_row(&world, 0)->members[0].node;
    world_add_node(&world, 4);
    for (uint32_t i = 0; i < world.node_count; i++)
        world.nodes[i].syncs = true;
    world_run(&world, 1000000);
    world_kill(&world, leaver);
    world_obituary(&world, leaver);
    world_run(&world, 10000000);
    ck_assert_uint_eq(world_row(&world, 0)->members_count, 3);
    ck_assert(!cm_row_has_node(world_row(&world, 0), leaver));
    world_restart(&world, leaver);
    world_run(&world, 1000000);
    return world_node(&world, leaver);
}

static bool is_given_up(struct world_node *node)
{
    node->old_chain = 0;
    node->old_epoch = world_row(&world, 0)->epoch;
    node->may_delete = false;
    world_run(&world, 200000);
    return node->may_delete;
}

START_TEST(a_copy_is_given_up_after_the_grace)
{
    struct world_node *node = start();
    ck_assert(!is_given_up(node));
    world_run(&world, GRACE_US - 15000000);
    ck_assert(!is_given_up(node));
    world_run(&world, 15000000);
    ck_assert(is_given_up(node));
    node->old_epoch--; /* it does not know the newest row */
    world_run(&world, 200000);
    ck_assert(!node->may_delete);
    ck_assert(!is_given_up(&world.nodes[1])); /* a member */
    world_release(&world);
}
END_TEST

/* Each of these alone, after the grace, keeps the copy. */
START_TEST(a_chain_that_is_not_whole_needs_every_copy)
{
    struct world_node *node = start();
    world_run(&world, GRACE_US);
    ck_assert(is_given_up(node));
    struct world_node *member = world_node(&world, world_row(&world, 0)->members[1].node);
    member->is_rotten[0] = true;
    ck_assert(!is_given_up(node));
    member->is_rotten[0] = false;
    ck_assert(!is_given_up(node)); /* not at once */
    world_run(&world, GRACE_US);
    ck_assert(is_given_up(node));
    node->syncs = false;
    for (uint32_t i = 0; i < world.node_count; i++)
        world.nodes[i].syncs = false;
    world_kill(&world, member->id);
    world_run(&world, 50000); /* nobody has noticed more than the broken connection */
    world_run(&world, 2000000);
    ck_assert(!is_given_up(node)); /* two members, and this node is to join */
    world_run(&world, GRACE_US);
    ck_assert(!is_given_up(node));
    world_release(&world);
}
END_TEST

START_TEST(another_leader_waits_for_the_whole_grace_again)
{
    struct world_node *node = start();
    world_run(&world, GRACE_US);
    world_lose_leader(&world);
    world_become_leader(&world);
    world_run(&world, 5000000);
    ck_assert(!is_given_up(node));
    world_run(&world, GRACE_US);
    ck_assert(is_given_up(node));
    world_release(&world);
}
END_TEST

START_TEST(the_grace_is_a_setting)
{
    struct world_node *node = start();
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_SETTING_SET, 2592001, 0, "delete-after", 900);
    ck_assert_int_eq(world_reply_err(&world), ERR_INVALID);
    world_admin(&world, conn, WIRE_ADMIN_SETTING_SET, 60, 0, "delete-after", 901);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    world_run(&world, 30000000);
    ck_assert(!is_given_up(node));
    world_run(&world, 30000000);
    ck_assert(is_given_up(node));
    world_admin(&world, conn, WIRE_ADMIN_STATUS, 0, 0, "", 902);
    ck_assert_uint_eq(world.last_reply.u.admin_reply.moves.old_copies, 1);
    world_release(&world);
}
END_TEST

/* The node goes on reporting the copy, as in heartbeats that cross the permission. */
START_TEST(a_copy_that_is_given_up_has_no_position_for_a_restart)
{
    struct world_node *node = start();
    node->applied[0] = node->committed[0] = 7;
    world_run(&world, GRACE_US);
    const struct cm_node *known = cm_state_node(cm_core_state(world.core), node->id);
    ck_assert_uint_eq(cm_rescue_position(world.core, known, 0).lsn, 7);
    ck_assert(is_given_up(node));
    node->old_epoch = 0;
    world_run(&world, 300000);
    ck_assert(origin_is_none(cm_rescue_position(world.core, known, 0)));
    world_release(&world);
}
END_TEST

static void reports_a_change(const struct world_node *node, struct wire_heartbeat *beat)
{
    (void)node;
    beat->full_report = false;
}

static void reports_no_replica(const struct world_node *node, struct wire_heartbeat *beat)
{
    (void)node;
    beat->full_report = true;
    beat->chains_count = 0;
}

/* The former leader's permission arrives between the two reports. */
START_TEST(a_copy_that_the_full_report_lacks_has_no_position_for_a_restart)
{
    struct world_node *node = start();
    node->applied[0] = node->committed[0] = 7;
    world_lose_leader(&world);
    world.on_beat = reports_a_change;
    world_become_leader(&world);
    world_run(&world, 300000);
    world.on_beat = reports_no_replica;
    world_run(&world, 300000);
    const struct cm_node *known = cm_state_node(cm_core_state(world.core), node->id);
    ck_assert(origin_is_none(cm_rescue_position(world.core, known, 0)));
    world_release(&world);
}
END_TEST

SUITE_MAIN("cm_old_copies", a_copy_that_the_full_report_lacks_has_no_position_for_a_restart,
           a_copy_that_is_given_up_has_no_position_for_a_restart,
           a_copy_is_given_up_after_the_grace, a_chain_that_is_not_whole_needs_every_copy,
           another_leader_waits_for_the_whole_grace_again, the_grace_is_a_setting)
