/* Snapshots while a loss is open, and after it was given up (R140, R144). */
#include "chainnode/core/format/kept_key.h"
#include "tests/scenario/losses/losses.h"
#include "tests/scenario/snapshot/snapshots.h"

static void set_up(void)
{
    losses_set_up();
    snapshots_set_up();
    stop_node(2);
    stop_node(3);
    reconfigure("1");
}

static void lose(struct cn_key from, struct cn_key to)
{
    lose_block(1, from, to);
    reconfigure("1");
    settle();
}

static void give_it_up(void)
{
    ck_assert_int_eq(give_up(), ERR_OK);
    settle();
    ck_assert_uint_eq(damage_flags(1), 0);
}

static uint64_t get_from(uint64_t id, unsigned object)
{
    return send_get(key_of(object), (struct wire_get){.snapshot = id});
}

static void assert_damaged(uint64_t first, uint64_t last)
{
    world_advance(world, 2000000);
    ck_assert_uint_eq(heard[1].losses_count, 1);
    ck_assert(heard[1].loss.first == first && heard[1].loss.last == last);
}

START_TEST(a_range_that_was_given_up_stays_lost_for_the_snapshots_from_before)
{
    uint64_t early = take_snapshot();
    lose(record_key(10), record_key(20));
    uint64_t meanwhile = take_snapshot();
    give_it_up();
    put(key_of(12), "second");
    put(key_of(30), "second");
    uint64_t late = take_snapshot();
    assert_refused(world, get_from(early, 12), ERR_CORRUPT);
    assert_refused(world, get_from(meanwhile, 13), ERR_CORRUPT);
    assert_refused(world, get_from(late, 13), ERR_NO_KEY);
    assert_value(world, get_from(early, 30), "first");
    ck_assert_int_eq(list_result((struct wire_list){.snapshot = early}), ERR_CORRUPT);
    ck_assert_int_eq(list_result((struct wire_list){.snapshot = late}), ERR_OK);
    assert_damaged(early, meanwhile);
}
END_TEST

START_TEST(a_range_that_is_filled_leaves_no_mark)
{
    uint64_t id = take_snapshot();
    lose(record_key(10), record_key(20));
    assert_damaged(id, id);
    return_node(2);
    settle();
    ck_assert_int_eq(list_result((struct wire_list){.snapshot = id}), ERR_OK);
    ck_assert_uint_eq(heard[1].losses_count, 0);
}
END_TEST

START_TEST(a_lost_list_of_cuts_costs_the_older_snapshots_and_not_the_replica)
{
    uint64_t early = take_snapshot();
    uint64_t space = cn_in_space(CN_SPACE_CUTS, WORLD_BUCKET);
    lose(cn_key_object(0, space, slice_of(NULL, 0)),
         cn_key_object(0, space + 1, slice_of(NULL, 0)));
    assert_refused(world, get_from(early, 1), ERR_CORRUPT);
    ck_assert_uint_eq(damage_flags(1), HAS_OPEN_LOSS);
    give_it_up();
    assert_refused(world, get_from(early, 1), ERR_CORRUPT);
    ck_assert_str_eq(show_by((struct wire_list){.snapshot = early, .is_partial = true}), "");
    assert_value(world, get_from(take_snapshot(), 1), "first");
    assert_damaged(early, early);
    ck_assert_uint_eq(damage_flags(1), 0);
}
END_TEST

START_TEST(lost_kept_records_spare_later_snapshots_and_hold_up_the_collector)
{
    uint64_t id = take_snapshot();
    for (unsigned i = 0; i < 3; i++)
        put(key_of(i), "second");
    struct cn_key from = record_key(1);
    struct cn_key to = record_key(2);
    lose(cn_key_kept_bound(WORLD_BUCKET, cn_key_slice(&from)),
         cn_key_kept_bound(WORLD_BUCKET, cn_key_slice(&to)));
    ck_assert_int_eq(list_result((struct wire_list){.snapshot = take_snapshot()}), ERR_OK);
    assert_damaged(id, id);
    delete_snapshot(id);
    ck_assert_uint_eq(count_kept(1), 2);
    give_it_up();
    ck_assert_uint_eq(count_kept(1), 0);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_range_that_was_given_up_stays_lost_for_the_snapshots_from_before,
        a_range_that_is_filled_leaves_no_mark,
        a_lost_list_of_cuts_costs_the_older_snapshots_and_not_the_replica,
        lost_kept_records_spare_later_snapshots_and_hold_up_the_collector,
    };
    return fixture_run("chain_snapshot_given_up", tests, ARRAY_COUNT(tests), set_up);
}
