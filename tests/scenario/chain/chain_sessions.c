/* Whose a session is, and which ids a chain accepts (R63). */
#include "base/features.h"
#include "tests/scenario/chain/lib/fixture.h"

enum { ALICE = 11, BOB = 12 };

static uint64_t next_session; /* as the masters report it; 0: they are of an older release */

static bool answer_beat(struct world *same, uint32_t node, const struct wire_heartbeat *beat,
                        void *context)
{
    (void)context;
    struct wire_message reply = {.type = WIRE_BEAT_REPLY};
    reply.u.beat_reply = (struct wire_beat_reply){.beat = beat->beat,
                                                  .incarnation = beat->incarnation,
                                                  .lease = true,
                                                  .lease_ms = same->lease_us / 1000,
                                                  .features = same->features,
                                                  .next_session = next_session};
    struct cn_event event = {.kind = CN_EVENT_RECEIVE_MASTER, .message = &reply};
    world_event(same, node, &event);
    return true;
}

static void set_up(void)
{
    world->on_beat = answer_beat;
    world->judged_every = 100;
}

static void issue_below(uint64_t id)
{
    next_session = id;
    world_advance(world, 200000);
}

static uint64_t put_as(uint64_t owner, uint64_t session, uint64_t seq, const char *value)
{
    return send_put("key", slice_of_text(value),
                    (struct wire_put){.session = session, .seq = seq, .session_owner = owner});
}

/* So many new sessions that the chain forgets all earlier ones. */
static void crowd_out(uint64_t first)
{
    for (uint64_t i = 0; i < BOUND_SESSIONS_PER_CHAIN; i++) {
        put_as(BOB, first + i, 1, "crowd");
        if (i % 128 == 127)
            world_run(world);
    }
    world_forget_replies(world);
}

/* Bob learns no outcome, spends no number and moves no floor. */
static void assert_only_alice_uses(uint64_t session, uint64_t next_seq)
{
    assert_refused(world, put_as(BOB, session, next_seq - 1, "bob"), ERR_SESSION_EXPIRED);
    assert_refused(world, put_as(BOB, session, next_seq, "bob"), ERR_SESSION_EXPIRED);
    assert_refused(world, put_as(BOB, session, 5000, "bob"), ERR_SESSION_EXPIRED);
    world->session = session;
    assert_refused(world, send_delete("key", (struct wire_delete){.session_owner = BOB}),
                   ERR_SESSION_EXPIRED);
    expect(put_as(ALICE, session, next_seq, "alice"), ERR_OK);
    assert_value(world, send_get("key", (struct wire_get){0}), "alice");
}

START_TEST(a_session_stays_with_its_owner_through_resync_restart_and_split)
{
    expect(put_as(ALICE, 5, 1, "first"), ERR_OK);
    assert_only_alice_uses(5, 2);
    begin_to_join();
    end_joining();
    reconfigure("3");
    assert_only_alice_uses(5, 3);
    world_crash(world, 3, 0);
    world_restart(world, 3);
    reconfigure("3");
    assert_only_alice_uses(5, 4);
    ck_assert(world_split_now(world));
    for (uint32_t chain = 0; chain < 2; chain++) {
        char key[2] = "a";
        while (world_chain_of(world, key) != chain)
            key[0]++;
        struct wire_put put = {.session = 5, .seq = 5, .session_owner = BOB};
        assert_refused(world, send_put(key, slice_of_text("x"), put), ERR_SESSION_EXPIRED);
    }
}
END_TEST

START_TEST(an_owner_is_known_from_the_log_alone)
{
    world->is_link_cut[1][2] = true;
    put_as(ALICE, 5, 1, "undecided");
    world_run(world);
    world_crash(world, 1, SIZE_MAX);
    world_restart(world, 1);
    reconfigure("1");
    assert_only_alice_uses(5, 2);
}
END_TEST

START_TEST(a_session_from_below_the_level_gets_its_owner_with_the_next_update)
{
    world->features = FEATURES_SESSION_OWNERS - 1;
    world_crash(world, 1, SIZE_MAX);
    world_restart(world, 1);
    reconfigure("1");
    expect(put_as(ALICE, 5, 1, "first"), ERR_OK);
    expect(put_as(BOB, 5, 2, "no owner is stored"), ERR_OK);
    world->features = FEATURES_SESSION_OWNERS;
    world_advance(world, 200000);
    expect(put_as(ALICE, 5, 3, "bound"), ERR_OK);
    assert_only_alice_uses(5, 4);
}
END_TEST

START_TEST(an_id_far_beyond_the_issued_ones_waits_until_it_is_issued)
{
    const uint64_t restored = (uint64_t)1 << 50;
    issue_below(10);
    expect(put_as(ALICE, 10, 1, "opened since the last heartbeat"), ERR_OK);
    assert_refused(world, put_as(BOB, 10 + BOUND_SESSIONS_AHEAD, 1, "x"), ERR_NOT_READY);
    assert_refused(world, put_as(BOB, UINT64_MAX, 1, "x"), ERR_NOT_READY);
    assert_refused(world, put_as(ALICE, restored, 1, "x"), ERR_NOT_READY);
    issue_below(restored + 1);
    expect(put_as(ALICE, restored, 1, "x"), ERR_OK);
    issue_below(0);
    expect(put_as(ALICE, 2 * restored, 1, "an older master leads"), ERR_OK);
}
END_TEST

static void assert_floor_heals(void)
{
    uint64_t open = next_session;
    issue_below(open + 1);
    assert_refused(world, put_as(ALICE, open, 1, "x"), ERR_NOT_READY);
    world_advance(world, 20000);
    assert_refused(world, put_as(ALICE, open, 1, "x"), ERR_SESSION_EXPIRED);
    expect(put_as(ALICE, open + 1, 1, "new session"), ERR_OK);
    assert_refused(world, put_as(ALICE, 5, 1, "late duplicate"), ERR_SESSION_EXPIRED);
    issue_below(open + 2);
}

START_TEST(a_floor_that_a_made_up_id_has_raised_heals_at_every_head)
{
    expect(put_as(ALICE, 5, 1, "first"), ERR_OK);
    expect(put_as(BOB, UINT64_MAX, 1, "under older masters"), ERR_OK);
    crowd_out(100);
    ck_assert_uint_eq(world_view(world, 2, 0).session_floor, UINT64_MAX);
    assert_whole();
    issue_below(2000);
    assert_floor_heals();
    reconfigure("2");
    assert_floor_heals();
}
END_TEST

/* The new head last heard of the masters before the expired session was issued. */
START_TEST(a_floor_is_not_lowered_on_stale_knowledge)
{
    issue_below(2);
    world->nodes[2].is_beat_lost = true;
    issue_below(2000);
    expect(put_as(ALICE, 5, 1, "first"), ERR_OK);
    crowd_out(100);
    reconfigure("2");
    for (unsigned i = 0; i < 2; i++) {
        assert_refused(world, put_as(ALICE, 5, 1, "late duplicate"), ERR_NOT_READY);
        world_advance(world, 200000);
    }
    world->nodes[2].is_beat_lost = false;
    world_advance(world, 200000);
    assert_refused(world, put_as(ALICE, 5, 1, "late duplicate"), ERR_SESSION_EXPIRED);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_session_stays_with_its_owner_through_resync_restart_and_split,
        an_owner_is_known_from_the_log_alone,
        a_session_from_below_the_level_gets_its_owner_with_the_next_update,
        an_id_far_beyond_the_issued_ones_waits_until_it_is_issued,
        a_floor_that_a_made_up_id_has_raised_heals_at_every_head,
        a_floor_is_not_lowered_on_stale_knowledge,
    };
    return fixture_run("chain_sessions", tests, ARRAY_COUNT(tests), set_up);
}
