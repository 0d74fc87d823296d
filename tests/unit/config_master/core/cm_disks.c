/* R43: a member whose disk hangs, or is far slower than those of its peers, leaves its chains while
 * the disk of another member works, and comes back when its own does. */
#include <check.h>
#include <stdlib.h>

#include "tests/unit/config_master/core/world.h"

enum { CHAIN = 0 };

static struct world world;

static void setup(void)
{
    world_init(&world);
    world_start(&world, 3, 1);
    for (uint32_t id = 1; id <= 3; id++) {
        world_node(&world, id)->syncs = true;
        world_node(&world, id)->disk_us = 1000;
    }
}

static void teardown(void)
{
    world_release(&world);
}

static struct world_node *member(uint32_t position)
{
    return world_node(&world, world_row(&world, CHAIN)->members[position].node);
}

static bool is_member(const struct world_node *node)
{
    const struct plan_row *row = world_row(&world, CHAIN);
    struct wire_member one = {.node = node->id, .incarnation = node->incarnation};
    return cm_member_find(row->members, row->members_count, one) < row->members_count;
}

static const char *alarms(void)
{
    static char text[1100];
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_STATUS, 0, 0, "", 0);
    struct slice said = world.last_reply.u.admin_reply.text;
    text_format(text, sizeof text, "%.*s", (int)said.length, (const char *)said.data);
    return text;
}

static void hang(struct world_node *node)
{
    node->disk_since_us = world.now_us;
}

static uint64_t until_it_leaves(const struct world_node *node, uint64_t most_us)
{
    uint64_t begun_us = world.now_us;
    while (is_member(node) && world.now_us < begun_us + most_us)
        world_run(&world, 10000);
    return world.now_us - begun_us;
}

/* _i: each position. The tail has a lease, and says at once that it uses it no more. */
START_TEST(it_leaves_after_a_second_and_comes_back_with_its_disk)
{
    struct world_node *bad = member((uint32_t)_i);
    hang(bad);
    uint64_t left_us = until_it_leaves(bad, 5000000);
    ck_assert_uint_ge(left_us, 1000000);
    ck_assert_uint_lt(left_us, 1300000); /* no lease was waited for */
    world_run(&world, 10000000);
    ck_assert(!is_member(bad));
    ck_assert_uint_eq(world_row(&world, CHAIN)->joiner.node, 0);
    ck_assert_uint_eq(world_row(&world, CHAIN)->members_count, 2);
    char said[64];
    text_format(said, sizeof said, "disk of node %u", bad->id);
    ck_assert_msg(strstr(alarms(), said) != NULL, "%s", alarms());
    bad->disk_since_us = 0;
    world_run(&world, 3000000);
    ck_assert(is_member(bad));
    ck_assert_str_eq(alarms(), "");
}
END_TEST

static uint64_t failed_reads;

static void tell_failed_reads(const struct world_node *node, struct wire_heartbeat *beat)
{
    beat->failed_reads = node->id == 1 ? failed_reads : 0;
}

/* Node 1 stalls for 1.5 s, six times in a row. Returns how long its last return took. */
static uint64_t return_after_stalls(bool do_reads_fail)
{
    struct world_node *bad = world_node(&world, 1);
    uint64_t answered_us = 0;
    world.on_beat = tell_failed_reads;
    for (int i = 0; i < 6; i++) {
        hang(bad);
        world_run(&world, 1500000);
        ck_assert(!is_member(bad));
        bad->disk_since_us = 0;
        failed_reads += do_reads_fail;
        for (answered_us = world.now_us; !is_member(bad); world_run(&world, 10000))
            ck_assert_uint_lt(world.now_us, answered_us + 60000000);
    }
    return world.now_us - answered_us;
}

START_TEST(a_stall_that_ends_in_a_failed_read_costs_no_backoff)
{
    ck_assert_uint_lt(return_after_stalls(true), 300000);
    ck_assert_uint_gt(return_after_stalls(false), 10000000);
}
END_TEST

START_TEST(others_with_nothing_to_store_are_asked_to_show_their_disks)
{
    for (uint32_t id = 1; id <= 3; id++)
        world_node(&world, id)->is_idle = true;
    world_run(&world, 5000000);
    struct world_node *bad = member(2);
    hang(bad);
    ck_assert_uint_lt(until_it_leaves(bad, 5000000), 1300000);
}
END_TEST

START_TEST(one_disk_under_all_takes_nobody_out)
{
    uint64_t epoch = world_row(&world, CHAIN)->epoch;
    for (uint32_t id = 1; id <= 3; id++)
        hang(world_node(&world, id));
    world_run(&world, 8000000);
    ck_assert_uint_eq(world_row(&world, CHAIN)->epoch, epoch);
    ck_assert_ptr_nonnull(strstr(alarms(), "disk of node"));
    for (uint32_t id = 1; id <= 3; id++)
        world_node(&world, id)->disk_since_us = 0;
    world_run(&world, 1000000);
    ck_assert_uint_eq(world_row(&world, CHAIN)->epoch, epoch);
}
END_TEST

/* It says that nothing waits, for it has nothing to store: that is no proof. */
START_TEST(who_cannot_show_that_its_disk_works_is_no_reason_to_take_another_out)
{
    struct world_node *bad = member(0);
    for (uint32_t position = 1; position < 3; position++) {
        member(position)->is_idle = true;
        member(position)->disk_done_us = world.now_us;
    }
    hang(bad);
    uint64_t epoch = world_row(&world, CHAIN)->epoch;
    for (int i = 0; i < 300; i++) {
        world_run(&world, 10000);
        for (uint32_t id = 1; id <= 3; id++) /* what they were asked to store hangs too */
            if (id != bad->id && world_node(&world, id)->disk_done_us > bad->disk_since_us) {
                world_node(&world, id)->disk_done_us = bad->disk_since_us;
                hang(world_node(&world, id));
            }
    }
    ck_assert_uint_eq(world_row(&world, CHAIN)->epoch, epoch);
}
END_TEST

START_TEST(two_of_three_go_and_the_third_serves_alone)
{
    struct world_node *good = member(1);
    hang(member(0));
    hang(member(2));
    world_run(&world, 2000000);
    ck_assert_uint_eq(world_row(&world, CHAIN)->members_count, 1);
    ck_assert(is_member(good));
}
END_TEST

/* Its loop is held up too: the neighbour above hears nothing. */
START_TEST(a_neighbour_that_complains_of_it_stays)
{
    struct world_node *good = member(0);
    struct world_node *bad = member(1);
    good->accuses = bad->id;
    hang(bad);
    ck_assert_uint_lt(until_it_leaves(bad, 5000000), 1300000);
    ck_assert(is_member(good));
}
END_TEST

/* R68. _i: one neighbour reports it, or both. Their reports end later than its wait. */
START_TEST(the_end_of_a_wait_for_the_disk_is_no_cut_link)
{
    uint64_t epoch = world_row(&world, CHAIN)->epoch;
    struct world_node *busy = member(1);
    member(0)->accuses = busy->id;
    member(2)->accuses = _i == 0 ? 0 : busy->id;
    for (int i = 0; i < 300; i++) {
        busy->disk_since_us = world.now_us - 400000;
        world_run(&world, 10000);
    }
    busy->disk_since_us = 0;
    world_run(&world, 200000);
    ck_assert_uint_eq(world_row(&world, CHAIN)->epoch, epoch);
    ck_assert(!cm_core_state(world.core)->chains[CHAIN].has_decided);
    world_run(&world, 3000000);
    ck_assert_uint_gt(world_row(&world, CHAIN)->epoch, epoch);
}
END_TEST

START_TEST(a_joiner_whose_disk_hangs_is_given_up)
{
    struct world_node *bad = member(2);
    world_kill(&world, bad->id);
    world_obituary(&world, bad->id);
    world_run(&world, 1000000);
    for (uint32_t id = 1; id <= 3; id++)
        world_node(&world, id)->syncs = false;
    world_restart(&world, bad->id);
    world_run(&world, 3000000);
    ck_assert_uint_eq(world_row(&world, CHAIN)->joiner.node, bad->id);
    hang(bad);
    world_run(&world, 1300000);
    ck_assert_uint_eq(world_row(&world, CHAIN)->joiner.node, 0);
}
END_TEST

START_TEST(a_disk_that_is_a_hundred_times_slower_leaves)
{
    struct world_node *bad = member(1);
    bad->disk_us = 100000;
    world_run(&world, 2000000);
    ck_assert(is_member(bad)); /* a busy moment */
    ck_assert_uint_lt(until_it_leaves(bad, 5000000), 2000000);
    ck_assert_msg(strstr(alarms(), "100 ms for a write") != NULL, "%s", alarms());
    bad->disk_us = 0; /* nothing is stored there now */
    world_run(&world, 5000000);
    ck_assert(is_member(bad));
}
END_TEST

START_TEST(slow_disks_everywhere_are_nobodys_fault)
{
    uint64_t epoch = world_row(&world, CHAIN)->epoch;
    for (uint32_t id = 1; id <= 3; id++)
        world_node(&world, id)->disk_us = 150000 * id;
    world_run(&world, 10000000);
    ck_assert_uint_eq(world_row(&world, CHAIN)->epoch, epoch);
    ck_assert_str_eq(alarms(), "");
}
END_TEST

/* It says nothing of disks: it is not taken out, and proves nothing. */
START_TEST(nodes_of_the_first_release_stay)
{
    uint64_t epoch = world_row(&world, CHAIN)->epoch;
    hang(member(0));
    for (uint32_t i = 0; i < 300; i++) {
        member(1)->disk_done_us = member(2)->disk_done_us = 0;
        member(1)->is_idle = member(2)->is_idle = true;
        world_run(&world, 10000);
        member(1)->disk_done_us = member(2)->disk_done_us = 0;
    }
    ck_assert_uint_eq(world_row(&world, CHAIN)->epoch, epoch);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cm_disks");
    TCase *tcase = tcase_create("disks");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, it_leaves_after_a_second_and_comes_back_with_its_disk, 0, 3);
    tcase_add_test(tcase, a_stall_that_ends_in_a_failed_read_costs_no_backoff);
    tcase_add_test(tcase, others_with_nothing_to_store_are_asked_to_show_their_disks);
    tcase_add_test(tcase, one_disk_under_all_takes_nobody_out);
    tcase_add_test(tcase, who_cannot_show_that_its_disk_works_is_no_reason_to_take_another_out);
    tcase_add_test(tcase, two_of_three_go_and_the_third_serves_alone);
    tcase_add_test(tcase, a_neighbour_that_complains_of_it_stays);
    tcase_add_loop_test(tcase, the_end_of_a_wait_for_the_disk_is_no_cut_link, 0, 2);
    tcase_add_test(tcase, a_joiner_whose_disk_hangs_is_given_up);
    tcase_add_test(tcase, a_disk_that_is_a_hundred_times_slower_leaves);
    tcase_add_test(tcase, slow_disks_everywhere_are_nobodys_fault);
    tcase_add_test(tcase, nodes_of_the_first_release_stay);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
