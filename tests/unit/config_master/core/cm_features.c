/* The feature level (D22): on at once in a new cluster, after a while in one that was upgraded,
 * never while somebody lacks it; and who lacks it afterwards is sent away. */
#include <check.h>
#include <stdlib.h>

#include "base/buf.h"
#include "base/features.h"
#include "tests/unit/config_master/core/world.h"

enum { SETTLE_US = 10000000 };

static struct world world;

static void tell_masters(uint32_t features_of_second)
{
    const struct wire_master_info masters[] = {
        {.master = 1, .reachable = true, .features = FEATURES_KNOWN},
        {.master = 2, .reachable = true, .features = features_of_second},
    };
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = masters, .masters_count = 2});
}

static void setup(void)
{
    world_init(&world);
    world.options.features_settle_us = SETTLE_US;
    cm_core_free(world.core);
    world.core = cm_core_new(&world.options, 7, world.now_us);
}

static void teardown(void)
{
    world_release(&world);
}

static uint32_t level(void)
{
    return cm_core_state(world.core)->features;
}

static const char *status_text(void)
{
    static char text[600];
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_STATUS, 0, 0, "", 0);
    const struct wire_admin_reply *reply = &world.last_reply.u.admin_reply;
    ck_assert_uint_eq(reply->features, level());
    text_format(text, sizeof text, "%.*s", (int)reply->features_text.length,
                (const char *)reply->features_text.data);
    return text;
}

static enum err set_features(uint64_t wanted, uint64_t nonce)
{
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_SETTING_SET, wanted, 0, "features", nonce);
    return world_reply_err(&world);
}

/* The first release everywhere, until each process is replaced: masters first. */
static void start_old_cluster(void)
{
    tell_masters(FEATURES_NONE);
    world_become_leader(&world);
    for (uint32_t id = 1; id <= 3; id++)
        world_add_node(&world, id)->features = FEATURES_NONE;
    world_run(&world, 500000);
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_INIT_CHAINS, 4, 3, "", 1);
    world_run(&world, 61000000); /* founding is long ago */
    ck_assert_uint_eq(level(), FEATURES_NONE);
}

static void upgrade_node(uint32_t id)
{
    world_kill(&world, id);
    world_obituary(&world, id);
    world_node(&world, id)->features = FEATURES_KNOWN;
    world_restart(&world, id);
    world_run(&world, 500000);
}

START_TEST(a_new_cluster_has_it_with_its_chains)
{
    tell_masters(FEATURES_KNOWN);
    world_start(&world, 3, 4);
    ck_assert_uint_eq(level(), FEATURES_KNOWN);
    ck_assert_uint_eq(world_node(&world, 2)->level, FEATURES_KNOWN);
    ck_assert_str_eq(status_text(), "");
}
END_TEST

START_TEST(an_upgrade_gets_time_to_go_back)
{
    start_old_cluster();
    tell_masters(FEATURES_KNOWN);
    upgrade_node(1);
    upgrade_node(2);
    world_run(&world, 2 * SETTLE_US);
    ck_assert_uint_eq(level(), FEATURES_NONE);
    ck_assert_str_eq(status_text(), "level 10 waits for node 3");
    upgrade_node(3);
    world_run(&world, SETTLE_US - 1500000);
    ck_assert_uint_eq(level(), FEATURES_NONE);
    ck_assert_ptr_nonnull(strstr(status_text(), "every server supports level 10"));
    world_run(&world, 2000000);
    ck_assert_uint_eq(level(), FEATURES_KNOWN);
    ck_assert_uint_eq(world_node(&world, 3)->level, FEATURES_KNOWN);
}
END_TEST

START_TEST(one_that_goes_back_begins_the_wait_again)
{
    start_old_cluster();
    tell_masters(FEATURES_KNOWN);
    for (uint32_t id = 1; id <= 3; id++)
        upgrade_node(id);
    world_run(&world, SETTLE_US / 2);
    tell_masters(FEATURES_NONE); /* the second master's operator holds it, or has gone back */
    world_run(&world, 2 * SETTLE_US);
    ck_assert_uint_eq(level(), FEATURES_NONE);
    ck_assert_str_eq(status_text(), "level 10 waits for master 2");
    tell_masters(FEATURES_KNOWN);
    world_run(&world, SETTLE_US / 2);
    ck_assert_uint_eq(level(), FEATURES_NONE);
    world_run(&world, SETTLE_US);
    ck_assert_uint_eq(level(), FEATURES_KNOWN);
}
END_TEST

START_TEST(a_node_that_was_never_heard_holds_it_back)
{
    start_old_cluster();
    tell_masters(FEATURES_KNOWN);
    upgrade_node(1);
    upgrade_node(2);
    world_kill(&world, 3);
    world_run(&world, 2 * SETTLE_US);
    ck_assert_uint_eq(level(), FEATURES_NONE);
    ck_assert_str_eq(status_text(), "level 10 waits for node 3 (down)");
    ck_assert_int_eq(set_features(FEATURES_KNOWN, 50), ERR_NOT_READY);
}
END_TEST

START_TEST(an_operator_need_not_wait)
{
    start_old_cluster();
    tell_masters(FEATURES_KNOWN);
    for (uint32_t id = 1; id <= 3; id++)
        upgrade_node(id);
    ck_assert_int_eq(set_features(FEATURES_KNOWN + 1, 50), ERR_INVALID);
    ck_assert_int_eq(set_features(0, 51), ERR_OK); /* as it is */
    ck_assert_int_eq(set_features(FEATURES_KNOWN, 52), ERR_OK);
    ck_assert_uint_eq(level(), FEATURES_KNOWN);
    ck_assert_int_eq(set_features(0, 53), ERR_INVALID); /* never back */
    ck_assert_uint_eq(level(), FEATURES_KNOWN);
}
END_TEST

START_TEST(an_older_node_is_sent_away_afterwards)
{
    tell_masters(FEATURES_KNOWN);
    world_start(&world, 3, 4);
    world_kill(&world, 3);
    world_obituary(&world, 3);
    world_node(&world, 3)->features = FEATURES_NONE;
    world_restart(&world, 3);
    world_run(&world, 1000000);
    const struct world_node *node = world_node(&world, 3);
    ck_assert_int_eq(node->last_err, ERR_WRONG_DISK); /* the first release stops for it */
    ck_assert_ptr_nonnull(strstr(node->last_text, "older release"));
    ck_assert(!node->last_lease);
    ck_assert_uint_lt(cm_state_node(cm_core_state(world.core), 3)->incarnation, node->incarnation);
}
END_TEST

/* The first release reads formats 1 to 3. */
START_TEST(snapshots_stay_readable_until_it_is_on)
{
    start_old_cluster();
    struct buf *before = cm_state_snapshot(cm_core_state(world.core));
    ck_assert_uint_le(before->data[0], 3);
    buf_unref(before);
    tell_masters(FEATURES_KNOWN);
    for (uint32_t id = 1; id <= 3; id++)
        upgrade_node(id);
    ck_assert_int_eq(set_features(FEATURES_KNOWN, 50), ERR_OK);
    struct buf *after = cm_state_snapshot(cm_core_state(world.core));
    ck_assert_uint_gt(after->data[0], 3);
    struct cm_state *restored = NULL;
    ck_assert_int_eq(
        cm_state_restore(buf_slice(after), &world.options.cluster, world.index, &restored), ERR_OK);
    ck_assert_uint_eq(restored->features, FEATURES_KNOWN);
    cm_state_free(restored);
    buf_unref(after);
}
END_TEST

START_TEST(another_leader_knows_the_level)
{
    tell_masters(FEATURES_KNOWN);
    world_start(&world, 3, 4);
    world_take_over(&world);
    world_become_leader(&world);
    ck_assert_uint_eq(level(), FEATURES_KNOWN);
}
END_TEST

static enum err claim_host_number(uint64_t number)
{
    static uint64_t nonce = 9000;
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_SETTING_SET, number, 0, "host-number", ++nonce);
    return world_reply_err(&world);
}

START_TEST(a_host_number_needs_its_level_and_is_granted_once)
{
    tell_masters(FEATURES_HOSTS - 1);
    world_start(&world, 3, 4);
    ck_assert_int_eq(claim_host_number(2), ERR_UNSUPPORTED);
    tell_masters(FEATURES_KNOWN);
    world_run(&world, 2 * SETTLE_US);
    ck_assert_int_eq(claim_host_number(3), ERR_OK);
    ck_assert_int_eq(claim_host_number(3), ERR_CONDITION);
    ck_assert_int_eq(claim_host_number(2), ERR_CONDITION);
    ck_assert_int_eq(claim_host_number(4), ERR_OK);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cm_features");
    TCase *tcase = tcase_create("features");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_new_cluster_has_it_with_its_chains);
    tcase_add_test(tcase, an_upgrade_gets_time_to_go_back);
    tcase_add_test(tcase, one_that_goes_back_begins_the_wait_again);
    tcase_add_test(tcase, a_node_that_was_never_heard_holds_it_back);
    tcase_add_test(tcase, an_operator_need_not_wait);
    tcase_add_test(tcase, an_older_node_is_sent_away_afterwards);
    tcase_add_test(tcase, snapshots_stay_readable_until_it_is_on);
    tcase_add_test(tcase, another_leader_knows_the_level);
    tcase_add_test(tcase, a_host_number_needs_its_level_and_is_granted_once);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
