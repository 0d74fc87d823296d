/* Taking a snapshot: holds, cuts, and what the masters and the map say (R87, R88, R91). */
#include "tests/scenario/snapshot/snapshots.h"
#include "wire/claims.h"

START_TEST(writes_wait_for_the_end_of_the_hold_and_reads_do_not)
{
    put("a", "1");
    put("b", "1");
    uint64_t id = begin_snapshot();
    world_advance(world, 20000);
    ck_assert(is_cut(id));
    uint64_t write = world_put(world, 0, "a", "2");
    uint64_t deletion = world_delete(world, 0, "b");
    world_put(world, 0, "a", "3");
    world_advance(world, 500000);
    assert_no_reply(world, write);
    ck_assert_str_eq(show(CURRENT), "a=1 b=1");
    assert_refused(world, send_get("a", (struct wire_get){.snapshot = id}), ERR_NOT_READY);
    set_snapshot(id, WIRE_SNAPSHOT_READY);
    expect(write, ERR_OK);
    expect(deletion, ERR_OK);
    ck_assert_str_eq(show(CURRENT), "a=3");
    ck_assert_str_eq(show(id), "a=1 b=1");
}
END_TEST

START_TEST(a_hold_never_times_out_but_can_be_called_off)
{
    put("a", "1");
    uint64_t id = begin_snapshot();
    uint64_t write = world_put(world, 0, "a", "2");
    world_advance(world, 3000000);
    assert_refused(world, write, ERR_BUSY);
    write = world_put(world, 0, "a", "2");
    set_snapshot(id, WIRE_SNAPSHOT_GONE);
    expect(write, ERR_OK);
    assert_refused(world, send_get("a", (struct wire_get){.snapshot = id}), ERR_NO_BUCKET);
    world_advance(world, 500000);
    ck_assert_uint_eq(world_rows(world, 2, CN_FAMILY_OBJECTS, 0), 1);
}
END_TEST

START_TEST(a_cut_is_reported_only_when_committed_and_a_new_head_makes_it_again)
{
    put("a", "1");
    world->is_link_cut[1][2] = true;
    uint64_t id = begin_snapshot();
    world_advance(world, 200000);
    ck_assert(!is_cut(id));
    world_crash(world, 1, 0);
    reconfigure("2");
    ck_assert(is_cut(id));
    uint64_t write = world_put(world, 0, "a", "2");
    world_run(world);
    assert_no_reply(world, write);
    set_snapshot(id, WIRE_SNAPSHOT_READY);
    expect(write, ERR_OK);
    ck_assert_str_eq(show(id), "a=1");
}
END_TEST

START_TEST(a_new_head_keeps_the_cut_that_it_inherits)
{
    uint64_t id = begin_snapshot();
    world_advance(world, 200000);
    uint64_t lsn = world_view(world, 2, 0).applied.lsn;
    reconfigure("2");
    ck_assert(is_cut(id));
    ck_assert_uint_eq(world_view(world, 2, 0).applied.lsn, lsn);
}
END_TEST

static uint64_t send_lock(enum wire_lock_step step)
{
    struct wire_message message = {.type = WIRE_LOCK};
    message.u.lock = (struct wire_lock){.request = ++world->next_request,
                                        .epoch = world->rows[0].epoch,
                                        .bucket = WORLD_BUCKET,
                                        .key = slice_of_text("a"),
                                        .session = world->session,
                                        .seq = ++world->seq[0],
                                        .step = (uint8_t)step,
                                        .owner.low = 1,
                                        .flags = WIRE_CLAIM_EPHEMERAL,
                                        .ttl_ms = 2000};
    world_client(world, 1, 1, &message);
    return world->next_request;
}

START_TEST(an_ephemeral_object_outlives_the_hold)
{
    expect(send_lock(WIRE_LOCK_CLAIM), ERR_OK);
    put("a", "1");
    uint64_t id = begin_snapshot();
    assert_refused(world, send_lock(WIRE_LOCK_RELEASE), ERR_BUSY);
    world_advance(world, 3000000);
    ck_assert_str_eq(show(CURRENT), "a=1");
    set_snapshot(id, WIRE_SNAPSHOT_READY);
    world_advance(world, 500000);
    ck_assert_str_eq(show(CURRENT), "");
    ck_assert_str_eq(show(id), "a=1");
}
END_TEST

START_TEST(a_change_of_snapshots_is_reported_as_stored_only_when_it_is)
{
    world->nodes[3].are_stores_held = true;
    uint64_t id = begin_snapshot();
    world_advance(world, 200000);
    ck_assert_uint_lt(heard[3].stored_map, id);
    world->nodes[3].are_stores_held = false;
    world_advance(world, 20000);
    ck_assert_uint_eq(heard[3].stored_map, world->version);
}
END_TEST

static void check_page(void *context, const struct wire_message *page)
{
    const struct wire_config *config = &page->u.config;
    ck_assert(config->snapshots_count == 1 && config->snapshot_gaps_count == 1);
    ck_assert(slice_equal(config->snapshots[0].name, slice_of_text("daily")));
    ck_assert_mem_eq(config->snapshot_gaps, &world->snapshot_gap, sizeof world->snapshot_gap);
    *(uint64_t *)context = config->snapshots[0].locked_until_ms;
}

START_TEST(a_snapshot_that_restored_masters_lack_is_kept_and_offered)
{
    put_chunked("a", "1");
    uint64_t id = take_snapshot();
    put("a", "2");
    world_crash(world, 1, 0);
    world->version += 1000;
    world->snapshot_gap = (struct wire_snapshot_gap){id - 1, world->version};
    unlist_snapshot(id);
    world_restart(world, 1);
    reconfigure("1");
    world_advance(world, 3000000);
    ck_assert(heard[1].offer.id == id && heard[1].offer.locked_until_ms == id);
    ck_assert(slice_equal(heard[1].offer.name, slice_of_text("daily")));
    uint64_t locked_until_ms = 0;
    ck_assert_int_eq(
        cn_core_tell_map(&world->nodes[1].kv, &(struct uuid){0}, check_page, &locked_until_ms),
        ERR_OK);
    ck_assert_uint_eq(locked_until_ms, id);

    set_snapshot(id, WIRE_SNAPSHOT_READY);
    world_advance(world, 200000);
    ck_assert_uint_eq(heard[1].offer.id, 0);
    ck_assert_str_eq(show(id), "a=1");
    set_snapshot(id, WIRE_SNAPSHOT_GONE);
    world_advance(world, 500000);
    ck_assert_uint_eq(count_kept(1), 0);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        writes_wait_for_the_end_of_the_hold_and_reads_do_not,
        a_hold_never_times_out_but_can_be_called_off,
        a_cut_is_reported_only_when_committed_and_a_new_head_makes_it_again,
        a_new_head_keeps_the_cut_that_it_inherits,
        an_ephemeral_object_outlives_the_hold,
        a_change_of_snapshots_is_reported_as_stored_only_when_it_is,
        a_snapshot_that_restored_masters_lack_is_kept_and_offered,
    };
    return fixture_run("chain_snapshot_hold", tests, ARRAY_COUNT(tests), snapshots_set_up);
}
