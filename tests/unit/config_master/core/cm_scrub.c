/* SCRUB: orders reach the nodes once, and what nodes say of their scrubs is in STATUS. */
#include <check.h>
#include <stdlib.h>

#include "tests/unit/config_master/core/world.h"

static struct world world;
static uint64_t conn;

static void setup(void)
{
    world_init(&world);
    world_start(&world, 3, 3);
    for (uint32_t i = 1; i <= 3; i++)
        world_node(&world, i)->scrub.state = WIRE_SCRUB_IDLE;
    world_run(&world, 200000);
    conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
}

static void teardown(void)
{
    world_release(&world);
}

static const struct wire_admin_reply *status(void)
{
    world_admin(&world, conn, WIRE_ADMIN_STATUS, 0, 0, "", 0);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    return &world.last_reply.u.admin_reply;
}

static uint32_t running(void)
{
    uint32_t count = 0;
    for (uint32_t i = 1; i <= 3; i++)
        count += world_node(&world, i)->scrub.state == WIRE_SCRUB_RUNNING;
    return count;
}

static void scrub(uint64_t node, const char *name, uint64_t nonce)
{
    wire_message_release(&world.last_reply);
    world.last_reply = (struct wire_message){0};
    world_admin(&world, conn, WIRE_ADMIN_SCRUB, node, 1000, name, nonce);
}

START_TEST(every_node_hears_of_it_before_the_answer)
{
    scrub(0, "", 70);
    ck_assert_int_eq(world.last_reply.type, WIRE_NONE);
    world_run(&world, 300000);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    ck_assert_uint_eq(running(), 3);
    ck_assert_uint_eq(world_node(&world, 2)->scrub.bytes_per_second, 1000);
}
END_TEST

START_TEST(one_node_can_be_named_and_stopped)
{
    scrub(2, "", 71);
    world_run(&world, 300000);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    ck_assert_uint_eq(running(), 1);
    scrub(0, "stop", 72);
    world_run(&world, 300000);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    ck_assert_uint_eq(running(), 0);
}
END_TEST

/* The node forgets at a restart which orders it had. */
START_TEST(an_order_is_given_once)
{
    scrub(2, "", 73);
    world_run(&world, 300000);
    struct world_node *node = world_node(&world, 2);
    ck_assert_uint_eq(node->scrubs_begun, 1);
    node->scrub = (struct wire_scrub){.state = WIRE_SCRUB_IDLE};
    world_run(&world, 1000000);
    ck_assert_uint_eq(node->scrubs_begun, 1);
}
END_TEST

START_TEST(older_software_is_named)
{
    world_node(&world, 3)->scrub.state = WIRE_SCRUB_UNKNOWN;
    world_run(&world, 200000);
    scrub(0, "", 74);
    ck_assert_int_eq(world_reply_err(&world), ERR_UNSUPPORTED);
    struct slice text = world.last_reply.u.admin_reply.text;
    ck_assert(text.length > 6 && memcmp(text.data, "node 3", 6) == 0);
    ck_assert_uint_eq(status()->scrubs_count, 2);
}
END_TEST

START_TEST(who_is_not_there_is_refused_or_left_out)
{
    scrub(9, "", 75);
    ck_assert_int_eq(world_reply_err(&world), ERR_INVALID);
    scrub(1, "begin", 76);
    ck_assert_int_eq(world_reply_err(&world), ERR_INVALID);
    world_kill(&world, 3);
    world_run(&world, 3000000);
    scrub(3, "", 77);
    ck_assert_int_eq(world_reply_err(&world), ERR_NOT_READY);
    scrub(0, "", 78);
    world_run(&world, 300000);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    ck_assert_uint_eq(running(), 2);
}
END_TEST

START_TEST(a_silent_node_is_not_waited_for_for_ever)
{
    world_node(&world, 2)->scrub.order = 1;
    scrub(0, "", 79);
    world_kill(&world, 2); /* before it has heard */
    world_run(&world, 6000000);
    ck_assert_int_ne(world.last_reply.type, WIRE_NONE);
    ck_assert_uint_eq(running(), 2);
}
END_TEST

START_TEST(status_tells_what_was_found)
{
    char text[] = "chunk 3 of an upload";
    struct wire_damage damage = {.chain = 2, .found_ms = 5, .text = slice_of_text(text)};
    struct world_node *node = world_node(&world, 2);
    node->scrub.damaged = 1;
    node->scrub.damages = &damage;
    node->scrub.damages_count = 1;
    world_run(&world, 200000);
    node->scrub.damages_count = 0;
    memset(text, 'x', sizeof text); /* the master keeps its own */
    const struct wire_admin_reply *reply = status();
    ck_assert_uint_eq(reply->scrubs_count, 3);
    ck_assert_uint_eq(reply->scrubs[1].node, 2);
    ck_assert_uint_eq(reply->scrubs[1].damages_count, 1);
    ck_assert_uint_eq(reply->scrubs[1].damages[0].chain, 2);
    ck_assert(slice_equal(reply->scrubs[1].damages[0].text, slice_of_text("chunk 3 of an upload")));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cm_scrub");
    TCase *tcase = tcase_create("scrub");
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, every_node_hears_of_it_before_the_answer);
    tcase_add_test(tcase, one_node_can_be_named_and_stopped);
    tcase_add_test(tcase, an_order_is_given_once);
    tcase_add_test(tcase, older_software_is_named);
    tcase_add_test(tcase, who_is_not_there_is_refused_or_left_out);
    tcase_add_test(tcase, a_silent_node_is_not_waited_for_for_ever);
    tcase_add_test(tcase, status_tells_what_was_found);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
