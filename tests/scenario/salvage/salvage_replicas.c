/* A salvage of stale, damaged, split and restarted replicas (D162). */
#include "base/hash.h"
#include "chainnode/core/format/gaps.h"
#include "placement/placement.h"
#include "tests/scenario/chain/lib/set_aside_copy.h"
#include "tests/scenario/salvage/salvaged.h"

enum { MAP_STORED_US = 1500000 };

static void erase(const char *key)
{
    expect(send_delete(key, (struct wire_delete){0}), ERR_OK);
}

/* As put_chunked, but with the checksum that a client sends. */
static void put_large(const char *key, const char *value)
{
    static uint64_t upload = 100;
    uint32_t length = (uint32_t)strlen(value);
    world_stage(world, world_chain_of(world, key), key, ++upload, 0, value);
    world_run(world);
    expect(send_put(key, slice_of(NULL, 0),
                    (struct wire_put){.upload.low = upload,
                                      .chunk_count = 1,
                                      .chunk_bytes = length,
                                      .size = length,
                                      .checksum = checksum_bytes(slice_of_text(value))}),
           ERR_OK);
}

static void settle(void)
{
    world_advance(world, MAP_STORED_US);
}

/* Node 2 keeps a=1 b=1 c=1; node 1 goes on alone to a=2 c=1 d=2. */
static void leave_node_2_behind(void)
{
    put("a", "1");
    put("b", "1");
    put_large("c", "1");
    settle();
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
    put("a", "2");
    erase("b");
    put("d", "2");
    settle();
}

START_TEST(the_newest_replica_decides_and_deleted_objects_stay_away)
{
    leave_node_2_behind();
    ck_assert_str_eq(salvaged("12"), "a=2 c=1 d=2");
    ck_assert_str_eq(salvaged("21"), "a=2 c=1 d=2");
}
END_TEST

START_TEST(a_replica_that_another_map_calls_stale_is_reported)
{
    leave_node_2_behind();
    ck_assert_str_eq(salvaged("23"), "a=1? b=1? c=1? ~0");
    ck_assert_str_eq(salvaged("3"), "~0");
}
END_TEST

START_TEST(a_replica_without_its_metadata_still_outranks_a_stale_one)
{
    leave_node_2_behind();
    struct kv_batch *batch = kv_batch_new();
    kv_batch_delete_range(batch, CN_FAMILY_META, slice_of_text("a"), slice_of_text("z"));
    ck_assert_int_eq(kv_memory_apply(world->nodes[1].store, batch), ERR_OK);
    kv_batch_free(batch);
    ck_assert_str_eq(salvaged("21"), "a=2? b=1? c=1? d=2? ~0");
}
END_TEST

START_TEST(the_rest_of_a_damaged_map_still_names_the_buckets)
{
    put("a", "1");
    settle();
    ck_assert(kv_memory_lose(world->nodes[1].store, CN_FAMILY_META, slice_of_text("m/v")));
    ck_assert_str_eq(salvaged("1"), "a=1 ~-1 ~-1"); /* chains and snapshots may be missing */
}
END_TEST

START_TEST(an_empty_chain_is_no_gap)
{
    settle();
    ck_assert_str_eq(salvaged("1"), "");
}
END_TEST

START_TEST(a_stale_replica_fills_only_the_lost_range)
{
    leave_node_2_behind();
    lose_record(1, "c");
    lose_range(1, "bb", "cc");
    ck_assert_str_eq(salvaged("12"), "a=2 c=1? d=2 ~0[bb,cc]");
    ck_assert_str_eq(salvaged("1"), "a=2 d=2 ~0[bb,cc]");
}
END_TEST

START_TEST(a_gap_that_ends_right_after_a_key_is_bounded_by_that_key)
{
    put("c", "1");
    settle();
    lose_range(1, "b", "c");
    lose_named_record(1, "c");
    ck_assert_str_eq(salvaged("1"), "~0[b,c]");
}
END_TEST

START_TEST(ranges_that_members_have_lost_in_different_places_cost_nothing)
{
    put("a", "1");
    put("c", "1");
    settle();
    lose_record(1, "a");
    lose_range(1, "a", "b");
    lose_record(2, "c");
    lose_range(2, "c", "d");
    ck_assert_str_eq(salvaged("12"), "a=1 c=1");
    lose_range(2, "aa", "bb");
    ck_assert_str_eq(salvaged("12"), "a=1 c=1 ~0[aa,b]");
}
END_TEST

START_TEST(a_record_that_vanished_unnoticed_is_found_by_the_checksum)
{
    put("a", "1");
    put("b", "1");
    settle();
    lose_record(1, "a");
    ck_assert_str_eq(salvaged("12"), "a=1 b=1");
    ck_assert_str_eq(salvaged("21"), "a=1 b=1");
    ck_assert_str_eq(salvaged("1"), "b=1? ~0");
}
END_TEST

START_TEST(a_confirmed_replica_outranks_a_damaged_one_at_its_position)
{
    put("a", "1");
    put("b", "1");
    settle();
    lose_named_record(1, "a");
    lose_record(1, "b");
    ck_assert_str_eq(salvaged("12"), "a=1 b=1");
    ck_assert_str_eq(salvaged("21"), "a=1 b=1");
}
END_TEST

START_TEST(the_right_number_of_records_does_not_disprove_known_damage)
{
    put("a", "1");
    put("b", "1");
    settle();
    cluster_id = (struct uuid){0};
    ck_assert_str_eq(salvaged("1"), "a=1 b=1");
    lose_range(1, "a", "b");
    ck_assert_str_eq(salvaged("1"), "a=1? b=1 ~0[a,b]");
    ck_assert_str_eq(salvaged("12"), "a=1 b=1");
    damage[2].may_lack_files = true;
    ck_assert_str_eq(salvaged("2"), "a=1? b=1? ~0");
}
END_TEST

START_TEST(a_failed_read_is_no_deletion)
{
    put("a", "1");
    put("b", "1");
    put("c", "1");
    settle();
    struct cn_key key = cn_key_object(0, WORLD_BUCKET, slice_of_text("b"));
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key), ERR_IO);
    ck_assert_str_eq(salvaged("12"), "a=1 b=1 c=1");
    ck_assert_ptr_nonnull(strstr(salvaged("1"), "~0[a,]"));
}
END_TEST

START_TEST(the_gaps_that_a_node_has_recorded_prove_no_deletion)
{
    leave_node_2_behind();
    lose_record(1, "c");
    lose_range(3, "c", "e");
    struct cn_key key = cn_key_gaps(0);
    struct buf *record = cn_gaps_encode(&damage[3].lost, false);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, CN_FAMILY_META, cn_key_slice(&key), buf_slice(record), NULL);
    ck_assert_int_eq(kv_memory_apply(world->nodes[1].store, batch), ERR_OK);
    kv_batch_free(batch);
    buf_unref(record);
    ck_assert_str_eq(salvaged("12"), "a=2 c=1? d=2 ~0[c,e]");
}
END_TEST

START_TEST(a_damaged_wal_casts_doubt_unless_another_member_is_intact)
{
    put("a", "1");
    settle();
    damage[1].has_lost_writes = true;
    ck_assert_str_eq(salvaged("1"), "a=1? ~0");
    ck_assert_str_eq(salvaged("12"), "a=1");
}
END_TEST

START_TEST(values_and_chunks_come_from_any_replica_that_has_them_intact)
{
    put("inline", "value");
    world_stage(world, 0, "large", 7, 0, "first");
    world_stage(world, 0, "large", 7, 1, "rest");
    world_run(world);
    expect(send_put("large", slice_of(NULL, 0),
                    (struct wire_put){.upload.low = 7,
                                      .chunk_count = 2,
                                      .chunk_bytes = 5,
                                      .size = 9,
                                      .checksum = checksum_bytes(slice_of_text("firstrest"))}),
           ERR_OK);
    settle();
    for (uint32_t node = 1; node <= 2; node++) {
        struct cn_key chunk = cn_key_chunk(0, (struct id128){.low = 7}, node - 1);
        ck_assert(kv_memory_corrupt(world->nodes[node].store, CN_FAMILY_CHUNKS,
                                    cn_key_slice(&chunk), 70));
    }
    struct cn_key key = cn_key_object(0, WORLD_BUCKET, slice_of_text("inline"));
    struct buf *record;
    ck_assert_int_eq(kv_get(&world->nodes[1].kv, CN_FAMILY_OBJECTS, cn_key_slice(&key), &record),
                     ERR_OK);
    ck_assert(kv_memory_corrupt(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key),
                                (record->length * 8) - 1));
    buf_unref(record);
    ck_assert_str_eq(salvaged("12"), "inline=value large=firstrest");
    ck_assert_str_eq(salvaged("1"), "inline! large!");
    ck_assert_str_eq(salvaged("2"), "inline=value large!");
    ck_assert_str_eq(last_reason, "no directory has bytes 5 to 8 intact");
}
END_TEST

static bool loses_acks(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_ACK;
}

/* Without acknowledgements the head keeps every entry in its log, and the tail applies them. */
START_TEST(entries_in_the_log_give_what_applying_them_gives)
{
    put("a", "1");
    put("b", "1");
    take_snapshot();
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    put_large("c", "1");
    settle();
    world->filter = loses_acks;
    send_put("a", slice_of_text("2"), (struct wire_put){0});
    send_delete("b", (struct wire_delete){0});
    send_put("c", slice_of_text("2"), (struct wire_put){0});
    send_put("c", slice_of_text("3"), (struct wire_put){0});
    world_run(world);
    ck_assert_uint_ge(world_rows(world, 1, CN_FAMILY_PENDING, 0), 4);
    ck_assert_uint_eq(world_rows(world, 2, CN_FAMILY_PENDING, 0), 0);
    const char *wanted = "a=2 c=3 daily:a=1 daily:b=1 old:a=1 old:b=1 old:c=1 old:c=2";
    ck_assert_str_eq(salvaged("2"), wanted);
    ck_assert_str_eq(salvaged("1"), wanted);
}
END_TEST

START_TEST(an_append_in_the_log_has_its_chunks)
{
    static char filler[WIRE_GROWN_CHUNK_BYTES + 1];
    const struct wire_put append = {.step = WIRE_PUT_APPEND};
    memset(filler, 'x', sizeof filler - 1);
    expect(send_put("log", slice_of_text("a"), append), ERR_OK);
    take_snapshot();
    settle();
    world->filter = loses_acks;
    send_put("log", slice_of_text(filler), append);
    send_put("log", slice_of_text("z"), append);
    world_run(world);
    ck_assert_str_eq(salvaged("1"), "daily:log=a log=16386*a..z");
    ck_assert_str_eq(salvaged("2"), "daily:log=a log=16386*a..z");
}
END_TEST

START_TEST(what_a_former_head_never_forwarded_does_not_count)
{
    put("a", "1");
    world->is_link_cut[1][2] = true;
    send_delete("a", (struct wire_delete){0});
    world_run(world);
    world_crash(world, 1, SIZE_MAX);
    reconfigure("2");
    settle();
    ck_assert_str_eq(salvaged("1"), "");
    ck_assert_str_eq(salvaged("12"), "a=1");
}
END_TEST

START_TEST(a_joiner_proves_no_deletion)
{
    put("a", "1");
    begin_to_join();
    put("b", "1");
    settle();
    ck_assert_str_eq(salvaged("31"), "a=1 b=1");
    ck_assert_ptr_nonnull(strstr(salvaged("3"), "~0"));
}
END_TEST

START_TEST(the_newest_version_stands_in_for_the_lost_record_of_its_key)
{
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    put("a", "1");
    put("a", "2");
    put("b", "1");
    erase("b");
    settle();
    lose_record(1, "a");
    lose_range(1, "a", "c");
    ck_assert_str_eq(salvaged("1"), "a=2? old:a=1 old:b=1 ~0[a,c]");
}
END_TEST

START_TEST(a_lost_key_is_missing_in_the_snapshots_that_may_show_it)
{
    put("a", "1");
    put("b", "1");
    take_snapshot();
    put("b", "2");
    settle();
    lose_named_record(1, "a");
    lose_named_record(1, "b");
    ck_assert_str_eq(salvaged("1"), "a! b! daily:a! daily:b=1");
}
END_TEST

START_TEST(the_newest_version_stands_in_for_snapshots_too)
{
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    put("a", "1");
    put("b", "1");
    take_snapshot();
    put("b", "2");
    put("c", "1");
    settle();
    lose_named_record(1, "a");
    lose_named_record(1, "b");
    lose_named_record(1, "c");
    ck_assert_str_eq(salvaged("1"), "a=1? b=2? c=1? daily:a=1? daily:b=1 old:b=1");
}
END_TEST

START_TEST(deleted_snapshots_stay_away_and_a_lost_cut_is_reported)
{
    put("a", "1");
    uint64_t first = take_snapshot();
    put("a", "2");
    settle();
    ck_assert_str_eq(salvaged("12"), "a=2 daily:a=1");
    ck_assert_str_eq(salvaged("3"), "~0 ~0@daily");
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
    delete_snapshot(first);
    settle();
    ck_assert_str_eq(salvaged("21"), "a=2");
}
END_TEST

static const char *key_of_child(unsigned n)
{
    static char keys[64][4];
    for (unsigned i = 0; i < ARRAY_COUNT(keys); i++) {
        text_format(keys[i], sizeof keys[i], "k%02u", i);
        if (pl_chain(WORLD_BUCKET, slice_of_text(keys[i]), 1, 2) == 1 && n-- == 0)
            return keys[i];
    }
    return "";
}

START_TEST(a_split_neither_doubles_nor_revives_objects)
{
    char wanted[64];
    const char *stays = key_of_child(0);
    const char *goes = key_of_child(1);
    put_large(stays, "1");
    put(goes, "1");
    settle();
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
    world_prepare(world);
    ck_assert(world_wait_prepared(world));
    ck_assert_str_eq(salvaged("1"), text_format(wanted, sizeof wanted, "%s=1 %s=1", stays, goes));
    ck_assert(world_split_now(world));
    erase(goes);
    ck_assert_str_eq(salvaged("12"), text_format(wanted, sizeof wanted, "%s=1", stays));
    settle();
    ck_assert_str_eq(salvaged("12"), wanted);
    /* Node 2 has both keys in the parent, from before the split. */
    ck_assert_str_eq(salvaged("23"),
                     text_format(wanted, sizeof wanted, "%s=1? %s=1? ~0 ~1", stays, goes));
}
END_TEST

START_TEST(what_a_restart_has_lost_is_set_aside_before_and_after_its_node_does_so)
{
    aside_lose_objects();
    settle();
    const char *wanted = "aside:lost-a=a aside:lost-b=b aside:lost-large! kept=kept";
    ck_assert_str_eq(salvaged("12"), wanted);
    (void)aside_return();
    world_row_push(world, 0, "2", 1);
    settle();
    ck_assert(world->rows[0].is_synced);
    ck_assert_str_eq(salvaged("12"), wanted);
    /* Its chunks were found. The fixture publishes it without their checksum. */
    ck_assert_str_eq(last_reason, "the chunks of part 1 do not match its checksum");
}
END_TEST

START_TEST(a_higher_position_of_another_history_hides_no_lost_object)
{
    aside_lose_objects();
    aside_lose_objects_again();
    settle();
    ck_assert_str_eq(salvaged("12"),
                     "aside:lost-a=a aside:lost-b=b aside:lost-large! kept=kept other=other");
}
END_TEST

START_TEST(two_buckets_never_get_one_name)
{
    struct salvage_catalog catalog = {0};
    salvage_catalog_name(&catalog, 7, slice_of_text("photos"));
    salvage_catalog_name(&catalog, 8, slice_of_text("photos"));
    ck_assert_str_eq(salvage_catalog_bucket(&catalog, 7)->name, "photos");
    ck_assert_str_eq(salvage_catalog_bucket(&catalog, 8)->name, "_bucket-8");
    salvage_catalog_release(&catalog);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        the_newest_replica_decides_and_deleted_objects_stay_away,
        a_replica_that_another_map_calls_stale_is_reported,
        a_replica_without_its_metadata_still_outranks_a_stale_one,
        the_rest_of_a_damaged_map_still_names_the_buckets,
        an_empty_chain_is_no_gap,
        a_stale_replica_fills_only_the_lost_range,
        a_gap_that_ends_right_after_a_key_is_bounded_by_that_key,
        ranges_that_members_have_lost_in_different_places_cost_nothing,
        a_record_that_vanished_unnoticed_is_found_by_the_checksum,
        a_confirmed_replica_outranks_a_damaged_one_at_its_position,
        the_right_number_of_records_does_not_disprove_known_damage,
        a_failed_read_is_no_deletion,
        the_gaps_that_a_node_has_recorded_prove_no_deletion,
        a_damaged_wal_casts_doubt_unless_another_member_is_intact,
        values_and_chunks_come_from_any_replica_that_has_them_intact,
        entries_in_the_log_give_what_applying_them_gives,
        an_append_in_the_log_has_its_chunks,
        what_a_former_head_never_forwarded_does_not_count,
        a_joiner_proves_no_deletion,
        the_newest_version_stands_in_for_the_lost_record_of_its_key,
        a_lost_key_is_missing_in_the_snapshots_that_may_show_it,
        the_newest_version_stands_in_for_snapshots_too,
        deleted_snapshots_stay_away_and_a_lost_cut_is_reported,
        a_split_neither_doubles_nor_revives_objects,
        what_a_restart_has_lost_is_set_aside_before_and_after_its_node_does_so,
        a_higher_position_of_another_history_hides_no_lost_object,
        two_buckets_never_get_one_name,
    };
    return fixture_run("salvage_replicas", tests, ARRAY_COUNT(tests), snapshots_set_up);
}
