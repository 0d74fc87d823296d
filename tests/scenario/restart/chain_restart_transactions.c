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
        transactions_after_a_restart_raise_no_alarm,
        a_stale_replica_says_from_when_on_it_lacks_writes,
    };
    return fixture_run("chain_restart_transactions", tests, ARRAY_COUNT(tests), attempts_set_up);
}
