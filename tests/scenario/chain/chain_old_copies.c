/* A node deletes what it has of chains that it has left, when the masters need it no more (R44). */
#include "chainnode/core/format/disk_chains.h"
#include "tests/scenario/chain/lib/chain_assert.h"
#include "tests/unit/base/suite.h"

enum { OBJECTS = 700 };

static void put_all(struct world *world, uint32_t chain, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        char key[16];
        world_put(world, chain, text_format(key, sizeof key, "%u", i), "value");
        if (i % 50 == 49)
            world_run(world);
    }
    world_stage(world, chain, "large", 77, 0, "chunk");
    world_stage(world, chain, "large", 77, 1, "rest");
    world_run(world);
    world_publish(world, chain, "large", 77, 2, 5, 9);
    world_run(world);
}

/* Node 3 is in chains 0 and 1, then it leaves chain 0. */
static struct world *with_an_old_copy(void)
{
    struct world *world = world_new(3, 2);
    world_row_push(world, 0, "123", 0);
    world_row_push(world, 1, "123", 0);
    world_run(world);
    put_all(world, 0, OBJECTS);
    put_all(world, 1, 10);
    world_advance(world, 1000000);
    world_row_push(world, 0, "12", 0);
    world_advance(world, 1000000);
    return world;
}

static size_t rows_of(const struct world *world, uint32_t node, uint32_t chain)
{
    size_t count = 0;
    for (unsigned family = CN_FAMILY_META + 1; family < CN_FAMILY_COUNT; family++)
        count += world_rows(world, node, family, chain);
    return count;
}

static uint32_t chains_on(const struct world *world, uint32_t node)
{
    uint32_t count = 0;
    ck_assert_int_eq(cn_disk_chains_count(&world->nodes[node].kv, &count), ERR_OK);
    return count;
}

static bool is_half_deleted(const struct world *world)
{
    size_t left = world_rows(world, 3, CN_FAMILY_OBJECTS, 0);
    return left > 0 && left < OBJECTS;
}

/* Until some rows are gone, and not all. */
static void delete_half(struct world *world)
{
    world->gives_up_old = true;
    for (unsigned i = 0; i < 1000 && !is_half_deleted(world); i++)
        world_advance(world, 2000);
    ck_assert(is_half_deleted(world));
}

START_TEST(a_copy_stays_until_the_masters_give_it_up_and_then_goes_as_a_whole)
{
    struct world *world = with_an_old_copy();
    size_t others = rows_of(world, 1, 0);
    world_advance(world, 5000000);
    ck_assert_uint_eq(rows_of(world, 3, 0), others);
    ck_assert_uint_eq(world->nodes[3].old_copies, 1);
    ck_assert_uint_eq(world->nodes[1].old_copies, 0);
    world->gives_up_old = true;
    world_advance(world, 1000000);
    ck_assert_uint_eq(rows_of(world, 3, 0), 0);
    ck_assert_uint_eq(chains_on(world, 3), 1);
    ck_assert_uint_eq(world->nodes[3].old_copies, 0);
    ck_assert_uint_eq(rows_of(world, 1, 0), others);
    ck_assert(world_same_rows(world, 1, 1, 3));
    uint64_t put = world_put(world, 1, "more", "x");
    world_run(world);
    ck_assert_uint_eq(updated(world, put)->replicas_durable, 3);
    world_free(world);
}
END_TEST

/* Once the replica's state is gone, nothing would find them. */
START_TEST(records_that_a_scan_skips_without_an_error_are_deleted_too)
{
    static const uint8_t in_chain_0[] = {0, 0, 0, 0, 0};
    struct world *world = with_an_old_copy();
    struct kv_memory *store = world->nodes[3].store;
    kv_memory_cut(store, CN_FAMILY_OBJECTS, slice_of(in_chain_0, sizeof in_chain_0), ERR_OK);
    kv_memory_cut(store, CN_FAMILY_CHUNKS, slice_of(in_chain_0, sizeof in_chain_0), ERR_OK);
    world->gives_up_old = true;
    world_advance(world, 1000000);
    kv_memory_mend(store);
    ck_assert_uint_eq(chains_on(world, 3), 1);
    ck_assert_uint_eq(rows_of(world, 3, 0), 0);
    ck_assert(world_same_rows(world, 1, 1, 3));
    world_free(world);
}
END_TEST

/* What is left never counts as a copy, and goes too. */
START_TEST(a_kill_in_the_middle_leaves_half_a_copy_that_goes_later)
{
    struct world *world = with_an_old_copy();
    delete_half(world);
    world->gives_up_old = false;
    world_crash(world, 3, SIZE_MAX);
    world_restart(world, 3);
    world_advance(world, 1000000);
    ck_assert(is_half_deleted(world));
    ck_assert_uint_eq(world->nodes[3].flags[0] & WIRE_REPORT_HOLDS, 0);
    ck_assert_uint_ne(world->nodes[3].flags[0] & WIRE_REPORT_SYNCING, 0);
    ck_assert_uint_eq(world->nodes[3].old_copies,
                      1); /* the row of chain 1 names its earlier life */
    world->gives_up_old = true;
    world_advance(world, 1000000);
    ck_assert_uint_eq(rows_of(world, 3, 0), 0);
    ck_assert_uint_eq(chains_on(world, 3), 1);
    world_free(world);
}
END_TEST

START_TEST(a_node_that_joins_again_meanwhile_gets_everything)
{
    struct world *world = with_an_old_copy();
    delete_half(world);
    world_row_push(world, 0, "12", 3);
    for (unsigned i = 0; i < 200 && !world->rows[0].is_synced; i++)
        world_advance(world, 50000);
    ck_assert(world->rows[0].is_synced);
    world_row_push(world, 0, "123", 0);
    world_advance(world, 1000000);
    ck_assert_int_eq(world_view(world, 3, 0).role, CN_ROLE_TAIL);
    ck_assert(world_same_rows(world, 0, 1, 3));
    ck_assert_uint_gt(rows_of(world, 3, 0), OBJECTS);
    /* The word of then says nothing of the copy of now. */
    world->gives_up_old = false;
    world_row_push(world, 0, "12", 0);
    world_advance(world, 1000000);
    ck_assert_uint_gt(rows_of(world, 3, 0), OBJECTS);
    world_free(world);
}
END_TEST

static bool answers_late(struct world *world, uint32_t node, const struct wire_heartbeat *beat,
                         void *context)
{
    struct wire_message reply = {.type = WIRE_BEAT_REPLY};
    reply.u.beat_reply = (struct wire_beat_reply){.beat = beat->beat,
                                                  .incarnation = beat->incarnation,
                                                  .lease = true,
                                                  .lease_ms = 1000,
                                                  .lease_map_version = world->version,
                                                  .old_chain = 0,
                                                  .old_epoch = *(const uint64_t *)context};
    struct cn_event event = {.kind = CN_EVENT_RECEIVE_MASTER, .message = &reply};
    world_event(world, node, &event);
    return true;
}

/* It may come late, doubled, or to a node that is a member again. */
START_TEST(an_answer_about_another_row_deletes_nothing)
{
    struct world *world = with_an_old_copy();
    uint64_t epoch = world->rows[0].epoch;
    size_t rows = rows_of(world, 3, 0);
    world_row_push(world, 0, "21", 0);
    world->on_beat = answers_late;
    world->on_beat_context = &epoch;
    world_advance(world, 1000000);
    ck_assert_uint_eq(rows_of(world, 3, 0), rows);
    epoch++; /* of this row: members keep what they have */
    world_advance(world, 1000000);
    ck_assert_uint_eq(rows_of(world, 3, 0), 0);
    ck_assert_uint_eq(rows_of(world, 2, 0), rows);
    ck_assert_uint_eq(rows_of(world, 1, 0), rows);
    world_free(world);
}
END_TEST

static bool notes_beat(struct world *world, uint32_t node, const struct wire_heartbeat *beat,
                       void *context)
{
    (void)world;
    if (node == 3)
        *(struct wire_beat_reply *)context =
            (struct wire_beat_reply){.beat = beat->beat, .incarnation = beat->incarnation};
    return false;
}

static void reply_to_node_3(struct world *world, struct wire_beat_reply reply)
{
    struct wire_message message = {.type = WIRE_BEAT_REPLY, .u.beat_reply = reply};
    world_event(world, 3, &(struct cn_event){.kind = CN_EVENT_RECEIVE_MASTER, .message = &message});
}

/* The new leader has been told that the replica is complete, and may restart the chain from it. */
START_TEST(a_former_leaders_permission_is_void_after_the_report_to_the_next)
{
    struct world *world = with_an_old_copy();
    size_t rows = rows_of(world, 3, 0);
    struct wire_beat_reply latest = {0};
    world->on_beat = notes_beat;
    world->on_beat_context = &latest;
    world_advance(world, 200000);
    struct wire_beat_reply permission = latest;
    permission.old_epoch = world->rows[0].epoch;
    world_advance(world, 200000);
    latest.want_full_report = true;
    reply_to_node_3(world, latest);
    world_advance(world, 200000);
    reply_to_node_3(world, permission);
    world_advance(world, 1000000);
    ck_assert_uint_eq(rows_of(world, 3, 0), rows);
    world->gives_up_old = true;
    world_advance(world, 1000000);
    ck_assert_uint_eq(rows_of(world, 3, 0), 0);
    world_free(world);
}
END_TEST

SUITE_MAIN("chain_old_copies", a_former_leaders_permission_is_void_after_the_report_to_the_next,
           a_copy_stays_until_the_masters_give_it_up_and_then_goes_as_a_whole,
           records_that_a_scan_skips_without_an_error_are_deleted_too,
           a_kill_in_the_middle_leaves_half_a_copy_that_goes_later,
           a_node_that_joins_again_meanwhile_gets_everything,
           an_answer_about_another_row_deletes_nothing)
