/* Faults that destroy fragments, and the margin within which all faults of disks have to stay. */
#include "config_master/core/state/group_table.h"
#include "tests/sim/coding/stripes.h"
#include "tests/sim/deletion/losses.h"
#include "tests/sim/event/events.h"
#include "tests/sim/fault/faults.h"

enum { PAUSE_MAX_US = 5000000, AWAY_MAX_US = 8000000 };

/* ---- margins ---- */

/* The node that the masters count on for a slot; 0 if its disk is gone. */
static uint32_t source_of(struct world *world, const struct wire_group_slot *slot)
{
    const struct sim_process *node =
        process_find(world, SIM_NODE, slot->is_complete ? slot->node : slot->outgoing);
    const struct uuid *disk = slot->is_complete ? &slot->disk : &slot->outgoing_disk;
    return node != NULL && !node->is_retired && sim_node_has_disk(node, disk) ? node->id : 0;
}

/* A stripe that is still being written lacks only what faults have destroyed. */
static bool has_fragment(const struct stripe *stripe, unsigned slot, uint32_t node)
{
    return (!stripe->is_committed && (stripe->harmed >> slot & 1U) == 0) ||
           stripe_is_durable_on(stripe, slot, node);
}

/* Of one stripe, or with NULL of the group as such. The node `without` does not count. */
static int margin_of(struct world *world, const struct cm_group *group, const struct stripe *stripe,
                     uint32_t without)
{
    int margin = -group->shape.k;
    for (unsigned slot = 0; slot < cm_shape_width(group->shape); slot++) {
        uint32_t node = source_of(world, &group->slots[slot]);
        if (node != 0 && node != without && (stripe == NULL || has_fragment(stripe, slot, node)))
            margin++;
    }
    return margin;
}

/* NULL if nothing can need the stripe any more. */
static const struct cm_group *group_of(const struct cm_state *state, const struct stripe *stripe)
{
    const struct cm_group *group = cm_state_group(state, stripe->stub.stripe.group);
    return stripe->deleted == 0 && group != NULL && group->state != WIRE_GROUP_RETIRED ? group
                                                                                       : NULL;
}

static bool are_margins_at_least(struct world *world, int least, uint32_t without)
{
    const struct cm_state *state = verify_leader_state(world);
    if (state == NULL)
        return false;
    for (uint32_t i = 0; i < state->groups.count; i++) {
        const struct cm_group *group = &state->groups.items[i];
        if (group->state != WIRE_GROUP_RETIRED && margin_of(world, group, NULL, without) < least)
            return false;
    }
    size_t cursor = 0;
    for (const struct stripe *stripe; (stripe = stripe_next(&cursor)) != NULL;) {
        const struct cm_group *group = group_of(state, stripe);
        if (group != NULL && margin_of(world, group, stripe, without) < least)
            return false;
    }
    return true;
}

bool coding_has_margin(struct world *world)
{
    return are_margins_at_least(world, 1, 0);
}

bool coding_can_spare(const struct sim_process *node)
{
    return are_margins_at_least(node->world, 0, node->id);
}

/* ---- corruption ---- */

static void corrupt(struct world *world, struct stripe *stripe, unsigned slot, uint32_t node)
{
    static const char *const words[] = {"has a flipped bit", "is unreadable", "is missing"};
    struct kv_memory *store = sim_node_store(world, node);
    struct cn_fragment_key name = stripe_key(stripe, slot);
    struct slice key = cn_fragment_key_slice(&name);
    uint64_t harm = events_draw(0, 2);
    if (harm == 0)
        (void)kv_memory_corrupt(store, CN_FAMILY_CHUNKS, key, events_draw(0, UINT32_MAX));
    else if (harm == 1)
        (void)kv_memory_damage(store, CN_FAMILY_CHUNKS, key);
    else
        (void)kv_memory_lose(store, CN_FAMILY_CHUNKS, key);
    stripe_note_corruption(stripe, slot);
    losses_note_row(process_find(world, SIM_NODE, node), CN_FAMILY_CHUNKS, key);
    world_trace(world, "fault: slot %u of %s %s on node%u", slot, stripe_text(&stripe->stub.stripe),
                words[harm], node);
}

/* NULL if none is live. */
static struct stripe *pick_stripe(const struct cm_state *state)
{
    struct stripe *picked = NULL;
    uint64_t seen = 0;
    size_t cursor = 0;
    for (struct stripe *stripe; (stripe = stripe_next(&cursor)) != NULL;)
        if (stripe_is_live(stripe) && group_of(state, stripe) != NULL && events_once_in(++seen))
            picked = stripe;
    return picked;
}

bool coding_corrupt_fragments(struct world *world)
{
    const struct cm_state *state = verify_leader_state(world);
    struct stripe *stripe = state == NULL ? NULL : pick_stripe(state);
    if (stripe == NULL)
        return false;
    const struct cm_group *group = group_of(state, stripe);
    int margin = margin_of(world, group, stripe, 0);
    bool is_free = world->options.is_unbudgeted && archive_owns(stripe->stub.stripe.upload);
    int count = is_free ? (int)cm_shape_width(group->shape) : margin;
    for (int i = 0; i < count; i++) {
        unsigned slot = (unsigned)events_draw(0, cm_shape_width(group->shape) - 1);
        uint32_t node = source_of(world, &group->slots[slot]);
        if (node != 0)
            corrupt(world, stripe, slot, node);
    }
    return count > 0;
}

bool coding_is_reported(struct world *world, struct slice key)
{
    for (uint32_t id = 1; id <= world->options.nodes; id++) {
        struct sim_process *node = process_find(world, SIM_NODE, id);
        struct wire_message ask = {.type = WIRE_DAMAGE_LIST};
        while (sim_node_core(node) != NULL) {
            const struct wire_damage_listed *page = &sim_node_request(node, &ask)->u.damage_listed;
            for (uint32_t i = 0; i < page->items_count; i++)
                if (page->items[i].is_coded && slice_equal(page->items[i].key, key))
                    return true;
            if (!page->truncated)
                break;
            ask.u.damage_list =
                (struct wire_damage_list){.chain = page->chain, .upload = page->upload};
        }
    }
    return false;
}

/* ---- the schedule ---- */

static void corrupt_and_scrub(struct world *world)
{
    for (uint64_t stripes = events_draw(1, 4); stripes > 0; stripes--)
        (void)coding_corrupt_fragments(world);
    if (events_once_in(2))
        corruption_scrub_all(world);
}

/* Often for long enough to be replaced, so that it returns as a former holder. */
static void take_holder_away(struct world *world)
{
    struct sim_process *node = events_pick_node();
    world_trace(world, "fault: the holder %s goes away", node->name);
    fault_kill_node(node, true, AWAY_MAX_US);
}

/* `kinds` is the set of faults that this world has. */
static void next_fault(struct world *world, void *subject, uint64_t kinds)
{
    static void (*const actions[])(struct world *) = {corrupt_and_scrub, fault_lose_disk,
                                                      take_holder_away};
    (void)subject;
    if (faults.is_over)
        return;
    uint64_t kind = events_draw(0, 2);
    if ((kinds >> kind & 1U) != 0 && !events_hold_faults())
        actions[kind](world);
    world_plan(world, events_draw(1, PAUSE_MAX_US / 2), next_fault, NULL, kinds);
}

void coding_faults_begin(struct world *world)
{
    if (world->options.coding_width == 0)
        return;
    uint64_t kinds = events_draw(0, 7);
    world_plan(world, events_draw(1, PAUSE_MAX_US), next_fault, NULL, kinds);
}
