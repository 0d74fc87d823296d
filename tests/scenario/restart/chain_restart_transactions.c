/* What an operator is told of transactions that a chain restart may have torn (R160). */
#include "tests/scenario/restart/restarts.h"

static void assert_torn(const char *outcome, const char *key)
{
    char part[64];
    world_advance(world, 2 * INTENT_US + SETTLE_US);
    const char *alarm =
        strstr(text_cstr(&world->alarms), text_format(part, sizeof part, "is %s here", outcome));
    ck_assert_msg(alarm != NULL && has_alarm("TRANSACTION_TORN"), "%s", text_cstr(&world->alarms));
    ck_assert_ptr_nonnull(strstr(alarm, text_format(part, sizeof part, "/%s", key)));
}

START_TEST(an_intent_of_the_stale_replica_whose_transaction_is_forgotten_is_named)
{
    struct attempt *attempt = put_both("new");
    expect(prepare(attempt), ERR_OK);
    set_members(OTHER, "3");
    expect(commit(attempt), ERR_OK);
    world_advance(world, SETTLE_US);
    restart_from(OTHER, 4);
    assert_torn("discarded", other_key);
    assert_shows(home_key, "new");
    assert_shows(other_key, "old");
}
END_TEST

START_TEST(an_intent_whose_commit_record_is_lost_is_named)
{
    set_members(HOME, "1");
    world_advance(world, SETTLE_US);
    lose_resolves();
    run_attempt(put_both("new"));
    restart_from(HOME, 2);
    assert_torn("discarded", other_key);
}
END_TEST

START_TEST(a_commit_record_whose_participant_has_lost_its_intent_is_named)
{
    set_members(OTHER, "3");
    world_advance(world, SETTLE_US);
    lose_resolves();
    run_attempt(put_both("new"));
    restart_from(OTHER, 4);
    assert_torn("applied", home_key);
    assert_shows(other_key, "old");
}
END_TEST

/* The node reads its records again when its map has the restart already. */
static void reboot_across_restart(uint32_t node, uint32_t chain, uint32_t from)
{
    world_advance(world, SETTLE_US);
    order_restart(chain, from);
    world_crash(world, node, SIZE_MAX);
    world_restart(world, node);
    set_members(chain == HOME ? OTHER : HOME, node == 1 ? "1" : "3");
}

static struct attempt *run_unresolved_on_single_replicas(void)
{
    set_members(HOME, "1");
    set_members(OTHER, "3");
    world_advance(world, SETTLE_US);
    lose_resolves();
    struct attempt *attempt = put_both("new");
    run_attempt(attempt);
    return attempt;
}

START_TEST(a_participant_that_reboots_across_the_restart_of_the_home_names_its_intent)
{
    run_unresolved_on_single_replicas();
    reboot_across_restart(3, HOME, 2);
    assert_torn("discarded", other_key);
}
END_TEST

START_TEST(a_home_that_reboots_across_the_restart_of_a_participant_names_its_key)
{
    run_unresolved_on_single_replicas();
    reboot_across_restart(1, OTHER, 4);
    assert_torn("applied", home_key);
}
END_TEST

START_TEST(a_participant_whose_map_lacks_the_restart_learns_of_it_from_the_home)
{
    struct attempt *attempt = run_unresolved_on_single_replicas();
    order_restart(HOME, 2);
    world_push(world, 2);
    world_advance(world, SETTLE_US);
    expect(commit(attempt), ERR_OUTCOME_UNKNOWN);
    assert_torn("discarded", other_key);
}
END_TEST

START_TEST(a_home_names_its_key_if_a_child_of_the_participant_is_restarted)
{
    run_unresolved_on_single_replicas();
    ck_assert(world_split_now(world) && world_split_now(world));
    order_restart(OTHER + 2, 4);
    world_restart(world, 3);
    set_members(OTHER, "3");
    assert_torn("applied", home_key);
}
END_TEST

static void reboot_with_transactions_from_after_the_restarts(void)
{
    set_members(HOME, "1");
    set_members(OTHER, "3");
    world_advance(world, SETTLE_US);
    restart_from(HOME, 2);
    restart_from(OTHER, 4);
    lose_resolves();
    run_attempt(put_both("new"));
    struct attempt *aborted = attempt_new();
    add(aborted, WIRE_ACTION_PUT, home_key_2, "aborted");
    add(aborted, WIRE_ACTION_PUT, other_key_2, "aborted");
    expect(prepare(aborted), ERR_OK);
    for (uint32_t node = 2; node <= 4; node += 2) {
        world_crash(world, node, SIZE_MAX);
        world_restart(world, node);
    }
    set_members(HOME, "2");
    set_members(OTHER, "4");
    world->filter = NULL;
    assert_finished();
    ck_assert(!has_alarm("TRANSACTION_TORN"));
}

START_TEST(a_reboot_after_a_restart_raises_no_alarm_for_later_transactions)
{
    reboot_with_transactions_from_after_the_restarts();
}
END_TEST

START_TEST(a_reboot_raises_no_alarm_below_level_10_either)
{
    world->features = 9;
    reboot_with_transactions_from_after_the_restarts();
}
END_TEST

START_TEST(transactions_after_a_restart_raise_no_alarm)
{
    set_members(HOME, "1");
    set_members(OTHER, "3");
    world_advance(world, SETTLE_US);
    restart_from(HOME, 2);
    restart_from(OTHER, 4);
    expect(prepare(put_both("aborted")), ERR_OK);
    assert_finished();
    lose_resolves();
    run_attempt(put_both("new"));
    ck_assert(world_split_now(world) && world_split_now(world));
    world->filter = NULL;
    assert_finished();
    ck_assert(!has_alarm("TRANSACTION_TORN"));
}
END_TEST

START_TEST(a_stale_replica_says_from_when_on_it_lacks_writes)
{
    world_advance(world, SETTLE_US);
    uint64_t before_ms = world->now_us / 1000;
    expect(plain_put(other_key, "kept"), ERR_OK);
    world_advance(world, SETTLE_US);
    uint64_t after_ms = world->now_us / 1000;
    set_members(OTHER, "3");
    world_advance(world, SETTLE_US);
    expect(plain_put(other_key, "lost"), ERR_OK);
    world_crash(world, 4, SIZE_MAX);
    world_restart(world, 4);
    push_map();
    struct wire_message ask = {.type = WIRE_RESCUE, .u.rescue.request = ++world->next_request};
    world_client(world, 4, 1, &ask);
    const struct wire_rescued *copies =
        &expect_reply(ask.u.rescue.request, WIRE_RESCUED)->u.rescued;
    ck_assert_uint_eq(copies->copies_count, 1);
    ck_assert_uint_ge(copies->copies[0].written_ms, before_ms);
    ck_assert_uint_le(copies->copies[0].written_ms, after_ms);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        an_intent_of_the_stale_replica_whose_transaction_is_forgotten_is_named,
        an_intent_whose_commit_record_is_lost_is_named,
        a_commit_record_whose_participant_has_lost_its_intent_is_named,
        a_participant_that_reboots_across_the_restart_of_the_home_names_its_intent,
        a_home_that_reboots_across_the_restart_of_a_participant_names_its_key,
        a_participant_whose_map_lacks_the_restart_learns_of_it_from_the_home,
        a_home_names_its_key_if_a_child_of_the_participant_is_restarted,
        a_reboot_after_a_restart_raises_no_alarm_for_later_transactions,
        a_reboot_raises_no_alarm_below_level_10_either,
        transactions_after_a_restart_raise_no_alarm,
        a_stale_replica_says_from_when_on_it_lacks_writes,
    };
    return fixture_run("chain_restart_transactions", tests, ARRAY_COUNT(tests), attempts_set_up);
}
