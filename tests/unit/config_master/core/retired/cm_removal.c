/* Heartbeats of a node that was removed without a drain (R148). */
#include <check.h>
#include <stdlib.h>

#include "tests/unit/config_master/core/world.h"

static struct world world;

static void setup(void)
{
    world_init(&world);
    world_start(&world, 3, 3);
}

static void teardown(void)
{
    world_release(&world);
}

static bool is_registered(uint32_t id)
{
    return cm_state_node(cm_core_state(world.core), id) != NULL;
}

static void remove_silent_node(struct world_node *node)
{
    node->is_cut = true;
    world_run(&world, 5000000);
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_NODE_REMOVE, node->id, 0, "", 0);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    ck_assert(!is_registered(node->id));
}

enum { WAS_NEVER_ANSWERED = 1, HAS_NEW_LEADER = 2, LATE_CASES = 4 };

/* The heartbeats were sent before the process died, and a partition has delayed them. */
START_TEST(late_heartbeats_do_not_undo_a_removal)
{
    struct world_node *node = world_node(&world, 2);
    remove_silent_node(node);
    if ((_i & WAS_NEVER_ANSWERED) != 0)
        node->challenge = node->map_version = 0;
    if ((_i & HAS_NEW_LEADER) != 0) {
        world_lose_leader(&world);
        world_become_leader(&world);
    }
    node->is_mute = true;
    const struct world_node dead = *node;
    for (int i = 0; i < 3; i++) {
        node->is_cut = false;
        world_beat(&world, node);
        *node = dead;
        world_run(&world, 100000);
        ck_assert(!is_registered(2));
    }
}
END_TEST

START_TEST(a_removed_node_that_still_runs_registers_again)
{
    struct world_node *node = world_node(&world, 2);
    remove_silent_node(node);
    node->is_cut = false;
    world_run(&world, 300000);
    ck_assert(is_registered(2));
    ck_assert(node->last_lease);
}
END_TEST

/* As a master sees it that has started from a snapshot since the removal. */
START_TEST(an_unknown_node_with_a_map_has_to_answer_first)
{
    struct world_node *node = &world.nodes[world.node_count++];
    *node = *world_node(&world, 2);
    node->id = 4;
    node->disk.bytes[0] ^= 0xff;
    node->is_mute = true;
    node->conn = world_connect(&world, WIRE_ROLE_NODE, 4, node->incarnation);
    world_beat(&world, node);
    ck_assert(!is_registered(4));
    world_beat(&world, node);
    ck_assert(is_registered(4));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cm_removal");
    TCase *tcase = tcase_create("removal");
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, late_heartbeats_do_not_undo_a_removal, 0, LATE_CASES);
    tcase_add_test(tcase, a_removed_node_that_still_runs_registers_again);
    tcase_add_test(tcase, an_unknown_node_with_a_map_has_to_answer_first);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
