/* Corrupt chunks are repaired in place from any node that has them (R59). */
#include "base/features.h"
#include "chainnode/core/format/chunk_record.h"
#include "chainnode/core/format/rows_codec.h"
#include "tests/lib/chunk_census.h"
#include "tests/scenario/chain/lib/fixture.h"

enum { FIRST_UPLOAD = 100, OBJECTS = 8, CLIENT = 7 };

static const char *key_of(unsigned object)
{
    static char key[16];
    return text_format(key, sizeof key, "object-%u", object);
}

static uint32_t chain_of(unsigned object)
{
    return world_chain_of(world, key_of(object));
}

static struct cn_chunk_name name_of(unsigned object, uint32_t index)
{
    return (struct cn_chunk_name){chain_of(object), {0, FIRST_UPLOAD + object}, index};
}

static struct cn_key chunk_key(unsigned object, uint32_t index)
{
    struct cn_chunk_name name = name_of(object, index);
    return cn_key_chunk(name.chain, name.upload, index);
}

static void join(uint32_t chain, const char *members, uint32_t joiner)
{
    char all[8];
    world_row_push(world, chain, members, joiner);
    for (unsigned i = 0; i < 400 && !world->rows[chain].is_synced; i++)
        world_advance(world, 50000);
    ck_assert(world->rows[chain].is_synced);
    world_row_push(world, chain, text_format(all, sizeof all, "%s%u", members, joiner), 0);
    world_advance(world, 300000);
}

/* Nodes 1 to 3 have eight objects of two chunks each. */
static void set_up(void)
{
    world->are_resyncs_full = true;
    join(0, "12", 3);
    for (unsigned i = 0; i < OBJECTS; i++) {
        world_stage(world, 0, key_of(i), FIRST_UPLOAD + i, 0, "aaaa");
        world_stage(world, 0, key_of(i), FIRST_UPLOAD + i, 1, "bb");
        world_run(world);
        expect(world_publish(world, 0, key_of(i), FIRST_UPLOAD + i, 2, 4, 6), ERR_OK);
    }
    world_advance(world, 300000);
}

/* The store notices that it cannot read the chunk. */
static void damage(uint32_t node, unsigned object, uint32_t index)
{
    struct cn_key key = chunk_key(object, index);
    ck_assert(kv_memory_damage(world->nodes[node].store, CN_FAMILY_CHUNKS, cn_key_slice(&key)));
}

/* Only the writer's checksum shows it. */
static void flip(uint32_t node, unsigned object, uint32_t index)
{
    struct cn_key key = chunk_key(object, index);
    ck_assert(
        kv_memory_corrupt(world->nodes[node].store, CN_FAMILY_CHUNKS, cn_key_slice(&key), 70));
}

static void drop(uint32_t node, unsigned object, uint32_t index)
{
    struct cn_key key = chunk_key(object, index);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_delete(batch, CN_FAMILY_CHUNKS, cn_key_slice(&key));
    ck_assert_int_eq(kv_memory_apply(world->nodes[node].store, batch), ERR_OK);
    kv_memory_sync(world->nodes[node].store);
    kv_batch_free(batch);
    world->are_disks_broken = true;
}

static enum err read_chunk(uint32_t node, unsigned object, uint32_t index)
{
    struct buf *record = NULL;
    enum err err = cn_chunk_read(&world->nodes[node].kv, name_of(object, index), &record);
    buf_unref(record);
    return err;
}

static void scrub(const char *nodes)
{
    for (; *nodes != '\0'; nodes++)
        for (uint32_t chain = 0; chain < world->chains; chain++)
            world_scrub(world, (uint32_t)(*nodes - '0'), chain);
    world_advance(world, 500000);
}

static uint32_t flags(uint32_t node)
{
    return world->nodes[node].flags[0] &
           (WIRE_REPORT_ROTTEN | WIRE_REPORT_CORRUPT | WIRE_REPORT_LOST);
}

static void assert_intact(const char *nodes)
{
    for (; *nodes != '\0'; nodes++) {
        uint32_t node = (uint32_t)(*nodes - '0');
        ck_assert_int_eq(world->nodes[node].halted, ERR_OK);
        ck_assert_uint_eq(flags(node), 0);
        for (unsigned i = 0; i < OBJECTS; i++)
            ck_assert(read_chunk(node, i, 0) == ERR_OK && read_chunk(node, i, 1) == ERR_OK);
    }
}

/* What a client is told whose read meets the corrupt chunk. */
static void assert_told(uint32_t node, unsigned object, enum err err)
{
    struct cn_chunk_name name = name_of(object, 0);
    struct cn_event event = {.kind = CN_EVENT_CHUNK_CORRUPT,
                             .conn = CLIENT,
                             .token = ++world->next_request,
                             .chain = name.chain,
                             .upload = name.upload};
    world_event(world, node, &event);
    assert_refused(world, event.token, err);
}

static const struct wire_damage_listed *list(uint32_t node)
{
    struct wire_message message = {.type = WIRE_DAMAGE_LIST};
    message.u.damage_list = (struct wire_damage_list){.request = ++world->next_request};
    world_client(world, node, CLIENT, &message);
    return &expect_reply(message.u.damage_list.request, WIRE_DAMAGE_LISTED)->u.damage_listed;
}

static void lose_everywhere(unsigned object)
{
    for (uint32_t node = 1; node <= 3; node++)
        damage(node, object, 0);
    scrub("123");
}

static bool loses_fetched(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_CHUNK_FETCHED;
}

START_TEST(every_replica_has_another_bad_chunk_and_none_is_evicted)
{
    damage(1, 0, 0);
    flip(2, 1, 1);
    damage(3, 2, 0);
    flip(3, 0, 0);
    for (uint32_t node = 1; node <= 3; node++) {
        world_scrub(world, node, 0);
        ck_assert(!world_view(world, node, 0).is_damaged);
    }
    world_advance(world, 500000);
    assert_intact("123");
}
END_TEST

START_TEST(a_client_is_asked_to_retry_until_the_chunk_is_known_to_be_lost)
{
    damage(3, 0, 0);
    assert_told(3, 0, ERR_NOT_READY);
    world_advance(world, 200000);
    assert_intact("123");
    lose_everywhere(1);
    assert_told(3, 1, ERR_CORRUPT);
}
END_TEST

START_TEST(a_chunk_is_lost_only_when_its_disk_has_been_asked_again)
{
    world_has_unconfirmed_failures = true;
    lose_everywhere(0);
    world_advance(world, 3000000);
    assert_told(3, 0, ERR_NOT_READY);
    ck_assert_uint_eq(flags(3), WIRE_REPORT_CORRUPT);
    world_has_unconfirmed_failures = false;
    world_advance(world, 8000000);
    assert_told(3, 0, ERR_CORRUPT);
}
END_TEST

START_TEST(the_only_replica_is_repaired_from_a_stale_one)
{
    reconfigure("1");
    damage(1, 0, 0);
    damage(2, 0, 0);
    scrub("1");
    assert_intact("1");
}
END_TEST

START_TEST(a_resync_keeps_the_joiners_intact_chunk_and_the_source_gets_it)
{
    reconfigure("1");
    damage(1, 0, 0);
    damage(3, 0, 0);
    world->filter = loses_fetched;
    join(0, "1", 2);
    ck_assert_int_eq(read_chunk(2, 0, 0), ERR_OK);
    world->filter = NULL;
    world_advance(world, 10000000);
    assert_intact("12");
}
END_TEST

START_TEST(a_lost_chunk_is_named_and_does_not_hold_up_replication)
{
    lose_everywhere(5);
    join(0, "123", 4);
    world_advance(world, 3000000);
    for (uint32_t node = 1; node <= 4; node++) {
        ck_assert_uint_eq(flags(node), WIRE_REPORT_CORRUPT | WIRE_REPORT_LOST);
        const struct wire_damage_listed *listed = list(node);
        ck_assert_uint_eq(listed->items_count, 1);
        const struct wire_damaged *item = &listed->items[0];
        ck_assert(item->kind == WIRE_DAMAGED_OBJECT && item->lost && item->pieces == 1);
        ck_assert(slice_equal(item->bucket, slice_of_text("bucket")));
        ck_assert(slice_equal(item->key, slice_of_text(key_of(5))));
    }
    ck_assert(read_chunk(4, 5, 0) == ERR_CORRUPT && read_chunk(4, 5, 1) == ERR_OK);
    expect(world_delete(world, 0, key_of(5)), ERR_OK);
    world_advance(world, 300000);
    for (uint32_t node = 1; node <= 4; node++)
        ck_assert_uint_eq(flags(node), 0);
}
END_TEST

START_TEST(a_lost_chunk_survives_a_restart_and_returns_with_a_node)
{
    world_crash(world, 3, SIZE_MAX);
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
    damage(1, 0, 0);
    scrub("1");
    world_crash(world, 1, SIZE_MAX);
    world_restart(world, 1);
    reconfigure("1");
    world_advance(world, 20000000);
    ck_assert_uint_eq(flags(1), WIRE_REPORT_CORRUPT | WIRE_REPORT_LOST);
    world_restart(world, 3);
    push_map();
    world_advance(world, 10000000);
    assert_intact("1");
}
END_TEST

/* Nothing else is written, and nobody reads the chunk again. */
START_TEST(a_finding_survives_a_power_loss_before_its_repair)
{
    damage(1, 0, 0);
    world->filter = loses_fetched;
    scrub("1");
    ck_assert_uint_eq(flags(1), WIRE_REPORT_CORRUPT);
    world_crash(world, 1, 0);
    world->filter = NULL;
    world_restart(world, 1);
    reconfigure("123");
    world_advance(world, 10000000);
    assert_intact("123");
}
END_TEST

START_TEST(a_chunk_that_is_deleted_during_its_repair_does_not_return)
{
    struct text fault;
    text_init(&fault);
    reconfigure("12"); /* node 3 keeps every chunk */
    damage(1, 0, 0);
    world->filter = loses_fetched;
    scrub("1");
    expect(world_delete(world, 0, key_of(0)), ERR_OK);
    world_advance(world, 5000000);
    world->filter = NULL;
    assert_told(1, 0, ERR_NOT_READY); /* a reader's report comes late */
    world_advance(world, 5000000);
    ck_assert_int_eq(read_chunk(1, 0, 0), ERR_NOT_FOUND);
    ck_assert_uint_eq(flags(1), 0);
    ck_assert_msg(chunk_census(&world->nodes[1].kv, 0, &fault), "%s", text_cstr(&fault));
    text_release(&fault);
}
END_TEST

static bool may_name(uint32_t node, unsigned object)
{
    return chunk_census_may_name(&world->nodes[node].kv, 0, name_of(object, 0).upload);
}

/* The simulator demands the repair of every chunk that the census may name. */
START_TEST(the_census_calls_a_chunk_unreferenced_only_if_it_has_read_all_records)
{
    damage(1, 0, 0);
    ck_assert(may_name(1, 0) && !may_name(1, OBJECTS));
    struct cn_key from = cn_key_chain(0);
    struct cn_key to = cn_key_chain(1);
    struct kv_scan rows = kv_scan_begin(&world->nodes[1].kv, CN_FAMILY_OBJECTS, cn_key_slice(&from),
                                        cn_key_slice(&to));
    ck_assert(kv_scan_next(&rows));
    struct buf *key = buf_copy(rows.key);
    kv_scan_abandon(&rows);
    world->are_disks_broken = true;
    ck_assert(kv_memory_damage(world->nodes[1].store, CN_FAMILY_OBJECTS, buf_slice(key)));
    buf_unref(key);
    ck_assert(may_name(1, OBJECTS));
}
END_TEST

/* A corrupt block fails the read of every key in its range, also of one that is not there. */
static void report_unreadable(uint32_t node, unsigned object)
{
    kv_memory_fail_get(world->nodes[node].store, 1, ERR_CORRUPT);
    assert_told(node, object, ERR_NOT_READY);
    world_advance(world, 5000000);
}

START_TEST(a_deleted_chunk_whose_read_fails_does_not_return)
{
    reconfigure("12"); /* node 3 keeps every chunk */
    expect(world_delete(world, 0, key_of(0)), ERR_OK);
    world_advance(world, 5000000);
    ck_assert_int_eq(read_chunk(1, 0, 0), ERR_NOT_FOUND);
    report_unreadable(1, 0);
    ck_assert_int_eq(read_chunk(1, 0, 0), ERR_NOT_FOUND);
    ck_assert_uint_eq(flags(1), 0);
}
END_TEST

START_TEST(a_missing_chunk_whose_read_fails_is_fetched)
{
    drop(1, 0, 0);
    report_unreadable(1, 0);
    assert_intact("123");
}
END_TEST

START_TEST(a_missing_chunk_that_is_deleted_while_its_replica_is_away_does_not_return)
{
    join(0, "123", 4);
    reconfigure("123"); /* node 4 keeps every chunk */
    drop(3, 0, 0);
    world->filter = loses_fetched;
    scrub("3");
    reconfigure("12");
    expect(world_delete(world, 0, key_of(0)), ERR_OK);
    world_advance(world, 5000000);
    world->filter = NULL;
    join(0, "12", 3);
    world_advance(world, 5000000);
    ck_assert_int_eq(read_chunk(3, 0, 0), ERR_NOT_FOUND);
    ck_assert_uint_eq(flags(3), 0);
}
END_TEST

START_TEST(a_missing_chunk_is_fetched_or_gets_a_placeholder)
{
    reconfigure("1");
    drop(1, 0, 1);
    for (uint32_t node = 1; node <= 3; node++)
        drop(node, 1, 0);
    scrub("1");
    world_advance(world, 5000000);
    ck_assert_int_eq(read_chunk(1, 0, 1), ERR_OK);
    ck_assert_uint_eq(flags(1), WIRE_REPORT_CORRUPT | WIRE_REPORT_LOST);
    join(0, "1", 4);
}
END_TEST

START_TEST(a_split_goes_past_bad_chunks_and_a_replica_from_before_it_repairs_both_halves)
{
    world_crash(world, 3, SIZE_MAX);
    reconfigure("12");
    for (unsigned i = 0; i < OBJECTS; i++) {
        damage(1, i, 0);
        flip(2, i, 0);
    }
    ck_assert(world_split_now(world));
    scrub("12");
    world_advance(world, 10000000);
    ck_assert((world->nodes[1].flags[1] & WIRE_REPORT_LOST) != 0);
    world_restart(world, 3);
    push_map();
    world_advance(world, 10000000);
    assert_intact("12");
    ck_assert_uint_eq(world->nodes[1].flags[1] & WIRE_REPORT_CORRUPT, 0);
}
END_TEST

static void restart_with_pending_chunk(void (*harm)(uint32_t node, unsigned object, uint32_t index))
{
    world->nodes[3].is_paused = true;
    world_stage(world, 0, key_of(OBJECTS), FIRST_UPLOAD + OBJECTS, 0, "cccc");
    world_run(world);
    world->nodes[3].is_paused = false;
    for (uint32_t node = 1; node <= 3; node++)
        world_crash(world, node, 0);
    world_lose_messages(world);
    harm(1, OBJECTS, 0);
    for (uint32_t node = 1; node <= 3; node++)
        world_restart(world, node);
    reconfigure("1");
    join(0, "1", 4);
    world_advance(world, 2000000);
    assert_intact("14");
    ck_assert(read_chunk(1, OBJECTS, 0) == ERR_OK && read_chunk(4, OBJECTS, 0) == ERR_OK);
}

START_TEST(a_replica_with_a_bad_chunk_in_its_log_can_start_the_chain)
{
    restart_with_pending_chunk(damage);
}
END_TEST

START_TEST(a_replica_that_lacks_a_chunk_of_its_log_can_start_the_chain)
{
    restart_with_pending_chunk(drop);
}
END_TEST

START_TEST(a_full_node_repairs_when_it_has_space_again)
{
    struct cn_event space = {.kind = CN_EVENT_SPACE, .is_full = true};
    world_event(world, 2, &space);
    damage(2, 0, 0);
    scrub("2");
    assert_told(2, 0, ERR_CORRUPT);
    ck_assert_uint_eq(flags(2), WIRE_REPORT_CORRUPT);
    space.is_full = false;
    world_event(world, 2, &space);
    world_advance(world, 500000);
    assert_intact("123");
}
END_TEST

START_TEST(more_bad_chunks_than_the_list_holds_are_repaired_in_rounds)
{
    enum { CHUNKS = BOUND_BAD_CHUNKS_PER_CHAIN + 100 };
    world->judged_every = 1024;
    world->are_disks_broken = true;
    reconfigure("12");
    for (uint32_t index = 0; index < CHUNKS; index++) {
        world_stage(world, 0, key_of(OBJECTS), FIRST_UPLOAD + OBJECTS, index, "cccc");
        if (index % 200 == 199)
            world_run(world);
    }
    world_run(world);
    expect(world_publish(world, 0, key_of(OBJECTS), FIRST_UPLOAD + OBJECTS, CHUNKS, 4, 4 * CHUNKS),
           ERR_OK);
    reconfigure("1");
    for (uint32_t index = 0; index < CHUNKS; index++)
        damage(1, OBJECTS, index);
    world_scrub(world, 1, 0);
    ck_assert(world_view(world, 1, 0).is_repairing);
    world_advance(world, 5000000);
    for (uint32_t index = 0; index < CHUNKS; index++)
        ck_assert_int_eq(read_chunk(1, OBJECTS, index), ERR_OK);
    assert_intact("1");
}
END_TEST

/* R39, as long as a node of an older release may be among them. */
START_TEST(below_the_level_only_a_replica_whose_chunks_were_read_is_proven)
{
    world->features = FEATURES_REPAIR - 1;
    for (uint32_t node = 1; node <= 3; node++) {
        world_crash(world, node, SIZE_MAX);
        world_restart(world, node);
        damage(node, node, 0);
    }
    reconfigure("123");
    scrub("1");
    world_advance(world, 70000000); /* a rotten replica reads again after a minute */
    for (uint32_t node = 1; node <= 3; node++) {
        ck_assert_uint_eq(flags(node), WIRE_REPORT_ROTTEN);
        ck_assert_uint_eq(world->nodes[node].flags[0] & WIRE_REPORT_PROVEN, 0);
    }
    world->features = FEATURES_REPAIR;
    world_advance(world, 130000000);
    assert_intact("123");
}
END_TEST

static bool counts_and_loses_fetched(struct world *of, const struct world_message *message,
                                     void *context)
{
    *(unsigned *)context += message->message.type == WIRE_CHUNK_FETCHED;
    return loses_fetched(of, message, NULL);
}

START_TEST(a_chunk_that_waits_on_a_full_link_is_neither_fetched_again_nor_lost)
{
    static unsigned answers;
    world->filter = counts_and_loses_fetched;
    world->filter_context = &answers;
    damage(3, 0, 0);
    world_advance_backlogged(world, 3, 100000);
    assert_told(3, 0, ERR_NOT_READY);
    world_advance_backlogged(world, 3, 20000000);
    ck_assert_uint_eq(answers, 1);
    ck_assert_uint_eq(flags(3) & WIRE_REPORT_LOST, 0);
    world->filter = NULL;
    world_advance_backlogged(world, 3, 11000000); /* it was dropped after all */
    assert_intact("123");
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        every_replica_has_another_bad_chunk_and_none_is_evicted,
        a_client_is_asked_to_retry_until_the_chunk_is_known_to_be_lost,
        a_chunk_is_lost_only_when_its_disk_has_been_asked_again,
        the_only_replica_is_repaired_from_a_stale_one,
        a_resync_keeps_the_joiners_intact_chunk_and_the_source_gets_it,
        a_lost_chunk_is_named_and_does_not_hold_up_replication,
        a_lost_chunk_survives_a_restart_and_returns_with_a_node,
        a_finding_survives_a_power_loss_before_its_repair,
        a_chunk_that_is_deleted_during_its_repair_does_not_return,
        the_census_calls_a_chunk_unreferenced_only_if_it_has_read_all_records,
        a_deleted_chunk_whose_read_fails_does_not_return,
        a_missing_chunk_whose_read_fails_is_fetched,
        a_missing_chunk_that_is_deleted_while_its_replica_is_away_does_not_return,
        a_missing_chunk_is_fetched_or_gets_a_placeholder,
        a_split_goes_past_bad_chunks_and_a_replica_from_before_it_repairs_both_halves,
        a_replica_with_a_bad_chunk_in_its_log_can_start_the_chain,
        a_replica_that_lacks_a_chunk_of_its_log_can_start_the_chain,
        a_full_node_repairs_when_it_has_space_again,
        more_bad_chunks_than_the_list_holds_are_repaired_in_rounds,
        below_the_level_only_a_replica_whose_chunks_were_read_is_proven,
        a_chunk_that_waits_on_a_full_link_is_neither_fetched_again_nor_lost,
    };
    return fixture_run("chain_chunk_repair", tests, ARRAY_COUNT(tests), set_up);
}
