/* R39: a member with damaged rows is taken out when another has proven its own, and comes back to
 * its disk as a joiner; without proof it stays, and people are told. */
#include <check.h>
#include <stdlib.h>

#include "tests/unit/config_master/core/world.h"

enum { CHAIN = 0 };

static struct world world;

static void setup(void)
{
    world_init(&world);
    world_start(&world, 3, 1);
    for (uint32_t id = 1; id <= 3; id++)
        world_node(&world, id)->syncs = true;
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

/* _i: each position. The tail has a lease, and says at once that it uses it no more. */
START_TEST(it_leaves_on_proof_and_comes_back_whole)
{
    struct world_node *bad = member((uint32_t)_i);
    struct world_node *good = member(((uint32_t)_i + 1) % 3);
    bad->is_rotten[CHAIN] = true;
    world_run(&world, 3000000);
    ck_assert(is_member(bad));
    ck_assert_ptr_nonnull(strstr(alarms(), "found corruption"));
    good->proven[CHAIN] = good->epochs[CHAIN];
    uint64_t begun_us = world.now_us;
    while (is_member(bad) && world.now_us < begun_us + 1000000)
        world_run(&world, 10000);
    ck_assert_uint_lt(world.now_us, begun_us + 300000); /* no lease was waited for */
    ck_assert(bad->conn != 0);
    world_run(&world, 2000000);
    ck_assert(is_member(bad));
    ck_assert(!bad->is_rotten[CHAIN]);
    ck_assert_uint_eq(world_row(&world, CHAIN)->members_count, 3);
    ck_assert_str_eq(alarms(), "");
}
END_TEST

START_TEST(a_proof_of_an_older_epoch_is_none)
{
    struct world_node *good = member(0);
    struct world_node *bad = member(1);
    struct world_node *gone = member(2);
    good->proven[CHAIN] = good->epochs[CHAIN];
    world_run(&world, 200000);
    good->is_cut = true; /* its newest word is about this epoch */
    world_kill(&world, gone->id);
    world_obituary(&world, gone->id);
    world_run(&world, 100000);
    good->is_cut = false;
    good->deaf = true; /* it has not entered the next one */
    bad->is_rotten[CHAIN] = true;
    world_run(&world, 1500000);
    ck_assert(is_member(bad));
    ck_assert(is_member(good));
    good->deaf = false;
    good->proves = true;
    world_run(&world, 1500000);
    ck_assert_uint_eq(world_row(&world, CHAIN)->members[0].node, good->id);
    ck_assert(!bad->is_rotten[CHAIN]); /* gone, copied to, and back */
}
END_TEST

START_TEST(the_last_copy_stays_and_is_no_source)
{
    struct world_node *last = member(0);
    for (uint32_t position = 2; position >= 1; position--) {
        uint32_t id = member(position)->id;
        world_kill(&world, id);
        world_obituary(&world, id);
        world_run(&world, 1500000);
    }
    last->is_rotten[CHAIN] = true;
    world_run(&world, 500000);
    for (uint32_t id = 1; id <= 3; id++)
        if (id != last->id)
            world_restart(&world, id);
    world_run(&world, 3000000);
    ck_assert_uint_eq(world_row(&world, CHAIN)->members_count, 1);
    ck_assert_uint_eq(world_row(&world, CHAIN)->joiner.node, 0);
    ck_assert(is_member(last));
    ck_assert_ptr_nonnull(strstr(alarms(), "the only replica"));
}
END_TEST

/* The disk damages its rows again as soon as they are repaired: each time it waits longer. */
START_TEST(a_disk_that_rots_again_and_again_gets_fewer_copies)
{
    struct world_node *bad = member(2);
    for (uint32_t id = 1; id <= 3; id++)
        world_node(&world, id)->proves = true;
    uint32_t repairs = 0;
    for (int i = 0; i < 6000; i++) {
        if (is_member(bad) && !bad->is_rotten[CHAIN]) {
            bad->is_rotten[CHAIN] = true;
            repairs++;
        }
        world_run(&world, 10000);
    }
    ck_assert_uint_ge(repairs, 3);
    ck_assert_uint_le(repairs, 9); /* in a minute */
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cm_damage");
    TCase *tcase = tcase_create("damage");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, it_leaves_on_proof_and_comes_back_whole, 0, 3);
    tcase_add_test(tcase, a_proof_of_an_older_epoch_is_none);
    tcase_add_test(tcase, the_last_copy_stays_and_is_no_source);
    tcase_add_test(tcase, a_disk_that_rots_again_and_again_gets_fewer_copies);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
