/* Chunks stay while a record owns them, although a kept record that has missed a restore (R177) or
 * a reopened upload (R12) claims them too. */
#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/verify.h"
#include "chainnode/core/objects/kept.h"
#include "chainnode/core/objects/value_owner.h"
#include "chainnode/core/state/state.h"
#include "tests/scenario/losses/losses.h"
#include "tests/scenario/snapshot/snapshots.h"

static uint64_t snapshot;
static struct cn_key owner; /* the kept record of "a" that owns its chunk */
static struct buf *owner_record;

static void set_up(void)
{
    losses_set_up();
    snapshots_set_up();
    stop_node(3);
    reconfigure("12");
}

static void keep_object(void)
{
    put_chunked("a", "1");
    snapshot = take_snapshot();
    expect(send_delete("a", (struct wire_delete){0}), ERR_OK);
    owner = first_kept(1);
}

static void keep_version(void)
{
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    struct wire_delete removal = {.condition = WIRE_CONDITION_THAT};
    removal.match = expect(send_chunked("a", "1", (struct wire_put){0}), ERR_OK);
    snapshot = take_snapshot();
    struct cn_key version = cn_key_version(0, WORLD_BUCKET, slice_of_text("a"), removal.match);
    expect(send_delete("a", removal), ERR_OK);
    struct cn_key first = first_kept(1);
    struct cn_key object;
    struct origin ended;
    ck_assert(cn_kept_key_decode(cn_key_slice(&first), &object, &ended));
    owner = cn_key_kept(cn_key_slice(&version), ended);
}

static void order_restore(void)
{
    world->is_link_cut[1][2] = true;
    (void)send_restore("a", snapshot);
    world_run(world);
}

/* Node 1 becomes the last replica, and applies the restore while it cannot read the owner. */
static void apply_over_bad_sector(void)
{
    struct world_node *node = &world->nodes[1];
    struct slice key = cn_key_slice(&owner);
    ck_assert_int_eq(kv_get(&node->kv, CN_FAMILY_OBJECTS, key, &owner_record), ERR_OK);
    ck_assert(kv_memory_damage(node->store, CN_FAMILY_OBJECTS, key));
    stop_node(2);
    reconfigure("1");
    ck_assert_uint_gt(kv_memory_damage_met(node->store), 0);
}

static void make_sector_readable(void)
{
    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, CN_FAMILY_OBJECTS, cn_key_slice(&owner), buf_slice(owner_record), NULL);
    ck_assert_int_eq(kv_memory_apply(world->nodes[1].store, batch), ERR_OK);
    kv_batch_free(batch);
    buf_unref(owner_record);
    world_scrub(world, 1, 0);
    settle();
}

static void miss_restore(void)
{
    order_restore();
    apply_over_bad_sector();
    make_sector_readable();
}

static void restart_chain(void)
{
    struct world_row *row = &world->rows[0];
    ck_assert_uint_eq(damage_flags(1), WIRE_REPORT_ROTTEN | WIRE_REPORT_LOST);
    row->restarts[row->restarts_count++] = (struct wire_restart){.epoch = row->epoch + 1};
    reconfigure("1");
    settle();
    ck_assert_uint_eq(damage_flags(1), 0);
}

static size_t count_chunks(void)
{
    settle();
    return world_rows(world, 1, CN_FAMILY_CHUNKS, 0);
}

START_TEST(a_restart_of_the_node_does_not_let_the_former_owner_release_the_chunks)
{
    keep_object();
    miss_restore();
    stop_node(1);
    return_node(1);
    reconfigure("1");
    delete_snapshot(snapshot);
    ck_assert_uint_eq(count_chunks(), 1);
    restart_chain();
    ck_assert_uint_eq(count_kept(1), 0);
    ck_assert_uint_eq(count_chunks(), 1);
}
END_TEST

START_TEST(a_chain_restart_heals_the_chain_and_keeps_the_snapshot)
{
    keep_object();
    miss_restore();
    restart_chain();
    return_node(3);
    join(3, "13");
    expect_reply(send_get("a", (struct wire_get){.snapshot = snapshot}), WIRE_OBJECT);
    delete_snapshot(snapshot);
    ck_assert_uint_eq(count_kept(1), 0);
    ck_assert_uint_eq(count_chunks(), 1);
    expect(send_delete("a", (struct wire_delete){0}), ERR_OK);
    ck_assert_uint_eq(count_chunks(), 0);
}
END_TEST

START_TEST(another_loss_does_not_make_the_replica_forget_the_former_owner)
{
    keep_object();
    miss_restore();
    lose_objects(10, 20);
    settle();
    stop_node(1);
    return_node(1);
    reconfigure("1");
    delete_snapshot(snapshot);
    ck_assert_uint_eq(count_chunks(), 1);
}
END_TEST

START_TEST(a_scrub_from_before_the_restore_does_not_clear_the_replica)
{
    keep_object();
    order_restore();
    struct cn_verifier *scrub =
        cn_verifier_new(&world->nodes[1].kv, &world_cluster, 0, CN_DEPTH_ALL);
    for (bool is_done = false; !is_done;)
        ck_assert_int_eq(cn_verifier_step(scrub, UINT32_MAX, &is_done), ERR_OK);
    apply_over_bad_sector();
    world_event(
        world, 1,
        &(struct cn_event){.kind = CN_EVENT_VERIFIED, .verified = cn_verifier_result(scrub)});
    cn_verifier_free(scrub);
    make_sector_readable();
    delete_snapshot(snapshot);
    ck_assert_uint_eq(count_chunks(), 1);
}
END_TEST

/* A former head may have ordered that while this replica had a backlog of entries to apply. */
static size_t count_releases_of_inherited_drop(void)
{
    struct world_node *node = &world->nodes[1];
    struct cn_object_key key;
    ck_assert(cn_object_key_decode(cn_key_slice(&owner), &key));
    const struct cn_entry entry = {.update = cn_drop_kept_of(&key)};
    struct kv_batch *batch = kv_batch_new();
    cn_apply_drop_kept(node->core, cn_chain_get(node->core, 0), &entry, batch);
    ck_assert_int_eq(kv_memory_apply(node->store, batch), ERR_OK);
    kv_batch_free(batch);
    ck_assert_uint_eq(count_kept(1), 0);
    return world_rows(world, 1, CN_FAMILY_PURGE, 0);
}

START_TEST(an_inherited_deletion_of_the_former_owner_releases_no_chunks)
{
    keep_object();
    miss_restore();
    ck_assert_uint_eq(count_releases_of_inherited_drop(), 0);
}
END_TEST

/* All but one go straight to the store, because so many puts would take seconds. */
static void add_versions(unsigned count)
{
    struct world_node *node = &world->nodes[1];
    struct origin id = expect(world_put(world, 0, "a", "2"), ERR_OK);
    settle();
    struct cn_key key = cn_key_version(0, WORLD_BUCKET, slice_of_text("a"), id);
    struct buf *record;
    ck_assert_int_eq(kv_get(&node->kv, CN_FAMILY_OBJECTS, cn_key_slice(&key), &record), ERR_OK);
    struct kv_batch *batch = kv_batch_new();
    for (unsigned i = 1; i < count; i++) {
        id.lsn++;
        key = cn_key_version(0, WORLD_BUCKET, slice_of_text("a"), id);
        kv_batch_put(batch, CN_FAMILY_OBJECTS, cn_key_slice(&key), buf_slice(record), NULL);
    }
    ck_assert_int_eq(kv_memory_apply(node->store, batch), ERR_OK);
    kv_batch_free(batch);
    buf_unref(record);
}

START_TEST(the_chunks_stay_if_the_key_has_too_many_versions_to_search)
{
    keep_version();
    miss_restore();
    restart_chain();
    add_versions(CN_OWNER_RECORDS_MAX);
    delete_snapshot(snapshot);
    ck_assert_uint_eq(count_kept(1), 0);
    ck_assert_uint_eq(count_chunks(), 1);
}
END_TEST

/* The record that a late duplicate of a lost chunk would write. */
static void put_and_reopen(void)
{
    struct world_node *node = &world->nodes[1];
    struct wire_put request = {.upload.low = 7, .size = 1, .chunk_bytes = 1, .chunk_count = 1};
    struct cn_key key = cn_key_upload(0, request.upload);
    struct buf *record;
    (void)world_stage(world, 0, "a", request.upload.low, 0, "1");
    world_advance(world, 300000);
    ck_assert_int_eq(kv_get(&node->kv, CN_FAMILY_UPLOADS, cn_key_slice(&key), &record), ERR_OK);
    expect(send_put("a", slice_of(NULL, 0), request), ERR_OK);
    settle();
    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, CN_FAMILY_UPLOADS, cn_key_slice(&key), buf_slice(record), NULL);
    ck_assert_int_eq(kv_memory_apply(node->store, batch), ERR_OK);
    kv_batch_free(batch);
    buf_unref(record);
}

static void keep_versions_on_one_replica(void)
{
    stop_node(2);
    reconfigure("1");
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
}

static void abandon_uploads(void)
{
    for (unsigned i = 0; i < 25; i++)
        world_advance(world, 1000000);
}

START_TEST(a_reopened_upload_keeps_the_chunks_of_the_oldest_of_many_versions)
{
    keep_versions_on_one_replica();
    put_and_reopen();
    add_versions(CN_OWNER_RECORDS_MAX);
    abandon_uploads();
    ck_assert_uint_eq(count_chunks(), 1);
    expect(world_abort(world, 0, "a", 7), ERR_UPLOAD_GONE);
    ck_assert_uint_eq(count_chunks(), 1);
}
END_TEST

START_TEST(an_abandoned_upload_of_a_key_with_many_versions_is_deleted)
{
    keep_versions_on_one_replica();
    add_versions(CN_OWNER_RECORDS_MAX + 1);
    (void)world_stage(world, 0, "a", 7, 0, "1");
    ck_assert_uint_eq(count_chunks(), 1);
    abandon_uploads();
    ck_assert_uint_eq(count_chunks(), 0);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_restart_of_the_node_does_not_let_the_former_owner_release_the_chunks,
        a_chain_restart_heals_the_chain_and_keeps_the_snapshot,
        another_loss_does_not_make_the_replica_forget_the_former_owner,
        a_scrub_from_before_the_restore_does_not_clear_the_replica,
        an_inherited_deletion_of_the_former_owner_releases_no_chunks,
        the_chunks_stay_if_the_key_has_too_many_versions_to_search,
        a_reopened_upload_keeps_the_chunks_of_the_oldest_of_many_versions,
        an_abandoned_upload_of_a_key_with_many_versions_is_deleted,
    };
    return fixture_run("chain_snapshot_owners", tests, ARRAY_COUNT(tests), set_up);
}
