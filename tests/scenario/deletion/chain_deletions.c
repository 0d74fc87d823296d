/* Only a deletion record lets a node delete what it has of a bucket, a snapshot, a coding group or
 * a lost history (R149-R151). */
#include "tests/scenario/chain/lib/set_aside_copy.h"
#include "tests/scenario/chain/lib/world_multi.h"
#include "tests/scenario/coding/coded.h"

#define SECOND_US UINT64_C(1000000)

static struct wire_deletion records[WIRE_DELETIONS_KEPT + 8];
static uint64_t obeyed[WORLD_NODES + 1];
static uint64_t lost_bytes[WORLD_NODES + 1];
static bool (*hear_coding)(struct world *, uint32_t, const struct wire_heartbeat *, void *);

static bool hear(struct world *of, uint32_t node, const struct wire_heartbeat *beat, void *context)
{
    if (beat->obeyed_version != 0)
        obeyed[node] = beat->obeyed_version;
    if (beat->coding_count > 0)
        lost_bytes[node] =
            beat->coding->lost_fragments_count > 0 ? beat->coding->lost_fragments[0].bytes : 0;
    return hear_coding(of, node, beat, context);
}

static void set_up(void)
{
    coding_set_up();
    memset(obeyed, 0, sizeof obeyed);
    memset(lost_bytes, 0, sizeof lost_bytes);
    hear_coding = world->on_beat;
    world->on_beat = hear;
    world->first_ids = (struct wire_first_ids){.index = 1, .bucket = 1};
    world->deletions = records;
    push_map();
}

/* Returns the version of the map that will have it. */
static uint64_t add_record(enum wire_deletion_kind kind, uint64_t id, uint64_t epoch)
{
    records[world->deletions_count++] = (struct wire_deletion){
        .kind = (uint8_t)kind, .id = id, .version = world->version + 1, .epoch = epoch};
    return world->version + 1;
}

static void push_and_wait(unsigned seconds)
{
    push_map();
    world_advance(world, seconds * SECOND_US);
}

static void put_coded(const char *key, uint64_t upload)
{
    put_object(key, upload, 2);
    come_to_rest();
}

/* Returns its id. */
static uint64_t keep_a_record(void)
{
    put("a", "1");
    uint64_t id = take_snapshot();
    put("a", "2");
    return id;
}

START_TEST(a_snapshot_goes_by_its_record_and_not_by_its_absence)
{
    uint64_t id = keep_a_record();
    unlist_snapshot(id);
    push_and_wait(2);
    set_snapshot(id, WIRE_SNAPSHOT_READY);
    ck_assert_str_eq(show(id), "a=1");
    add_record(WIRE_DELETED_SNAPSHOT, id, 0);
    unlist_snapshot(id);
    push_and_wait(2);
    ck_assert_uint_eq(count_kept(3), 0);
}
END_TEST

START_TEST(a_snapshot_from_before_the_feature_level_goes_by_its_absence)
{
    coding_set_up(); /* without first ids */
    uint64_t id = keep_a_record();
    world->first_ids = (struct wire_first_ids){.index = id + 1, .bucket = 2};
    unlist_snapshot(id);
    push_and_wait(2);
    ck_assert_uint_eq(count_kept(3), 0);
}
END_TEST

START_TEST(a_group_goes_by_its_record_even_if_the_masters_forget_the_feature_level)
{
    put_coded("a", 1);
    world->groups_count = 0;
    world->first_ids = (struct wire_first_ids){0};
    world_crash(world, 4, 0);
    world_restart(world, 4);
    push_and_wait(3);
    ck_assert_uint_eq(count_fragments(), 6);
    add_record(WIRE_DELETED_GROUP, groups[0].id, 0);
    push_and_wait(3);
    ck_assert_uint_eq(count_fragments(), 0);
}
END_TEST

START_TEST(uploads_and_the_feed_of_a_bucket_go_by_its_record)
{
    world->history = world->version + 1;
    push_and_wait(1);
    size_t others = world_rows(world, 3, CN_FAMILY_OBJECTS, 0);
    put("a", "1");
    expect(world_delete(world, 0, "a"), ERR_OK);
    world_open(world, 0, "big", 1);
    world_run(world);
    size_t feed = world_rows(world, 3, CN_FAMILY_OBJECTS, 0);
    ck_assert_uint_gt(feed, others);
    world->bucket_state = WIRE_BUCKET_GONE;
    push_and_wait(6);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_MULTI, 0), 1);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_OBJECTS, 0), feed);
    add_record(WIRE_DELETED_BUCKET, WORLD_BUCKET, 0);
    push_and_wait(6);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_MULTI, 0), 0);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_OBJECTS, 0), others);
}
END_TEST

static void count_told(void *context, const struct wire_message *page)
{
    const struct wire_config *config = &page->u.config;
    ck_assert_uint_eq(config->first_ids.index, 1);
    for (uint32_t i = 0; i < config->deletions_count; i++) {
        const struct wire_deletion *told = &config->deletions[i];
        ck_assert(told->kind == records[i].kind && told->id == records[i].id &&
                  told->version == records[i].version && told->epoch == records[i].epoch);
    }
    *(uint32_t *)context += config->deletions_count;
}

START_TEST(the_stored_map_has_the_records_for_a_restore)
{
    add_record(WIRE_DELETED_GROUP, 77, 0);
    add_record(WIRE_DELETED_HISTORY, 0, 5);
    add_record(WIRE_DELETED_HISTORY, 1, 5);
    push_and_wait(2);
    world->deletions_count = 2;
    push_and_wait(2);
    uint32_t count = 0;
    ck_assert_int_eq(cn_core_tell_map(&world->nodes[4].kv, &(struct uuid){0}, count_told, &count),
                     ERR_OK);
    ck_assert_uint_eq(count, 2);
}
END_TEST

START_TEST(a_node_has_obeyed_when_nothing_on_it_needs_the_records)
{
    put_coded("b", 1);
    uint64_t id = keep_a_record();
    reconfigure("12");
    world->nodes[2].are_stores_held = world->nodes[4].are_stores_held = true;
    for (uint64_t bucket = 2; bucket < 2 + WIRE_DELETIONS_KEPT; bucket++)
        add_record(WIRE_DELETED_BUCKET, bucket, 0);
    add_record(WIRE_DELETED_GROUP, groups[0].id, 0);
    uint64_t version = add_record(WIRE_DELETED_SNAPSHOT, id, 0);
    world->groups_count = 0;
    unlist_snapshot(id);
    world_advance(world, 7 * SECOND_US);
    ck_assert_uint_lt(obeyed[1], version); /* its removal of the cut is not committed */
    ck_assert_uint_lt(obeyed[4], version); /* it still has its slot */
    ck_assert_uint_ge(obeyed[5], version);
    world->nodes[2].are_stores_held = world->nodes[4].are_stores_held = false;
    world_advance(world, 7 * SECOND_US);
    ck_assert(obeyed[1] >= version && obeyed[2] >= version && obeyed[4] >= version);
    ck_assert_uint_lt(obeyed[3], version); /* its stale replica has the cut */
}
END_TEST

/* ---- lost histories ---- */

/* Returns its epoch. */
static uint64_t restart_from_node_2(void)
{
    struct world_row *row = &world->rows[0];
    row->restarts[row->restarts_count++] =
        (struct wire_restart){row->epoch + 1, world_view(world, 2, 0).applied};
    reconfigure("2");
    return row->epoch;
}

/* Object "a" survives the restart, and "b" is lost with node 1. Each has six fragments. */
static uint64_t lose_a_history(void)
{
    put_coded("a", 1);
    reconfigure("1");
    put_object("b", 2, 2);
    world_advance(world, 4 * SECOND_US);
    world_crash(world, 1, SIZE_MAX);
    uint64_t epoch = restart_from_node_2();
    world_advance(world, 4 * SECOND_US);
    ck_assert_uint_eq(count_fragments(), 12);
    return epoch;
}

START_TEST(holders_report_the_space_of_a_lost_history_also_after_a_restart)
{
    lose_a_history();
    struct cn_fragment_counts counts;
    cn_core_fragments(world->nodes[4].core, &counts);
    ck_assert_uint_eq(lost_bytes[4], counts.stored_bytes / 2);
    world_crash(world, 4, 0);
    lost_bytes[4] = 0;
    world_restart(world, 4);
    push_and_wait(3);
    ck_assert_uint_eq(lost_bytes[4], counts.stored_bytes / 2);
}
END_TEST

START_TEST(a_lost_history_goes_on_an_order_once_no_copy_needs_it)
{
    uint64_t epoch = lose_a_history();
    add_record(WIRE_DELETED_HISTORY, 0, epoch);
    push_and_wait(6);
    ck_assert_uint_eq(count_fragments(), 12); /* node 1 has not reported */
    world_restart(world, 1);
    push_and_wait(6);
    ck_assert_uint_eq(count_fragments(), 12); /* its copy is set aside */
    expect_reply(aside_ask(aside_order(aside_listed(), WIRE_RESCUE_RECOVERED)), WIRE_RESCUED);
    world_advance(world, 8 * SECOND_US);
    ck_assert_uint_eq(count_fragments(), 6);
    ck_assert_uint_eq(lost_bytes[4] + lost_bytes[5] + lost_bytes[6], 0);
    assert_object("a", 1, 2, 2);
}
END_TEST

START_TEST(a_set_aside_copy_goes_only_on_the_order_of_the_masters)
{
    lose_a_history();
    world_restart(world, 1);
    push_and_wait(2);
    struct wire_rescue discard = aside_order(aside_listed(), WIRE_RESCUE_DISCARD);
    world->are_orders_off = true;
    uint64_t request = aside_ask(discard);
    world_await_reply(world, request, 11 * SECOND_US);
    assert_refused(world, request, ERR_BUSY);
    world->are_orders_off = false;
    world_advance(world, SECOND_US);
    ck_assert_uint_gt(aside_count(1, 0), 0);
    expect_reply(aside_ask(discard), WIRE_RESCUED);
    world_advance(world, SECOND_US);
    ck_assert_uint_eq(aside_folders(1), 0);
}
END_TEST

START_TEST(an_order_does_not_cover_a_later_restart)
{
    uint64_t epoch = lose_a_history();
    restart_from_node_2();
    world->rescued_version = UINT64_MAX; /* node 1 is removed */
    add_record(WIRE_DELETED_HISTORY, 0, epoch);
    push_and_wait(8);
    ck_assert_uint_eq(count_fragments(), 12);
    add_record(WIRE_DELETED_HISTORY, 0, world->rows[0].epoch);
    push_and_wait(2);
    ck_assert_uint_eq(count_fragments(), 6);
}
END_TEST

/* The halves of a split count their epochs from the same number. */
START_TEST(a_child_that_is_restarted_in_the_same_epoch_as_its_parent_reports_its_lost_history)
{
    ck_assert(world_split_now(world));
    char key[] = "a";
    while (world_chain_of(world, key) != 1)
        key[0]++;
    for (uint32_t chain = 0; chain < 2; chain++)
        world_row_push(world, chain, "1", 0);
    put_object(key, 2, 2);
    world_advance(world, 4 * SECOND_US);
    ck_assert_uint_eq(count_fragments(), 6);
    world_crash(world, 1, SIZE_MAX);
    ck_assert_uint_eq(world->rows[0].epoch, world->rows[1].epoch);
    for (uint32_t chain = 0; chain < 2; chain++) {
        struct world_row *row = &world->rows[chain];
        row->restarts[row->restarts_count++] =
            (struct wire_restart){row->epoch + 1, world_view(world, 2, chain).applied};
        world_row_push(world, chain, "2", 0);
        push_and_wait(4);
    }
    ck_assert_uint_gt(lost_bytes[4], 0);
}
END_TEST

START_TEST(a_holder_has_obeyed_only_when_the_lost_history_is_gone)
{
    uint64_t version = add_record(WIRE_DELETED_HISTORY, 0, lose_a_history());
    for (uint64_t group = 100; group < 100 + WIRE_DELETIONS_KEPT; group++)
        add_record(WIRE_DELETED_GROUP, group, 0);
    push_and_wait(6);
    ck_assert_uint_eq(obeyed[4], version - 1);
    world->rescued_version = UINT64_MAX; /* node 1 is removed */
    push_and_wait(12);
    ck_assert_uint_eq(count_fragments(), 6);
    ck_assert_uint_ge(obeyed[4], version);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_snapshot_goes_by_its_record_and_not_by_its_absence,
        a_snapshot_from_before_the_feature_level_goes_by_its_absence,
        a_group_goes_by_its_record_even_if_the_masters_forget_the_feature_level,
        uploads_and_the_feed_of_a_bucket_go_by_its_record,
        the_stored_map_has_the_records_for_a_restore,
        a_node_has_obeyed_when_nothing_on_it_needs_the_records,
        holders_report_the_space_of_a_lost_history_also_after_a_restart,
        a_lost_history_goes_on_an_order_once_no_copy_needs_it,
        a_set_aside_copy_goes_only_on_the_order_of_the_masters,
        an_order_does_not_cover_a_later_restart,
        a_child_that_is_restarted_in_the_same_epoch_as_its_parent_reports_its_lost_history,
        a_holder_has_obeyed_only_when_the_lost_history_is_gone,
    };
    return fixture_run("chain_deletions", tests, ARRAY_COUNT(tests), set_up);
}
