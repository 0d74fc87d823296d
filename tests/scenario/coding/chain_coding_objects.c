/* What is coded and when, what clients see of it, and the way back (R97, R102, R103). */
#include "tests/scenario/coding/coded.h"

static struct wire_object get_object(const char *key)
{
    const struct wire_get get = {.knows_stubs = true, .knows_appended = true};
    return expect_reply(send_get(key, get), WIRE_OBJECT)->u.object;
}

START_TEST(a_large_object_is_coded_in_runs_and_keeps_its_version)
{
    put_object("a", 1, 130);
    struct wire_object before = get_object("a");
    come_to_rest();
    assert_object("a", 1, 130, 2);
    ck_assert_uint_eq(count_records(1, 0, CN_CODING_CODED), 3);
    ck_assert_uint_eq(count_fragments(), 390);
    struct wire_object after = get_object("a");
    ck_assert(origin_compare(before.version, after.version) == 0 &&
              before.mtime_ms == after.mtime_ms);
    world_scrub(world, 2, 0);
    world_advance(world, 1200000);
    ck_assert_uint_eq(reported[1].total.coded_bytes, 2600);
    ck_assert_uint_eq(reported[1].total.fragment_bytes, 3900);
    ck_assert(reported[1].uses_count == 1 && !reported[1].is_counting);
    ck_assert_uint_eq(reported[2].total.coded_bytes, 0);
    assert_whole();
}
END_TEST

START_TEST(a_report_that_echoes_a_challenge_covers_earlier_entries)
{
    put_object("a", 1, 2);
    come_to_rest();
    stage_chunks("b", 2, 2);
    world->nodes[3].are_stores_held = true;
    (void)send_object("b", 2, 2, (struct wire_put){0});
    world_advance(world, 1500000);
    ck_assert(!reported[1].is_counting);
    world->challenge++;
    world_advance(world, 1500000);
    ck_assert(reported[1].is_counting);
    world->nodes[3].are_stores_held = false;
    come_to_rest();
    world_advance(world, 1500000);
    ck_assert(!reported[1].is_counting && reported[1].total.coded_bytes == 80);
}
END_TEST

START_TEST(young_and_small_objects_stay_replicated)
{
    set_policy((struct wire_coding_policy){.k = 2, .m = 1, .after_s = 5, .min_bytes = 40});
    put_object("small", 1, 1);
    put_object("large", 2, 2);
    world_advance(world, 4000000);
    reconfigure("231");
    assert_object("large", 2, 2, REPLICATED);
    ck_assert_uint_eq(reported[1].total.backlog_bytes + reported[2].total.backlog_bytes, 0);
    world_advance(world, 1500000);
    assert_object("large", 2, 2, 2);
    assert_object("small", 1, 1, REPLICATED);
}
END_TEST

START_TEST(existing_versions_and_kept_values_are_coded_and_decoded)
{
    set_shape(0, 0);
    put_object("a", 1, 1);
    uint64_t snapshot = take_snapshot();
    put_object("a", 2, 1);
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    put_object("a", 3, 1);
    put_object("a", 4, 1);
    set_shape(4, 2);
    come_to_rest();
    for (uint64_t upload = 1; upload <= 4; upload++)
        assert_object("a", upload, 1, 4);
    set_shape(0, 0);
    come_to_rest();
    ck_assert_uint_eq(count_fragments(), 0);
    ck_assert_str_eq(show(snapshot), "a=        1/      ");
    assert_whole();
}
END_TEST

START_TEST(a_pass_over_many_objects_survives_a_new_head)
{
    set_shape(0, 0);
    world->are_disks_broken = true; /* only to save the time of checking each step */
    char key[16];
    for (unsigned i = 1; i <= 150; i++) {
        text_format(key, sizeof key, "%u", i);
        put_object(key, i, 1);
        world->session++;
        world->seq[0] = 0;
    }
    set_shape(2, 1);
    world_run(world);
    size_t queued = count_records(1, 0, CN_CODING_QUEUED);
    ck_assert(queued > 0 && queued < 150);
    reconfigure("231");
    come_to_rest();
    ck_assert_uint_eq(count_fragments(), 450);
}
END_TEST

START_TEST(a_snapshot_keeps_fragments_until_it_is_deleted)
{
    put_object("a", 1, 2);
    come_to_rest();
    uint64_t snapshot = take_snapshot();
    expect(world_restamp(world, 0, "a", "other", false), ERR_OK);
    expect(world_delete(world, 0, "a"), ERR_OK);
    come_to_rest();
    assert_object("a", 1, 2, 2);
    delete_snapshot(snapshot);
    come_to_rest();
    ck_assert_uint_eq(count_fragments() + world_rows(world, 3, CN_FAMILY_CHUNKS, 0), 0);
}
END_TEST

START_TEST(a_restored_object_keeps_its_fragments)
{
    put_object("a", 1, 2);
    come_to_rest();
    size_t fragments = count_fragments();
    struct origin attempt = stub_of(1, 1, 0).stripe.attempt;
    uint64_t snapshot = take_snapshot();
    expect(world_delete(world, 0, "a"), ERR_OK);
    expect(send_restore("a", snapshot), ERR_OK);
    delete_snapshot(snapshot);
    come_to_rest();
    assert_object("a", 1, 2, 2);
    ck_assert(origin_compare(stub_of(1, 1, 0).stripe.attempt, attempt) == 0);
    ck_assert_uint_eq(count_fragments(), fragments);
    expect(world_delete(world, 0, "a"), ERR_OK);
    come_to_rest();
    ck_assert_uint_eq(count_fragments() + world_rows(world, 3, CN_FAMILY_CHUNKS, 0), 0);
}
END_TEST

/* The other objects make the pass pause between the key's record and its kept one. */
START_TEST(a_pass_does_not_miss_an_object_that_is_restored_behind_it)
{
    enum { OTHERS = 80 };
    char key[16];
    set_shape(0, 0);
    world->are_disks_broken = true; /* only to save the time of checking each step */
    put_object("a", 1, 2);
    uint64_t snapshot = take_snapshot();
    expect(world_delete(world, 0, "a"), ERR_OK);
    for (unsigned i = 0; i < OTHERS; i++) {
        put_object(text_format(key, sizeof key, "z%u", i), 2 + i, 1);
        world->session++;
        world->seq[0] = 0;
    }
    set_shape(2, 1);
    world_run(world);
    size_t queued = count_records(1, 0, CN_CODING_QUEUED);
    ck_assert(queued > 0 && queued < OTHERS);
    expect(send_restore("a", snapshot), ERR_OK);
    come_to_rest();
    assert_object("a", 1, 2, 2);
}
END_TEST

START_TEST(a_pass_does_not_miss_a_small_coded_object_that_is_restored_behind_it)
{
    enum { OTHERS = 80 };
    char key[16];
    world->are_disks_broken = true; /* only to save the time of checking each step */
    put_object("a", 1, 1);
    come_to_rest();
    uint64_t snapshot = take_snapshot();
    expect(world_delete(world, 0, "a"), ERR_OK);
    set_policy((struct wire_coding_policy){.k = 2, .m = 1, .min_bytes = 100});
    for (unsigned i = 0; i < OTHERS; i++) {
        put_object(text_format(key, sizeof key, "z%u", i), 2 + i, 2);
        world->session++;
        world->seq[0] = 0;
    }
    come_to_rest();
    set_policy((struct wire_coding_policy){.k = 4, .m = 2, .min_bytes = CHUNK_BYTES + 1});
    world_run(world);
    size_t queued = count_records(1, 0, CN_CODING_QUEUED);
    ck_assert(queued > 0 && queued < OTHERS);
    expect(send_restore("a", snapshot), ERR_OK);
    come_to_rest();
    assert_object("a", 1, 1, REPLICATED);
}
END_TEST

START_TEST(parts_are_coded_once_their_upload_is_complete)
{
    expect(world_open(world, 0, "a", 7), ERR_OK);
    for (uint32_t part = 1; part <= 3; part++)
        expect(send_object("a", part, 2,
                           (struct wire_put){.step = WIRE_PUT_PART, .multi.low = 7, .part = part}),
               ERR_OK);
    come_to_rest();
    ck_assert_uint_eq(count_fragments(), 0);
    expect(world_complete(world, 0, "a", 7, (const uint32_t[]){1, 3, 0}), ERR_OK);
    come_to_rest();
    assert_object("a", 1, 2, 2);
    assert_object("a", 3, 2, 2);
    ck_assert_uint_eq(count_fragments(), 12);
    assert_refused(world, send_get("a", (struct wire_get){0}), ERR_UNSUPPORTED);
    assert_whole();
}
END_TEST

static bool loses_completion(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->from != 1 || message->message.type != WIRE_FORWARD ||
           message->message.u.forward.bucket == cn_coding_bucket(CN_CODING_QUEUED);
}

/* The new head has the QUEUED record of the parts 1 and 2, but not their completion. */
static void lose_completion(void)
{
    expect(world_open(world, 0, "a", 7), ERR_OK);
    for (uint32_t part = 1; part <= 2; part++)
        expect(send_object("a", part, 2,
                           (struct wire_put){.step = WIRE_PUT_PART, .multi.low = 7, .part = part}),
               ERR_OK);
    world->filter = loses_completion;
    (void)world_complete(world, 0, "a", 7, (const uint32_t[]){1, 2, 0});
    world_run(world);
    ck_assert_uint_eq(count_records(2, 0, CN_CODING_QUEUED), 1);
    world_crash(world, 1, SIZE_MAX);
    world->filter = NULL;
    reconfigure("23");
    world_restart(world, 1);
    join("1");
}

START_TEST(a_lost_completion_leaves_nothing_coded_when_coding_is_off)
{
    lose_completion();
    come_to_rest();
    set_shape(0, 0);
    come_to_rest();
    ck_assert_uint_eq(count_fragments(), 0);
    world_advance(world, 1500000);
    ck_assert(reported[2].uses_count == 0 && !reported[2].is_counting);
}
END_TEST

START_TEST(parts_are_coded_only_when_a_lost_completion_is_repeated)
{
    lose_completion();
    come_to_rest();
    ck_assert_uint_eq(count_fragments(), 0);
    expect(world_complete(world, 0, "a", 7, (const uint32_t[]){1, 2, 0}), ERR_OK);
    come_to_rest();
    assert_object("a", 1, 2, 2);
    assert_object("a", 2, 2, 2);
}
END_TEST

START_TEST(an_object_of_very_many_parts_has_several_queue_records)
{
    enum { PARTS = CN_QUEUED_SPANS_MAX + 1 };
    static struct wire_choice choices[PARTS];
    world->are_disks_broken = true; /* only to save the time of checking each step */
    expect(world_open(world, 0, "a", 7), ERR_OK);
    for (uint32_t part = 1; part <= PARTS; part++) {
        choices[part - 1].number = part;
        expect(send_object("a", part, 1,
                           (struct wire_put){.step = WIRE_PUT_PART,
                                             .multi.low = 7,
                                             .part = part,
                                             .seq_floor = world->seq[0]}),
               ERR_OK);
    }
    expect(world_complete_put(world, 0,
                              (struct wire_put){.key = slice_of_text("a"), .multi.low = 7}, choices,
                              PARTS),
           ERR_OK);
    ck_assert_uint_eq(count_records(1, 0, CN_CODING_QUEUED), 2);
    come_to_rest();
    ck_assert_uint_eq(count_fragments(), 3 * (size_t)PARTS);
    expect(world_delete(world, 0, "a"), ERR_OK);
    come_to_rest();
    ck_assert_uint_eq(count_fragments(), 0);
}
END_TEST

START_TEST(an_appended_object_is_coded_as_it_grows)
{
    static const uint8_t record[60000];
    const struct wire_put append = {.step = WIRE_PUT_APPEND};
    put_object("a", 1, 2);
    come_to_rest();
    expect(send_object("a", 2, 2, append), ERR_OK);
    for (unsigned i = 1; i <= 35; i++) { /* the last one passes 2 MiB */
        expect(send_put("a", slice_of(record, sizeof record), append), ERR_OK);
        if (i % 20 == 0)
            come_to_rest();
    }
    come_to_rest();
    assert_object("a", 2, 2, 2);
    ck_assert_uint_eq(count_fragments(), 3 * world_rows(world, 1, CN_FAMILY_CHUNKS, 0));
    expect(world_delete(world, 0, "a"), ERR_OK);
    come_to_rest();
    ck_assert_uint_eq(count_fragments(), 0);
    assert_whole();
}
END_TEST

START_TEST(a_locked_version_is_coded_without_an_event)
{
    world->versioning = WIRE_VERSIONING_ON;
    world->object_lock = true;
    world->history = world->version + 1;
    world->time_ms = world->clock_ms = 1000;
    push_map();
    expect(send_object("a", 1, 2, (struct wire_put){.protection = WIRE_PROTECT_HOLD}), ERR_OK);
    size_t records = world_rows(world, 3, CN_FAMILY_OBJECTS, 0);
    come_to_rest();
    assert_object("a", 1, 2, 2);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_OBJECTS, 0), records); /* CODED for QUEUED */
    ck_assert_uint_eq(get_object("a").protection, WIRE_PROTECT_HOLD);
}
END_TEST

START_TEST(fragments_outlive_their_object_for_the_grace_period)
{
    put_object("a", 1, 2);
    come_to_rest();
    put("a", "small");
    world_advance(world, 1800000);
    assert_object("a", 1, 2, 2);
    come_to_rest();
    ck_assert_uint_eq(count_fragments() + count_records(1, 0, CN_CODING_CODED), 0);
    assert_whole();
}
END_TEST

START_TEST(the_shape_can_change_half_way)
{
    put_object("a", 1, 70);
    come_to_rest();
    world->coding_rate = 100 * (uint64_t)CHUNK_BYTES;
    push_map();
    set_shape(4, 2);
    world_advance(world, 400000);
    ck_assert_uint_eq(assert_chunk(1, (struct cn_chunk_name){0, {.low = 1}, 0}), REPLICATED);
    ck_assert_uint_eq(stub_of(1, 1, 63).shape.data, 2);
    world->coding_rate = 0;
    set_shape(2, 1);
    come_to_rest();
    assert_object("a", 1, 70, 2);
    set_shape(4, 2);
    come_to_rest();
    assert_object("a", 1, 70, 4);
    ck_assert_uint_eq(count_fragments(), 420);
    assert_whole();
}
END_TEST

START_TEST(decoding_waits_for_room_and_deletions_do_not)
{
    put_object("a", 1, 2);
    put_object("b", 2, 2);
    come_to_rest();
    set_full(3, true);
    set_shape(0, 0);
    expect(world_delete(world, 0, "b"), ERR_OK);
    world_advance(world, 4000000);
    assert_object("a", 1, 2, 2);
    ck_assert_uint_eq(count_fragments(), 6);
    ck_assert_uint_ge(reported[1].total.backlog_bytes, 40);
    set_full(3, false);
    come_to_rest();
    assert_object("a", 1, 2, REPLICATED);
    ck_assert_uint_eq(count_fragments(), 0);
}
END_TEST

static uint64_t get_chunk(bool knows_stubs)
{
    struct wire_message get = {.type = WIRE_CHUNK_GET,
                               .u.chunk_get = {.request = ++world->next_request,
                                               .upload.low = 1,
                                               .knows_stubs = knows_stubs,
                                               .wants_addresses = true}};
    world_client(world, 2, 1, &get);
    return world->next_request;
}

START_TEST(old_clients_are_refused_only_coded_objects)
{
    put_object("a", 1, 2);
    put("b", "inline");
    expect_reply(send_get("a", (struct wire_get){0}), WIRE_OBJECT);
    come_to_rest();
    assert_refused(world, send_get("a", (struct wire_get){0}), ERR_UNSUPPORTED);
    assert_refused(world, get_chunk(false), ERR_UNSUPPORTED);
    assert_value(world, send_get("b", (struct wire_get){0}), "inline");
    const struct wire_coded_chunk *coded = expect_reply(get_chunk(true), WIRE_CHUNK)->u.chunk.coded;
    ck_assert(cn_chunk_is_stub(coded->stub) && coded->holders[2].node == 6 &&
              coded->nodes_count == 3);
    set_shape(0, 0);
    come_to_rest();
    expect_reply(send_get("a", (struct wire_get){0}), WIRE_OBJECT);
}
END_TEST

START_TEST(a_late_copy_of_a_chunk_leaves_its_stub_alone)
{
    put_object("a", 1, 2);
    come_to_rest();
    stage_chunks("a", 1, 2);
    come_to_rest();
    assert_object("a", 1, 2, 2);
}
END_TEST

START_TEST(the_coding_rate_is_kept)
{
    world->coding_rate = 10 * (uint64_t)CHUNK_BYTES;
    push_map();
    put_object("a", 1, 40);
    world_advance(world, 2000000);
    ck_assert(count_fragments() >= 45 && count_fragments() <= 66);
}
END_TEST

START_TEST(a_chain_at_rest_is_not_scanned)
{
    put_object("a", 1, 2);
    world_advance(world, 3000000);
    uint64_t scans = kv_memory_scans(world->nodes[1].store);
    world_advance(world, 10000000);
    ck_assert_uint_lt(kv_memory_scans(world->nodes[1].store) - scans, 20);
}
END_TEST

/* A host that returns causes hundreds of such maps, and a report may read a record of each chain.
 */
START_TEST(maps_without_groups_nodes_or_buckets_cause_no_extra_reports)
{
    put_object("a", 1, 2);
    world_advance(world, 3000000);
    unsigned reports = 0;
    for (unsigned i = 0; i < 40; i++) {
        struct wire_message delta = {.type = WIRE_CONFIG};
        delta.u.config = (struct wire_config){.from_version = world->version,
                                              .version = world->version + 1,
                                              .cluster = world_cluster,
                                              .chain_count = world->chains,
                                              .replicas = 3};
        world->version++;
        reported[1] = (struct wire_coding_report){0};
        world_event(world, 1,
                    &(struct cn_event){.kind = CN_EVENT_RECEIVE_MASTER, .message = &delta});
        world_advance(world, 50000);
        reports += reported[1].uses_count;
    }
    ck_assert_uint_eq(reports, 2);
    ck_assert_uint_gt(world->rescued_version, world->version - 20);
}
END_TEST

START_TEST(the_queue_of_a_deleted_bucket_goes)
{
    set_policy((struct wire_coding_policy){.k = 2, .m = 1, .after_s = 3600});
    put_object("a", 1, 2);
    expect(world_delete(world, 0, "a"), ERR_OK);
    world->bucket_state = WIRE_BUCKET_GONE;
    push_map();
    come_to_rest();
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_large_object_is_coded_in_runs_and_keeps_its_version,
        a_report_that_echoes_a_challenge_covers_earlier_entries,
        young_and_small_objects_stay_replicated,
        existing_versions_and_kept_values_are_coded_and_decoded,
        a_pass_over_many_objects_survives_a_new_head,
        a_snapshot_keeps_fragments_until_it_is_deleted,
        a_restored_object_keeps_its_fragments,
        a_pass_does_not_miss_an_object_that_is_restored_behind_it,
        a_pass_does_not_miss_a_small_coded_object_that_is_restored_behind_it,
        parts_are_coded_once_their_upload_is_complete,
        a_lost_completion_leaves_nothing_coded_when_coding_is_off,
        parts_are_coded_only_when_a_lost_completion_is_repeated,
        an_object_of_very_many_parts_has_several_queue_records,
        an_appended_object_is_coded_as_it_grows,
        a_locked_version_is_coded_without_an_event,
        fragments_outlive_their_object_for_the_grace_period,
        the_shape_can_change_half_way,
        decoding_waits_for_room_and_deletions_do_not,
        old_clients_are_refused_only_coded_objects,
        a_late_copy_of_a_chunk_leaves_its_stub_alone,
        the_coding_rate_is_kept,
        a_chain_at_rest_is_not_scanned,
        maps_without_groups_nodes_or_buckets_cause_no_extra_reports,
        the_queue_of_a_deleted_bucket_goes,
    };
    return fixture_run("chain_coding_objects", tests, ARRAY_COUNT(tests), coding_set_up);
}
