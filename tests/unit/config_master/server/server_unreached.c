/* R224: a master that nobody can dial leads only if no other one can. */
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/server/masters.h"

enum { SECOND_US = 1000000, ELECTIONS = 12 };

static struct masters *masters;

/* Restarts a follower of three masters where the others cannot dial it. */
static uint32_t start_with_hidden_follower(void)
{
    masters = masters_new(3);
    uint32_t hidden = masters_wait_leader(masters) % 3 + 1;
    masters_crash(masters, hidden);
    masters_get(masters, hidden)->is_hidden = true;
    masters_start(masters, hidden);
    masters_run(masters, SECOND_US);
    return hidden;
}

static enum err transfer_to(uint32_t target)
{
    const struct wire_admin admin = {.op = WIRE_ADMIN_TRANSFER_LEADER, .a = target};
    uint32_t leader = masters_wait_leader(masters);
    enum err err = ERR_OK;
    uint64_t value = 0;
    ck_assert(masters_ask(masters, leader, masters_client(masters, leader), &admin, &err, &value));
    return err;
}

START_TEST(the_others_win_the_elections)
{
    uint32_t hidden = start_with_hidden_follower();
    for (int i = 0; i < ELECTIONS; i++) {
        uint32_t former = masters_leader(masters);
        masters_crash(masters, former);
        ck_assert_uint_eq(masters_wait_leader(masters), 1 + 2 + 3 - former - hidden);
        masters_start(masters, former);
        masters_run(masters, SECOND_US);
    }
    masters_free(masters);
}
END_TEST

START_TEST(it_takes_over_only_once_it_is_dialed)
{
    uint32_t hidden = start_with_hidden_follower();
    ck_assert_int_ne(transfer_to(hidden), ERR_OK);
    ck_assert_uint_ne(masters_wait_leader(masters), hidden);
    masters_get(masters, hidden)->is_hidden = false;
    masters_run(masters, SECOND_US);
    (void)transfer_to(hidden);
    ck_assert_uint_eq(masters_wait_leader(masters), hidden);
    masters_free(masters);
}
END_TEST

START_TEST(it_leads_if_the_other_log_is_behind)
{
    uint32_t hidden = start_with_hidden_follower();
    uint32_t leader = masters_leader(masters);
    uint32_t behind = 1 + 2 + 3 - leader - hidden;
    masters_crash(masters, behind);
    masters_crash(masters, leader);
    masters_start(masters, leader);
    ck_assert_uint_ne(masters_wait_leader(masters), 0); /* Its term adds an entry. */
    masters_crash(masters, leader);
    masters_start(masters, behind);
    ck_assert_uint_eq(masters_wait_leader(masters), hidden);
    masters_free(masters);
}
END_TEST

SUITE_MAIN("server_unreached", the_others_win_the_elections, it_takes_over_only_once_it_is_dialed,
           it_leads_if_the_other_log_is_behind)
