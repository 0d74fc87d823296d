/* Disks of nodes: slow, full, failing, gone, back from the past. */
#include "base/contract.h"
#include "chainnode/core/cn_core.h"
#include "config_master/core/state/cm_state.h"
#include "tests/sim/coding/coding.h"
#include "tests/sim/deletion/losses.h"
#include "tests/sim/event/events.h"
#include "tests/sim/fault/faults.h"

enum { FELT_US = 2000000 };

static void fast_disk(struct world *world, void *subject, uint64_t number)
{
    (void)world;
    (void)number;
    disk_set_latency(sim_node_disk(subject), 50, 400);
}

void fault_slow_disk(struct world *world)
{
    struct sim_process *node = fault_pick(world, SIM_NODE);
    uint64_t us = world_draw(world, 200000, 3000000);
    bool hangs = us % 3 == 0; /* until it is over */
    world_trace(world, "fault: %s disk of %s", hangs ? "hanging" : "slow", node->name);
    disk_set_latency(sim_node_disk(node), hangs ? us : 5000, hangs ? us : 120000);
    ledger_fault(world, LEDGER_FAULT_SLOW_DISK, node, us);
    world_plan(world, us, fast_disk, node, 0);
}

static void disk_is_freed(struct world *world, void *subject, uint64_t number)
{
    (void)number;
    struct sim_process *node = subject;
    world_trace(world, "heal: %s has space again", node->name);
    sim_node_set_full(node, false);
}

/* Case 42: the reserve of one member is reached: puts are refused, deletes work. */
void fault_fill_disk(struct sim_process *node, uint64_t us)
{
    struct world *world = node->world;
    world_trace(world, "fault: the disk of %s is full", node->name);
    ledger_fault(world, LEDGER_FAULT_DISK_FULL, node, us);
    sim_node_set_full(node, true);
    if (world_once_in(world, 4))
        sim_node_fail_disk(node, ERR_NO_SPACE); /* in spite of the reserve */
    world_plan(world, us, disk_is_freed, node, 0);
}

void fault_disk_full(struct world *world)
{
    struct sim_process *node = fault_pick(world, SIM_NODE);
    events_note(COVERAGE_FULL_DISK);
    fault_fill_disk(node, world_draw(world, 200000, 3000000));
}

static struct sim_process *pick_victim(struct world *world)
{
    struct sim_process *node = fault_pick(world, SIM_NODE);
    return node->is_up && !node->is_donor && !node->doomed && fault_can_spare_disk(node) ? node
                                                                                         : NULL;
}

/* Case 40: the worker halts, its disk is not used again: an operator gives it an empty one. */
void fault_fsync(struct world *world)
{
    struct sim_process *node = pick_victim(world);
    if (node == NULL)
        return;
    world_trace(world, "fault: fsync of %s fails", node->name);
    ledger_fault(world, LEDGER_FAULT_FSYNC, node, FELT_US);
    sim_node_fail_disk(node, ERR_IO);
}

void fault_lose_disk(struct world *world)
{
    struct sim_process *node = pick_victim(world);
    if (node == NULL)
        return;
    world_trace(world, "fault: %s loses its disk%s", node->name,
                verify_is_whole(world) ? "" : " during a repair");
    ledger_fault(world, LEDGER_FAULT_LOSE_DISK, node, FELT_US);
    fault_kill_node(node, true, 2000000);
    sim_node_lose_disk(node);
}

static void walks_are_whole(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    for (uint32_t id = 1; id <= world->options.nodes; id++)
        kv_memory_mend(disk_store(sim_node_disk(process_find(world, SIM_NODE, id))));
    if (world->short_until_us > world->now_us)
        world->short_until_us = world->now_us;
}

static bool cut_somewhere(struct world *world, struct kv_memory *store, unsigned family,
                          enum err err)
{
    struct kv kv = kv_memory_interface(store);
    size_t rows = kv_memory_count(store, family);
    if (rows == 0)
        return false;
    uint64_t left = world_draw(world, 0, rows - 1);
    struct kv_iterator *walk = kv_iterate(&kv, family, slice_of(NULL, 0), slice_of(NULL, 0));
    struct slice key;
    struct slice value;
    bool is_there = kv.ops->iterator_next(walk, &key, &value);
    while (is_there && left-- > 0)
        is_there = kv.ops->iterator_next(walk, &key, &value);
    if (is_there)
        kv_memory_cut(store, family, key, err);
    kv.ops->iterator_free(walk);
    return is_there;
}

/* A table that cannot be read for a while: the store says so, or takes it for the end of the rows.
 * Often somebody has to be copied to meanwhile, perhaps from there, perhaps this very node. */
void fault_short_walks(struct world *world)
{
    static const unsigned families[] = {CN_FAMILY_OBJECTS, CN_FAMILY_CHUNKS, CN_FAMILY_MULTI};
    struct sim_process *node = pick_victim(world);
    if (node == NULL)
        return;
    unsigned family = families[world_draw(world, 0, ARRAY_COUNT(families) - 1)];
    /* In silence only where entries are not applied by walks: there both members would have what
     * they have counted, and the chain halts (R41). */
    bool is_silent = family != CN_FAMILY_MULTI && world_once_in(world, 2);
    enum err err = is_silent ? ERR_OK : ERR_CORRUPT;
    uint64_t us = world_draw(world, 500000, 6000000);
    if (!cut_somewhere(world, disk_store(sim_node_disk(node)), family, err))
        return;
    world_trace(world, "fault: walks of %s over family %u end early, %s", node->name, family,
                is_silent ? "as if there were no more" : "and say so");
    ledger_fault(world, LEDGER_FAULT_SHORT_WALKS, node, us);
    if (family == CN_FAMILY_CHUNKS)
        stripes_note_hidden_records();
    if (is_silent && world->short_until_us < world->now_us + us)
        world->short_until_us = world->now_us + us;
    world_plan(world, us, walks_are_whole, NULL, 0);
    if (world_once_in(world, 2))
        fault_kill_node(fault_pick(world, SIM_NODE), false, 1000000);
}

static uint64_t applied_at(const struct sim_process *node, uint32_t chain)
{
    struct cn_chain_view view;
    return cn_core_view(sim_node_core(node), chain, &view) ? view.applied.lsn : 0;
}

static void note_image(const struct sim_process *node)
{
    for (uint32_t c = 0; c < SIM_CHAINS_MAX; c++)
        faults.images[node->id][c] = applied_at(node, c);
}

/* Will it be recognised that the disk went back? Not when it lost nothing but what was committed
 * after the last mark: that is the documented exclusion (decision D16). */
static bool is_recognisable(const struct sim_process *node)
{
    const struct cm_state *state = verify_leader_state(node->world);
    for (uint32_t c = 0; c < state->chain_count; c++) {
        uint64_t image = faults.images[node->id][c];
        if (applied_at(node, c) != image && state->chains[c].mark <= image)
            return false;
    }
    return true;
}

/* An image is taken now and put back later, under the same disk identity (S13, R34). */
void fault_restore_disk(struct world *world)
{
    struct sim_process *node = pick_victim(world);
    if (node == NULL || !verify_is_whole(world))
        return;
    struct sim_disk *disk = sim_node_disk(node);
    if (!disk_has_image(disk)) {
        disk_take_image(disk);
        note_image(node);
        return;
    }
    if (!is_recognisable(node))
        return;
    world_trace(world, "fault: the disk of %s goes back in time", node->name);
    ledger_fault(world, LEDGER_FAULT_RESTORE_DISK, node, FELT_US);
    fault_kill_node(node, world_once_in(world, 2), 2000000);
    stripes_note_disk_loss(node);
    losses_note_disk(node);
    disk_restore_image(disk);
}

void fault_disks_heal(struct world *world)
{
    walks_are_whole(world, NULL, 0);
    for (uint32_t id = 1; id <= world->options.nodes; id++) {
        struct sim_process *node = process_find(world, SIM_NODE, id);
        fast_disk(world, node, 0);
        disk_fail_next(sim_node_disk(node), ERR_OK);
        sim_node_set_full(node, false);
    }
}
