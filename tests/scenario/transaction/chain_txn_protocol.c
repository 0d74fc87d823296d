/* Two-phase commit, waiting and multi-gets while no node fails (R77-R82, R84). */
#include "base/features.h"
#include "tests/scenario/transaction/attempt.h"

START_TEST(all_parts_take_effect_and_no_record_stays)
{
    struct attempt *attempt = put_both("new");
    add(attempt, WIRE_ACTION_DELETE, home_key_2, NULL);
    add(attempt, WIRE_ACTION_DELETE, key_in(OTHER, 1), NULL);
    add(attempt, WIRE_ACTION_CHECK, other_key_2, NULL)->condition = WIRE_CONDITION_EXISTS;
    expect(prepare(attempt), ERR_OK);
    struct origin version = expect_reply(commit(attempt), WIRE_UPDATED)->u.updated.version;
    ck_assert_uint_eq(expect_reply(get(home_key), WIRE_OBJECT)->u.object.version.lsn, version.lsn);
    assert_both("new");
    assert_shows(home_key_2, NULL);
    assert_shows(other_key_2, "old");
    world_advance(world, 50000);
    ck_assert_uint_eq(count_records(1, HOME) + count_records(3, OTHER), 0);
    assert_whole();
}
END_TEST

START_TEST(one_node_can_head_both_chains)
{
    world_row_push(world, OTHER, "34", 1);
    world_advance(world, SETTLE_US);
    set_members(OTHER, "341");
    set_members(OTHER, "1");
    set_members(HOME, "1");
    run_attempt(put_both("new"));
    assert_both("new");
    world_advance(world, 50000);
    ck_assert_uint_eq(count_records(1, HOME) + count_records(1, OTHER), 0);
}
END_TEST

START_TEST(a_failed_condition_is_named_and_frees_the_other_keys_at_once)
{
    struct attempt *attempt = put_both("new");
    add(attempt, WIRE_ACTION_CHECK, home_key_2, NULL)->condition = WIRE_CONDITION_ABSENT;
    struct origin version = expect_reply(get(home_key_2), WIRE_OBJECT)->u.object.version;
    expect(send_step(attempt, WIRE_TXN_PREPARE, OTHER), ERR_OK);
    for (unsigned copy = 0; copy < 2; copy++) {
        struct origin current = expect(commit(attempt), ERR_CONDITION);
        ck_assert_uint_eq(wire_txn_failed_part(current), 2);
        ck_assert_int_eq(origin_compare(wire_txn_found(current), version), 0);
    }
    assert_both("old");
}
END_TEST

START_TEST(duplicates_change_nothing)
{
    struct attempt *attempt = put_both("new");
    expect(prepare(attempt), ERR_OK);
    run_attempt(attempt);
    run_attempt(put_both("newer"));
    expect(prepare(attempt), ERR_OK);
    assert_both("newer");
    ck_assert_int_eq(origin_compare(expect(commit(attempt), ERR_OK), WIRE_TXN_NO_VERSION), 0);
    expect(send_step(attempt, WIRE_TXN_ABORT, HOME), ERR_OK);
    assert_both("newer");
}
END_TEST

START_TEST(an_idempotency_key_commits_once)
{
    const enum err outcomes[] = {ERR_CONDITION, ERR_OK, ERR_EXISTS};
    for (unsigned i = 0; i < ARRAY_COUNT(outcomes); i++) {
        struct attempt *attempt = put_both(i == 1 ? "new" : "never");
        attempt->txn.token.low = 7;
        attempt->parts[0].condition = i == 1 ? WIRE_CONDITION_NONE : WIRE_CONDITION_ABSENT;
        expect(prepare(attempt), ERR_OK);
        expect(commit(attempt), outcomes[i]);
    }
    assert_both("new");
    struct attempt *question = put_both("");
    question->txn.token.low = 7;
    expect(send_step(question, WIRE_TXN_ABORT, HOME), ERR_EXISTS);
}
END_TEST

START_TEST(an_abort_frees_the_keys_at_once)
{
    struct attempt *attempt = put_both("new");
    expect(prepare(attempt), ERR_OK);
    expect(send_step(attempt, WIRE_TXN_ABORT, HOME), ERR_CANCELLED);
    expect(commit(attempt), ERR_CANCELLED);
    assert_both("old");
}
END_TEST

START_TEST(a_dead_client_blocks_its_keys_for_a_second_and_cannot_commit_later)
{
    struct attempt *attempt = put_both("new");
    attempt->txn.session = 9; /* the home has never heard of it */
    expect(prepare(attempt), ERR_OK);
    const uint64_t waiting[] = {get(other_key), plain_put(other_key, "plain"),
                                list_chain(OTHER, (struct wire_list){0})};
    world_advance(world, INTENT_US + 50000);
    for (unsigned i = 0; i < ARRAY_COUNT(waiting); i++)
        assert_refused(world, waiting[i], ERR_BUSY);
    assert_both("old");
    expect(commit(attempt), ERR_CANCELLED);
}
END_TEST

START_TEST(another_client_can_neither_abort_a_transaction_nor_spend_its_number)
{
    struct attempt *attempt = put_both("new");
    attempt->txn.session_owner = 5;
    expect(prepare(attempt), ERR_OK);
    struct attempt *stranger = put_both("");
    stranger->txn.id = attempt->txn.id;
    stranger->txn.session = 2;
    expect(send_step(stranger, WIRE_TXN_ABORT, HOME), ERR_CANCELLED);
    expect(commit(attempt), ERR_OK);
    assert_both("new");

    struct wire_put own = {.session = 3, .session_owner = 5};
    expect(send_put(home_key, slice_of_text("own"), own), ERR_OK);
    stranger = put_both("");
    stranger->txn.session = 3;
    stranger->txn.session_owner = 6;
    expect(prepare(stranger), ERR_OK);
    assert_finished();
    own.seq = stranger->seqs[HOME];
    expect(send_put(home_key, slice_of_text("own"), own), ERR_OK);
}
END_TEST

START_TEST(reads_and_listings_wait_until_the_write_is_committed)
{
    world->any_replica = true;
    set_members(OTHER, "34");
    lose_resolves();
    run_attempt(put_both("newer"));
    assert_shows(home_key, "newer");
    assert_shows(other_key_2, "old");
    expect_reply(list_chain(OTHER, (struct wire_list){.prefix = slice_of_text("x")}), WIRE_LISTED);
    assert_refused(world, world_get_at(world, 3, OTHER, other_key), ERR_WRONG_ROLE);
    uint64_t read = get(other_key);
    uint64_t listing = list_chain(OTHER, (struct wire_list){.prefix = slice_of_text(other_key)});
    world->filter = NULL;
    world->nodes[3].are_stores_held = true;
    world_advance(world, 200000);
    assert_no_reply(world, read);
    world->nodes[3].are_stores_held = false;
    ck_assert_uint_eq(expect_reply(listing, WIRE_LISTED)->u.listed.items[0].size, 5);
    assert_value(world, read, "newer");
}
END_TEST

START_TEST(a_checked_key_can_be_read_and_its_writers_wait_in_order)
{
    struct attempt *attempt = put_both("new");
    add(attempt, WIRE_ACTION_CHECK, other_key_2, NULL);
    expect(prepare(attempt), ERR_OK);
    uint64_t first = send_delete(other_key_2, (struct wire_delete){0});
    uint64_t second = plain_put(other_key_2, "second");
    world_run(world);
    assert_shows(other_key_2, "old");
    expect(commit(attempt), ERR_OK);
    expect(first, ERR_OK);
    expect(second, ERR_OK);
    assert_shows(other_key_2, "second");
}
END_TEST

START_TEST(the_older_of_two_that_wait_for_each_other_wins_at_once)
{
    struct attempt *older = put_both("older");
    struct attempt *younger = attempt_new();
    add(younger, WIRE_ACTION_PUT, other_key, "younger");
    add(younger, WIRE_ACTION_PUT, home_key, "younger");
    expect(prepare(older), ERR_OK);
    expect(prepare(younger), ERR_OK);
    uint64_t loser = commit(younger);
    world_run(world);
    expect(commit(older), ERR_OK);
    expect(loser, ERR_CANCELLED);
    assert_both("older");
}
END_TEST

START_TEST(a_wounded_transaction_frees_its_keys_in_all_chains_at_its_commit)
{
    ck_assert(world_split_now(world));
    struct attempt *older = put_both("older");
    struct attempt *younger = put_both("younger");
    expect(prepare(younger), ERR_OK);
    add(younger, WIRE_ACTION_PUT, home_key_2, "younger");
    expect(prepare(younger), ERR_OK);
    run_attempt(older);
    expect(commit(younger), ERR_CANCELLED);
    assert_shows(home_key_2, "old");
}
END_TEST

START_TEST(a_younger_transaction_takes_no_key_that_an_older_one_waits_for)
{
    struct attempt *holder = put_both("holder");
    struct attempt *older = put_both("older");
    add(older, WIRE_ACTION_PUT, other_key_2, "older");
    struct attempt *younger = put_both("younger");
    expect(prepare(holder), ERR_OK);
    uint64_t last = prepare(younger);
    uint64_t next = prepare(older);
    uint64_t plain = plain_put(other_key_2, "plain");
    expect(commit(holder), ERR_OK);
    expect(next, ERR_OK);
    assert_no_reply(world, last);
    assert_no_reply(world, plain);
    expect(commit(older), ERR_OK);
    expect(last, ERR_OK);
    expect(commit(younger), ERR_OK);
    assert_both("younger");
}
END_TEST

static uint64_t absence_of(const char *key)
{
    uint64_t request = get(key);
    assert_refused(world, request, ERR_NO_KEY);
    return world_reply(world, request)->u.refused.absence;
}

START_TEST(a_reader_notices_a_key_that_came_and_went)
{
    const char *key = key_in(HOME, 1);
    uint64_t before = absence_of(key);
    expect(send_delete(home_key, (struct wire_delete){0}), ERR_OK);
    plain_put(key, "brief");
    uint64_t deletion = send_delete(key, (struct wire_delete){0});
    ck_assert_uint_eq(absence_of(key), before);
    expect(deletion, ERR_OK);
    ck_assert_uint_ne(absence_of(key), before);
    set_members(HOME, "1");
    ck_assert_uint_ne(absence_of(key), before);
}
END_TEST

static struct attempt *reserve_home_key(void)
{
    struct attempt *reader = attempt_new();
    reader->txn.begun_ms = 0;
    add(reader, WIRE_ACTION_CHECK, home_key, NULL);
    send_step(reader, WIRE_TXN_RESERVE, HOME);
    world_advance(world, 100000);
    return reader;
}

START_TEST(readers_delay_a_writer_but_cannot_stop_it)
{
    struct attempt *reader = reserve_home_key();
    uint64_t write = plain_put(home_key, "first");
    world_run(world);
    assert_no_reply(world, write);
    expect(send_step(reader, WIRE_TXN_UNRESERVE, HOME), ERR_OK);
    expect(write, ERR_OK);
    reserve_home_key();
    write = plain_put(home_key, "second");
    for (unsigned i = 0; i < 3; i++)
        reserve_home_key();
    expect(write, ERR_OK);
}
END_TEST

static void assert_part_refused(struct attempt *attempt, enum err err, uint32_t part)
{
    uint64_t request = prepare(attempt);
    assert_refused(world, request, err);
    ck_assert_uint_eq(world_reply(world, request)->u.refused.part, part);
    attempt->count--;
}

START_TEST(bad_requests_are_refused_and_hold_nothing)
{
    struct attempt *attempt = put_both("new");
    add(attempt, WIRE_ACTION_CHECK, other_key, NULL);
    assert_part_refused(attempt, ERR_INVALID, 0);
    add(attempt, WIRE_ACTION_CHECK, other_key_2, NULL)->bucket = 77;
    assert_part_refused(attempt, ERR_NO_BUCKET, 2);
    add(attempt, WIRE_ACTION_CHECK, other_key_2, NULL)->action = 77;
    assert_part_refused(attempt, ERR_INVALID, 2);
    add(attempt, WIRE_ACTION_CHECK, other_key_2, NULL)->key = slice_of_text("\xff");
    assert_part_refused(attempt, ERR_BAD_UTF8, 2);
    add(attempt, WIRE_ACTION_PUT, other_key_2, "value")->checksum++;
    assert_part_refused(attempt, ERR_CORRUPT, 2);
    add(attempt, WIRE_ACTION_PUT, other_key_2, "value")->size++;
    assert_part_refused(attempt, ERR_INVALID, 2);
    assert_both("old");
}
END_TEST

START_TEST(nothing_is_ordered_below_the_feature_level)
{
    world_free(world);
    world = world_new(4, 1);
    world->features = FEATURES_TRANSACTIONS - 1;
    reconfigure("12");
    assert_refused(world, commit(put_both("new")), ERR_UNSUPPORTED);
    assert_refused(world, get(home_key), ERR_UNSUPPORTED);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        all_parts_take_effect_and_no_record_stays,
        one_node_can_head_both_chains,
        a_failed_condition_is_named_and_frees_the_other_keys_at_once,
        duplicates_change_nothing,
        an_idempotency_key_commits_once,
        an_abort_frees_the_keys_at_once,
        a_dead_client_blocks_its_keys_for_a_second_and_cannot_commit_later,
        another_client_can_neither_abort_a_transaction_nor_spend_its_number,
        reads_and_listings_wait_until_the_write_is_committed,
        a_checked_key_can_be_read_and_its_writers_wait_in_order,
        the_older_of_two_that_wait_for_each_other_wins_at_once,
        a_younger_transaction_takes_no_key_that_an_older_one_waits_for,
        a_wounded_transaction_frees_its_keys_in_all_chains_at_its_commit,
        a_reader_notices_a_key_that_came_and_went,
        readers_delay_a_writer_but_cannot_stop_it,
        bad_requests_are_refused_and_hold_nothing,
        nothing_is_ordered_below_the_feature_level,
    };
    return fixture_run("chain_txn_protocol", tests, ARRAY_COUNT(tests), attempts_set_up);
}
