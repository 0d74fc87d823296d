/* What status says of links that failed. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "config_master/core/status/cut_links.h"
#include "tests/unit/config_master/core/world.h"

enum { CHAINS = 4, SECOND_US = 1000000, WHY_BYTES = 256 };

static struct world world;
static uint32_t low;
static uint32_t high;

static void teardown(void)
{
    world_release(&world);
}

/* Until the masters have parted two neighbours. */
static void cut_a_link(uint32_t nodes, bool copies_end)
{
    world_init(&world);
    world_start(&world, nodes, CHAINS);
    for (uint32_t id = 1; id <= nodes; id++)
        world_node(&world, id)->syncs = copies_end;
    uint32_t one = world_row(&world, 0)->members[1].node;
    uint32_t other = world_row(&world, 0)->members[2].node;
    low = one < other ? one : other;
    high = one < other ? other : one;
    world_node(&world, low)->accuses = high;
    world_node(&world, high)->accuses = low;
    for (int i = 0; i < 300 && cm_core_state(world.core)->bad_link_count == 0; i++)
        world_run(&world, 10000);
    ck_assert_uint_eq(cm_core_state(world.core)->bad_link_count, 1);
    world_node(&world, low)->accuses = world_node(&world, high)->accuses = 0;
}

static const struct wire_admin_reply *status(void)
{
    world_admin(&world, world_connect(&world, WIRE_ROLE_CLIENT, 0, 0), WIRE_ADMIN_STATUS, 0, 0, "",
                0);
    return &world.last_reply.u.admin_reply;
}

static const char *text_of(struct slice slice)
{
    static char text[WHY_BYTES];
    return text_format(text, sizeof text, "%.*s", (int)slice.length, slice.data);
}

START_TEST(a_failed_link_is_told_when_the_chains_are_whole_again)
{
    char wanted[WHY_BYTES];
    cut_a_link(4, true);
    world_run(&world, 30 * SECOND_US);
    for (uint32_t i = 0; i < CHAINS; i++)
        ck_assert_uint_eq(world_row(&world, i)->members_count, 3);
    const struct wire_admin_reply *reply = status();
    ck_assert_uint_eq(reply->troubles_count, CHAINS);
    for (uint32_t i = 0; i < CHAINS; i++) {
        ck_assert_uint_eq(reply->troubles[i].chain, i);
        ck_assert_str_eq(text_of(reply->troubles[i].why),
                         text_format(wanted, sizeof wanted,
                                     "the link between nodes %u and %u failed 30 s ago", low,
                                     high));
    }
    ck_assert_uint_eq(reply->text.length, 0); /* no alarm */
}

START_TEST(a_short_chain_keeps_its_own_reason)
{
    cut_a_link(3, false);
    world_run(&world, 2 * SECOND_US);
    const char *why = text_of(status()->troubles[0].why);
    ck_assert_ptr_eq(strstr(why, "it has 2 of 3 copies"), why);
    ck_assert_ptr_nonnull(strstr(why, "; the link between nodes"));
}

START_TEST(an_old_failure_is_not_told)
{
    cut_a_link(4, true);
    world_run(&world, CUT_LINKS_TOLD_US + SECOND_US);
    ck_assert_uint_eq(status()->troubles_count, 0);
}

START_TEST(a_new_leader_does_not_take_old_failures_for_new_ones)
{
    cut_a_link(4, true);
    world_run(&world, 30 * SECOND_US);
    world_lose_leader(&world);
    ck_assert_uint_eq(status()->troubles_count, 0);
    world_become_leader(&world);
    world_run(&world, 5 * SECOND_US);
    ck_assert_uint_eq(status()->troubles_count, 0);
}

int main(void)
{
    Suite *suite = suite_create("cm_cut_links");
    TCase *tcase = tcase_create("all");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, NULL, teardown);
    tcase_add_test(tcase, a_failed_link_is_told_when_the_chains_are_whole_again);
    tcase_add_test(tcase, a_short_chain_keeps_its_own_reason);
    tcase_add_test(tcase, an_old_failure_is_not_told);
    tcase_add_test(tcase, a_new_leader_does_not_take_old_failures_for_new_ones);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
