/* What operators ask of erasure coding, and what status tells them (R110). */
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/coding/holders.h"

static const struct wire_bucket_coding *answer(void)
{
    return world.last_reply.u.admin_reply.codings;
}

START_TEST(the_answer_compares_what_may_be_lost)
{
    start_on("aabbcc");
    ck_assert_uint_eq(status()->coding_count, 0);
    world.admin_text = "2+1";
    ck_assert_int_eq(admin(WIRE_ADMIN_BUCKET_CODING_GET, 0, 1, "data"), ERR_OK);
    ck_assert(answer()->after.disks == 1 && answer()->after.hosts == 1);
    ck_assert(!cm_state_has_coding(cm_core_state(world.core)));
    for (int repeat = 0; repeat < 2; repeat++) {
        world.admin_text = "4+2";
        world_admin(&world, world_connect(&world, WIRE_ROLE_CLIENT, 0, 0),
                    WIRE_ADMIN_BUCKET_CODING_SET, 0, WIRE_CODING_KEEP, "data", 7);
        ck_assert(answer()->before.disks == 2 && answer()->before.hosts == 2);
        ck_assert(answer()->after.disks == 2 && answer()->after.hosts == 1);
        ck_assert(answer()->policy.after_s == 0 &&
                  answer()->policy.min_bytes == WIRE_CODING_MIN_BYTES_DEFAULT);
    }
    uint64_t version = answer()->policy.version;

    ck_assert_int_eq(set_coding("data", "4+2"), ERR_OK);
    ck_assert_int_eq(admin(WIRE_ADMIN_BUCKET_CREATE, 0, 0, "plain"), ERR_OK);
    ck_assert_int_eq(admin(WIRE_ADMIN_BUCKET_CODING_LIST, 0, 0, ""), ERR_OK);
    ck_assert(world.last_reply.u.admin_reply.codings_count == 1 &&
              answer()->policy.version == version);
    world_release(&world);
}
END_TEST

START_TEST(a_refusal_mentions_nodes_that_are_down)
{
    start_on("abcdef");
    lose(6);
    ck_assert_int_eq(set_coding("data", "4+2"), ERR_CONDITION);
    expect(reply_text(), "1 more node(s) are down");
    world_release(&world);
}
END_TEST

START_TEST(no_refusal_is_final_while_a_new_node_has_not_named_its_host)
{
    start_coded("abcdef", "4+2");
    world_add_node(&world, 7)->profile.host = slice_of_text("g");
    while (cm_state_node(cm_core_state(world.core), 7) == NULL)
        world_run(&world, 1);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 1, WIRE_DRAIN_BEGIN, ""), ERR_BUSY);
    ck_assert_int_eq(set_coding("data", "5+2"), ERR_BUSY);
    expect(reply_text(), "node 7 has not reported its host");
    run_s(1);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 1, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    world_release(&world);
}
END_TEST

START_TEST(a_shape_that_does_not_fit_is_refused_with_those_that_do)
{
    start_on("aaaabbc");
    ck_assert_int_eq(set_coding("data", "4+2"), ERR_CONDITION);
    expect(reply_text(), "at most 2 of them on one host");
    ck_assert_str_eq(strstr(reply_text(), "use at most"), "use at most 3+2");
    ck_assert_int_eq(set_coding("data", "12+4"), ERR_CONDITION);
    ck_assert_str_eq(strstr(reply_text(), "use at most"), "use at most 3+2");
    ck_assert_int_eq(set_coding("data", "6+3"), ERR_CONDITION);
    expect(reply_text(), "3+2 or 3+3");
    ck_assert_int_eq(set_coding("data", "4+1"), ERR_CONDITION);
    expect(reply_text(), "2+1 (which survives only one lost disk) or 3+2");
    const char *const bad[] = {"", "4", "4+", "+2", "1+1", "17+1", "4+0", "4+5", "4+2x", "260+2"};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        ck_assert_int_eq(set_coding("data", bad[i]), ERR_INVALID);
    ck_assert_int_eq(set_coding("none", "2+1"), ERR_NO_BUCKET);
    ck_assert_int_eq(admin(WIRE_ADMIN_BUCKET_CODING_SET, UINT32_MAX, 0, "data"), ERR_INVALID);
    world_release(&world);
}
END_TEST

START_TEST(on_one_host_the_disks_are_the_failure_domains)
{
    start_on("aaaaaaaa");
    const char *const shapes[] = {"2+1", "3+1", "4+1", "5+1", "2+2", "3+2", "4+2", "6+2"};
    for (unsigned i = 0; i < BOUND_CODING_SHAPES; i++) {
        char name[16];
        ck_assert_int_eq(
            admin(WIRE_ADMIN_BUCKET_CREATE, 0, 0, text_format(name, sizeof name, "bucket%u", i)),
            ERR_OK);
        ck_assert_int_eq(set_coding(name, shapes[i]), ERR_OK);
    }
    ck_assert(answer()->after.disks == 2 && answer()->after.hosts == 0);
    ck_assert_int_eq(set_coding("bucket0", "7+2"), ERR_CONDITION);
    ck_assert_int_eq(set_coding("data", "5+2"), ERR_CONDITION);
    expect(reply_text(), "8 different shapes");
    ck_assert_int_eq(set_coding("bucket0", "5+2"), ERR_OK);
    world_release(&world);
}
END_TEST

START_TEST(coding_waits_for_its_feature_level)
{
    world_init(&world);
    world_start(&world, 3, CHAINS);
    ck_assert_int_eq(admin(WIRE_ADMIN_BUCKET_CREATE, 0, 0, "data"), ERR_OK);
    ck_assert_int_eq(set_coding("data", "2+1"), ERR_UNSUPPORTED);
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, 0, 0, "coding-rate"), ERR_UNSUPPORTED);
    world_release(&world);
}
END_TEST

START_TEST(a_shape_that_leaves_no_spare_node_gets_a_warning)
{
    start_on("abcdef");
    ck_assert_int_eq(set_coding("data", "4+2"), ERR_OK);
    expect(reply_text(), "cannot be rebuilt until it is replaced: run at least 7 nodes");
    ck_assert_int_eq(set_coding("data", "3+2"), ERR_OK);
    ck_assert_str_eq(reply_text(), "");
    world_release(&world);
}
END_TEST

START_TEST(a_recount_waits_for_new_reports)
{
    start_coded("abc", "2+1");
    holders[1].backlog_bytes = GIB;
    world.admin_text = "";
    ck_assert_int_eq(admin(WIRE_ADMIN_BUCKET_CODING_GET, WIRE_CODING_KEEP, 0, "data"), ERR_OK);
    ck_assert(coding()->is_known && coding()->total.backlog_bytes == 0);
    ck_assert_int_eq(admin(WIRE_ADMIN_BUCKET_CODING_GET, WIRE_CODING_RECOUNT, 0, "data"), ERR_OK);
    ck_assert(!coding()->is_known);
    run_s(2);
    ck_assert(coding()->is_known && coding()->total.backlog_bytes == GIB);
    world_release(&world);
}
END_TEST

START_TEST(off_needs_room_for_the_replicas)
{
    start_coded("abcdef", "4+2");
    ck_assert_uint_eq(coding()->total.coded_bytes, 64 * GIB);
    ck_assert_uint_eq(coding()->saved_bytes, 96 * GIB);
    for (uint32_t id = 1; id <= 6; id++)
        set_space(id, 16 * GIB, 35 * GIB);
    run_s(1);
    ck_assert_uint_eq(status()->moves.chain_bytes, 0);
    ck_assert_int_eq(set_coding("data", "off"), ERR_CONDITION);
    expect(reply_text(), "65536 MiB of coded objects would need 3 replicas");
    take_over_from_a_snapshot();
    ck_assert_int_eq(set_coding("data", "off"), ERR_BUSY);
    for (uint32_t id = 1; id <= 6; id++)
        set_space(id, 16 * GIB, 36 * GIB);
    run_s(1);
    ck_assert_int_eq(set_coding("data", "off"), ERR_OK);
    ck_assert(answer()->policy.k == 0 && answer()->policy.version != 0);
    world_release(&world);
}
END_TEST

START_TEST(a_node_that_has_just_registered_is_not_another_host)
{
    start_on("aab");
    struct world_node *node = world_add_node(&world, 4);
    node->profile.host = slice_of_text("b");
    for (int i = 0; i < 30; i++) {
        world_run(&world, 10000);
        ck_assert_int_ne(set_coding("data", "2+1"), ERR_OK);
    }
    ck_assert_int_eq(set_coding("data", "2+1"), ERR_CONDITION);
    ck_assert_int_eq(set_coding("data", "2+2"), ERR_OK);
    world_release(&world);
}
END_TEST

START_TEST(a_drain_respects_a_policy_that_has_no_groups_yet)
{
    start_on("aabc");
    set("stop", 1);
    ck_assert_int_eq(set_coding("data", "2+1"), ERR_OK);
    ck_assert_uint_eq(groups()->count, 0);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 4, WIRE_DRAIN_BEGIN, ""), ERR_INVALID);
    expect(reply_text(), "too few hosts");
    world_release(&world);
}
END_TEST

START_TEST(drain_and_maintenance_leave_enough_holders)
{
    start_coded("aaabbcc", "4+2");
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 4, WIRE_DRAIN_BEGIN, ""), ERR_INVALID);
    expect(reply_text(), "too few hosts");
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 3, WIRE_DRAIN_ASK, ""), ERR_OK);
    ck_assert_uint_eq(world.last_reply.u.admin_reply.drains->slots, slots_of(3));
    for (uint32_t id = 1; id <= 3; id++)
        ck_assert_int_eq(admin(WIRE_ADMIN_NODE_MAINTENANCE, id, 600, ""), ERR_OK);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_MAINTENANCE, 4, 600, ""), ERR_INVALID);
    expect(reply_text(), "would be unreadable");
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_MAINTENANCE, 1, 900, ""), ERR_OK);
    world_release(&world);
}
END_TEST

START_TEST(missing_fragments_fail_the_health_check)
{
    start_coded("abcdef", "4+2");
    ck_assert(margin() == 2 && coding()->is_known);
    ck_assert_str_eq(alarms(), "");
    holders[2].lacking = 1;
    run_s(1);
    ck_assert_uint_eq(coding()->groups_degraded, 16);
    ck_assert_str_eq(alarms(), "");
    world.is_old_client = true;
    expect(alarms(), "16 coding group(s) lack fragments, and the smallest margin is 1");
    world.is_old_client = false;
    holders[3].lacking = holders[4].lacking = 1;
    run_s(1);
    ck_assert(margin() == 0 && coding()->groups_unreadable == 0);
    holders[4].lost = 1;
    run_s(1);
    expect(alarms(), "objects are unreadable");
    world_release(&world);
}
END_TEST

START_TEST(a_corrupt_fragment_makes_a_group_without_margin_unreadable)
{
    start_coded("abcdef", "4+2");
    lose(5);
    lose(6);
    run_s(3);
    ck_assert(margin() == 0 && coding()->groups_unreadable == 0);
    holders[2].lacking = 1;
    run_s(1);
    ck_assert(margin() == 0 && coding()->groups_unreadable == 16);
    expect(alarms(), "To bring them back, start node(s) ");
    world_release(&world);
}
END_TEST

START_TEST(a_backlog_or_rebuild_that_stands_still_is_stuck)
{
    start_coded("abcd", "2+1");
    holders[1].backlog_bytes = GIB;
    holders[2].is_stalled = true;
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 4, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run_s(295);
    ck_assert_str_eq(alarms(), "");
    run_s(10);
    expect(alarms(), "coding on node 1 is stuck");
    expect(alarms(), "The rebuild of coding group");
    holders[1].backlog_bytes = 0;
    holders[2].is_stalled = false;
    run_s(2);
    ck_assert_uint_eq(coding()->jobs_stuck, 0);
    world_release(&world);
}
END_TEST

START_TEST(simultaneous_requests_cannot_spend_the_same_margin)
{
    static const struct {
        enum wire_admin_op op;
        uint64_t value;
    } cases[] = {{WIRE_ADMIN_NODE_MAINTENANCE, 600}, {WIRE_ADMIN_NODE_DRAIN, WIRE_DRAIN_BEGIN}};
    start_coded("abcdef", "4+1");
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        world.holds_log = true;
        uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
        world_admin(&world, conn, cases[i].op, 5, cases[i].value, "", 0);
        world_disconnect(&world, conn);
        ck_assert_int_eq(admin(cases[i].op, 6, cases[i].value, ""), ERR_BUSY);
        world.holds_log = false;
        world_commit(&world);
        ck_assert_int_eq(admin(cases[i].op, 6, cases[i].value, ""), ERR_INVALID);
    }
    world_release(&world);
}
END_TEST

SUITE_MAIN("cm_coding_policy", no_refusal_is_final_while_a_new_node_has_not_named_its_host,
           a_refusal_mentions_nodes_that_are_down, the_answer_compares_what_may_be_lost,
           a_shape_that_does_not_fit_is_refused_with_those_that_do,
           on_one_host_the_disks_are_the_failure_domains, coding_waits_for_its_feature_level,
           a_shape_that_leaves_no_spare_node_gets_a_warning, a_recount_waits_for_new_reports,
           off_needs_room_for_the_replicas, a_node_that_has_just_registered_is_not_another_host,
           a_drain_respects_a_policy_that_has_no_groups_yet,
           drain_and_maintenance_leave_enough_holders, missing_fragments_fail_the_health_check,
           a_corrupt_fragment_makes_a_group_without_margin_unreadable,
           a_backlog_or_rebuild_that_stands_still_is_stuck,
           simultaneous_requests_cannot_spend_the_same_margin)
