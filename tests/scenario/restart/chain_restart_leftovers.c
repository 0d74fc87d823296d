/* A child chain is restarted while only the leftovers of its parent have the lost keys (R62). */
#include "base/features.h"
#include "chainnode/core/format/disk_chains.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/replica/set_aside_table.h"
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

static const struct wire_message *ask(uint32_t node, struct wire_rescue request)
{
    request.request = ++world->next_request;
    world_client(world, node, 1, &(struct wire_message){.type = WIRE_RESCUE, .u.rescue = request});
    if (request.step == WIRE_RESCUE_DISCARD)
        world_await_reply(world, request.request, 200000);
    const struct wire_message *reply = world_reply(world, request.request);
    ck_assert_int_eq(reply->type, WIRE_RESCUED);
    return reply;
}

/* Reads the copy as `catena admin recover` does. */
static unsigned count_objects(uint32_t node, struct wire_copy copy)
{
    struct wire_rescue next = {.step = WIRE_RESCUE_NEXT,
                               .number = copy.number,
                               .chain = copy.chain,
                               .restart_epoch = copy.restart.epoch};
    struct wire_rescue chunk = next;
    char key[KEY_BYTES];
    chunk.step = WIRE_RESCUE_CHUNK;
    for (unsigned count = 0;; count++) {
        struct wire_lost_object object = ask(node, next)->u.rescued.object;
        if (object.bucket == 0)
            return count;
        memcpy(key, object.key.data, object.key.length);
        next.bucket = object.bucket;
        next.key = slice_of(key, object.key.length);
        next.made = object.made;
        chunk.upload = object.upload;
        if (object.chunk_count > 0)
            ck_assert(slice_equal(buf_slice(ask(node, chunk)->payload), slice_of_text("chunk")));
    }
}

/* The objects in all set-aside copies of the chain. */
static unsigned count_set_aside(uint32_t node, uint32_t chain)
{
    unsigned count = 0;
    for (struct wire_copy copy = {.number = world->chains - 1};;) {
        const struct wire_rescued *reply =
            &ask(node, (struct wire_rescue){.number = copy.number + 1})->u.rescued;
        if (reply->copies_count == 0)
            return count;
        copy = reply->copies[0];
        ck_assert_int_eq(copy.state, WIRE_COPY_SET_ASIDE);
        ck_assert_uint_eq(count_objects(node, copy), copy.objects);
        count += copy.chain == chain ? (unsigned)copy.objects : 0;
    }
}

static void assert_is_pruned(uint32_t node)
{
    ck_assert_uint_eq(world_rows(world, node, CN_FAMILY_OBJECTS, 0),
                      keys_of("old", 0) + keys_of("lost", 0));
    ck_assert_uint_eq(cn_set_aside_summary(world->nodes[node].core).waiting, 0);
}

static void set_full(uint32_t node, bool is_full)
{
    world_event(world, node, &(struct cn_event){.kind = CN_EVENT_SPACE, .is_full = is_full});
}

START_TEST(the_head_of_the_parent_sets_the_lost_keys_aside_before_it_deletes_them)
{
    lose_child();
    restart_from(1, 3);
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(count_set_aside(4, 1), keys_of("lost", 1));
    ck_assert(has_alarm("SET_ASIDE"));
    assert_is_pruned(4);
}
END_TEST

START_TEST(a_restart_without_a_position_loses_all_leftovers)
{
    lose_child();
    restart_from(1, 4);
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(count_set_aside(4, 1), keys_of("old", 1) + keys_of("lost", 1));
    assert_is_pruned(4);
}
END_TEST

START_TEST(an_interrupted_copy_is_deleted_and_made_again)
{
    lose_child();
    order_restart(1, 3);
    world_push_all(world);
    uint32_t number = CN_SET_ASIDE_FIRST;
    for (unsigned i = 0; i < 1000 && world_rows(world, 4, CN_FAMILY_OBJECTS, number) == 0; i++)
        world_advance(world, 5000);
    ck_assert_uint_gt(world_rows(world, 4, CN_FAMILY_OBJECTS, number), 0);
    ck_assert_uint_eq(world_rows(world, 4, CN_FAMILY_CHUNKS, number), 0);
    world_crash(world, 4, SIZE_MAX);
    world_restart(world, 4);
    world_row_push(world, 0, "4", 0);
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(count_set_aside(4, 1), keys_of("lost", 1));
    assert_is_pruned(4);
}
END_TEST

START_TEST(on_a_full_disk_the_lost_keys_wait)
{
    lose_child();
    set_full(4, true);
    restart_from(1, 3);
    world_advance(world, PRUNE_US);
    ck_assert_uint_gt(cn_set_aside_summary(world->nodes[4].core).waiting, 0);
    set_full(4, false);
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(count_set_aside(4, 1), keys_of("lost", 1));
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
    set_full(4, true);
    restart_from(1, 3);
    world_advance(world, PRUNE_US);
    ck_assert(!is_rescued[4]);
    ck_assert(!is_rescued[3]);
    set_full(4, false);
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(count_set_aside(4, 1), keys_of("lost", 1));
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_OBJECTS, 0),
                      world_rows(world, 4, CN_FAMILY_OBJECTS, 0));
    ck_assert(!is_rescued[4]);
    ck_assert(is_rescued[3]);
}
END_TEST

/* Discards the node's next copy before its head deletes the leftovers. The head waits because the
 * child's replica on node 3 goes down. */
static void discard_at_once(uint32_t node)
{
    for (unsigned i = 0;
         i < 1000 && world_rows(world, node, CN_FAMILY_OBJECTS, CN_SET_ASIDE_FIRST) == 0; i++)
        world_advance(world, 5000);
    world_crash(world, 3, SIZE_MAX);
    world_row_push(world, 1, "3", 0);
    const struct wire_rescue list = {.number = CN_SET_ASIDE_FIRST};
    struct wire_copy copy = {0};
    for (unsigned i = 0; i < 300 && copy.state != WIRE_COPY_SET_ASIDE; i++) {
        world_advance(world, 20000);
        const struct wire_rescued *reply = &ask(node, list)->u.rescued;
        if (reply->copies_count > 0)
            copy = reply->copies[0];
    }
    ck_assert_int_eq(copy.state, WIRE_COPY_SET_ASIDE);
    (void)ask(node, (struct wire_rescue){.step = WIRE_RESCUE_DISCARD,
                                         .number = copy.number,
                                         .chain = copy.chain,
                                         .restart_epoch = copy.restart.epoch});
    ck_assert_uint_eq(world_rows(world, node, CN_FAMILY_OBJECTS, 0),
                      keys_of("old", 0) + keys_of("lost", 0) + keys_of("lost", 1));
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
    ck_assert_uint_eq(count_set_aside(4, 1), 0);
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
    ck_assert_uint_eq(count_set_aside(4, 1), keys_of("lost", 1));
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
    ck_assert_uint_eq(count_set_aside(4, 0), keys_of("lost", 0));
    ck_assert_uint_eq(count_set_aside(4, 1), keys_of("lost", 1));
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
    ck_assert_uint_eq(count_set_aside(4, 1), keys_of("lost", 1));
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
    ck_assert_uint_eq(count_set_aside(4, 0), keys_of("lost", 0));
    ck_assert_uint_eq(count_set_aside(4, 1), keys_of("lost", 1));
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
    ck_assert_uint_eq(count_set_aside(4, 1), keys_of("old", 1) + keys_of("lost", 1));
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
    ck_assert_uint_eq(count_set_aside(4, 1), keys_of("old", 1) + keys_of("lost", 1));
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
    ck_assert_uint_ge(count_set_aside(4, 1), keys_of("lost", 1));
}
END_TEST

START_TEST(a_stale_parent_that_was_restarted_first_waits_for_the_child)
{
    lose_child();
    restart_from(0, 3);
    world_restart(world, 4);
    world_row_push(world, 0, "3", 4);
    world_advance(world, PRUNE_US);
    ck_assert_uint_ne(world->nodes[4].flags[0] & WIRE_REPORT_BLOCKED, 0);
    ck_assert_uint_eq(cn_set_aside_summary(world->nodes[4].core).flags, WIRE_COPY_AWAITS_CHILD);
    restart_from(1, 3);
    world_advance(world, PRUNE_US);
    ck_assert(world->rows[0].is_synced);
    ck_assert_uint_eq(count_set_aside(4, 1), keys_of("lost", 1));
}
END_TEST

START_TEST(a_node_with_both_halves_sets_each_key_aside_once)
{
    lose_child();
    restart_from(1, 3);
    start_again(1);
    join(0, "4", 1);
    ck_assert_uint_eq(count_set_aside(1, 1), keys_of("lost", 1));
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
    ck_assert_uint_eq(count_set_aside(1, 1), 0);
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
    ck_assert_uint_eq(count_set_aside(4, 1), 0);
}

/* R100: the node has reported that it has nothing to set aside, so fragments may be gone. */
START_TEST(the_deletion_of_a_replica_does_not_make_it_miss_a_restart)
{
    miss_split_after_restart();
    world->gives_up_old = true;
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(world_rows(world, 4, CN_FAMILY_OBJECTS, 0), 0);
    ck_assert_uint_eq(count_set_aside(4, 1), 0);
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
    ck_assert_uint_eq(count_set_aside(4, 1), 0);
    restart_from(1, 2);
    world_advance(world, PRUNE_US);
    ck_assert_uint_gt(count_set_aside(4, 1), 0);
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
        ck_assert_uint_eq(count_set_aside(4, chain), keys_of("lost", chain));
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
        ck_assert_uint_eq(count_set_aside(4, chain), keys_of("lost", chain));
}
END_TEST

/* Node 3 misses the splits that make chains 1 and 3, and makes its replica of chain 1 from its
 * stale one of chain 0. That replica has no key of chain 3 until the catch-up brings the leftovers.
 */
START_TEST(a_new_head_deletes_the_leftovers_that_its_catch_up_has_brought)
{
    world_restart(world, 3);
    join(0, "1", 3);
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
    ck_assert_uint_eq(world->nodes[3].core->resyncs[WIRE_RESYNC_RETURNED], 1);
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

/* The chain's one unreadable copy on node 4; number 0 if it has none. */
static struct wire_copy unreadable_copy(uint32_t chain)
{
    const struct wire_rescued *reply =
        &ask(4, (struct wire_rescue){.number = CN_SET_ASIDE_FIRST})->u.rescued;
    struct wire_copy found = {0};
    for (uint32_t i = 0; i < reply->copies_count; i++) {
        if (reply->copies[i].chain != chain || (reply->copies[i].flags & WIRE_COPY_UNREADABLE) == 0)
            continue;
        ck_assert_uint_eq(found.number, 0);
        found = reply->copies[i];
    }
    return found;
}

static void discard_unreadable(uint32_t chain)
{
    struct wire_copy copy = unreadable_copy(chain);
    (void)ask(4, (struct wire_rescue){.step = WIRE_RESCUE_DISCARD,
                                      .number = copy.number,
                                      .chain = copy.chain,
                                      .restart_epoch = copy.restart.epoch});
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

static void return_blocked(enum fault fault, uint32_t joiner)
{
    world_restart(world, 4);
    break_leftover(1, fault);
    world_row_push(world, 0, "3", joiner);
    world_push_all(world);
    world_advance(world, PRUNE_US);
    ck_assert_uint_ne(unreadable_copy(1).number, 0);
    ck_assert(world_view(world, 4, 0).is_blocked);
    ck_assert_int_eq(world_view(world, 4, 0).role, CN_ROLE_NONE);
}

static void assert_leftovers_are_set_aside_later(enum fault fault, uint32_t joiner)
{
    leave_stale_parent();
    world->gives_up_old = true;
    for (unsigned i = 0; i < 3; i++) {
        return_blocked(fault, joiner);
        world_crash(world, 4, SIZE_MAX);
        kv_memory_mend(world->nodes[4].store);
    }
    start_again(4);
    join(0, "3", 4);
    ck_assert_uint_eq(unreadable_copy(1).number, 0);
    ck_assert_uint_eq(count_set_aside(4, 1), keys_of("lost", 1));
    ck_assert_uint_le(cn_set_aside_summary(world->nodes[4].core).undecided, 2);
}

START_TEST(a_stale_parent_that_hides_leftovers_is_not_resynced)
{
    assert_leftovers_are_set_aside_later(HIDDEN, 4);
}
END_TEST

START_TEST(a_stale_parent_with_a_corrupt_block_is_not_deleted)
{
    assert_leftovers_are_set_aside_later(CORRUPT_BLOCK, 0);
}
END_TEST

START_TEST(an_operator_can_give_up_the_corrupt_leftovers_of_a_stale_parent)
{
    leave_stale_parent();
    return_blocked(CORRUPT_VALUE, 4);
    ck_assert_uint_eq(count_set_aside(4, 1), keys_of("lost", 1) - 1);
    discard_unreadable(1);
    world_advance(world, PRUNE_US);
    ck_assert(world->rows[0].is_synced);
    ck_assert_uint_eq(count_set_aside(4, 1), 0);
}
END_TEST

START_TEST(a_leftover_with_a_corrupt_chunk_is_set_aside_when_the_chunk_returns)
{
    leave_stale_parent();
    struct cn_key key = chunk_key(last_lost_by(1));
    struct buf *chunk;
    ck_assert_int_eq(kv_get(&world->nodes[4].kv, CN_FAMILY_CHUNKS, cn_key_slice(&key), &chunk),
                     ERR_OK);
    for (unsigned i = 0; i < 3; i++) {
        return_blocked(CORRUPT_CHUNK, 4);
        ck_assert_uint_eq(count_set_aside(4, 1), keys_of("lost", 1) - 1);
        world_crash(world, 4, SIZE_MAX);
    }
    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, CN_FAMILY_CHUNKS, cn_key_slice(&key), slice_of(NULL, 0), chunk);
    ck_assert_int_eq(kv_memory_apply(world->nodes[4].store, batch), ERR_OK);
    kv_memory_sync(world->nodes[4].store);
    kv_batch_free(batch);
    buf_unref(chunk);
    start_again(4);
    join(0, "3", 4);
    ck_assert_uint_eq(count_set_aside(4, 1), keys_of("lost", 1));
    ck_assert_uint_eq(cn_set_aside_summary(world->nodes[4].core).undecided, 2);
}
END_TEST

START_TEST(a_head_with_a_corrupt_leftover_rests_until_it_is_given_up)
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
    uint64_t met = kv_memory_damage_met(world->nodes[4].store);
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(kv_memory_damage_met(world->nodes[4].store), met);
    ck_assert_uint_ne(unreadable_copy(1).number, 0);
    for (uint32_t chain = 1; chain < 4; chain++)
        ck_assert_uint_eq(count_set_aside(4, chain), keys_of("lost", chain) - (chain == 1 ? 1 : 0));
    ck_assert_uint_eq(unreadable_copy(2).number + unreadable_copy(3).number, 0);
    discard_unreadable(1);
    world_advance(world, PRUNE_US);
    ck_assert_uint_eq(count_set_aside(4, 1), 0);
    assert_is_pruned(4);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        the_head_of_the_parent_sets_the_lost_keys_aside_before_it_deletes_them,
        a_restart_without_a_position_loses_all_leftovers,
        an_interrupted_copy_is_deleted_and_made_again,
        on_a_full_disk_the_lost_keys_wait,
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
        a_stale_parent_that_was_restarted_first_waits_for_the_child,
        a_node_with_both_halves_sets_each_key_aside_once,
        a_restart_from_before_the_split_loses_no_leftovers,
        the_deletion_of_a_replica_does_not_make_it_miss_a_restart,
        a_resync_that_does_not_begin_does_not_make_a_replica_miss_a_restart,
        the_keys_of_a_grandchild_are_kept_and_set_aside_too,
        the_head_does_not_rest_between_its_heirs,
        a_new_head_deletes_the_leftovers_that_its_catch_up_has_brought,
        a_stale_parent_that_hides_leftovers_is_not_resynced,
        a_stale_parent_with_a_corrupt_block_is_not_deleted,
        an_operator_can_give_up_the_corrupt_leftovers_of_a_stale_parent,
        a_leftover_with_a_corrupt_chunk_is_set_aside_when_the_chunk_returns,
        a_head_with_a_corrupt_leftover_rests_until_it_is_given_up,
    };
    return fixture_run("chain_restart_leftovers", tests, ARRAY_COUNT(tests), put_keys);
}
