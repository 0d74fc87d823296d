/* A child chain is restarted while only the leftovers of its parent have the lost keys (R62). */
#include "base/features.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/replica/set_aside_table.h"
#include "tests/scenario/chain/lib/set_aside_copy.h"
#include "tests/scenario/restart/restarts.h"

enum { KEYS = 16, PRUNE_US = 6000000, UPLOAD = 77, KEY_BYTES = 16 };

static const char *name_of(const char *kind, unsigned i)
{
    static char name[KEY_BYTES];
    return text_format(name, sizeof name, "%s-%02u", kind, i);
}

/* Node 3 has the old keys in a stale replica. Node 1 alone has the lost ones, each with a chunk. */
static void put_keys(void)
{
    world->tells_deaths = true;
    begin_to_join();
    end_joining();
    for (unsigned i = 0; i < KEYS; i++)
        put(name_of("old", i), "x");
    world_advance(world, SETTLE_US);
    world_crash(world, 3, SIZE_MAX);
    reconfigure("1");
    for (unsigned i = 0; i < KEYS; i++) {
        world_stage(world, 0, name_of("lost", i), UPLOAD + i, 0, "chunk");
        world_run(world);
        expect(world_publish(world, 0, name_of("lost", i), UPLOAD + i, 1, 5, 5), ERR_OK);
    }
}

static unsigned keys_of(const char *kind, uint32_t chain)
{
    unsigned count = 0;
    for (unsigned i = 0; i < KEYS; i++)
        count += world_chain_of(world, name_of(kind, i)) == chain ? 1 : 0;
    ck_assert_uint_gt(count, 0);
    return count;
}

static void start_again(uint32_t node)
{
    world_restart(world, node);
    world_push_all(world);
    world_advance(world, SETTLE_US);
}

static void join(uint32_t chain, const char *members, uint32_t node)
{
    world_row_push(world, chain, members, node);
    for (unsigned i = 0; i < 300 && !world->rows[chain].is_synced; i++)
        world_advance(world, 10000);
    ck_assert(world->rows[chain].is_synced);
    world_advance(world, 100000); /* for the count */
}

/* The parent moves to node 4 before it has deleted anything, because the child's only replica is on
 * node 2, which is down. */
static void lose_child(void)
{
    ck_assert(world_split_now(world));
    world_row_push(world, 1, "2", 0);
    world_crash(world, 2, SIZE_MAX);
    world_push_all(world);
    join(0, "1", 4);
    world_crash(world, 1, SIZE_MAX);
    world_row_push(world, 0, "4", 0);
    world_advance(world, SETTLE_US);
    ck_assert_uint_eq(world_rows(world, 4, CN_FAMILY_OBJECTS, 0), (size_t)2 * KEYS);
    start_again(3);
}

static void assert_is_pruned(uint32_t node)
{
    ck_assert_uint_eq(world_rows(world, node, CN_FAMILY_OBJECTS, 0),
                      keys_of("old", 0) + keys_of("lost", 0));
    ck_assert_uint_eq(cn_set_aside_summary(world->nodes[node].core).waiting, 0);
}

START_TEST(the_head_of_the_parent_sets_the_lost_keys_aside_before_it_deletes_them)
{
    lose_child();
    restart_from(1, 3);
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(aside_count(4, 1), keys_of("lost", 1));
    ck_assert(has_alarm("SET_ASIDE"));
    assert_is_pruned(4);
}
END_TEST

START_TEST(a_restart_without_a_position_loses_all_leftovers)
{
    lose_child();
    restart_from(1, 4);
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(aside_count(4, 1), keys_of("old", 1) + keys_of("lost", 1));
    assert_is_pruned(4);
}
END_TEST

START_TEST(a_head_that_crashes_before_its_folder_is_made_has_deleted_nothing)
{
    lose_child();
    world->nodes[4].are_folders_held = true;
    restart_from(1, 3);
    world_advance(world, PRUNE_US);
    ck_assert_uint_ne(aside_copy(4, 1, 0).number, 0);
    world_crash(world, 4, SIZE_MAX);
    world->nodes[4].are_folders_held = false;
    world_restart(world, 4);
    world_row_push(world, 0, "4", 0);
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(aside_count(4, 1), keys_of("lost", 1));
    assert_is_pruned(4);
}
END_TEST

START_TEST(the_lost_keys_wait_while_their_folder_cannot_be_made)
{
    lose_child();
    world->nodes[4].folder_err = ERR_NO_SPACE;
    restart_from(1, 3);
    world_advance(world, PRUNE_US);
    ck_assert_uint_gt(cn_set_aside_summary(world->nodes[4].core).waiting, 0);
    world->nodes[4].folder_err = ERR_OK;
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(aside_count(4, 1), keys_of("lost", 1));
    assert_is_pruned(4);
}
END_TEST

static bool is_rescued[WORLD_NODES + 1];

static bool hear_rescued(struct world *of, uint32_t node, const struct wire_heartbeat *beat,
                         void *context)
{
    (void)of;
    (void)context;
    if (beat->coding_count > 0)
        is_rescued[node] = beat->coding->is_rescued;
    return false;
}

/* R100: the tail may be the next head, and then it sets aside records whose stubs need fragments.
 */
START_TEST(every_replica_with_leftovers_keeps_the_fragments_of_a_restarted_child)
{
    lose_child();
    join(0, "4", 3);
    world_row_push(world, 0, "43", 0);
    world->coding = (struct wire_coding_policy){.version = ++world->version};
    world->on_beat = hear_rescued;
    world->nodes[4].folder_err = ERR_NO_SPACE;
    restart_from(1, 3);
    world_advance(world, PRUNE_US);
    ck_assert(!is_rescued[4]);
    ck_assert(!is_rescued[3]);
    world->nodes[4].folder_err = ERR_OK;
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(aside_count(4, 1), keys_of("lost", 1));
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_OBJECTS, 0),
                      world_rows(world, 4, CN_FAMILY_OBJECTS, 0));
    ck_assert(!is_rescued[4]);
    ck_assert(!is_rescued[3]);
    aside_discard(3, aside_copy(3, 1, 0));
    ck_assert(is_rescued[3]);
}
END_TEST

/* Discards the node's copy before its head deletes the leftovers. The head waits because the
 * child's replica on node 3 goes down. */
static void discard_at_once(uint32_t node)
{
    world->nodes[node].are_folders_held = true;
    world_advance(world, PRUNE_US);
    world_crash(world, 3, SIZE_MAX);
    world_row_push(world, 1, "3", 0);
    world->nodes[node].are_folders_held = false;
    world_advance(world, SETTLE_US);
    aside_discard(node, aside_copy(node, 1, 0));
    ck_assert_uint_eq(world_rows(world, node, CN_FAMILY_OBJECTS, 0), (size_t)2 * KEYS);
}

START_TEST(leftovers_whose_copy_is_discarded_are_not_set_aside_again)
{
    lose_child();
    order_restart(1, 3);
    world_push_all(world);
    discard_at_once(4);
    world_restart(world, 3);
    world_row_push(world, 1, "3", 0);
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(aside_count(4, 1), 0);
    assert_is_pruned(4);
}
END_TEST

START_TEST(a_discard_does_not_give_up_what_a_later_restart_loses)
{
    lose_child();
    order_restart(1, 3);
    world_push_all(world);
    discard_at_once(4);
    restart_from(1, 4);
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(aside_count(4, 1), keys_of("old", 1) + keys_of("lost", 1));
    assert_is_pruned(4);
}
END_TEST

START_TEST(a_stale_parent_sets_the_lost_keys_aside_before_its_resync)
{
    lose_child();
    restart_from(0, 3);
    restart_from(1, 3);
    world_advance(world, PRUNE_US);
    world_restart(world, 4);
    join(0, "3", 4);
    ck_assert_uint_eq(aside_count(4, 0), keys_of("lost", 0));
    ck_assert_uint_eq(aside_count(4, 1), keys_of("lost", 1));
}
END_TEST

START_TEST(a_stale_parent_sets_the_lost_keys_aside_before_it_is_deleted)
{
    lose_child();
    restart_from(0, 3);
    restart_from(1, 3);
    world->gives_up_old = true;
    start_again(4);
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(world_rows(world, 4, CN_FAMILY_OBJECTS, 0), 0);
    ck_assert_uint_eq(aside_count(4, 1), keys_of("lost", 1));
}
END_TEST

/* Below feature level 10 both restarts can have the same epoch, like one from before the split. */
static void restart_both_alike(uint32_t node)
{
    uint64_t epoch = world->rows[0].epoch + world->rows[1].epoch;
    for (uint32_t chain = 0; chain < 2; chain++) {
        world->rows[chain].epoch = epoch;
        order_restart(chain, node);
    }
    ck_assert_mem_eq(world->rows[0].restarts, world->rows[1].restarts, sizeof(struct wire_restart));
    world_push_all(world);
    world_advance(world, PRUNE_US);
}

START_TEST(equal_restarts_of_both_halves_do_not_hide_the_lost_keys_from_a_resync)
{
    lose_child();
    restart_both_alike(3);
    world_restart(world, 4);
    join(0, "3", 4);
    ck_assert_uint_eq(aside_count(4, 0), keys_of("lost", 0));
    ck_assert_uint_eq(aside_count(4, 1), keys_of("lost", 1));
}
END_TEST

START_TEST(equal_restarts_without_a_position_do_not_hide_the_lost_keys_from_a_deletion)
{
    lose_child();
    start_again(2);
    world->nodes[2].flags[0] = world->nodes[2].flags[1] = 0; /* it reports no complete replica */
    restart_both_alike(2);
    world->gives_up_old = true;
    start_again(4);
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(world_rows(world, 4, CN_FAMILY_OBJECTS, 0), 0);
    ck_assert_uint_eq(aside_count(4, 1), keys_of("old", 1) + keys_of("lost", 1));
}
END_TEST

static void lose_child_below_level_10(void)
{
    world->features = FEATURES_RETIRED - 1;
    world_crash(world, 4, SIZE_MAX);
    start_again(4);
    lose_child();
}

static void assert_head_sets_all_leftovers_aside(void)
{
    world->nodes[4].flags[0] = 0; /* it reports no complete replica */
    restart_both_alike(4);
    ck_assert_uint_eq(aside_count(4, 1), keys_of("old", 1) + keys_of("lost", 1));
    assert_is_pruned(4);
}

START_TEST(equal_restarts_without_a_position_do_not_hide_the_lost_keys_from_the_head)
{
    lose_child_below_level_10();
    assert_head_sets_all_leftovers_aside();
}
END_TEST

START_TEST(an_upgrade_does_not_make_equal_restarts_count_as_one)
{
    lose_child_below_level_10();
    world->features = FEATURES_KNOWN;
    world_advance(world, SETTLE_US);
    assert_head_sets_all_leftovers_aside();
}
END_TEST

START_TEST(equal_restarts_do_not_hide_an_earlier_restart_of_the_child)
{
    lose_child_below_level_10();
    order_restart(1, 3);
    world->rows[0].epoch = world->rows[1].epoch += world->rows[0].epoch;
    order_restart(0, 4);
    order_restart(1, 3);
    world->rows[1].restarts[1] = world->rows[0].restarts[0];
    world_push_all(world);
    world_advance(world, PRUNE_US);
    ck_assert_uint_ge(aside_count(4, 1), keys_of("lost", 1));
}
END_TEST

START_TEST(a_stale_parent_that_joins_while_the_child_is_down_keeps_its_keys)
{
    lose_child();
    restart_from(0, 3);
    world_restart(world, 4);
    world_row_push(world, 0, "3", 4);
    world_advance(world, PRUNE_US);
    ck_assert(world->rows[0].is_synced);
    ck_assert_uint_eq(cn_set_aside_summary(world->nodes[4].core).flags, WIRE_COPY_AWAITS_CHILD);
    restart_from(1, 3);
    world_advance(world, PRUNE_US);
    ck_assert(world->rows[0].is_synced);
    ck_assert_uint_eq(aside_count(4, 1), keys_of("lost", 1));
}
END_TEST

START_TEST(a_node_with_both_halves_sets_each_key_aside_once)
{
    lose_child();
    restart_from(1, 3);
    start_again(1);
    join(0, "4", 1);
    ck_assert_uint_eq(aside_count(1, 1), keys_of("lost", 1));
}
END_TEST

START_TEST(a_restart_from_before_the_split_loses_no_leftovers)
{
    world_row_push(world, 0, "1", 0);
    struct world_row *row = &world->rows[0];
    row->restarts[row->restarts_count++] = (struct wire_restart){.epoch = row->epoch + 1};
    reconfigure("1");
    ck_assert(world_split_now(world));
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(aside_count(1, 1), 0);
    assert_is_pruned(1);
}
END_TEST

/* Node 4 takes part in a restart, applies nothing after it, and misses the split. */
static void miss_split_after_restart(void)
{
    join(0, "1", 4);
    reconfigure("14");
    world_advance(world, SETTLE_US);
    struct world_row *row = &world->rows[0];
    row->restarts[row->restarts_count++] = (struct wire_restart){.epoch = row->epoch + 1};
    reconfigure("14");
    world_advance(world, SETTLE_US);
    world_crash(world, 4, SIZE_MAX);
    reconfigure("1");
    ck_assert(world_split_now(world));
    world_restart(world, 3);
    join(1, "1", 2);
    world_row_push(world, 1, "12", 0);
    join(1, "12", 3);
    world_row_push(world, 1, "123", 0);
    start_again(4);
    ck_assert_uint_lt(world_view(world, 4, 0).applied.epoch, row->restarts[0].epoch);
    ck_assert_uint_eq(aside_count(4, 1), 0);
}

/* R100: the node has reported that it has nothing to set aside, so fragments may be gone. */
START_TEST(the_deletion_of_a_replica_does_not_make_it_miss_a_restart)
{
    miss_split_after_restart();
    world->gives_up_old = true;
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(world_rows(world, 4, CN_FAMILY_OBJECTS, 0), 0);
    ck_assert_uint_eq(aside_count(4, 1), 0);
}
END_TEST

START_TEST(a_resync_that_does_not_begin_does_not_make_a_replica_miss_a_restart)
{
    miss_split_after_restart();
    world_crash(world, 1, SIZE_MAX);
    world_row_push(world, 0, "1", 4);
    world_advance(world, SETTLE_US);
    world_row_push(world, 0, "1", 0);
    world_advance(world, PRUNE_US);
    ck_assert(world_view(world, 4, 0).is_syncing);
    ck_assert_uint_eq(aside_count(4, 1), 0);
    restart_from(1, 2);
    world_advance(world, PRUNE_US);
    ck_assert_uint_gt(aside_count(4, 1), 0);
}
END_TEST

/* Chain 0 still has the keys of all the other chains, whose only replicas are on node 2. */
static void lose_heirs(uint32_t splits)
{
    lose_child();
    world->chains = 1U << splits;
    for (uint32_t chain = 2; chain < world->chains; chain++)
        world->rows[chain] = world->rows[chain % 2];
    for (uint32_t chain = 0; chain < world->chains; chain++) {
        world->rows[chain].splits = splits;
        world_row_push(world, chain, chain == 0 ? "4" : "2", 0);
    }
    world_advance(world, SETTLE_US);
}

START_TEST(the_keys_of_a_grandchild_are_kept_and_set_aside_too)
{
    lose_heirs(2);
    restart_from(1, 3);
    restart_from(2, 3);
    world_advance(world, PRUNE_US);
    restart_from(3, 3);
    world_advance(world, 2 * (uint64_t)PRUNE_US);
    for (uint32_t chain = 1; chain < 4; chain++)
        ck_assert_uint_eq(aside_count(4, chain), keys_of("lost", chain));
    assert_is_pruned(4);
}
END_TEST

START_TEST(the_head_does_not_rest_between_its_heirs)
{
    lose_heirs(2);
    for (uint32_t chain = 1; chain < 4; chain++)
        order_restart(chain, 3);
    world_push_all(world);
    world_advance(world, PRUNE_US / 2);
    ck_assert_uint_eq(world_rows(world, 4, CN_FAMILY_OBJECTS, 0),
                      keys_of("old", 0) + keys_of("lost", 0));
    for (uint32_t chain = 1; chain < 4; chain++)
        ck_assert_uint_eq(aside_count(4, chain), keys_of("lost", chain));
}
END_TEST

/* Node 3 misses the splits that make chains 1 and 3, and makes its replica of chain 1 from its
 * stale one of chain 0. That replica has none of the leftovers of chain 3. A catch-up would not
 * bring the open uploads among them, and the replica checksum would not show that. */
START_TEST(a_replica_that_skipped_a_split_gets_all_leftovers_and_deletes_them)
{
    world_restart(world, 3);
    join(0, "1", 3);
    for (unsigned i = 0; i < KEYS; i++) {
        world_stage(world, 0, name_of("old", i), UPLOAD + KEYS + i, 0, "chunk");
        world_run(world);
    }
    world_advance(world, SETTLE_US);
    world_crash(world, 3, SIZE_MAX);
    reconfigure("1");
    ck_assert(world_split_now(world));
    for (unsigned i = 0; i < KEYS; i++) {
        put(name_of("old", i), "y");
        put(name_of("lost", i), "y");
    }
    ck_assert(world_split_now(world));
    ck_assert(world_split_now(world));
    world_crash(world, 2, SIZE_MAX);
    world_row_push(world, 3, "2", 0);
    world_restart(world, 3);
    world_row_push(world, 1, "1", 3);
    world_push_all(world);
    world_advance(world, PRUNE_US);
    ck_assert(world->rows[1].is_synced);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_UPLOADS, 1),
                      keys_of("old", 1) + keys_of("old", 3));
    size_t own = keys_of("old", 1) + keys_of("lost", 1);
    ck_assert_uint_gt(world_rows(world, 3, CN_FAMILY_OBJECTS, 1), own);
    world_row_push(world, 1, "13", 0);
    world_advance(world, SETTLE_US);
    world_crash(world, 3, SIZE_MAX);
    world_restart(world, 3);
    world_row_push(world, 1, "3", 0);
    world_row_push(world, 3, "1", 0);
    world_push_all(world);
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_OBJECTS, 1), own);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_UPLOADS, 1), keys_of("old", 1));
}
END_TEST

/* ---- records that cannot be read ---- */

enum fault { HIDDEN, CORRUPT_BLOCK, CORRUPT_VALUE, CORRUPT_CHUNK };

static unsigned last_lost_by(uint32_t heir)
{
    unsigned last = KEYS - 1;
    while (world_chain_of(world, name_of("lost", last)) != heir)
        last--;
    return last;
}

/* Of the object's one chunk in the parent. */
static struct cn_key chunk_key(unsigned lost)
{
    struct cn_key key = cn_key_object(0, WORLD_BUCKET, slice_of_text(name_of("lost", lost)));
    struct buf *record;
    struct cn_object_row row;
    ck_assert_int_eq(kv_get(&world->nodes[4].kv, CN_FAMILY_OBJECTS, cn_key_slice(&key), &record),
                     ERR_OK);
    ck_assert(cn_object_row_decode(buf_slice(record), &row));
    buf_unref(record);
    return cn_key_chunk(0, row.upload, 0);
}

static void break_leftover(uint32_t heir, enum fault fault)
{
    unsigned last = last_lost_by(heir);
    struct cn_key key = cn_key_object(0, WORLD_BUCKET, slice_of_text(name_of("lost", last)));
    struct kv_memory *store = world->nodes[4].store;
    world->are_disks_broken = true;
    if (fault == CORRUPT_CHUNK) {
        key = chunk_key(last);
        ck_assert(kv_memory_damage(store, CN_FAMILY_CHUNKS, cn_key_slice(&key)));
    } else if (fault == CORRUPT_VALUE) {
        ck_assert(kv_memory_damage(store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
    } else {
        kv_memory_cut(store, CN_FAMILY_OBJECTS, cn_key_slice(&key),
                      fault == HIDDEN ? ERR_OK : ERR_CORRUPT);
    }
}

static bool is_unreadable(uint32_t chain)
{
    return (aside_copy(4, chain, 0).flags & WIRE_COPY_UNREADABLE) != 0;
}

/* The parent loses nothing, so only its leftovers keep the stale replica on node 4. */
static void leave_stale_parent(void)
{
    lose_child();
    join(0, "4", 3);
    world_crash(world, 4, SIZE_MAX);
    world_row_push(world, 0, "3", 0);
    restart_from(1, 3);
    world_advance(world, PRUNE_US);
}

/* Its replica is resynced or deleted in spite of the fault. */
static void return_with(enum fault fault, uint32_t joiner)
{
    world_restart(world, 4);
    break_leftover(1, fault);
    world_row_push(world, 0, "3", joiner);
    world_push_all(world);
    world_advance(world, PRUNE_US);
    ck_assert(!world_view(world, 4, 0).is_blocked);
}

static void assert_leftovers_are_offered_later(enum fault fault, uint32_t joiner)
{
    leave_stale_parent();
    world->gives_up_old = true;
    return_with(fault, joiner);
    ck_assert(is_unreadable(1));
    world_crash(world, 4, SIZE_MAX);
    aside_mend(4);
    start_again(4);
    join(0, "3", 4);
    ck_assert(!is_unreadable(1));
    ck_assert_uint_eq(aside_count(4, 1), keys_of("lost", 1));
    ck_assert_uint_eq(cn_set_aside_summary(world->nodes[4].core).undecided, 1);
}

START_TEST(leftovers_that_a_stale_parent_hides_outlive_its_resync)
{
    assert_leftovers_are_offered_later(HIDDEN, 4);
}
END_TEST

START_TEST(leftovers_in_a_corrupt_block_outlive_the_deletion_of_the_parent)
{
    assert_leftovers_are_offered_later(CORRUPT_BLOCK, 0);
}
END_TEST

START_TEST(an_operator_can_give_up_the_corrupt_leftovers_of_a_stale_parent)
{
    leave_stale_parent();
    return_with(CORRUPT_VALUE, 4);
    ck_assert(world->rows[0].is_synced && is_unreadable(1));
    ck_assert_uint_eq(aside_count(4, 1), keys_of("lost", 1) - 1);
    aside_discard(4, aside_copy(4, 1, 0));
    ck_assert_uint_eq(aside_count(4, 1), 0);
}
END_TEST

START_TEST(a_tail_preserves_the_leftover_that_its_head_cannot_read)
{
    lose_child();
    join(0, "4", 3);
    world_row_push(world, 0, "43", 0);
    break_leftover(1, CORRUPT_CHUNK);
    restart_from(1, 3);
    world_advance(world, PRUNE_US);
    assert_is_pruned(3);
    ck_assert_uint_eq(aside_count(4, 1), keys_of("lost", 1) - 1);
    ck_assert_uint_eq(aside_count(3, 1), keys_of("lost", 1));
}
END_TEST

START_TEST(a_leftover_with_a_corrupt_chunk_is_offered_when_the_chunk_returns)
{
    leave_stale_parent();
    struct cn_key key = chunk_key(last_lost_by(1));
    struct buf *chunk = aside_damage(world->nodes[4].store, CN_FAMILY_CHUNKS, key);
    return_with(CORRUPT_CHUNK, 4);
    ck_assert(world->rows[0].is_synced);
    ck_assert_uint_eq(aside_count(4, 1), keys_of("lost", 1) - 1);
    aside_store(aside_folder(4, aside_copy(4, 1, 0), NULL), CN_FAMILY_CHUNKS, key,
                buf_slice(chunk));
    buf_unref(chunk);
    ck_assert_uint_eq(aside_count(4, 1), keys_of("lost", 1));
}
END_TEST

START_TEST(a_head_preserves_a_corrupt_leftover_and_deletes_it)
{
    /* So large that the head can read the records without their values. */
    char value[CN_OUTSIDE_BYTES_MIN + 1] = {0};
    memset(value, 'x', sizeof value - 1);
    for (unsigned i = 0; i < KEYS; i++)
        put(name_of("lost", i), value);
    lose_heirs(2);
    kv_memory_set_heads(world->nodes[4].store, CN_FAMILY_OBJECTS, cn_object_head_bytes);
    break_leftover(1, CORRUPT_VALUE);
    for (uint32_t chain = 1; chain < 4; chain++)
        order_restart(chain, 3);
    world_push_all(world);
    world_advance(world, 2 * (uint64_t)PRUNE_US);
    assert_is_pruned(4);
    for (uint32_t chain = 1; chain < 4; chain++)
        ck_assert_uint_eq(aside_count(4, chain), keys_of("lost", chain) - (chain == 1 ? 1 : 0));
    ck_assert(!is_unreadable(2) && !is_unreadable(3));
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        the_head_of_the_parent_sets_the_lost_keys_aside_before_it_deletes_them,
        a_restart_without_a_position_loses_all_leftovers,
        a_head_that_crashes_before_its_folder_is_made_has_deleted_nothing,
        the_lost_keys_wait_while_their_folder_cannot_be_made,
        every_replica_with_leftovers_keeps_the_fragments_of_a_restarted_child,
        leftovers_whose_copy_is_discarded_are_not_set_aside_again,
        a_discard_does_not_give_up_what_a_later_restart_loses,
        a_stale_parent_sets_the_lost_keys_aside_before_its_resync,
        a_stale_parent_sets_the_lost_keys_aside_before_it_is_deleted,
        equal_restarts_of_both_halves_do_not_hide_the_lost_keys_from_a_resync,
        equal_restarts_without_a_position_do_not_hide_the_lost_keys_from_a_deletion,
        equal_restarts_without_a_position_do_not_hide_the_lost_keys_from_the_head,
        an_upgrade_does_not_make_equal_restarts_count_as_one,
        equal_restarts_do_not_hide_an_earlier_restart_of_the_child,
        a_stale_parent_that_joins_while_the_child_is_down_keeps_its_keys,
        a_node_with_both_halves_sets_each_key_aside_once,
        a_restart_from_before_the_split_loses_no_leftovers,
        the_deletion_of_a_replica_does_not_make_it_miss_a_restart,
        a_resync_that_does_not_begin_does_not_make_a_replica_miss_a_restart,
        the_keys_of_a_grandchild_are_kept_and_set_aside_too,
        the_head_does_not_rest_between_its_heirs,
        a_replica_that_skipped_a_split_gets_all_leftovers_and_deletes_them,
        leftovers_that_a_stale_parent_hides_outlive_its_resync,
        leftovers_in_a_corrupt_block_outlive_the_deletion_of_the_parent,
        an_operator_can_give_up_the_corrupt_leftovers_of_a_stale_parent,
        a_tail_preserves_the_leftover_that_its_head_cannot_read,
        a_leftover_with_a_corrupt_chunk_is_offered_when_the_chunk_returns,
        a_head_preserves_a_corrupt_leftover_and_deletes_it,
    };
    return fixture_run("chain_restart_leftovers", tests, ARRAY_COUNT(tests), put_keys);
}
