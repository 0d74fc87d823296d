/* A tail skips a chain that has nothing to list, and scans wherever a count of zero does not prove
 * that (R46). The chain's replicas are nodes 1 and 2. */
#include "base/features.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "tests/scenario/chain/lib/fixture.h"

/* What the last listing has cost the tail's store. */
static uint64_t scans;
static uint64_t lookups;

static const struct wire_list objects = {0};
static const struct wire_list versions = {.versions = true};
static const struct wire_list uploads = {.uploads = true};

static uint32_t tail(void)
{
    return world_tail(world, 0);
}

static struct kv_memory *tail_store(void)
{
    return world->nodes[tail()].store;
}

static uint64_t ask(struct wire_list list)
{
    list.chain_count = world->chains;
    scans = kv_memory_scans(tail_store());
    lookups = kv_memory_gets(tail_store());
    uint64_t request = world_list_by(world, tail(), list);
    world_complete_works(world);
    scans = kv_memory_scans(tail_store()) - scans;
    lookups = kv_memory_gets(tail_store()) - lookups;
    return request;
}

static uint32_t listed(struct wire_list list)
{
    const struct wire_listed *reply = &expect_reply(ask(list), WIRE_LISTED)->u.listed;
    ck_assert_uint_eq(reply->chains_count, world->chains); /* R18 */
    return reply->items_count;
}

static void assert_skipped(struct wire_list list)
{
    ck_assert_uint_eq(listed(list), 0);
    ck_assert_uint_eq(scans, 0);
    ck_assert_uint_eq(lookups, 0);
}

static void put(const char *key)
{
    (void)expect(send_put(key, slice_of_text("value"), (struct wire_put){0}), ERR_OK);
}

static void delete_key(const char *key)
{
    (void)expect(send_delete(key, (struct wire_delete){0}), ERR_OK);
}

/* A record that no listing of objects shows, so that the chain as a whole is not empty. */
static void open_upload(void)
{
    (void)expect(world_open(world, 0, "upload", 7), ERR_OK);
}

/* The tail forgets what it has in memory. */
static void restart_tail(const char *members)
{
    uint32_t node = tail();
    world_crash(world, node, SIZE_MAX);
    world_restart(world, node);
    reconfigure(members);
}

static void begin_at_level(uint32_t features, const char *members)
{
    world_free(world);
    world = world_new(4, 1);
    world->features = features;
    reconfigure(members);
}

START_TEST(a_chain_without_records_is_skipped_by_every_listing)
{
    assert_skipped(objects);
    assert_skipped(versions);
    assert_skipped(uploads);
}
END_TEST

START_TEST(a_chain_is_scanned_only_while_it_has_objects_of_the_bucket)
{
    open_upload();
    assert_skipped(objects);
    put("a");
    ck_assert_uint_eq(listed(objects), 1);
    ck_assert_uint_eq(scans, 1);
    ck_assert_uint_eq(lookups, 0);
    delete_key("a");
    assert_skipped(objects);
    assert_skipped(versions);
    assert_skipped((struct wire_list){.prefix = slice_of_text("a")});
}
END_TEST

START_TEST(uploads_are_listed_although_no_object_is_counted)
{
    open_upload();
    ck_assert_uint_eq(listed(uploads), 1);
}
END_TEST

START_TEST(versions_are_listed_although_no_object_is_current)
{
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    put("a");
    delete_key("a");
    assert_skipped(objects);
    ck_assert_uint_eq(listed(versions), 2); /* the delete marker, and the version below it */
}
END_TEST

START_TEST(a_committed_put_is_listed_although_it_is_not_stored_yet)
{
    open_upload();
    assert_skipped(objects);
    struct world_node *node = &world->nodes[tail()];
    node->are_stores_held = node->are_stores_late = true;
    uint64_t write = world_put(world, 0, "a", "1");
    for (unsigned i = 0; world_reply(world, write) == NULL; i++) {
        ck_assert_uint_lt(i, 10);
        world_complete_store(world, tail());
        world_run(world);
    }
    uint64_t request = ask(objects);
    assert_no_reply(world, request);
    node->are_stores_held = false;
    ck_assert_uint_eq(expect_reply(request, WIRE_LISTED)->u.listed.items_count, 1);
}
END_TEST

START_TEST(after_a_restart_one_scan_confirms_the_count)
{
    open_upload();
    restart_tail("12");
    ck_assert_uint_eq(listed(objects), 0);
    ck_assert_uint_eq(scans, 1);
    assert_skipped(objects);
    put("a");
    ck_assert_uint_eq(listed(objects), 1);
    delete_key("a");
    assert_skipped(objects);
}
END_TEST

static void lose_count(void)
{
    struct cn_key count = cn_key_count(0, WORLD_BUCKET);
    world->are_disks_broken = true;
    ck_assert(kv_memory_lose(tail_store(), CN_FAMILY_META, cn_key_slice(&count)));
    restart_tail("12");
}

/* A count of zero is stored as no record at all. */
START_TEST(a_lost_count_hides_no_object_and_is_counted_again)
{
    put("a");
    put("b");
    lose_count();
    ck_assert_uint_eq(listed((struct wire_list){.prefix = slice_of_text("z")}), 0);
    ck_assert_uint_eq(listed(objects), 2);
    world_advance(world, 300000);
    uint64_t request = ask((struct wire_list){.want_usage = true});
    ck_assert_uint_eq(expect_reply(request, WIRE_LISTED)->u.listed.objects, 2);
}
END_TEST

START_TEST(a_lost_count_hides_no_object_after_later_writes)
{
    put("a");
    lose_count();
    put("b");
    ck_assert_uint_eq(listed(objects), 2);
    delete_key("b"); /* the count is zero again */
    ck_assert_uint_eq(listed(objects), 1);
}
END_TEST

START_TEST(a_count_that_cannot_be_read_is_an_error)
{
    put("a");
    restart_tail("12");
    struct cn_key count = cn_key_count(0, WORLD_BUCKET);
    world->are_disks_broken = true;
    ck_assert(kv_memory_damage(tail_store(), CN_FAMILY_META, cn_key_slice(&count)));
    assert_refused(world, ask((struct wire_list){.prefix = slice_of_text("a")}), ERR_NOT_READY);
}
END_TEST

START_TEST(a_replica_that_lacks_records_lists_no_bucket_as_empty)
{
    reconfigure("2");
    open_upload();
    put("a");
    struct cn_key object = cn_key_object(0, WORLD_BUCKET, slice_of_text("a"));
    world->are_disks_broken = true;
    ck_assert(kv_memory_lose(tail_store(), CN_FAMILY_OBJECTS, cn_key_slice(&object)));
    assert_refused(world, ask(objects), ERR_CORRUPT);
    assert_refused(world, ask((struct wire_list){.prefix = slice_of_text("z")}), ERR_CORRUPT);
}
END_TEST

START_TEST(a_chain_is_scanned_until_it_has_counts)
{
    begin_at_level(FEATURES_MOVES, "12");
    open_upload();
    put("a");
    ck_assert_uint_eq(listed(objects), 1);
    delete_key("a");
    ck_assert_uint_eq(listed(objects), 0);
    ck_assert_uint_eq(scans, 1);
    world->features = FEATURES_COUNTS;
    world_advance(world, 400000);
    assert_skipped(objects);
}
END_TEST

/* The store of the first release has no replica checksum. The scan that computes one may miss a
 * record, and without a second replica nothing shows that. */
START_TEST(a_replica_checksum_that_nobody_has_confirmed_proves_nothing)
{
    reconfigure("2");
    put("a");
    struct cn_key sum = cn_key_sum(0);
    world->are_disks_broken = true;
    ck_assert(kv_memory_lose(tail_store(), CN_FAMILY_META, cn_key_slice(&sum)));
    world->nodes[tail()].is_verifier_held = true;
    restart_tail("2");
    ck_assert_uint_eq(listed(objects), 1); /* there is no checksum yet */
    struct cn_key object = cn_key_object(0, WORLD_BUCKET, slice_of_text("a"));
    const struct kv kv = kv_memory_interface(tail_store());
    struct buf *record;
    ck_assert_int_eq(kv_get(&kv, CN_FAMILY_OBJECTS, cn_key_slice(&object), &record), ERR_OK);
    ck_assert(kv_memory_lose(tail_store(), CN_FAMILY_OBJECTS, cn_key_slice(&object)));
    world->nodes[tail()].is_verifier_held = false;
    world_advance(world, 1000000);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, CN_FAMILY_OBJECTS, cn_key_slice(&object), buf_slice(record), NULL);
    ck_assert_int_eq(kv_memory_apply(tail_store(), batch), ERR_OK);
    kv_memory_sync(tail_store());
    kv_batch_free(batch);
    buf_unref(record);
    ck_assert_uint_eq(listed(objects), 1);
}
END_TEST

START_TEST(a_resynced_tail_lists_what_it_has_received)
{
    open_upload();
    put("a");
    begin_to_join();
    put("b");
    delete_key("a");
    end_joining();
    ck_assert_uint_eq(tail(), 3);
    ck_assert_uint_eq(listed(objects), 1);
    delete_key("b");
    ck_assert_uint_eq(listed(objects), 0);
    assert_skipped(objects);
}
END_TEST

START_TEST(both_chains_of_a_split_are_listed_and_then_skipped)
{
    static const char *const keys[] = {"a", "b", "c", "d", "e", "f", "g", "h"};
    open_upload();
    assert_skipped(objects);
    for (size_t i = 0; i < ARRAY_COUNT(keys); i++)
        put(keys[i]);
    ck_assert(world_split_now(world));
    ck_assert_uint_eq(listed(objects), ARRAY_COUNT(keys));
    ck_assert_uint_eq(scans, 2);
    for (size_t i = 0; i < ARRAY_COUNT(keys); i++)
        delete_key(keys[i]);
    ck_assert_uint_eq(listed(objects), 0);
    world_advance(world, 3000000); /* the parent deletes the records of the child */
    ck_assert_uint_eq(listed(objects), 0);
    assert_skipped(objects);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_chain_without_records_is_skipped_by_every_listing,
        a_chain_is_scanned_only_while_it_has_objects_of_the_bucket,
        uploads_are_listed_although_no_object_is_counted,
        versions_are_listed_although_no_object_is_current,
        a_committed_put_is_listed_although_it_is_not_stored_yet,
        after_a_restart_one_scan_confirms_the_count,
        a_lost_count_hides_no_object_and_is_counted_again,
        a_lost_count_hides_no_object_after_later_writes,
        a_count_that_cannot_be_read_is_an_error,
        a_replica_that_lacks_records_lists_no_bucket_as_empty,
        a_chain_is_scanned_until_it_has_counts,
        a_replica_checksum_that_nobody_has_confirmed_proves_nothing,
        a_resynced_tail_lists_what_it_has_received,
        both_chains_of_a_split_are_listed_and_then_skipped,
    };
    return fixture_run("listing_skip", tests, ARRAY_COUNT(tests), NULL);
}
