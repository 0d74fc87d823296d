/* Locks, their leases and their tokens (R57). */
#include "base/features.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/types/spaces.h"
#include "tests/scenario/chain/lib/fixture.h"
#include "wire/claims.h"

enum {
    TTL_MS = 2000,
    TTL_US = TTL_MS * 1000,
    WAITS = WIRE_CLAIM_WAITS,
    SHARED = WIRE_CLAIM_SHARED
};

static const char *name = "lock";

static uint64_t send_to(uint32_t chain, struct wire_lock request)
{
    request.request = ++world->next_request;
    request.chain = chain;
    request.epoch = world->rows[chain].epoch;
    request.map_version = world->version;
    request.bucket = WORLD_BUCKET;
    request.key = slice_of_text(name);
    if (request.step != WIRE_LOCK_RENEW) {
        request.session = world->session;
        request.seq = request.seq_floor = ++world->seq[chain];
    }
    struct wire_message message = {.type = WIRE_LOCK, .u.lock = request};
    world_client(world, world_head(world, chain), 1, &message);
    return request.request;
}

static uint64_t step(uint8_t what, uint64_t owner, uint8_t flags)
{
    struct wire_lock request = {
        .step = what, .owner.low = owner, .flags = flags, .ttl_ms = TTL_MS, .wait_ms = TTL_MS};
    return send_to(world_chain_of(world, name), request);
}

static struct origin claim(uint64_t owner, uint8_t flags)
{
    return expect(step(WIRE_LOCK_CLAIM, owner, flags), ERR_OK);
}

static uint64_t renew(uint64_t owner)
{
    return step(WIRE_LOCK_RENEW, owner, 0);
}

static void release(uint64_t owner)
{
    expect(step(WIRE_LOCK_RELEASE, owner, 0), ERR_OK);
}

/* To the first chain, by somebody who knows no other. */
static uint64_t fence(uint8_t what, struct origin token)
{
    return send_to(0, (struct wire_lock){.step = what, .token = token, .chain_count = 1});
}

static uint64_t put_with(const char *key, struct origin token)
{
    return send_put(key, slice_of_text("x"),
                    (struct wire_put){.lock = slice_of_text(name), .fence = token});
}

/* The owners in their order, a star behind each that holds. */
static const char *queue(void)
{
    static char text[32];
    uint64_t request = send_get(name, (struct wire_get){.want_lock = true});
    struct slice rest = buf_slice(world_reply(world, request)->payload);
    struct wire_claim one;
    size_t used = 0;
    if (rest.length == 0)
        assert_refused(world, request, ERR_NO_KEY);
    while (wire_claim_next(&rest, &one)) {
        text[used++] = (char)('0' + one.owner.low);
        if (!origin_is_none(one.token))
            text[used++] = '*';
    }
    text[used] = '\0';
    return text;
}

START_TEST(waiters_are_woken_one_by_one_in_their_order)
{
    struct origin first = claim(1, 0);
    expect(step(WIRE_LOCK_CLAIM, 9, 0), ERR_HELD);
    ck_assert(origin_is_none(claim(2, WAITS)));
    claim(3, WAITS);
    uint64_t third = renew(3);
    uint64_t second = renew(2);
    release(1);
    ck_assert_int_gt(origin_compare(expect(second, ERR_OK), first), 0);
    assert_no_reply(world, third);
    ck_assert_str_eq(queue(), "2*3");
    world_advance(world, TTL_US * 3 / 4);
    ck_assert(origin_is_none(expect(third, ERR_OK)));
    release(3);
    release(2);
    ck_assert_uint_eq(world_rows(world, 2, CN_FAMILY_OBJECTS, 0), 0);
}
END_TEST

START_TEST(shared_claims_hold_together_and_pass_nobody)
{
    struct origin token = claim(1, SHARED);
    claim(2, SHARED);
    claim(3, WAITS);
    claim(4, SHARED | WAITS);
    ck_assert_str_eq(queue(), "1*2*34");
    expect(put_with(name, token), ERR_FENCED);
    release(3);
    ck_assert_str_eq(queue(), "1*2*4*");
}
END_TEST

START_TEST(a_holder_that_pauses_loses_the_lock_and_cannot_write)
{
    struct origin first = claim(1, 0);
    for (unsigned i = 0; i < 3; i++) {
        world_advance(world, TTL_US - 10000);
        ck_assert_int_eq(origin_compare(expect(renew(1), ERR_OK), first), 0);
    }
    expect(put_with(name, first), ERR_OK);
    world_advance(world, TTL_US + 110000);
    struct origin second = claim(2, 0);
    expect(renew(1), ERR_FENCED);
    expect(put_with(name, first), ERR_FENCED);
    expect(send_delete(name, (struct wire_delete){.lock = slice_of_text(name), .fence = first}),
           ERR_FENCED);
    expect(put_with(name, second), ERR_OK);
}
END_TEST

START_TEST(other_keys_are_guarded_by_the_newest_fence)
{
    struct origin older = {1, 5};
    struct origin newer = {1, 6};
    expect(put_with("other", (struct origin){0}), ERR_FENCED);
    expect(fence(WIRE_LOCK_FENCE, older), ERR_OK);
    expect(put_with("other", older), ERR_OK);
    fence(WIRE_LOCK_FENCE, newer); /* undecided, and it counts already */
    expect(put_with("other", older), ERR_FENCED);
    expect(fence(WIRE_LOCK_FENCE, older), ERR_FENCED);
    expect(fence(WIRE_LOCK_UNFENCE, older), ERR_OK);
    expect(put_with("other", newer), ERR_OK);
    expect(fence(WIRE_LOCK_UNFENCE, newer), ERR_OK);
    expect(put_with("other", newer), ERR_FENCED);
}
END_TEST

START_TEST(a_new_head_begins_each_lease_anew_and_ends_it_unasked)
{
    claim(1, WIRE_CLAIM_EPHEMERAL);
    expect(world_put(world, 0, name, "here"), ERR_OK);
    world_advance(world, TTL_US * 3 / 4);
    world_crash(world, 1, 0);
    reconfigure("2");
    world_advance(world, TTL_US * 3 / 4);
    ck_assert_str_eq(queue(), "1*");
    assert_value(world, world_get(world, 0, name), "here");
    world_advance(world, TTL_US / 2);
    ck_assert_uint_eq(world_rows(world, 2, CN_FAMILY_OBJECTS, 0), 0);
}
END_TEST

START_TEST(a_head_that_is_cut_off_renews_nothing)
{
    claim(1, 0);
    claim(2, WAITS);
    world->is_link_cut[1][2] = true;
    uint64_t holder = renew(1);
    uint64_t waiter = renew(2);
    world_advance(world, 300000);
    assert_no_reply(world, holder);
    reconfigure("2");
    assert_refused(world, holder, ERR_WRONG_EPOCH);
    assert_refused(world, waiter, ERR_WRONG_EPOCH);
    ck_assert_str_eq(queue(), "1*2");
}
END_TEST

START_TEST(a_waiter_that_leaves_takes_no_object_along)
{
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    claim(1, WIRE_CLAIM_EPHEMERAL);
    claim(2, WIRE_CLAIM_EPHEMERAL | WAITS);
    struct origin id = expect(world_put(world, 0, name, "here"), ERR_OK);
    release(2);
    assert_value(world, world_get(world, 0, name), "here");
    release(1);
    assert_refused(world, world_get(world, 0, name), ERR_NO_KEY);
    assert_value(world, send_get(name, (struct wire_get){.id = id}), "here");
}
END_TEST

START_TEST(a_joiner_has_the_queue)
{
    claim(1, 0);
    begin_to_join();
    claim(2, WAITS);
    claim(3, WAITS);
    release(1);
    end_joining();
    reconfigure("3");
    ck_assert_str_eq(queue(), "2*3");
}
END_TEST

START_TEST(a_split_takes_a_lock_with_its_key_and_a_fence_to_both_halves)
{
    static const char *const names[] = {"a", "b", "c", "d", "e", "f", "g", "h"};
    struct origin token = {0};
    for (unsigned i = 0; i < ARRAY_COUNT(names); i++) {
        name = names[i];
        token = claim(i, 0);
    }
    expect(fence(WIRE_LOCK_FENCE, token), ERR_OK);
    ck_assert(world_split_now(world));
    assert_refused(world, fence(WIRE_LOCK_FENCE, token), ERR_WRONG_EPOCH);
    for (unsigned i = 0; i < ARRAY_COUNT(names); i++)
        expect(put_with(names[i], token), ERR_OK);
    for (unsigned i = 0; i < ARRAY_COUNT(names); i++) {
        name = names[i];
        expect(renew(i), ERR_OK);
        expect(send_delete(name, (struct wire_delete){0}), ERR_OK);
    }
    world->bucket_state = WIRE_BUCKET_GONE;
    push_map();
    world_advance(world, 12000000);
    for (uint32_t chain = 0; chain < 2; chain++)
        ck_assert_uint_eq(world_rows(world, 2, CN_FAMILY_OBJECTS, chain), 0);
}
END_TEST

START_TEST(limits_are_kept)
{
    assert_refused(world, send_to(0, (struct wire_lock){.ttl_ms = BOUND_LOCK_TTL_MS_MIN - 1}),
                   ERR_INVALID);
    assert_refused(world, step(WIRE_LOCK_CLAIM, 1, SHARED | WIRE_CLAIM_EPHEMERAL), ERR_INVALID);
    for (unsigned i = 0; i < BOUND_LOCK_CLAIMS; i++)
        claim(i, WAITS);
    expect(step(WIRE_LOCK_CLAIM, BOUND_LOCK_CLAIMS, WAITS), ERR_TOO_LARGE);
    world_advance(world, 2 * TTL_US);
    ck_assert_str_eq(queue(), "");
}
END_TEST

START_TEST(nothing_new_is_ordered_below_its_level)
{
    world->features = FEATURES_LOCKS - 1;
    world_crash(world, 1, SIZE_MAX);
    world_restart(world, 1);
    reconfigure("1");
    assert_refused(world, step(WIRE_LOCK_CLAIM, 1, 0), ERR_UNSUPPORTED);
    assert_refused(world, put_with("a", (struct origin){1, 1}), ERR_UNSUPPORTED);
    assert_refused(world,
                   send_put("a", slice_of_text("x"), (struct wire_put){.step = WIRE_PUT_APPEND}),
                   ERR_UNSUPPORTED);
}
END_TEST

START_TEST(no_lease_ends_while_none_can_be_renewed)
{
    claim(1, 0);
    world->rows[0].write_floor = 2;
    reconfigure("1");
    assert_refused(world, renew(1), ERR_WRITE_FLOOR);
    world_advance(world, 2 * TTL_US);
    ck_assert_str_eq(queue(), "1*");
}
END_TEST

START_TEST(a_new_head_finds_more_locks_than_it_reads_in_a_round)
{
    static char key[16];
    world->are_disks_broken = true; /* only that the sums are not counted after each step */
    world->judged_every = 1000;
    for (unsigned i = 0; i < 5000; i++) {
        name = text_format(key, sizeof key, "k%u", i);
        step(WIRE_LOCK_CLAIM, 1, 0);
        if (i % 100 == 99)
            world_run(world);
    }
    reconfigure("2");
    ck_assert_uint_eq(world_rows(world, 2, CN_FAMILY_OBJECTS, 0), 5000);
    world_advance(world, TTL_US + 2500000);
    ck_assert_uint_eq(world_rows(world, 2, CN_FAMILY_OBJECTS, 0), 0);
}
END_TEST

static struct {
    uint64_t map_version;
    uint32_t locked;
} head_said;

static bool note_beat(struct world *same, uint32_t node, const struct wire_heartbeat *beat,
                      void *context)
{
    (void)context;
    if (node == world_head(same, 0)) {
        head_said.map_version = beat->map_version;
        head_said.locked = beat->locked_count;
    }
    return false;
}

START_TEST(a_head_reports_the_locks_of_a_bucket_that_is_being_deleted)
{
    world->on_beat = note_beat;
    name = WIRE_RESERVED_LOCKS "hook";
    claim(9, 0);
    name = "lock";
    world->nodes[2].are_stores_held = true;
    uint64_t pending = step(WIRE_LOCK_CLAIM, 1, 0);
    world->bucket_state = WIRE_BUCKET_DELETING;
    push_map();
    ck_assert_uint_lt(head_said.map_version, world->version); /* the claim is not decided */
    world->nodes[2].are_stores_held = false;
    world_advance(world, 200000);
    expect(pending, ERR_OK);
    ck_assert(head_said.map_version == world->version && head_said.locked == 1);
    assert_refused(world, step(WIRE_LOCK_CLAIM, 2, WAITS), ERR_BUCKET_DELETING);
    reconfigure("2");
    ck_assert(head_said.map_version == world->version && head_said.locked == 1);
    expect(renew(1), ERR_OK);
    release(1);
    world_advance(world, 200000);
    ck_assert_uint_eq(head_said.locked, 0);
}
END_TEST

/* A bucket that is created again has another id, so its lock may lie in a younger chain. */
START_TEST(a_later_token_is_greater_in_another_chain_too)
{
    reconfigure("12");
    struct origin first = claim(1, 0);
    release(1);
    world->chains = 2;
    world_row_push(world, 1, "12", 0);
    world_advance(world, 200000);
    struct wire_lock request = {.step = WIRE_LOCK_CLAIM, .owner.low = 2, .ttl_ms = TTL_MS};
    ck_assert_int_gt(origin_compare(expect(send_to(1, request), ERR_OK), first), 0);
}
END_TEST

/* Node 2 is the last replica of an ephemeral object, and node 1 has a stale copy. */
static void corrupt_last_replica(struct cn_key key)
{
    world->history = world->version + 1;
    push_map();
    claim(1, WIRE_CLAIM_EPHEMERAL);
    expect(world_put(world, 0, name, "here"), ERR_OK);
    world_advance(world, 200000);
    reconfigure("2");
    world->are_disks_broken = true;
    ck_assert(kv_memory_damage(world->nodes[2].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
}

/* A node that stopped at the record instead would stop again after every start. */
static void assert_claim_ends(void)
{
    world_advance(world, (uint64_t)4 * TTL_US);
    ck_assert_int_eq(world->nodes[2].halted, ERR_OK);
    ck_assert_str_eq(queue(), "");
    assert_refused(world, world_get(world, 0, name), ERR_NO_KEY);
}

static struct cn_key feed_ledger(void)
{
    return cn_key_numbered(0, cn_in_space(CN_SPACE_LEDGERS, 0), WORLD_BUCKET);
}

START_TEST(an_expiry_waits_for_the_repair_of_its_object)
{
    corrupt_last_replica(cn_key_object(0, WORLD_BUCKET, slice_of_text(name)));
    assert_claim_ends();
}
END_TEST

START_TEST(an_expiry_waits_for_the_repair_of_its_lock)
{
    uint64_t locks = cn_in_space(CN_SPACE_LOCKS, WORLD_BUCKET);
    corrupt_last_replica(cn_key_object(0, locks, slice_of_text(name)));
    assert_claim_ends();
}
END_TEST

START_TEST(an_expiry_waits_for_the_repair_of_the_change_feed)
{
    corrupt_last_replica(feed_ledger());
    assert_claim_ends();
}
END_TEST

START_TEST(a_put_is_refused_until_the_change_feed_is_repaired)
{
    corrupt_last_replica(feed_ledger());
    uint64_t request = world_put(world, 0, "other", "x");
    world_run(world);
    assert_refused(world, request, ERR_NOT_READY);
    world_advance(world, 1000000);
    expect(world_put(world, 0, "other", "x"), ERR_OK);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        waiters_are_woken_one_by_one_in_their_order,
        shared_claims_hold_together_and_pass_nobody,
        a_holder_that_pauses_loses_the_lock_and_cannot_write,
        other_keys_are_guarded_by_the_newest_fence,
        a_new_head_begins_each_lease_anew_and_ends_it_unasked,
        a_head_that_is_cut_off_renews_nothing,
        a_waiter_that_leaves_takes_no_object_along,
        a_joiner_has_the_queue,
        a_split_takes_a_lock_with_its_key_and_a_fence_to_both_halves,
        limits_are_kept,
        nothing_new_is_ordered_below_its_level,
        no_lease_ends_while_none_can_be_renewed,
        a_new_head_finds_more_locks_than_it_reads_in_a_round,
        a_head_reports_the_locks_of_a_bucket_that_is_being_deleted,
        a_later_token_is_greater_in_another_chain_too,
        an_expiry_waits_for_the_repair_of_its_object,
        an_expiry_waits_for_the_repair_of_its_lock,
        an_expiry_waits_for_the_repair_of_the_change_feed,
        a_put_is_refused_until_the_change_feed_is_repaired,
    };
    return fixture_run("chain_locks", tests, ARRAY_COUNT(tests), NULL);
}
