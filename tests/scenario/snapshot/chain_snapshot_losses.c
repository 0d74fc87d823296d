/* Snapshots of a chain whose only replica has lost something (R140, R141). */
#include "chainnode/core/format/kept_key.h"
#include "tests/scenario/snapshot/snapshots.h"

static void set_up(void)
{
    snapshots_set_up();
    world->are_disks_broken = true;
    reconfigure("1");
}

static void put_all(const char *value)
{
    static const char *const keys[] = {"a", "d/1", "d/2", "d/3", "z"};
    for (size_t i = 0; i < ARRAY_COUNT(keys); i++)
        put(keys[i], value);
}

static struct cn_key current_key(const char *name)
{
    return cn_key_object(0, WORLD_BUCKET, slice_of_text(name));
}

static struct cn_key kept_key(const char *name)
{
    struct cn_key current = current_key(name);
    struct cn_key from = cn_key_kept(cn_key_slice(&current), (struct origin){0});
    struct kv_scan records = kv_scan_heads(&world->nodes[1].kv, CN_FAMILY_OBJECTS,
                                           cn_key_slice(&from), slice_of(NULL, 0));
    ck_assert(kv_scan_next(&records) && records.key.length == from.length);
    memcpy(from.bytes, records.key.data, from.length);
    ck_assert_int_eq(kv_scan_end(&records), ERR_OK);
    return from;
}

static void scrub(void)
{
    world_scrub(world, 1, 0);
    world_advance(world, 6000000);
}

/* As if the record were alone in a corrupt block, which no rewrite of the store has dropped yet. */
static void lose_block(struct cn_key key)
{
    ck_assert(kv_memory_lose(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key), ERR_CORRUPT);
    scrub();
}

static void assert_get_refused(uint64_t id, const char *key, enum err err)
{
    assert_refused(world, send_get(key, (struct wire_get){.snapshot = id}), err);
}

static void assert_damaged(uint64_t first, uint64_t last)
{
    ck_assert_uint_eq(heard[1].losses_count, 1);
    ck_assert_uint_eq(heard[1].loss.bucket, WORLD_BUCKET);
    ck_assert_uint_eq(heard[1].loss.first, first);
    ck_assert_uint_eq(heard[1].loss.last, last);
}

/* The snapshot had all keys with the value 1, and has lost d/2. */
static void assert_only_one_key_is_lost(uint64_t id)
{
    const struct wire_list all = {.snapshot = id};
    assert_refused(world, send_list(all), ERR_CORRUPT);
    assert_refused(world, send_list((struct wire_list){.snapshot = id, .versions = true}),
                   ERR_CORRUPT);
    assert_get_refused(id, "d/2", ERR_CORRUPT);
    assert_get_refused(id, "y", ERR_NO_KEY);
    ck_assert_str_eq(show_by((struct wire_list){.snapshot = id, .prefix = slice_of_text("z")}),
                     "z=1");
    ck_assert_str_eq(
        show_by((struct wire_list){.snapshot = id, .delimiter = slice_of_text("/"), .limit = 1}),
        "a=1 d/ z=1");
    expect_reply(send_list((struct wire_list){.snapshot = id, .limit = 1}), WIRE_LISTED);

    const struct wire_list partial = {.snapshot = id, .is_partial = true};
    ck_assert_str_eq(show_by(partial), "a=1 d/1=1 d/3=1 z=1");
    const struct wire_listed *listed = &expect_reply(send_list(partial), WIRE_LISTED)->u.listed;
    ck_assert_uint_eq(listed->lost_count, 1);
    ck_assert(slice_starts_with(listed->lost[0].from, slice_of_text("d/1")));
    ck_assert_int_gt(slice_compare(listed->lost[0].to, slice_of_text("d/2")), 0);
    ck_assert_int_lt(slice_compare(listed->lost[0].to, slice_of_text("e")), 0);
}

START_TEST(a_lost_current_record_fails_only_the_answers_that_it_could_change)
{
    put_all("1");
    uint64_t id = take_snapshot();
    put("a", "2");
    lose_block(current_key("d/2"));
    assert_only_one_key_is_lost(id);
}
END_TEST

START_TEST(a_lost_kept_record_fails_only_the_answers_that_it_could_change)
{
    put_all("1");
    uint64_t id = take_snapshot();
    put_all("2");
    lose_block(kept_key("d/2"));
    assert_only_one_key_is_lost(id);
}
END_TEST

START_TEST(a_kept_record_is_shown_although_its_successor_is_lost)
{
    put_all("1");
    uint64_t id = take_snapshot();
    put_all("2");
    lose_block(current_key("d/2"));
    ck_assert_str_eq(show_by((struct wire_list){.snapshot = id, .is_partial = true}),
                     "a=1 d/1=1 d/2=1 d/3=1 z=1");
}
END_TEST

START_TEST(a_lost_chunk_is_reported_for_the_snapshots_that_show_it_until_they_are_deleted)
{
    take_snapshot();
    put_chunked("b", "1");
    uint64_t first = take_snapshot();
    uint64_t last = take_snapshot();
    put("b", "2");
    take_snapshot();
    uint64_t request = send_get("b", (struct wire_get){.snapshot = last});
    struct cn_key key = cn_key_chunk(0, expect_reply(request, WIRE_OBJECT)->u.object.upload, 0);
    ck_assert(kv_memory_lose(world->nodes[1].store, CN_FAMILY_CHUNKS, cn_key_slice(&key)));
    scrub();
    assert_damaged(first, last);
    delete_snapshot(first);
    assert_damaged(last, last);
    delete_snapshot(last);
    ck_assert_uint_eq(heard[1].losses_count, 0);
}
END_TEST

START_TEST(a_lost_value_is_reported_and_stops_no_listing)
{
    char value[1000] = {0};
    memset(value, 'v', sizeof value - 1);
    take_snapshot();
    put("a", value);
    uint64_t id = take_snapshot();
    struct cn_key key = current_key("a");
    ck_assert(kv_memory_damage(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
    scrub();
    assert_damaged(id, id);
    expect_reply(send_list((struct wire_list){.snapshot = id}), WIRE_LISTED);
}
END_TEST

START_TEST(a_restart_from_an_incomplete_replica_leaves_what_was_kept_before_it)
{
    put_all("1");
    uint64_t id = take_snapshot();
    put("a", "2");
    struct world_row *row = &world->rows[0];
    row->restarts[row->restarts_count++] = (struct wire_restart){.epoch = row->epoch + 1};
    reconfigure("1");
    put("z", "2");
    take_snapshot();
    world_advance(world, 2000000);
    assert_damaged(id, id);
    ck_assert_str_eq(show_by((struct wire_list){.snapshot = id, .is_partial = true}), "a=1");

    uint64_t gets = kv_memory_gets(world->nodes[1].store);
    world_advance(world, 3000000);
    ck_assert_uint_eq(kv_memory_gets(world->nodes[1].store), gets);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_lost_current_record_fails_only_the_answers_that_it_could_change,
        a_lost_kept_record_fails_only_the_answers_that_it_could_change,
        a_kept_record_is_shown_although_its_successor_is_lost,
        a_lost_chunk_is_reported_for_the_snapshots_that_show_it_until_they_are_deleted,
        a_lost_value_is_reported_and_stops_no_listing,
        a_restart_from_an_incomplete_replica_leaves_what_was_kept_before_it,
    };
    return fixture_run("chain_snapshot_losses", tests, ARRAY_COUNT(tests), set_up);
}
