#include "tests/scenario/chain/lib/world_split.h"

#include "base/contract.h"
#include "placement/placement.h"

enum { ROUNDS = 2000, STEP_US = 10000 };

static uint32_t founded(const struct world *world)
{
    return world->chains_founded == 0 ? world->chains : world->chains_founded;
}

uint32_t world_parent(const struct world *world)
{
    return pl_split_parent(founded(world), world->chains);
}

uint32_t world_chain_of(const struct world *world, const char *key)
{
    return pl_chain(WORLD_BUCKET, slice_of_text(key), founded(world), world->chains);
}

uint32_t world_prepare(struct world *world)
{
    world->chains_wanted = world->chains + 1;
    world->version++;
    world_push_all(world);
    return world->chains;
}

static bool do_all_say(const struct world *world, bool is_hash_wanted)
{
    uint32_t chain = world_parent(world);
    const struct world_row *row = &world->rows[chain];
    uint64_t hash = world->nodes[row->members[0].node].twins[chain];
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct world_node *node = &world->nodes[row->members[i].node];
        if (node->core == NULL || node->incarnation != row->members[i].incarnation ||
            (node->flags[chain] & WIRE_REPORT_TWIN) == 0 ||
            (is_hash_wanted && (hash == 0 || node->twins[chain] != hash)))
            return false;
    }
    return true;
}

bool world_is_prepared(const struct world *world)
{
    return do_all_say(world, false);
}

bool world_wait_prepared(struct world *world)
{
    for (unsigned i = 0; i < ROUNDS && !world_is_prepared(world); i++)
        world_advance(world, STEP_US);
    return world_is_prepared(world);
}

void world_freeze(struct world *world, uint32_t chain, bool is_frozen)
{
    struct world_row *row = &world->rows[chain];
    row->epoch++;
    row->version = ++world->version;
    row->frozen = is_frozen;
    row->is_drained = false;
    for (uint32_t id = 1; id <= WORLD_NODES; id++)
        world->nodes[id].twins[chain] = 0; /* of another epoch */
    world_push_all(world);
}

bool world_may_split(const struct world *world)
{
    const struct world_row *row = &world->rows[world_parent(world)];
    return row->frozen && row->is_drained && do_all_say(world, true);
}

void world_split(struct world *world)
{
    uint32_t chain = world_parent(world);
    uint32_t before = founded(world);
    struct world_row *row = &world->rows[chain];
    INVARIANT(world->chains < WORLD_CHAINS);
    row->epoch++;
    row->version = ++world->version;
    row->frozen = false;
    row->is_drained = false;
    row->splits++;
    for (uint32_t id = 1; id <= WORLD_NODES; id++)
        world->nodes[id].flags[chain] = 0; /* of another epoch */
    world->rows[world->chains] = *row;
    world->seq[world->chains] = world->seq[chain]; /* as clients go on */
    world->chains++;
    world->chains_founded = before;
}

bool world_split_now(struct world *world)
{
    world_prepare(world);
    if (!world_wait_prepared(world))
        return false;
    world_freeze(world, world_parent(world), true);
    for (unsigned i = 0; i < ROUNDS && !world_may_split(world); i++)
        world_advance(world, STEP_US);
    if (!world_may_split(world))
        return false;
    world_split(world);
    world_push_all(world);
    world_run(world);
    return true;
}
