/* A chain restart brings back a write that the listing of a bucket's deletion did not see (R37). */
#include "tests/scenario/restart/restarts.h"

enum { BUCKET = 2, SESSION = 7 };

static void set_up(void)
{
    snapshots_set_up();
    world->second_bucket = (struct wire_bucket_info){
        .bucket = BUCKET, .name = slice_of_text("second"), .state = WIRE_BUCKET_ACTIVE};
    push_map();
    world->is_link_cut[1][2] = true;
}

static uint64_t put_late(uint64_t session)
{
    return send_put(
        "late", slice_of_text("x"),
        (struct wire_put){.bucket = BUCKET, .session = session, .seq = 1, .token = {1, 2}});
}

/* Only node 1 has what was sent so far. */
static void go_on_without_the_head(void)
{
    world_run(world);
    world_lose_messages(world);
    world->is_link_cut[1][2] = false;
    reconfigure("2");
}

static void assert_repeats_refused(enum err err)
{
    assert_refused(world, put_late(SESSION), err);
    assert_refused(world, put_late(SESSION + 1), err); /* recognized by its idempotency key */
}

START_TEST(a_revived_put_is_not_acknowledged_in_a_deleted_bucket)
{
    put_late(SESSION);
    go_on_without_the_head();
    world->second_bucket = (struct wire_bucket_info){0};
    restart_from(0, 1);
    assert_repeats_refused(ERR_NO_BUCKET);
}
END_TEST

START_TEST(a_revived_put_is_acknowledged_once_the_deletion_is_cancelled)
{
    put_late(SESSION);
    go_on_without_the_head();
    world->second_bucket.state = WIRE_BUCKET_DELETING;
    restart_from(0, 1);
    assert_repeats_refused(ERR_BUCKET_DELETING);
    world->second_bucket.state = WIRE_BUCKET_ACTIVE;
    push_map();
    expect(put_late(SESSION), ERR_OK);
    expect(put_late(SESSION + 1), ERR_OK);
}
END_TEST

START_TEST(a_head_that_missed_its_removal_does_not_acknowledge_the_first_copy)
{
    uint64_t first = put_late(SESSION);
    world->nodes[1].is_deaf = world->nodes[1].is_beat_lost = true;
    go_on_without_the_head();
    world->second_bucket = (struct wire_bucket_info){0};
    order_restart(0, 1);
    world->nodes[1].is_deaf = world->nodes[1].is_beat_lost = false;
    world_push_all(world);
    world_advance(world, SETTLE_US);
    assert_refused(world, first, ERR_WRONG_EPOCH);
    assert_repeats_refused(ERR_NO_BUCKET);
}
END_TEST

START_TEST(a_revived_transaction_is_not_acknowledged_if_any_of_its_buckets_is_deleted)
{
    struct attempt *attempt = attempt_new();
    add(attempt, WIRE_ACTION_PUT, "home", "x");
    add(attempt, WIRE_ACTION_PUT, "late", "x")->bucket = BUCKET;
    commit(attempt);
    go_on_without_the_head();
    world->second_bucket = (struct wire_bucket_info){0};
    restart_from(0, 1);
    assert_shows("home", "x");
    assert_refused(world, commit(attempt), ERR_NO_BUCKET);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_revived_put_is_not_acknowledged_in_a_deleted_bucket,
        a_revived_put_is_acknowledged_once_the_deletion_is_cancelled,
        a_head_that_missed_its_removal_does_not_acknowledge_the_first_copy,
        a_revived_transaction_is_not_acknowledged_if_any_of_its_buckets_is_deleted,
    };
    return fixture_run("chain_restart_buckets", tests, ARRAY_COUNT(tests), set_up);
}
