/* A chain that is restarted several times: from replicas of different histories, and more often
 * than its configuration can list (R62). */
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/rows_codec.h"
#include "tests/scenario/chain/lib/set_aside_copy.h"
#include "tests/scenario/restart/restarts.h"

enum { REPAIR_US = 3000000 };

/* The version of "late" is below both positions, but node 2 has never had it. */
START_TEST(a_write_that_only_a_restart_committed_is_set_aside_when_the_chain_goes_back)
{
    world->is_link_cut[1][2] = true;
    world_put_at(world, 1, 0, world->session + 1, 1, "late", "x", 0, (struct origin){0});
    world_run(world);
    world->is_link_cut[1][2] = false;
    world_lose_messages(world);
    reconfigure("2");
    put("other", "y");
    world_advance(world, SETTLE_US);
    restart_from(0, 1);
    assert_shows("late", "x");
    world_crash(world, 1, SIZE_MAX);
    world_restart(world, 2);
    world_advance(world, SETTLE_US);
    restart_from(0, 2);
    assert_shows("late", NULL);
    world_restart(world, 1);
    world_advance(world, SETTLE_US);
    ck_assert_int_eq(aside_listed().state, WIRE_COPY_SET_ASIDE);
    ck_assert_uint_eq(aside_listed().objects, 1);
}
END_TEST

static struct cn_key named(const char *name)
{
    return cn_key_object(0, WORLD_BUCKET, slice_of_text(name));
}

/* What a rewrite of node 2's store leaves of a corrupt block. */
static void lose_block(struct cn_key from, struct cn_key to)
{
    struct cn_key key = cn_key_gaps(0);
    struct cn_gaps gaps = {0};
    cn_gaps_add(&gaps, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to), true);
    struct buf *record = cn_gaps_encode(&gaps, false);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_delete_range(batch, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    kv_batch_put(batch, CN_FAMILY_META, cn_key_slice(&key), buf_slice(record), NULL);
    world_crash(world, 2, SIZE_MAX);
    ck_assert_int_eq(kv_memory_apply(world->nodes[2].store, batch), ERR_OK);
    kv_memory_sync(world->nodes[2].store);
    world_restart(world, 2);
    kv_batch_free(batch);
    buf_unref(record);
    cn_gaps_release(&gaps);
}

/* The first restart loses "b". The second gives up only a known range, and is merged with it. */
START_TEST(a_snapshot_stays_damaged_when_its_restart_is_merged_with_a_harmless_one)
{
    put("b", "1");
    put("y", "1");
    uint64_t id = take_snapshot();
    world_advance(world, SETTLE_US);
    world->are_disks_broken = true;
    reconfigure("1");
    begin_resync(2);
    struct cn_key lost = named("b");
    ck_assert(kv_memory_lose(world->nodes[2].store, CN_FAMILY_OBJECTS, cn_key_slice(&lost)));
    restart_from(0, 2);
    world_advance(world, REPAIR_US);

    lose_block(named("y"), named("z"));
    reconfigure("2");
    world_advance(world, 2 * REPAIR_US);
    struct world_row *row = &world->rows[0];
    for (unsigned i = 0; i < BOUND_RESTARTS; i++) {
        order_restart(0, 2);
        row->restarts[row->restarts_count - 1].position =
            i == 0 ? (struct origin){0} : world_view(world, 2, 0).applied;
        world_push_all(world);
        world_advance(world, REPAIR_US);
        assert_refused(world, send_get("b", (struct wire_get){.snapshot = id}), ERR_CORRUPT);
    }
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_write_that_only_a_restart_committed_is_set_aside_when_the_chain_goes_back,
        a_snapshot_stays_damaged_when_its_restart_is_merged_with_a_harmless_one,
    };
    return fixture_run("chain_restart_histories", tests, ARRAY_COUNT(tests), snapshots_set_up);
}
