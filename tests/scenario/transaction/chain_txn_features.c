/* Each part of a transaction obeys the features of its bucket (R77, R81). */
#include "base/hash.h"
#include "tests/scenario/transaction/attempt.h"
#include "wire/version_id.h"

static struct wire_object object_of(const char *key)
{
    return expect_reply(get(key), WIRE_OBJECT)->u.object;
}

START_TEST(the_largest_request_survives_a_restart_and_a_resync)
{
    static char value[WIRE_TXN_BYTES_MAX / 99 - BOUND_META_BYTES - 4 + 1];
    static uint8_t meta[BOUND_META_BYTES];
    memset(value, 'v', sizeof value - 1);
    struct attempt *attempt = attempt_new();
    add(attempt, WIRE_ACTION_PUT, home_key, value);
    for (unsigned i = 0; i < 99; i++)
        add(attempt, WIRE_ACTION_PUT, key_in(OTHER, i), value)->meta = slice_of(meta, sizeof meta);
    attempt->parts[99].key = slice_of_text(value + sizeof value - 100);
    assert_refused(world, prepare(attempt), ERR_TOO_LARGE);
    attempt->parts[99].key = slice_of_text(key_in(OTHER, 98));
    lose_resolves();
    run_attempt(attempt);
    world_crash(world, 4, 0);
    world_restart(world, 4);
    set_members(OTHER, "4");
    world_row_push(world, OTHER, "4", 2);
    world_advance(world, SETTLE_US);
    set_members(OTHER, "42");
    set_members(OTHER, "2");
    assert_finished();
    assert_both(value);
    ck_assert_uint_eq(object_of(key_in(OTHER, 98)).meta.length, sizeof meta);
}
END_TEST

static struct attempt *publish_upload(void)
{
    struct attempt *attempt = put_both("");
    struct wire_txn_part *part = &attempt->parts[1];
    part->upload.low = 7;
    part->chunk_count = 1;
    part->size = part->chunk_bytes = 5;
    return attempt;
}

START_TEST(a_staged_value_outlives_a_failed_attempt_and_cannot_be_dropped_once_prepared)
{
    expect(prepare(publish_upload()), ERR_UPLOAD_GONE);
    expect(world_stage(world, OTHER, other_key, 7, 0, "chunk"), ERR_OK);
    expect(prepare(publish_upload()), ERR_OK);
    assert_finished();
    lose_resolves();
    run_attempt(publish_upload());
    uint64_t drop = world_abort(world, OTHER, other_key_2, 7);
    uint64_t growth = world_stage(world, OTHER, other_key, 7, 1, "more");
    world_advance(world, 16000000); /* longer than an upload may be idle */
    assert_refused(world, drop, ERR_BUSY);
    assert_refused(world, growth, ERR_BUSY);
    assert_finished();
    ck_assert_uint_eq(object_of(other_key).upload.low, 7);
}
END_TEST

START_TEST(a_part_can_complete_a_multipart_upload_and_keep_a_time)
{
    uint8_t choices[2 * WIRE_CHOICE_BYTES];
    expect(world_open(world, OTHER, other_key, 5), ERR_OK);
    for (uint32_t i = 0; i < 2; i++) {
        expect(world_part(world, OTHER, other_key, 5, i + 1, 10 + i, "part"), ERR_OK);
        wire_choice_encode(&(struct wire_choice){.number = i + 1},
                           choices + (size_t)i * WIRE_CHOICE_BYTES);
    }
    struct attempt *attempt = attempt_new();
    add(attempt, WIRE_ACTION_DELETE, home_key, NULL);
    struct wire_txn_part *part = add(attempt, WIRE_ACTION_COMPLETE, other_key, NULL);
    attempt->payloads[1] = slice_of(choices, sizeof choices);
    part->checksum = checksum_bytes(attempt->payloads[1]);
    part->multi.low = 5;
    part->part = 2;
    part->mtime_ms = 17;
    expect(prepare(attempt), ERR_OK);
    uint64_t drop = world_close(world, OTHER, other_key, 5);
    expect(commit(attempt), ERR_OK);
    expect(drop, ERR_UPLOAD_GONE);
    struct wire_object object = object_of(other_key);
    ck_assert(object.part_count == 2 && object.size == 8 && object.mtime_ms == 17);
    assert_finished();
}
END_TEST

static struct attempt *remove_version(struct origin id)
{
    struct attempt *attempt = attempt_new();
    add(attempt, WIRE_ACTION_CHECK, home_key, NULL);
    struct wire_txn_part *part = add(attempt, WIRE_ACTION_DELETE, other_key, NULL);
    part->condition = WIRE_CONDITION_THAT;
    part->match = id;
    return attempt;
}

START_TEST(an_aborted_removal_leaves_an_object_from_before_versioning_untouched)
{
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    uint64_t before = object_of(other_key).version.lsn;
    expect(prepare(remove_version(WIRE_ID_NULL)), ERR_OK);
    assert_finished();
    ck_assert_uint_eq(object_of(other_key).version.lsn, before);
    run_attempt(remove_version(WIRE_ID_NULL));
    assert_shows(other_key, NULL);
}
END_TEST

START_TEST(suspending_versioning_after_the_commit_loses_no_version)
{
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    lose_resolves();
    run_attempt(put_both("new"));
    world->versioning = WIRE_VERSIONING_SUSPENDED;
    push_map();
    assert_finished();
    assert_value(world, send_get(other_key, (struct wire_get){.id = WIRE_ID_NULL}), "old");
}
END_TEST

static void lock_objects(void)
{
    world->versioning = WIRE_VERSIONING_ON;
    world->object_lock = true;
    world->retention = WIRE_PROTECT_GOVERNANCE;
    world->time_ms = world->clock_ms = 1000000;
    push_map();
}

START_TEST(object_lock_protects_what_a_transaction_writes)
{
    lock_objects();
    struct attempt *attempt = put_both("new");
    attempt->parts[1].mtime_ms = 17;
    run_attempt(attempt);
    struct wire_object object = object_of(other_key);
    ck_assert_uint_ne(object.mtime_ms, 17);
    struct origin current = expect(prepare(remove_version(object.id)), ERR_PROTECTED);
    ck_assert_uint_eq(wire_txn_failed_part(current), 1);
    ck_assert_uint_eq(wire_txn_found(current).lsn, object.retain_ms);
    attempt = remove_version(object.id);
    attempt->parts[1].bypass = true;
    run_attempt(attempt);
    assert_shows(other_key, "old");
    assert_finished();
}
END_TEST

START_TEST(a_bucket_with_an_intent_does_not_look_empty)
{
    lock_objects();
    world->nodes[4].are_stores_held = true;
    prepare(put_both("new"));
    world->bucket_state = WIRE_BUCKET_DELETING;
    push_map();
    ck_assert_uint_lt(world->nodes[3].map_version, world->version);
    world->nodes[4].are_stores_held = false;
    world_advance(world, 200000);
    ck_assert_uint_eq(world->nodes[3].map_version, world->version);
    ck_assert_uint_eq(world->nodes[3].vacancies, 0);
    assert_finished();
    ck_assert_uint_eq(world->nodes[3].vacancies, 1);
    assert_refused(world, prepare(put_both("new")), ERR_BUCKET_DELETING);
}
END_TEST

static struct attempt *put_if_absent_elsewhere(enum wire_txn_action action)
{
    struct attempt *attempt = attempt_new();
    add(attempt, WIRE_ACTION_PUT, home_key, "new");
    add(attempt, action, key_in(OTHER, 50), NULL)->condition =
        action == WIRE_ACTION_CHECK ? WIRE_CONDITION_ABSENT : WIRE_CONDITION_NONE;
    return attempt;
}

/* R184: the key could be put into the next bucket of that name before the transaction commits. */
START_TEST(a_bucket_is_not_deleted_under_an_intent_on_an_absent_key)
{
    lose_resolves();
    expect(prepare(put_if_absent_elsewhere(WIRE_ACTION_CHECK)), ERR_OK);
    world->bucket_state = WIRE_BUCKET_DELETING;
    push_map();
    world_advance(world, 200000);
    ck_assert_uint_lt(world->nodes[3].map_version, world->version);
    assert_finished();
    ck_assert_uint_eq(world->nodes[3].map_version, world->version);
    assert_refused(world, prepare(put_if_absent_elsewhere(WIRE_ACTION_CHECK)), ERR_BUCKET_DELETING);
    assert_refused(world, prepare(put_if_absent_elsewhere(WIRE_ACTION_DELETE)),
                   ERR_BUCKET_DELETING);
}
END_TEST

static uint64_t send_lock(const char *name, struct wire_lock lock)
{
    lock.request = ++world->next_request;
    lock.chain = OTHER;
    lock.epoch = world->rows[OTHER].epoch;
    lock.map_version = world->version;
    lock.bucket = WORLD_BUCKET;
    lock.key = slice_of_text(name);
    lock.session = world->session;
    lock.seq = ++world->seq[OTHER];
    world_client(world, 3, 1, &(struct wire_message){.type = WIRE_LOCK, .u.lock = lock});
    return lock.request;
}

static struct attempt *put_fenced(const char *name, struct origin token)
{
    struct attempt *attempt = put_both("new");
    attempt->parts[1].lock = slice_of_text(name);
    attempt->parts[1].fence = token;
    return attempt;
}

START_TEST(a_former_holder_cannot_commit_after_the_fence_was_raised)
{
    const struct origin token = {1, 1};
    expect(send_lock("lock", (struct wire_lock){.step = WIRE_LOCK_FENCE, .token = token}), ERR_OK);
    struct attempt *attempt = put_fenced("lock", token);
    expect(prepare(attempt), ERR_OK);
    expect(send_lock("lock", (struct wire_lock){.step = WIRE_LOCK_FENCE, .token = {1, 2}}), ERR_OK);
    expect(commit(attempt), ERR_CANCELLED);
    expect(prepare(put_fenced("lock", token)), ERR_FENCED);
}
END_TEST

START_TEST(a_holder_cannot_commit_after_its_lease_has_ended)
{
    const struct wire_lock claim = {
        .step = WIRE_LOCK_CLAIM, .owner.low = 1, .flags = WIRE_CLAIM_EPHEMERAL, .ttl_ms = 100};
    struct attempt *attempt = put_fenced(other_key, expect(send_lock(other_key, claim), ERR_OK));
    expect(prepare(attempt), ERR_OK);
    world_advance(world, INTENT_US / 2);
    assert_shows(other_key, NULL);
    expect(commit(attempt), ERR_CANCELLED);
}
END_TEST

static bool allow_one_more_object(struct world *of, uint32_t node,
                                  const struct wire_heartbeat *beat, void *context)
{
    (void)context;
    const struct wire_room room = {
        .bucket = WORLD_BUCKET, .objects = 1, .flags = WIRE_ROOM_KNOWN | WIRE_ROOM_OBJECTS};
    struct wire_message reply = {.type = WIRE_BEAT_REPLY};
    reply.u.beat_reply = (struct wire_beat_reply){.beat = beat->beat,
                                                  .incarnation = beat->incarnation,
                                                  .lease = true,
                                                  .lease_ms = of->lease_us / 1000,
                                                  .lease_map_version = of->version,
                                                  .features = of->features,
                                                  .quotas_term = 1,
                                                  .quotas_told = 1,
                                                  .quotas_all = true,
                                                  .rooms = &room,
                                                  .rooms_count = 1};
    world_event(of, node, &(struct cn_event){.kind = CN_EVENT_RECEIVE_MASTER, .message = &reply});
    return true;
}

static void assert_over_quota(uint64_t request, uint32_t part)
{
    world_advance(world, 200000);
    assert_refused(world, request, ERR_NO_SPACE);
    ck_assert_uint_eq(world_reply(world, request)->u.refused.exactly, ERR_QUOTA);
    ck_assert_uint_eq(world_reply(world, request)->u.refused.part, part);
}

START_TEST(earlier_parts_and_intents_count_towards_a_quota)
{
    world->on_beat = allow_one_more_object;
    world_advance(world, SETTLE_US);
    struct attempt *attempt = put_both("new");
    add(attempt, WIRE_ACTION_PUT, key_in(OTHER, 1), "fits");
    add(attempt, WIRE_ACTION_PUT, key_in(OTHER, 2), "too many");
    assert_over_quota(prepare(attempt), 3);
    attempt->count--;
    expect(prepare(attempt), ERR_OK);
    assert_over_quota(plain_put(key_in(OTHER, 2), "too many"), 0);
    expect(commit(attempt), ERR_OK);
    assert_shows(key_in(OTHER, 1), "fits");
}
END_TEST

static uint64_t ask_for_changes(void)
{
    const struct wire_cursor cursor = {
        .chain = OTHER, .epoch = world->rows[OTHER].epoch, .next = 1};
    struct wire_message message = {.type = WIRE_CHANGES};
    message.u.changes = (struct wire_changes){.request = ++world->next_request,
                                              .bucket = WORLD_BUCKET,
                                              .history = world->history,
                                              .cursors = &cursor,
                                              .cursors_count = 1};
    world_client(world, 4, 1, &message);
    return world->next_request;
}

START_TEST(the_change_feed_has_committed_writes_and_nothing_else)
{
    world->history = world->version + 1;
    push_map();
    expect(prepare(put_both("aborted")), ERR_OK);
    uint64_t request = ask_for_changes();
    assert_finished();
    assert_refused(world, request, ERR_BUSY);
    struct attempt *attempt = put_both("new");
    expect(prepare(attempt), ERR_OK);
    request = ask_for_changes();
    expect(commit(attempt), ERR_OK);
    const struct wire_changed *changed = &expect_reply(request, WIRE_CHANGED)->u.changed;
    ck_assert_uint_eq(changed->items_count, 1);
    ck_assert(slice_equal(changed->items[0].key, slice_of_text(other_key)));
}
END_TEST

static void assert_snapshot_shows(uint64_t snapshot, const char *value)
{
    assert_value(world, send_get(home_key, (struct wire_get){.snapshot = snapshot}), value);
    assert_value(world, send_get(other_key, (struct wire_get){.snapshot = snapshot}), value);
}

START_TEST(a_snapshot_has_all_of_a_transaction_or_nothing)
{
    struct attempt *attempt = put_both("aborted");
    expect(prepare(attempt), ERR_OK);
    uint64_t first = begin_snapshot();
    assert_refused(world, commit(attempt), ERR_BUSY);
    world_advance(world, 50000);
    ck_assert(is_cut(first));
    set_snapshot(first, WIRE_SNAPSHOT_READY);
    lose_resolves();
    run_attempt(put_both("new"));
    assert_snapshot_shows(first, "old");
    uint64_t second = begin_snapshot();
    world_advance(world, 50000);
    assert_finished();
    ck_assert(is_cut(second));
    set_snapshot(second, WIRE_SNAPSHOT_READY);
    run_attempt(put_both("newer"));
    assert_snapshot_shows(first, "old");
    assert_snapshot_shows(second, "new");
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        the_largest_request_survives_a_restart_and_a_resync,
        a_staged_value_outlives_a_failed_attempt_and_cannot_be_dropped_once_prepared,
        a_part_can_complete_a_multipart_upload_and_keep_a_time,
        an_aborted_removal_leaves_an_object_from_before_versioning_untouched,
        suspending_versioning_after_the_commit_loses_no_version,
        object_lock_protects_what_a_transaction_writes,
        a_bucket_with_an_intent_does_not_look_empty,
        a_bucket_is_not_deleted_under_an_intent_on_an_absent_key,
        a_former_holder_cannot_commit_after_the_fence_was_raised,
        a_holder_cannot_commit_after_its_lease_has_ended,
        earlier_parts_and_intents_count_towards_a_quota,
        the_change_feed_has_committed_writes_and_nothing_else,
        a_snapshot_has_all_of_a_transaction_or_nothing,
    };
    return fixture_run("chain_txn_features", tests, ARRAY_COUNT(tests), attempts_set_up);
}
