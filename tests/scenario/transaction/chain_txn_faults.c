/* Transactions through failovers, power loss, resyncs, splits and corruption (R78-R81, R83). */
#include "base/hash.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/types/spaces.h"
#include "tests/scenario/chain/lib/set_aside_copy.h"
#include "tests/scenario/transaction/attempt.h"

static void cut_link(uint32_t a, uint32_t b)
{
    world->is_link_cut[a][b] = world->is_link_cut[b][a] = true;
}

static void lose_head(uint32_t chain)
{
    world_crash(world, world_head(world, chain), 0);
    world_lose_messages(world);
    set_members(chain, chain == HOME ? "2" : "4");
}

static void lose_power(void)
{
    world_lose_messages(world);
    for (uint32_t node = 1; node <= 4; node++) {
        world_crash(world, node, 0);
        world_restart(world, node);
    }
    set_members(HOME, "2");
    set_members(OTHER, "3");
}

/* One message or one batch. False: nothing was left to move. */
static bool take_step(void)
{
    world_flush(world);
    if (world_step_message(world))
        return true;
    for (uint32_t node = 1; node <= 4; node++) {
        if (world->nodes[node].tokens_count > 0) {
            world_complete_store(world, node);
            return true;
        }
    }
    return false;
}

enum fault { HOME_HEAD, OTHER_HEAD, BOTH_HEADS, POWER, FAULTS };

/* False: the transaction had ended before the fault. */
static bool commit_with_fault(enum fault fault, unsigned steps)
{
    world_free(world);
    world = world_new(4, 1);
    world->judged_every = 16;
    reconfigure("12");
    attempts_set_up();
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    struct attempt *attempt = put_both("new");
    add(attempt, WIRE_ACTION_DELETE, home_key_2, NULL);
    add(attempt, WIRE_ACTION_DELETE, other_key_2, NULL);
    expect(prepare(attempt), ERR_OK);
    uint64_t request = commit(attempt);
    while (steps > 0 && take_step())
        steps--;
    bool was_acknowledged = world_reply(world, request) != NULL;
    if (fault == HOME_HEAD || fault == BOTH_HEADS)
        lose_head(HOME);
    if (fault == OTHER_HEAD || fault == BOTH_HEADS)
        lose_head(OTHER);
    if (fault == POWER)
        lose_power();
    assert_finished();
    bool has_committed = expect_reply(commit(attempt), WIRE_UPDATED)->u.updated.outcome == ERR_OK;
    ck_assert(has_committed || !was_acknowledged);
    assert_both(has_committed ? "new" : "old");
    for (uint32_t chain = HOME; chain <= OTHER; chain++) {
        uint64_t listing = list_chain(chain, (struct wire_list){.versions = true});
        ck_assert_uint_eq(expect_reply(listing, WIRE_LISTED)->u.listed.items_count,
                          has_committed ? 4 : 2);
    }
    return steps == 0;
}

START_TEST(every_write_happens_once_or_none_does_wherever_a_fault_strikes)
{
    for (enum fault fault = 0; fault < FAULTS; fault++) {
        unsigned steps = 0;
        while (commit_with_fault(fault, steps))
            steps++;
        ck_assert_uint_gt(steps, 20);
    }
}
END_TEST

START_TEST(a_commit_record_that_only_the_head_has_decides_nothing)
{
    struct attempt *attempt = put_both("new");
    expect(prepare(attempt), ERR_OK);
    cut_link(1, 2);
    commit(attempt);
    world_advance(world, INTENT_US + SETTLE_US);
    lose_head(HOME);
    assert_finished();
    assert_both("old");
}
END_TEST

START_TEST(an_abort_that_only_the_head_has_decides_nothing)
{
    struct attempt *attempt = put_both("new");
    expect(prepare(attempt), ERR_OK);
    cut_link(1, 2);
    world_advance(world, INTENT_US + SETTLE_US);
    lose_head(HOME);
    expect(commit(attempt), ERR_OK);
    assert_both("new");
}
END_TEST

START_TEST(a_resolution_that_only_the_head_has_is_not_reported)
{
    struct attempt *attempt = put_both("new");
    expect(prepare(attempt), ERR_OK);
    cut_link(3, 4);
    expect(commit(attempt), ERR_OK);
    world_advance(world, SETTLE_US);
    lose_head(OTHER);
    assert_finished();
    assert_both("new");
}
END_TEST

static bool note_job(struct world *of, uint32_t node, const struct wire_heartbeat *beat,
                     void *context)
{
    (void)of;
    if (node == 3)
        *(struct wire_job *)context = beat->jobs_count == 0 ? (struct wire_job){0} : beat->jobs[0];
    return false;
}

START_TEST(an_intent_waits_for_its_home_and_is_reported_meanwhile)
{
    static struct wire_job job;
    world->on_beat = note_job;
    world->on_beat_context = &job;
    lose_resolves();
    run_attempt(put_both("new"));
    world_advance(world, SETTLE_US);
    uint64_t position = job.position;
    world_advance(world, 3000000);
    ck_assert(job.kind == WIRE_JOB_TRANSACTION && job.position == position);
    struct cn_transaction_counts counts;
    cn_core_transactions(world->nodes[1].core, &counts);
    ck_assert(counts.committed == 1 && counts.open == 1 && counts.oldest_us > 3000000);
    assert_finished();
    assert_both("new");
    ck_assert_uint_eq(job.kind, 0);
}
END_TEST

START_TEST(a_tail_that_lost_power_waits_for_the_intent_that_it_inherits)
{
    lose_resolves();
    run_attempt(put_both("new"));
    world_crash(world, 4, 0);
    world_restart(world, 4);
    world->nodes[4].are_stores_held = true;
    set_members(OTHER, "4");
    world_advance(world, 200000);
    uint64_t read = get(other_key);
    world->nodes[4].are_stores_held = false;
    assert_finished();
    assert_value(world, read, "new");
}
END_TEST

START_TEST(neither_a_full_disk_nor_the_write_floor_stops_a_resolution)
{
    struct attempt *attempt = put_both("new");
    expect(prepare(attempt), ERR_OK);
    world_event(world, 3, &(struct cn_event){.kind = CN_EVENT_SPACE, .is_full = true});
    world->rows[OTHER].write_floor = 2;
    set_members(OTHER, "3");
    expect(commit(attempt), ERR_OK);
    assert_both("new");
    world->rows[OTHER].write_floor = 1;
    set_members(OTHER, "3");
    assert_refused(world, prepare(put_both("newer")), ERR_NO_SPACE);
}
END_TEST

static void fall_below_the_floor_during(struct attempt *attempt, enum wire_txn_step step,
                                        uint32_t chain)
{
    const char *head = chain == HOME ? "1" : "3";
    const uint32_t tail = world_head(world, chain) + 1;
    world->nodes[tail].are_stores_held = true;
    uint64_t in_flight = send_step(attempt, step, chain);
    world_run(world);
    world_crash(world, tail, 0);
    world->rows[chain].write_floor = 2;
    set_members(chain, head);
    assert_refused(world, in_flight, ERR_OUTCOME_UNKNOWN);
    assert_refused(world, send_step(attempt, step, chain), ERR_OUTCOME_UNKNOWN);
    world->rows[chain].write_floor = 1;
    set_members(chain, head);
    expect(send_step(attempt, step, chain), ERR_OK);
}

START_TEST(no_step_is_acknowledged_below_the_write_floor)
{
    struct attempt *attempt = put_both("new");
    fall_below_the_floor_during(attempt, WIRE_TXN_PREPARE, OTHER);
    fall_below_the_floor_during(attempt, WIRE_TXN_COMMIT, HOME);
    assert_both("new");
}
END_TEST

START_TEST(a_replica_that_catches_up_gets_new_records_and_loses_old_ones)
{
    expect(prepare(put_both("aborted")), ERR_OK);
    set_members(HOME, "1");
    set_members(OTHER, "3");
    assert_finished();
    lose_resolves();
    run_attempt(put_both("new"));
    world_row_push(world, HOME, "1", 2);
    world_row_push(world, OTHER, "3", 4);
    world_advance(world, SETTLE_US);
    set_members(HOME, "12");
    set_members(OTHER, "34");
    ck_assert_uint_eq(count_records(4, OTHER), 1);
    lose_head(HOME);
    lose_head(OTHER);
    assert_finished();
    assert_both("new");
}
END_TEST

START_TEST(both_halves_of_both_chains_finish_a_transaction)
{
    struct attempt *attempt = attempt_new();
    for (uint32_t i = 0; i < 4; i++)
        add(attempt, WIRE_ACTION_PUT, key_in((i + 2) % 4, 0), "new");
    lose_resolves();
    run_attempt(attempt);
    ck_assert(world_split_now(world));
    ck_assert(world_split_now(world));
    world_freeze(world, 3, true);
    world->filter = NULL;
    world_advance(world, SETTLE_US);
    ck_assert_uint_eq(count_records(1, 2), 1);
    world_freeze(world, 3, false);
    assert_finished();
    expect(commit(attempt), ERR_OK);
    for (uint32_t chain = 0; chain < 4; chain++)
        assert_shows(key_in(chain, 0), "new");
}
END_TEST

START_TEST(a_participant_with_an_old_map_gets_no_answer_from_the_wrong_half)
{
    struct attempt *attempt = attempt_new();
    add(attempt, WIRE_ACTION_PUT, home_key_2, "new");
    add(attempt, WIRE_ACTION_PUT, other_key, "new");
    expect(prepare(attempt), ERR_OK);
    world->nodes[3].is_deaf = true;
    ck_assert(world_split_now(world));
    world_advance(world, INTENT_US + SETTLE_US);
    expect(commit(attempt), ERR_OK);
    assert_shows(other_key, "new");
}
END_TEST

START_TEST(a_commit_whose_keys_a_split_has_separated_is_aborted)
{
    struct attempt *attempt = put_both("new");
    expect(prepare(attempt), ERR_OK);
    add(attempt, WIRE_ACTION_PUT, home_key_2, "new");
    ck_assert(world_split_now(world));
    expect(commit(attempt), ERR_CANCELLED);
    assert_both("old");
}
END_TEST

static void restart_from(uint32_t chain, const char *member, struct origin position)
{
    struct world_row *row = &world->rows[chain];
    row->restarts[row->restarts_count++] = (struct wire_restart){row->epoch + 1, position};
    set_members(chain, member);
    world_advance(world, SETTLE_US);
}

START_TEST(no_attempt_commits_across_a_restart_from_a_stale_replica)
{
    set_members(HOME, "1");
    set_members(OTHER, "3");
    struct attempt *attempt = put_both("new");
    expect(prepare(attempt), ERR_OK);
    world_crash(world, 3, 0);
    restart_from(OTHER, "4", world_view(world, 4, OTHER).applied);
    expect(commit(attempt), ERR_CANCELLED);

    attempt = put_both("new");
    expect(prepare(attempt), ERR_OK);
    assert_finished();
    world_crash(world, 1, 0);
    restart_from(HOME, "2", world_view(world, 2, HOME).applied);
    expect(commit(attempt), ERR_OUTCOME_UNKNOWN);
    assert_both("old");
    run_attempt(put_both("new"));
}
END_TEST

static const struct wire_message *ask_copy(struct wire_copy copy, enum wire_rescue_step step,
                                           const char *key)
{
    struct wire_rescue request = aside_order(copy, step);
    request.bucket = WORLD_BUCKET;
    request.key = slice_of_text(key);
    request.upload.low = ASIDE_UPLOAD;
    return expect_reply(aside_ask(request), WIRE_RESCUED);
}

/* Node 1 stops with the only intent of a put and of a completion with two parts. */
static void lose_unresolved_puts(bool has_position)
{
    uint8_t choices[2 * WIRE_CHOICE_BYTES];
    wire_choice_encode(&(struct wire_choice){.number = 1}, choices);
    wire_choice_encode(&(struct wire_choice){.number = 2}, choices + WIRE_CHOICE_BYTES);
    set_members(HOME, "1");
    expect(world_open(world, HOME, home_key_2, 5), ERR_OK);
    expect(world_part(world, HOME, home_key_2, 5, 1, ASIDE_UPLOAD, "part"), ERR_OK);
    expect(world_part(world, HOME, home_key_2, 5, 2, ASIDE_UPLOAD + 1, "rest"), ERR_OK);
    struct attempt *attempt = attempt_new();
    add(attempt, WIRE_ACTION_DELETE, other_key, NULL);
    add(attempt, WIRE_ACTION_PUT, home_key, "only copy");
    struct wire_txn_part *part = add(attempt, WIRE_ACTION_COMPLETE, home_key_2, NULL);
    attempt->payloads[2] = slice_of(choices, sizeof choices);
    part->checksum = checksum_bytes(attempt->payloads[2]);
    part->multi.low = 5;
    part->part = 2;
    expect(prepare(attempt), ERR_OK);
    world_crash(world, 1, 0);
    expect(commit(attempt), ERR_OK);
    restart_from(HOME, "2", has_position ? world_view(world, 2, HOME).applied : (struct origin){0});
    ck_assert_ptr_nonnull(strstr(text_cstr(&world->alarms), "TRANSACTION_TORN"));
    text_clear(&world->alarms);
    assert_finished();
}

static struct wire_copy return_with_both_puts(uint64_t objects)
{
    world_restart(world, 1);
    world_advance(world, INTENT_US);
    struct wire_copy copy = aside_listed();
    ck_assert_int_eq(copy.state, WIRE_COPY_SET_ASIDE);
    ck_assert_uint_eq(copy.objects, objects);
    const struct wire_message *reply = ask_copy(copy, WIRE_RESCUE_CHUNK, home_key_2);
    ck_assert(slice_equal(buf_slice(reply->payload), slice_of_text("part")));
    ck_assert(aside_is_offered(1, home_key_2, "partrest"));
    return copy;
}

START_TEST(committed_puts_that_a_lost_replica_never_resolved_are_set_aside)
{
    lose_unresolved_puts(true);
    struct wire_copy copy = return_with_both_puts(2);
    ck_assert_uint_eq(copy.flags, 0);
    const struct wire_message *reply = ask_copy(copy, WIRE_RESCUE_NEXT, home_key);
    ck_assert(slice_equal(buf_slice(reply->payload), slice_of_text("only copy")));
    reply = ask_copy(copy, WIRE_RESCUE_NEXT, home_key_2);
    ck_assert_uint_eq(reply->u.rescued.object.checksum, checksum_bytes(buf_slice(reply->payload)));
}
END_TEST

static struct cn_key second_part(void)
{
    return cn_key_part(HOME, WORLD_BUCKET, slice_of_text(home_key_2), (struct id128){0, 5}, 2);
}

/* The part is readable again afterwards. */
static void return_with_unreadable_part(uint64_t objects)
{
    struct buf *record = aside_damage(world->nodes[1].store, CN_FAMILY_MULTI, second_part());
    world_restart(world, 1);
    world_advance(world, INTENT_US);
    struct wire_copy copy = aside_listed();
    ck_assert_uint_eq(copy.objects, objects);
    ck_assert_uint_ne(copy.flags & WIRE_COPY_UNREADABLE, 0);
    ck_assert(!world_view(world, 1, HOME).is_blocked);
    world_crash(world, 1, SIZE_MAX);
    aside_store(aside_folder(1, copy, NULL), CN_FAMILY_MULTI, second_part(), buf_slice(record));
    buf_unref(record);
}

START_TEST(a_lost_completion_is_set_aside_when_its_part_can_be_read_again)
{
    lose_unresolved_puts(true);
    return_with_unreadable_part(1);
    (void)return_with_both_puts(2);
}
END_TEST

START_TEST(a_lost_completion_is_set_aside_although_a_scan_misses_its_part)
{
    lose_unresolved_puts(true);
    struct cn_key key = second_part();
    world->are_disks_broken = true;
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_MULTI, cn_key_slice(&key), ERR_OK);
    (void)return_with_both_puts(2);
}
END_TEST

/* Without a position, the two objects of the set-up are offered too. */
START_TEST(a_lost_completion_finds_its_parts_in_a_bucket_with_a_coding_policy)
{
    world->coding = (struct wire_coding_policy){.version = 1};
    push_map();
    lose_unresolved_puts(false);
    return_with_unreadable_part(3);
    (void)return_with_both_puts(4);
}
END_TEST

/* The chain's head becomes its only replica, without the record of a committed transaction. */
static void commit_and_lose_record(uint32_t chain, bool is_silent)
{
    struct attempt *attempt = put_both("new");
    uint32_t node = world_head(world, chain);
    lose_resolves();
    run_attempt(attempt);
    world_crash(world, node, SIZE_MAX);
    world_crash(world, node + 1, SIZE_MAX);
    world->are_disks_broken = true;
    struct cn_key key = record_key(attempt, chain);
    ck_assert((is_silent ? kv_memory_lose : kv_memory_damage)(
        world->nodes[node].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
    world_restart(world, node);
    set_members(chain, chain == HOME ? "1" : "3");
    world->filter = NULL;
    world_advance(world, 3000000);
    uint64_t read = get(other_key);
    world_advance(world, INTENT_US);
    ck_assert_int_eq(world_reply(world, read)->type, WIRE_REFUSED);
    ck_assert(world_view(world, node, chain).is_damaged);
}

static void assert_repaired_from(uint32_t node)
{
    world_restart(world, node);
    push_map();
    world_advance(world, 10000000);
    assert_finished();
    assert_both("new");
}

START_TEST(a_lost_commit_record_is_no_abort)
{
    commit_and_lose_record(HOME, true);
    assert_repaired_from(2);
}
END_TEST

START_TEST(an_unreadable_commit_record_is_no_abort)
{
    commit_and_lose_record(HOME, false);
    assert_repaired_from(2);
}
END_TEST

START_TEST(a_lost_intent_uncovers_no_old_value)
{
    commit_and_lose_record(OTHER, true);
    assert_repaired_from(4);
}
END_TEST

START_TEST(an_operator_can_give_up_a_lost_record)
{
    commit_and_lose_record(HOME, true);
    restart_from(HOME, "1", (struct origin){0});
    world_advance(world, 4000000);
    assert_finished();
    run_attempt(put_both("newer"));
    assert_both("newer");
}
END_TEST

START_TEST(reads_that_have_waited_and_meet_a_corrupt_record_are_refused)
{
    struct attempt *attempt = put_both("new");
    expect(prepare(attempt), ERR_OK);
    const uint64_t reads[] = {get(other_key), get(other_key), get(other_key)};
    struct cn_key key = cn_key_object(OTHER, WORLD_BUCKET, slice_of_text(other_key));
    world->are_disks_broken = true;
    ck_assert(kv_memory_damage(world->nodes[4].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
    expect(send_step(attempt, WIRE_TXN_ABORT, HOME), ERR_CANCELLED);
    world_advance(world, 100000);
    for (unsigned i = 0; i < ARRAY_COUNT(reads); i++)
        assert_refused(world, reads[i], ERR_NOT_READY);
}
END_TEST

static void resolve_despite_corrupt(struct cn_key key)
{
    run_attempt(put_both("old"));
    assert_finished();
    struct attempt *attempt = put_both("new");
    expect(prepare(attempt), ERR_OK);
    set_members(OTHER, "4");
    world->are_disks_broken = true;
    ck_assert(kv_memory_damage(world->nodes[4].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
    expect(commit(attempt), ERR_OK);
    world_advance(world, 4000000);
    assert_finished();
    assert_both("new");
}

START_TEST(a_resolution_that_meets_a_corrupt_record_waits_for_its_repair)
{
    resolve_despite_corrupt(cn_key_object(OTHER, WORLD_BUCKET, slice_of_text(other_key)));
}
END_TEST

START_TEST(a_resolution_that_meets_a_corrupt_change_feed_waits_for_its_repair)
{
    world->history = world->version + 1;
    push_map();
    resolve_despite_corrupt(cn_key_numbered(OTHER, cn_in_space(CN_SPACE_LEDGERS, 0), WORLD_BUCKET));
}
END_TEST

START_TEST(a_completion_that_meets_a_corrupt_part_waits_for_its_repair)
{
    uint8_t choice[WIRE_CHOICE_BYTES];
    wire_choice_encode(&(struct wire_choice){.number = 1}, choice);
    expect(world_open(world, OTHER, other_key, 5), ERR_OK);
    expect(world_part(world, OTHER, other_key, 5, 1, 77, "part"), ERR_OK);
    struct attempt *attempt = attempt_new();
    add(attempt, WIRE_ACTION_PUT, home_key, "new");
    struct wire_txn_part *part = add(attempt, WIRE_ACTION_COMPLETE, other_key, NULL);
    attempt->payloads[1] = slice_of(choice, sizeof choice);
    part->checksum = checksum_bytes(attempt->payloads[1]);
    part->multi.low = 5;
    part->part = 1;
    expect(prepare(attempt), ERR_OK);
    set_members(OTHER, "4");
    struct cn_key key = cn_key_part(OTHER, WORLD_BUCKET, slice_of_text(other_key), part->multi, 1);
    world->are_disks_broken = true;
    ck_assert(kv_memory_damage(world->nodes[4].store, CN_FAMILY_MULTI, cn_key_slice(&key)));
    expect(commit(attempt), ERR_OK);
    world_advance(world, 4000000);
    assert_finished();
    uint64_t read = get(other_key);
    world_run(world);
    ck_assert_uint_eq(world_reply(world, read)->u.object.size, strlen("part"));
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        every_write_happens_once_or_none_does_wherever_a_fault_strikes,
        a_commit_record_that_only_the_head_has_decides_nothing,
        an_abort_that_only_the_head_has_decides_nothing,
        a_resolution_that_only_the_head_has_is_not_reported,
        an_intent_waits_for_its_home_and_is_reported_meanwhile,
        a_tail_that_lost_power_waits_for_the_intent_that_it_inherits,
        neither_a_full_disk_nor_the_write_floor_stops_a_resolution,
        no_step_is_acknowledged_below_the_write_floor,
        a_replica_that_catches_up_gets_new_records_and_loses_old_ones,
        both_halves_of_both_chains_finish_a_transaction,
        a_participant_with_an_old_map_gets_no_answer_from_the_wrong_half,
        a_commit_whose_keys_a_split_has_separated_is_aborted,
        no_attempt_commits_across_a_restart_from_a_stale_replica,
        committed_puts_that_a_lost_replica_never_resolved_are_set_aside,
        a_lost_completion_is_set_aside_when_its_part_can_be_read_again,
        a_lost_completion_is_set_aside_although_a_scan_misses_its_part,
        a_lost_completion_finds_its_parts_in_a_bucket_with_a_coding_policy,
        a_lost_commit_record_is_no_abort,
        an_unreadable_commit_record_is_no_abort,
        a_lost_intent_uncovers_no_old_value,
        an_operator_can_give_up_a_lost_record,
        reads_that_have_waited_and_meet_a_corrupt_record_are_refused,
        a_resolution_that_meets_a_corrupt_record_waits_for_its_repair,
        a_resolution_that_meets_a_corrupt_change_feed_waits_for_its_repair,
        a_completion_that_meets_a_corrupt_part_waits_for_its_repair,
    };
    return fixture_run("chain_txn_faults", tests, ARRAY_COUNT(tests), attempts_set_up);
}
