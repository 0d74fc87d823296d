/* The key log tells which records of a stale replica are still current (R143). */
#include "tests/scenario/losses/losses.h"

/* No guess of cn_record_match leaves out so many records in so many places. */
static void delete_every_other(unsigned first, unsigned end)
{
    for (unsigned i = first; i < end; i += 2)
        expect(world_delete(world, 0, key_of(i)), ERR_OK);
    world_advance(world, 300000);
}

static void assert_every_other(unsigned first, unsigned end)
{
    ck_assert_uint_eq(damage_flags(1), 0);
    for (unsigned i = 0; i < OBJECTS; i++) {
        if (i >= first && i < end && (i - first) % 2 == 0)
            assert_get_fails(i, ERR_NO_KEY);
        else
            assert_get(i, "first");
    }
}

START_TEST(a_block_returns_without_the_records_that_were_deleted_since_its_donor_left)
{
    reconfigure("1");
    delete_every_other(11, 25);
    lose_objects(10, 30);
    assert_every_other(11, 25);
}
END_TEST

START_TEST(a_donor_first_applies_the_entries_that_it_had_only_logged)
{
    stop_node(3);
    reconfigure("12");
    join(4, "124");
    world->is_link_cut[2][1] = true;
    for (unsigned i = 11; i < 25; i += 2)
        world_delete(world, 0, key_of(i));
    world_run(world);
    struct cn_chain_view donor = world_view(world, 1, 0);
    ck_assert_uint_eq(donor.applied.lsn - donor.committed, 7);
    stop_node(1);
    stop_node(2);
    world->is_link_cut[2][1] = false;
    reconfigure("4");
    return_node(1);
    lose_block(4, record_key(10), record_key(30));
    reconfigure("4");
    settle();
    ck_assert_uint_eq(damage_flags(4), 0);
    assert_every_other(11, 25);
    join(1, "41");
}
END_TEST

START_TEST(a_record_that_was_written_since_is_lost_by_name_and_the_others_return)
{
    reconfigure("1");
    delete_every_other(11, 25);
    expect(world_put(world, 0, key_of(14), "second"), ERR_OK);
    expect(world_put(world, 0, "key-20-new", "second"), ERR_OK);
    lose_objects(10, 30);
    assert_get(12, "first");
    assert_get_fails(13, ERR_NO_KEY);
    assert_get_fails(14, ERR_CORRUPT);
    expect(world_put(world, 0, key_of(15), "second"), ERR_OK);
    const struct wire_damage_listed *listed = list_damage(1);
    ck_assert_uint_eq(listed->items_count, 2);
    ck_assert(listed->items[0].lost && slice_equal(listed->items[0].key, slice_of_text("key-14")));
    ck_assert(slice_equal(listed->items[1].key, slice_of_text("key-20-new")));
}
END_TEST

START_TEST(the_log_names_lost_keys_also_without_a_donor)
{
    stop_node(2);
    stop_node(3);
    reconfigure("1");
    expect(world_put(world, 0, key_of(14), "second"), ERR_OK);
    delete_every_other(15, 16);
    lose_objects(10, 30);
    const struct wire_damage_listed *listed = list_damage(1);
    ck_assert_uint_eq(listed->items_count, 2);
    ck_assert(listed->items[0].kind == WIRE_DAMAGED_RECORDS && listed->items[0].pieces == 19);
    ck_assert(slice_equal(listed->items[1].key, slice_of_text("key-14")));
}
END_TEST

START_TEST(donors_that_left_at_different_times_each_give_what_is_current)
{
    reconfigure("12");
    expect(world_put(world, 0, key_of(14), "second"), ERR_OK);
    world_advance(world, 300000);
    reconfigure("1");
    delete_every_other(11, 25);
    lose_block(2, record_key(20), record_key(30));
    lose_objects(10, 30);
    ck_assert_uint_eq(damage_flags(1), 0);
    assert_get(14, "second");
    assert_get_fails(21, ERR_NO_KEY);
    assert_get(22, "first");
}
END_TEST

START_TEST(a_donor_from_before_the_log_gives_nothing_that_the_checksum_does_not_confirm)
{
    stop_node(3);
    reconfigure("12");
    delete_every_other(11, 25);
    join(4, "124");
    stop_node(2);
    stop_node(4);
    reconfigure("1");
    return_node(3);
    lose_objects(10, 30);
    assert_get_fails(11, ERR_CORRUPT);
    assert_get_fails(12, ERR_CORRUPT);
    ck_assert_uint_eq(world->nodes[3].flags[0] & WIRE_REPORT_SPARE, 0);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_block_returns_without_the_records_that_were_deleted_since_its_donor_left,
        a_donor_first_applies_the_entries_that_it_had_only_logged,
        a_record_that_was_written_since_is_lost_by_name_and_the_others_return,
        the_log_names_lost_keys_also_without_a_donor,
        donors_that_left_at_different_times_each_give_what_is_current,
        a_donor_from_before_the_log_gives_nothing_that_the_checksum_does_not_confirm,
    };
    return fixture_run("chain_key_log_repair", tests, ARRAY_COUNT(tests), losses_set_up);
}
