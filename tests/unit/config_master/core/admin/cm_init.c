/* The creation of a cluster's chains, asked for as soon as its nodes count as alive. */
#include <check.h>
#include <stdlib.h>

#include "base/features.h"
#include "tests/unit/config_master/core/world.h"

static struct world world;

static void tell_master_level(uint32_t level)
{
    const struct wire_master_info master = {.master = 1, .reachable = true, .features = level};
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = &master, .masters_count = 1});
}

/* Node 3 has just registered. Its next heartbeat is the first that the leader accepts. */
static void setup(void)
{
    world_init(&world);
    tell_master_level(FEATURES_KNOWN);
    world_become_leader(&world);
    world_add_node(&world, 1);
    world_add_node(&world, 2);
    world_run(&world, 500000);
    world_beat(&world, world_add_node(&world, 3));
    ck_assert_uint_eq(cm_core_state(world.core)->node_count, 3);
}

static void teardown(void)
{
    world_release(&world);
}

static void ask(uint32_t chains)
{
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_INIT_CHAINS, chains, 3, "", 1);
}

static bool is_waiting(void)
{
    ck_assert_uint_lt(world.now_us, 600000000);
    return world.last_reply.type != WIRE_ADMIN_REPLY;
}

static enum err init(uint32_t chains)
{
    ask(chains);
    while (is_waiting())
        world_run(&world, 10000);
    return world_reply_err(&world);
}

START_TEST(the_feature_level_is_enabled_before_the_answer)
{
    uint32_t supported = _i == 0 ? FEATURES_KNOWN : FEATURES_SPLITS;
    tell_master_level(supported);
    ck_assert_int_eq(init(0), ERR_INVALID);
    ck_assert_uint_eq(cm_core_state(world.core)->features, FEATURES_NONE);
    ck_assert_int_eq(init(4), ERR_OK);
    ck_assert_uint_eq(cm_core_state(world.core)->features, supported);
    ck_assert_uint_eq(world_row(&world, 0)->members_count, 3);
}
END_TEST

START_TEST(data_on_a_node_that_just_registered_prevents_it)
{
    world_node(&world, 3)->epochs[0] = 7;
    ck_assert_int_eq(init(4), ERR_EXISTS);
    ck_assert_uint_eq(cm_core_state(world.core)->chain_count, 0);
}
END_TEST

START_TEST(a_node_that_dies_before_it_reports_is_left_out)
{
    world_kill(&world, 3);
    ck_assert_int_eq(init(4), ERR_OK);
    ck_assert_uint_eq(world_row(&world, 0)->members_count, 2);
}
END_TEST

START_TEST(a_node_that_never_reports_is_named)
{
    struct world_node *node = world_node(&world, 3);
    node->is_mute = true;
    ask(4);
    while (is_waiting()) {
        node->is_full = false;
        world_beat(&world, node);
        world_run(&world, 100000);
    }
    ck_assert_int_eq(world_reply_err(&world), ERR_NOT_READY);
    ck_assert_mem_eq(world.last_reply.u.admin_reply.text.data, "node 3 ", 7);
    ck_assert_uint_eq(cm_core_state(world.core)->chain_count, 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cm_init");
    TCase *tcase = tcase_create("init");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, the_feature_level_is_enabled_before_the_answer, 0, 2);
    tcase_add_test(tcase, data_on_a_node_that_just_registered_prevents_it);
    tcase_add_test(tcase, a_node_that_dies_before_it_reports_is_left_out);
    tcase_add_test(tcase, a_node_that_never_reports_is_named);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
