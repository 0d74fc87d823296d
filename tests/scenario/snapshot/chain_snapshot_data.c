/* What snapshots show and keep, what that costs, and how their space returns (R89, R90, R92). */
#include "base/object_meta.h"
#include "base/sealed_wraps.h"
#include "tests/scenario/snapshot/snapshots.h"
#include "wire/version_id.h"

static size_t chunks(void)
{
    return world_rows(world, 2, CN_FAMILY_CHUNKS, 0);
}

static uint64_t kept_bytes(void)
{
    uint64_t request = send_list((struct wire_list){.want_usage = true});
    return expect_reply(request, WIRE_LISTED)->u.listed.kept_bytes;
}

START_TEST(each_snapshot_shows_its_own_state)
{
    put("a", "1");
    put_chunked("b", "1");
    put("same", "1");
    uint64_t first = take_snapshot();
    put("a", "unseen");
    put("a", "2");
    expect(world_delete(world, 0, "b"), ERR_OK);
    put("c", "2");
    uint64_t second = take_snapshot();
    expect(world_delete(world, 0, "a"), ERR_OK);
    put("b", "3");
    world_advance(world, 3000000);
    ck_assert_str_eq(show(first), "a=1 b=1 same=1");
    ck_assert_str_eq(show(second), "a=2 c=2 same=1");
    assert_refused(world, send_get("b", (struct wire_get){.snapshot = second}), ERR_NO_KEY);
    assert_refused(world, send_get("c", (struct wire_get){.snapshot = first}), ERR_NO_KEY);
    ck_assert_uint_eq(kept_bytes(), 3);

    delete_snapshot(first);
    assert_refused(world, send_list((struct wire_list){.snapshot = first}), ERR_NO_BUCKET);
    ck_assert_str_eq(show(second), "a=2 c=2 same=1");
    ck_assert(kept_bytes() == 1 && chunks() == 0);
    delete_snapshot(second);
    ck_assert_uint_eq(world_rows(world, 2, CN_FAMILY_OBJECTS, 0), 3);
    assert_whole();
}
END_TEST

START_TEST(shared_chunks_stay_as_long_as_any_snapshot_shows_them)
{
    uint64_t empty = take_snapshot();
    put_chunked("log", "a");
    uint64_t first = take_snapshot();
    expect(send_chunked("log", "b", (struct wire_put){.step = WIRE_PUT_APPEND}), ERR_OK);
    uint64_t second = take_snapshot();
    expect(world_restamp(world, 0, "log", "meta", false), ERR_OK);
    ck_assert_uint_eq(kept_bytes(), 0);
    expect(world_delete(world, 0, "log"), ERR_OK);
    world_advance(world, 3000000);
    ck_assert_str_eq(show(second), "log=ab");
    ck_assert_uint_eq(kept_bytes(), 2);
    delete_snapshot(second);
    ck_assert_str_eq(show(first), "log=a");
    delete_snapshot(first);
    ck_assert(count_kept(2) == 0 && chunks() == 0);
    ck_assert_str_eq(show(empty), "");
}
END_TEST

START_TEST(versions_that_are_deleted_by_id_stay_in_the_snapshot)
{
    char key[BOUND_KEY_BYTES + 1] = {0};
    memset(key, 'k', BOUND_KEY_BYTES);
    put_chunked(key, "0");
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    struct origin ids[] = {WIRE_ID_NULL,
                           expect(send_chunked(key, "1", (struct wire_put){0}), ERR_OK)};
    uint64_t id = take_snapshot();
    for (size_t i = 0; i < ARRAY_COUNT(ids); i++)
        expect(send_delete(key,
                           (struct wire_delete){.condition = WIRE_CONDITION_THAT, .match = ids[i]}),
               ERR_OK);
    world_advance(world, 3000000);
    ck_assert_str_eq(show_by((struct wire_list){.versions = true}), "");
    ck_assert_str_eq(show_by((struct wire_list){.versions = true, .snapshot = id, .limit = 1}),
                     "kkkkkkkkkkkkkkkk=1 kkkkkkkkkkkkkkkk=0");
    begin_to_join();
    end_joining();
    delete_snapshot(id);
    ck_assert(world_rows(world, 3, CN_FAMILY_OBJECTS, 0) == 0 && chunks() == 0);
}
END_TEST

/* After a restart no count is known. The first listing confirms that nothing is current or kept. */
START_TEST(a_version_that_is_kept_while_a_listing_waits_is_listed)
{
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    struct origin ids[] = {expect(send_put("k", slice_of_text("1"), (struct wire_put){0}), ERR_OK),
                           expect(send_delete("k", (struct wire_delete){0}), ERR_OK)};
    uint64_t id = take_snapshot();
    world_crash(world, 2, SIZE_MAX);
    world_restart(world, 2);
    reconfigure("12");
    ck_assert_str_eq(show(id), "");
    world->nodes[2].are_works_held = true;
    uint64_t request = send_list((struct wire_list){.versions = true, .snapshot = id});
    world_run(world);
    for (size_t i = 0; i < ARRAY_COUNT(ids); i++)
        expect(send_delete("k",
                           (struct wire_delete){.condition = WIRE_CONDITION_THAT, .match = ids[i]}),
               ERR_OK);
    world->nodes[2].are_works_held = false;
    ck_assert_uint_eq(expect_reply(request, WIRE_LISTED)->u.listed.items_count, 2);
}
END_TEST

/* The value is also the source id. Returns the version that the next import has to name. */
static struct origin import(const char *value, struct origin after, bool is_null)
{
    struct wire_put version = {
        .source_id = slice_of_text(value), .mtime_ms = 1, .match = after, .is_null = is_null};
    uint64_t request = send_chunked("k", value, version);
    expect(request, ERR_OK);
    return world_reply(world, request)->u.updated.version;
}

START_TEST(an_import_changes_no_snapshot_despite_its_older_time)
{
    struct origin newest = import("0", (struct origin){0}, true);
    uint64_t plain = take_snapshot();
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    newest = import("1", newest, false);
    uint64_t versioned = take_snapshot();
    begin_to_join();
    newest = import("2", newest, true); /* replaces "0" */
    struct wire_delete marker = {.source_id = slice_of_text("3"), .mtime_ms = 1, .match = newest};
    expect(send_delete("k", marker), ERR_OK);
    end_joining();
    ck_assert_str_eq(show(CURRENT), "");
    ck_assert_str_eq(show_by((struct wire_list){.versions = true, .snapshot = versioned}),
                     "k=1 k=0");
    delete_snapshot(versioned);
    ck_assert_str_eq(show(plain), "k=0");
    uint64_t request = send_list((struct wire_list){.versions = true, .snapshot = plain});
    const struct wire_list_item *item = expect_reply(request, WIRE_LISTED)->u.listed.items;
    ck_assert(slice_equal(item->source_id, slice_of_text("0")) && item->mtime_ms == 1);
    delete_snapshot(plain);
    ck_assert(count_kept(3) == 0 && chunks() == 2);
    assert_whole();
}
END_TEST

static struct origin put_encrypted(const char *value, struct slice wrap)
{
    uint8_t meta[GW_META_BYTES_MAX];
    struct gw_record_writer writer;
    gw_records_begin(&writer, meta);
    gw_records_seal(&writer);
    gw_records_put(&writer, GW_RECORD_SEALED, slice_of("\1", 1), wrap);
    struct wire_put request = {.meta = slice_of(meta, writer.length)};
    return expect(send_chunked("k", value, request), ERR_OK);
}

/* Returns the version of the record. */
static struct origin assert_wrap(uint64_t snapshot, struct origin id, struct slice expected)
{
    struct wire_get get = {.snapshot = snapshot, .id = id, .knows_sealed = true};
    const struct wire_object *object = &expect_reply(send_get("k", get), WIRE_OBJECT)->u.object;
    struct slice wrap;
    ck_assert(sealed_wraps_primary(object->meta, &wrap) && slice_equal(wrap, expected));
    return object->version;
}

START_TEST(a_snapshot_keeps_the_old_wraps_and_shares_the_chunks)
{
    static const uint8_t wraps[2][SEALED_WRAP_BYTES] = {{1}, {2}};
    struct slice old = slice_of(wraps[0], SEALED_WRAP_BYTES);
    struct slice new = slice_of(wraps[1], SEALED_WRAP_BYTES);
    put_encrypted("0", old);
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    struct origin ids[] = {WIRE_ID_NULL, put_encrypted("1", old)};
    uint64_t snapshot = take_snapshot();
    for (size_t i = 0; i < ARRAY_COUNT(ids); i++) {
        struct wire_put rewrap = {.step = WIRE_PUT_REWRAP,
                                  .multi = {ids[i].epoch, ids[i].lsn},
                                  .condition = WIRE_CONDITION_MATCH,
                                  .match = assert_wrap(CURRENT, ids[i], old),
                                  .meta = new};
        expect(send_put("k", slice_of(NULL, 0), rewrap), ERR_OK);
        assert_wrap(CURRENT, ids[i], new);
        assert_wrap(snapshot, ids[i], old);
    }
    ck_assert_uint_eq(kept_bytes(), 0);
    struct wire_delete removal = {.condition = WIRE_CONDITION_THAT, .match = WIRE_ID_NULL};
    expect(send_delete("k", removal), ERR_OK);
    world_advance(world, 3000000);
    ck_assert_str_eq(show_by((struct wire_list){.versions = true, .snapshot = snapshot}),
                     "k=1 k=0");
    delete_snapshot(snapshot);
    ck_assert_str_eq(show(CURRENT), "k=1");
    ck_assert(count_kept(2) == 0 && chunks() == 1);
    assert_whole();
}
END_TEST

static uint64_t reads(void)
{
    const struct kv_memory *store = world->nodes[2].store;
    return kv_memory_gets(store) + kv_memory_scans(store) + kv_memory_seeks(store);
}

START_TEST(a_read_costs_a_few_look_ups_with_a_hundred_snapshots)
{
    uint64_t ids[100];
    char value[8];
    for (unsigned i = 0; i < ARRAY_COUNT(ids); i++) {
        put("a", text_format(value, sizeof value, "%u", i));
        ids[i] = take_snapshot();
    }
    for (unsigned i = 0; i < ARRAY_COUNT(ids); i++) {
        uint64_t before = reads();
        uint64_t request = send_get("a", (struct wire_get){.snapshot = ids[i]});
        assert_value(world, request, text_format(value, sizeof value, "%u", i));
        ck_assert_uint_le(reads() - before, 4);
    }
    uint64_t before = reads();
    assert_value(world, world_get(world, 0, "a"), "99");
    ck_assert_uint_eq(reads() - before, 1);
}
END_TEST

static void put_many(const char *prefix, unsigned count)
{
    char key[32];
    world->judged_every = 1000;
    world->are_disks_broken = true; /* to save the scan after each run */
    for (unsigned i = 0; i < count; i++) {
        send_put(text_format(key, sizeof key, "%s%05u", prefix, i), slice_of_text("x"),
                 (struct wire_put){.seq_floor = world->seq[0]});
        if (i % 100 == 99)
            world_run(world);
    }
    world_run(world);
    world_forget_replies(world);
}

START_TEST(a_listing_passes_many_newer_keys_in_several_steps)
{
    reconfigure("1");
    put("a", "1");
    put("dir/z", "2");
    put("z", "3");
    uint64_t id = take_snapshot();
    put_many("dir/", 9000);
    struct wire_list list = {.snapshot = id, .prefix = slice_of_text("dir/")};
    uint64_t request = world_list_by(world, 1, list);
    world_flush(world);
    ck_assert(world_complete_work(world, 1));
    world_flush(world);
    assert_no_reply(world, request);
    ck_assert(world_complete_work(world, 1));
    ck_assert_str_eq(show_by(list), "dir/z=2");
    ck_assert_str_eq(show(id), "a=1 dir/z=2 z=3");
    list = (struct wire_list){.snapshot = id, .delimiter = slice_of_text("/"), .limit = 1};
    ck_assert_str_eq(show_by(list), "a=1 dir/ z=3");
    list.versions = true;
    ck_assert_str_eq(show_by(list), "a=1 dir/ z=3");
}
END_TEST

START_TEST(a_new_head_finishes_a_collection)
{
    put_many("k", 500);
    uint64_t id = take_snapshot();
    put_many("k", 500);
    take_snapshot();
    unlist_snapshot(id);
    for (unsigned i = 0; i < 100 && count_kept(2) == 500; i++)
        world_advance(world, 5000);
    ck_assert(count_kept(2) > 0 && count_kept(2) < 500);
    world_crash(world, 1, 0);
    reconfigure("2");
    world_advance(world, 500000);
    ck_assert_uint_eq(count_kept(2), 0);
    world->are_disks_broken = false;
    assert_whole();
}
END_TEST

START_TEST(on_a_slow_disk_the_collector_reads_one_record_at_a_time_and_rests)
{
    enum { RECORDS = 20, TICK_US = 5000 };
    put_many("k", RECORDS);
    uint64_t id = take_snapshot();
    put_many("k", RECORDS);
    slow_down_head();
    world_advance(world, 3000000);
    unlist_snapshot(id);
    uint64_t dropped_us = 0;
    for (uint64_t now_us = TICK_US; count_kept(2) > 0; now_us += TICK_US) {
        ck_assert_uint_lt(now_us, 30000000);
        size_t before = count_kept(2);
        world_advance(world, TICK_US);
        if (count_kept(2) == before)
            continue;
        ck_assert_uint_eq(count_kept(2), before - 1);
        ck_assert_uint_ge(now_us - dropped_us, 2ULL * SLOW_READ_US);
        dropped_us = now_us;
    }
    ck_assert_uint_ge(dropped_us, 2ULL * SLOW_READ_US * RECORDS);
    world->are_disks_broken = false;
    assert_whole();
}
END_TEST

static uint64_t clock_of_slow_scans(void)
{
    return kv_memory_scans(world->nodes[1].store) * SLOW_READ_US;
}

/* In a tick, each job takes one step: the collector up to three scans, the search for abandoned
 * uploads two, and the sweep one. */
START_TEST(on_a_slow_disk_a_head_does_not_scan_all_of_its_chains_at_once)
{
    enum { TICK_US = 10000, SCANS_MAX = 6 };
    world_free(world);
    world = world_new(2, WORLD_CHAINS);
    snapshots_set_up();
    world->clock_us = clock_of_slow_scans;
    world_crash(world, 1, SIZE_MAX);
    world_restart(world, 1);
    for (uint32_t chain = 0; chain < WORLD_CHAINS; chain++)
        world_row_push(world, chain, "12", 0);
    world_advance(world, 200000);
    put_many("k", 40);
    uint64_t id = take_snapshot();
    put_many("k", 40);
    ck_assert_uint_eq(count_kept(2), 40);
    world->are_disks_broken = true; /* its check would scan too */
    unlist_snapshot(id);
    for (uint32_t chain = 0; chain < WORLD_CHAINS; chain++)
        world_row_push(world, chain, "12", 0); /* makes the sweeps of all chains due */
    world_run(world);
    for (uint64_t passed_us = 0; passed_us < 20000000; passed_us += TICK_US) {
        uint64_t before = kv_memory_scans(world->nodes[1].store);
        world_advance(world, TICK_US);
        ck_assert_uint_le(kv_memory_scans(world->nodes[1].store) - before, SCANS_MAX);
    }
    ck_assert_uint_eq(count_kept(2), 0);
}
END_TEST

START_TEST(the_commit_of_a_drop_loads_the_kept_record_but_not_its_value)
{
    put("a", "1");
    uint64_t id = take_snapshot();
    put("a", "2");
    world_advance(world, 1000000);
    struct cn_key kept = first_kept(2);
    struct world_node *tail = &world->nodes[2];
    tail->are_stores_late = true;
    unlist_snapshot(id);
    tail->are_stores_held = true;
    unsigned wanted = 0;
    for (unsigned i = 0; i < 100 && count_kept(2) > 0; i++) {
        world_advance(world, 10000);
        for (; tail->tokens_count > 0; world_complete_store(world, 2)) {
            const struct kv_batch *batch = tail->late[0];
            wanted += batch->wanted_count == 1 && batch->wanted[0].is_head_enough &&
                      slice_equal(batch->wanted[0].key, cn_key_slice(&kept));
        }
    }
    ck_assert_uint_eq(count_kept(2), 0);
    ck_assert_uint_eq(wanted, 1);
}
END_TEST

START_TEST(a_full_disk_takes_snapshots_and_gets_their_space_back)
{
    static const uint8_t small[CN_OUTSIDE_BYTES_MIN];
    expect(send_put("small", slice_of(small, sizeof small), (struct wire_put){0}), ERR_OK);
    put_chunked("a", "1");
    world_event(world, 1, &(struct cn_event){.kind = CN_EVENT_SPACE, .is_full = true});
    uint64_t id = take_snapshot();
    expect(world_delete(world, 0, "a"), ERR_OK);
    assert_refused(world, world_delete(world, 0, "small"), ERR_NO_SPACE); /* it would be copied */
    ck_assert_str_eq(show_by((struct wire_list){.snapshot = id, .prefix = slice_of_text("a")}),
                     "a=1");
    delete_snapshot(id);
    expect(world_delete(world, 0, "small"), ERR_OK);
    ck_assert_uint_eq(chunks(), 0);
}
END_TEST

static void set_spare(uint32_t node, enum wire_spare spare)
{
    world_event(world, node,
                &(struct cn_event){.kind = CN_EVENT_SPACE, .is_full = true, .spare = spare});
    world_run(world);
}

START_TEST(a_deletion_copies_a_value_only_if_every_replica_has_spare_space)
{
    static const uint8_t small[CN_OUTSIDE_BYTES_MIN];
    expect(send_put("small", slice_of(small, sizeof small), (struct wire_put){0}), ERR_OK);
    uint64_t id = take_snapshot();
    set_spare(1, WIRE_SPARE_SOME);
    set_spare(2, WIRE_SPARE_NONE);
    assert_refused(world, world_delete(world, 0, "small"), ERR_NO_SPACE);
    set_spare(2, WIRE_SPARE_SOON);
    assert_refused(world, world_delete(world, 0, "small"), ERR_BUSY);
    set_spare(2, WIRE_SPARE_SOME);
    expect(world_delete(world, 0, "small"), ERR_OK);
    (void)expect_reply(send_get("small", (struct wire_get){.snapshot = id}), WIRE_OBJECT);
}
END_TEST

START_TEST(few_copies_are_in_flight_to_a_full_disk)
{
    static const uint8_t value[BOUND_INLINE_BYTES];
    const char *keys[] = {"a", "b", "c", "d", "e"};
    uint64_t requests[ARRAY_COUNT(keys)];
    for (size_t i = 0; i < ARRAY_COUNT(keys); i++)
        expect(send_put(keys[i], slice_of(value, sizeof value), (struct wire_put){0}), ERR_OK);
    (void)take_snapshot();
    set_spare(2, WIRE_SPARE_SOME);
    for (size_t i = 0; i < ARRAY_COUNT(keys); i++)
        requests[i] = world_delete(world, 0, keys[i]);
    expect(requests[3], ERR_OK);
    assert_refused(world, requests[4], ERR_BUSY);
    expect(world_delete(world, 0, "e"), ERR_OK);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        each_snapshot_shows_its_own_state,
        shared_chunks_stay_as_long_as_any_snapshot_shows_them,
        versions_that_are_deleted_by_id_stay_in_the_snapshot,
        a_version_that_is_kept_while_a_listing_waits_is_listed,
        an_import_changes_no_snapshot_despite_its_older_time,
        a_snapshot_keeps_the_old_wraps_and_shares_the_chunks,
        a_read_costs_a_few_look_ups_with_a_hundred_snapshots,
        a_listing_passes_many_newer_keys_in_several_steps,
        a_new_head_finishes_a_collection,
        on_a_slow_disk_the_collector_reads_one_record_at_a_time_and_rests,
        on_a_slow_disk_a_head_does_not_scan_all_of_its_chains_at_once,
        the_commit_of_a_drop_loads_the_kept_record_but_not_its_value,
        a_full_disk_takes_snapshots_and_gets_their_space_back,
        a_deletion_copies_a_value_only_if_every_replica_has_spare_space,
        few_copies_are_in_flight_to_a_full_disk,
    };
    return fixture_run("chain_snapshot_data", tests, ARRAY_COUNT(tests), snapshots_set_up);
}
