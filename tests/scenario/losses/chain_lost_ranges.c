/* Records that no running node has become a loss of the chain, which costs nothing else (R144). */
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/types/spaces.h"
#include "tests/scenario/chain/lib/set_aside_copy.h"
#include "tests/scenario/losses/losses.h"

static void set_up(void)
{
    losses_set_up();
    stop_node(2);
    stop_node(3);
    reconfigure("1");
}

static uint64_t put_other(const char *key)
{
    return send_put(key, slice_of_text("value"), (struct wire_put){.bucket = OTHER_BUCKET});
}

static enum err list_prefix(const char *prefix)
{
    return list_result((struct wire_list){.prefix = slice_of_text(prefix)});
}

static void assert_only_lost(unsigned first, unsigned end)
{
    for (unsigned i = 0; i < OBJECTS; i++) {
        if (i >= first && i < end)
            assert_get_fails(i, ERR_CORRUPT);
        else
            assert_get(i, "first");
    }
    assert_get_fails(OBJECTS, ERR_NO_KEY);
    assert_refused(world, world_put(world, 0, key_of(first), "second"), ERR_CORRUPT);
    assert_refused(world, world_delete(world, 0, key_of(end - 1)), ERR_CORRUPT);
    ck_assert_int_eq(list_prefix(""), ERR_CORRUPT);
    ck_assert_int_eq(list_prefix("key-1"), ERR_CORRUPT);
    ck_assert_int_eq(list_prefix("key-0"), ERR_OK);
    ck_assert_int_eq(list_result((struct wire_list){.start_after = slice_of_text("key-20")}),
                     ERR_OK);
    ck_assert_int_eq(list_result((struct wire_list){.bucket = OTHER_BUCKET}), ERR_OK);
    expect(world_put(world, 0, key_of(end), "first"), ERR_OK);
    expect(put_other(key_of(first)), ERR_OK);
}

START_TEST(a_lost_range_is_resynced_and_fails_only_what_lies_in_it)
{
    lose_objects(10, 20);
    ck_assert_uint_eq(damage_flags(1), HAS_OPEN_LOSS);
    assert_only_lost(10, 20);
    join(4, "14");
    assert_only_lost(10, 20);
    stop_node(1);
    stop_node(4);
    world_restart(world, 4);
    reconfigure("4");
    settle();
    ck_assert_uint_eq(damage_flags(4), HAS_OPEN_LOSS);
    assert_only_lost(10, 20);
}
END_TEST

START_TEST(the_last_block_of_a_chain_costs_only_the_buckets_that_had_records_in_it)
{
    world->history = world->version;
    push_map();
    lose_block(1, record_key(35), cn_key_chain(1));
    reconfigure("1");
    settle();
    assert_get_fails(36, ERR_CORRUPT);
    expect(world_put(world, 0, key_of(3), "second"), ERR_OK);
    expect(put_other("new"), ERR_OK);
    ck_assert_int_eq(list_result((struct wire_list){.bucket = OTHER_BUCKET}), ERR_OK);
    join(4, "14");
}
END_TEST

START_TEST(a_donor_that_returns_after_the_resync_fills_the_range_on_every_replica)
{
    for (unsigned i = 11; i < 20; i += 2)
        expect(world_delete(world, 0, key_of(i)), ERR_OK);
    lose_objects(10, 20);
    join(4, "14");
    kv_memory_wipe(world->nodes[3].store);
    return_node(3);
    join(3, "143");
    return_node(2);
    settle();
    ck_assert(damage_flags(1) == 0 && damage_flags(4) == 0 && damage_flags(3) == 0);
    ck_assert(world_same_rows(world, 0, 1, 3) && world_same_rows(world, 0, 1, 4));
    assert_get(12, "first");
    assert_get_fails(13, ERR_NO_KEY);
    ck_assert_int_eq(list_prefix(""), ERR_OK);
    expect(world_put(world, 0, key_of(12), "second"), ERR_OK);
}
END_TEST

START_TEST(a_donor_that_fills_part_of_a_range_leaves_only_the_names)
{
    expect(world_put(world, 0, key_of(14), "second"), ERR_OK);
    lose_objects(10, 20);
    return_node(2);
    settle();
    assert_get(13, "first");
    assert_get_fails(14, ERR_CORRUPT);
    expect(world_put(world, 0, key_of(15), "second"), ERR_OK);
    ck_assert_uint_ne(world->nodes[2].flags[0] & WIRE_REPORT_SPARE, 0);
    join(2, "12");
    assert_get_fails(14, ERR_CORRUPT);
}
END_TEST

START_TEST(a_stale_replica_is_spare_only_in_the_epoch_in_which_it_was_asked)
{
    expect(world_put(world, 0, key_of(14), "second"), ERR_OK);
    return_node(2);
    lose_objects(14, 15);
    ck_assert_uint_ne(world->nodes[2].flags[0] & WIRE_REPORT_SPARE, 0);
    world->is_link_cut[1][2] = true;
    lose_objects(20, 25);
    ck_assert_uint_eq(world->nodes[2].flags[0] & WIRE_REPORT_SPARE, 0);
}
END_TEST

START_TEST(giving_up_changes_nothing_but_the_range)
{
    lose_objects(10, 20);
    join(4, "14");
    uint64_t epoch = world->rows[0].epoch;
    ck_assert_int_eq(give_up(), ERR_OK);
    settle();
    ck_assert(damage_flags(1) == 0 && damage_flags(4) == 0 && world->rows[0].epoch == epoch);
    ck_assert_uint_eq(list_damage(1)->items_count, 0);
    ck_assert_int_eq(list_prefix(""), ERR_OK);
    assert_get_fails(12, ERR_NO_KEY);
    expect(world_put(world, 0, key_of(13), "second"), ERR_OK);
    return_node(2);
    settle();
    join(2, "142");
    assert_get_fails(12, ERR_NO_KEY);
    assert_get(13, "second");
}
END_TEST

START_TEST(records_that_were_given_up_do_not_return_with_a_later_repair)
{
    lose_objects(10, 20);
    ck_assert_int_eq(give_up(), ERR_OK);
    settle();
    return_node(2);
    lose_objects(15, 25);
    ck_assert_uint_eq(damage_flags(1), 0);
    assert_get_fails(17, ERR_NO_KEY);
    assert_get(22, "first");
}
END_TEST

START_TEST(two_losses_are_filled_independently)
{
    expect(world_put(world, 0, key_of(31), "second"), ERR_OK);
    lose_objects(30, 32);
    lose_objects(10, 20);
    return_node(2);
    settle();
    assert_get(12, "first");
    assert_get(30, "first");
    assert_get_fails(31, ERR_CORRUPT);
    ck_assert_uint_ne(world->nodes[2].flags[0] & WIRE_REPORT_SPARE, 0);
}
END_TEST

START_TEST(giving_up_restores_a_key_and_its_newest_version_from_each_other)
{
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    struct origin id = expect(world_put(world, 0, key_of(5), "second"), ERR_OK);
    expect(world_put(world, 0, key_of(12), "second"), ERR_OK);
    lose_block(1, cn_key_versions(0, WORLD_BUCKET, slice_of_text(key_of(5))),
               cn_key_versions_end(0, WORLD_BUCKET, slice_of_text(key_of(5))));
    lose_objects(12, 13);
    join(4, "14");
    assert_get(5, "second");
    assert_refused(world, world_put(world, 0, key_of(5), "third"), ERR_CORRUPT);
    ck_assert_int_eq(give_up(), ERR_OK);
    settle();
    assert_get(12, "second");
    assert_value(world, send_get(key_of(5), (struct wire_get){.id = id}), "second");
    ck_assert(damage_flags(1) == 0 && damage_flags(4) == 0 && world_same_rows(world, 0, 1, 4));
}
END_TEST

START_TEST(replicas_that_all_lack_a_range_declare_it_once)
{
    return_node(2);
    join(2, "12");
    lose_block(1, record_key(10), record_key(20));
    lose_block(2, record_key(10), record_key(20));
    reconfigure("12");
    settle();
    ck_assert(damage_flags(1) == HAS_OPEN_LOSS && damage_flags(2) == HAS_OPEN_LOSS);
    assert_only_lost(10, 20);
}
END_TEST

START_TEST(nothing_is_declared_beside_a_replica_that_may_be_intact)
{
    return_node(2);
    join(2, "12");
    lose_block(1, record_key(10), record_key(20));
    lose_block(2, record_key(10), record_key(20));
    world->nodes[2].is_paused = true;
    reconfigure("12");
    settle();
    ck_assert_uint_eq(damage_flags(1), WIRE_REPORT_ROTTEN);
}
END_TEST

START_TEST(a_loss_without_bounds_is_not_given_up_by_an_entry)
{
    struct cn_key key = cn_key_object(0, OTHER_BUCKET, slice_of_text("vanishes"));
    expect(put_other("vanishes"), ERR_OK);
    world_advance(world, 300000);
    ck_assert(kv_memory_lose(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
    lose_objects(10, 20);
    assert_get_fails(OBJECTS, ERR_CORRUPT);
    ck_assert_int_eq(give_up(), ERR_UNSUPPORTED);
}
END_TEST

START_TEST(a_lost_loss_record_hides_no_loss)
{
    lose_objects(10, 20);
    world_advance(world, 2000000);
    lose_block(1, cn_key_object(0, CN_LOSS_BUCKET, slice_of(NULL, 0)), cn_key_chain(1));
    reconfigure("1");
    settle();
    assert_get_fails(12, ERR_CORRUPT);
    ck_assert_int_eq(give_up(), ERR_UNSUPPORTED);
}
END_TEST

START_TEST(a_chain_restart_gives_up_an_open_loss)
{
    lose_objects(10, 20);
    struct world_row *row = &world->rows[0];
    row->restarts[row->restarts_count++] = (struct wire_restart){.epoch = row->epoch + 1};
    reconfigure("1");
    settle();
    ck_assert_uint_eq(damage_flags(1), 0);
    assert_get_fails(12, ERR_NO_KEY);
    join(4, "14");
}
END_TEST

START_TEST(below_level_10_a_loss_stays_with_its_replica)
{
    world_free(world);
    world = world_new(4, 1);
    world->features = 9;
    reconfigure("12");
    set_up();
    lose_objects(10, 20);
    ck_assert_uint_eq(damage_flags(1), WIRE_REPORT_ROTTEN | WIRE_REPORT_LOST);
    assert_only_lost(10, 20);
    ck_assert_int_eq(give_up(), ERR_UNSUPPORTED);
}
END_TEST

/* Node 1 stores one more object. The chain is restarted from the stale replica of `node`, and node
 * 1 returns. */
static uint8_t flags_of_copy_after_restart_from(uint32_t node)
{
    expect(world_put(world, 0, key_of(OBJECTS), "lost"), ERR_OK);
    settle();
    stop_node(1);
    return_node(node);
    settle();
    struct world_row *row = &world->rows[0];
    row->restarts[row->restarts_count++] = (struct wire_restart){
        .epoch = row->epoch + 1, .position = world_view(world, node, 0).applied};
    world_row(world, 0, &node, 1, 0);
    return_node(1);
    world_push_all(world);
    settle();
    ck_assert_int_eq(aside_listed().state, WIRE_COPY_SET_ASIDE);
    return aside_listed().flags;
}

/* R62: `recover` skips the copies with a lower position in favor of a complete one. */
START_TEST(a_set_aside_copy_with_an_open_loss_is_incomplete)
{
    lose_objects(10, 20);
    ck_assert_uint_eq(flags_of_copy_after_restart_from(2), WIRE_COPY_INCOMPLETE);
}
END_TEST

START_TEST(a_set_aside_copy_with_a_given_up_loss_is_incomplete)
{
    lose_objects(10, 20);
    ck_assert_int_eq(give_up(), ERR_OK);
    ck_assert_uint_eq(flags_of_copy_after_restart_from(2), WIRE_COPY_INCOMPLETE);
}
END_TEST

START_TEST(a_loss_that_the_restarted_chain_has_given_up_too_leaves_a_copy_complete)
{
    lose_objects(10, 20);
    ck_assert_int_eq(give_up(), ERR_OK);
    join(4, "14");
    settle();
    stop_node(4);
    reconfigure("1");
    ck_assert_uint_eq(flags_of_copy_after_restart_from(4), 0);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_lost_range_is_resynced_and_fails_only_what_lies_in_it,
        the_last_block_of_a_chain_costs_only_the_buckets_that_had_records_in_it,
        a_donor_that_returns_after_the_resync_fills_the_range_on_every_replica,
        a_donor_that_fills_part_of_a_range_leaves_only_the_names,
        a_stale_replica_is_spare_only_in_the_epoch_in_which_it_was_asked,
        giving_up_changes_nothing_but_the_range,
        records_that_were_given_up_do_not_return_with_a_later_repair,
        two_losses_are_filled_independently,
        giving_up_restores_a_key_and_its_newest_version_from_each_other,
        replicas_that_all_lack_a_range_declare_it_once,
        nothing_is_declared_beside_a_replica_that_may_be_intact,
        a_loss_without_bounds_is_not_given_up_by_an_entry,
        a_lost_loss_record_hides_no_loss,
        a_chain_restart_gives_up_an_open_loss,
        below_level_10_a_loss_stays_with_its_replica,
        a_set_aside_copy_with_an_open_loss_is_incomplete,
        a_set_aside_copy_with_a_given_up_loss_is_incomplete,
        a_loss_that_the_restarted_chain_has_given_up_too_leaves_a_copy_complete,
    };
    return fixture_run("chain_lost_ranges", tests, ARRAY_COUNT(tests), set_up);
}
