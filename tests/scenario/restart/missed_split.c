#include "tests/scenario/restart/missed_split.h"

#include "chainnode/core/format/rows_codec.h"

const char *name_of(unsigned i)
{
    static char name[16];
    return text_format(name, sizeof name, "key-%02u", i);
}

void put_keys(void)
{
    world->tells_deaths = true;
    begin_to_join();
    end_joining();
    for (unsigned i = 0; i < KEYS; i++)
        put(name_of(i), "x");
    world_advance(world, SETTLE_US);
}

void miss_split(void)
{
    world_crash(world, 3, SIZE_MAX);
    reconfigure("1");
    ck_assert(world_split_now(world));
    world_restart(world, 3);
    world_push_all(world);
}

void resync_parent(void)
{
    world_row_push(world, 0, "1", 3);
    world_advance(world, SETTLE_US);
    ck_assert(world->rows[0].is_synced);
    world_row_push(world, 0, "13", 0);
    world_advance(world, PRUNE_US);
}

void assert_child_has_its_keys(void)
{
    world_advance(world, PRUNE_US);
    unsigned count = 0;
    for (unsigned i = 0; i < KEYS; i++) {
        if (world_chain_of(world, name_of(i)) != 1)
            continue;
        uint64_t get = world_get(world, 1, name_of(i));
        world_run(world);
        assert_value(world, get, "x");
        count++;
    }
    ck_assert_uint_gt(count, 0);
}

void replicate_child(void)
{
    world_row_push(world, 1, "1", 2);
    world_advance(world, SETTLE_US);
    world_row_push(world, 1, "12", 4);
    world_advance(world, SETTLE_US);
    world_row_push(world, 1, "124", 0);
}

void put_chunks(struct id128 upload)
{
    for (unsigned i = 0; i < KEYS; i++) {
        world_stage(world, 0, name_of(i), upload.low + i, 0, "chunk");
        world_run(world);
        expect(world_publish(world, 0, name_of(i), upload.low + i, 1, 5, 5), ERR_OK);
    }
}

unsigned hide_in_parent(uint32_t node, enum err err)
{
    unsigned count = 0;
    unsigned last = 0;
    for (unsigned i = 0; i < KEYS; i++) {
        if (world_chain_of(world, name_of(i)) != 1)
            continue;
        last = i;
        count++;
    }
    struct cn_key key = cn_key_object(0, WORLD_BUCKET, slice_of_text(name_of(last)));
    world->are_disks_broken = true;
    kv_memory_cut(world->nodes[node].store, CN_FAMILY_OBJECTS, cn_key_slice(&key), err);
    return count;
}

size_t keys_of_child(void)
{
    size_t count = 0;
    for (unsigned i = 0; i < KEYS; i++)
        count += world_chain_of(world, name_of(i)) == 1 ? 1 : 0;
    return count;
}

void replicate_child_and_prune(void)
{
    replicate_child();
    world_advance(world, PRUNE_US);
}

bool loses_resyncs(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    const struct wire_message *sent = &message->message;
    return sent->type != WIRE_SYNC_ITEMS &&
           (sent->type != WIRE_SYNC_BEGIN || sent->u.sync_begin.chain != 0);
}

void await_resync_of_parent(void)
{
    world->are_resyncs_full = true;
    world->filter = loses_resyncs;
    world_row_push(world, 0, "1", 3);
    world_advance(world, SETTLE_US);
    ck_assert_int_eq(world_view(world, 3, 0).role, CN_ROLE_JOINER);
}

static bool orders_deletion(struct world *of, uint32_t node, const struct wire_heartbeat *beat,
                            void *context)
{
    const uint32_t *chain = context;
    of->gives_up_old = node == 3 && beat->old_chain == *chain;
    return false;
}

void interrupt_deletion(uint32_t chain, size_t objects)
{
    world->on_beat = orders_deletion;
    world->on_beat_context = &chain;
    for (unsigned i = 0; !world_view(world, 3, chain).is_syncing ||
                         world_rows(world, 3, CN_FAMILY_OBJECTS, chain) > objects;
         i++) {
        ck_assert_uint_lt(i, 2000);
        world_advance(world, 2000);
    }
    world->on_beat = NULL;
    world->on_beat_context = NULL;
    world->gives_up_old = false;
    world_crash(world, 3, SIZE_MAX);
    world_restart(world, 3);
    world_push_all(world);
    world_advance(world, SETTLE_US);
}
