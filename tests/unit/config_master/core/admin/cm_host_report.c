/* What hosts report about themselves (D182). */
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/world.h"

static struct world world;
static uint64_t conn;

static void start(void)
{
    world_init(&world);
    world_start(&world, 3, 1);
    conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
}

static enum err report(uint64_t host, const char *texts, uint64_t alarm_bytes)
{
    struct buf *payload = buf_copy(slice_of_text(texts));
    world_admin_payload(&world, conn, WIRE_ADMIN_HOST_REPORT, host, alarm_bytes, "", 0, payload);
    buf_unref(payload);
    return world_reply_err(&world);
}

static bool has(struct slice text, const char *words)
{
    return text.length > 0 && memmem(text.data, text.length, words, strlen(words)) != NULL;
}

static const struct wire_admin_reply *status(void)
{
    world_admin(&world, conn, WIRE_ADMIN_STATUS, 0, 0, "", 0);
    return &world.last_reply.u.admin_reply;
}

START_TEST(a_report_is_shown_until_it_is_replaced_or_expires)
{
    start();
    ck_assert_int_eq(report(1, "Alarm\n1.Notice 1.", 8), ERR_OK);
    ck_assert_int_eq(report(2, "Alarm 2.", 8), ERR_OK);
    ck_assert(has(status()->text, "Alarm 1.") && has(status()->text, "Alarm 2."));
    ck_assert(has(status()->notices, "Notice 1.") && !has(status()->text, "Notice"));
    ck_assert_int_eq(report(1, "", 0), ERR_OK);
    world_run(&world, 20000000);
    ck_assert(!has(status()->text, "Alarm 1.") && has(status()->text, "Alarm 2."));
    world_run(&world, 11000000);
    ck_assert(!has(status()->text, "Alarm"));
    ck_assert_int_eq(report(1, "Short.", 7), ERR_INVALID);
    ck_assert_int_eq(report(UINT64_C(1) << 32, "", 0), ERR_INVALID);
    world_release(&world);
}
END_TEST

START_TEST(notices_of_many_hosts_keep_no_alarm_out)
{
    start();
    for (uint64_t host = 1; host < 100; host++)
        ck_assert_int_eq(report(host, "Notice.", 0), ERR_OK);
    ck_assert_int_eq(report(100, "Alarm.", 6), ERR_OK);
    ck_assert(has(status()->text, "Alarm."));
    ck_assert(has(status()->notices, "Notice.") && !has(status()->notices, "Notice. Notice."));
    world_release(&world);
}
END_TEST

START_TEST(each_gateway_has_a_report_that_ends_with_its_connection)
{
    start();
    uint64_t first = conn;
    ck_assert_int_eq(report(0, "First.", 6), ERR_OK);
    ck_assert_int_eq(report(1, "Host.", 5), ERR_OK);
    conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    ck_assert_int_eq(report(0, "Second.", 7), ERR_OK);
    ck_assert(has(status()->text, "First.") && has(status()->text, "Second."));
    world_step(&world, &(struct cm_event){.kind = CM_EVENT_DISCONNECTED, .conn = first});
    ck_assert(!has(status()->text, "First.") && has(status()->text, "Second."));
    ck_assert_int_eq(report(0, "", 0), ERR_OK);
    ck_assert(!has(status()->text, "Second.") && has(status()->text, "Host."));
    world_release(&world);
}
END_TEST

SUITE_MAIN("cm_host_report", each_gateway_has_a_report_that_ends_with_its_connection,
           a_report_is_shown_until_it_is_replaced_or_expires,
           notices_of_many_hosts_keep_no_alarm_out)
