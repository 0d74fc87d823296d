#include "config_master/core/leader/space.h"

#include "base/generic/u64.h"
#include "base/planted.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/replan.h"
#include "config_master/core/leader/topology.h"
#include "config_master/core/state/node_profile.h"

enum { CHECK_PERIOD_US = 1000000, RECLAIM_US = 60000000 };
/* Sizes are estimates, and a repair that ends slightly above its limit is worth finishing. */
enum { OVERFILL_PERCENT = 2 };
/* A node measures its data once a second, and reports the result with a later heartbeat. */
enum { SIZE_LAG_US = 3000000 };
/* How long the size that a cancelled move has shown is believed: objects may be deleted. */
#define SIZE_MEMORY_US (UINT64_C(24) * 3600 * 1000000)

void cm_space_reclaims(const struct cm_core *core, struct cm_live *live)
{
    live->space.reclaiming_until_us = core->now_us + RECLAIM_US;
}

void cm_space_row_changed(struct cm_core *core, uint32_t chain)
{
    struct cm_chain_book *book = &core->books[chain];
    uint32_t joiner = core->state->chains[chain].active.joiner.node;
    struct cm_live *former = book->joiner == 0 ? NULL : cm_live(core, book->joiner);
    if (former != NULL && book->joiner != joiner)
        former->space.size_lags_until_us = core->now_us + SIZE_LAG_US;
    book->joiner = joiner;
    if (book->target != joiner)
        book->target = 0;
}

uint64_t cm_space_replica_bytes(const struct cm_live *live)
{
    return u64_excess(live->data_bytes, live->space.fragments);
}

void cm_space_heard(struct cm_core *core, struct cm_live *live, const struct wire_heartbeat *beat)
{
    struct cm_space *space = &live->space;
    if (beat->old_copies < live->old_copies)
        cm_space_reclaims(core, live);
    live->old_copies = beat->old_copies;
    live->data_bytes = u64_min(beat->data_bytes, CM_DISK_BYTES_MAX);
    space->is_known = beat->profile.capacity != 0;
    space->free = u64_min(beat->profile.free, CM_DISK_BYTES_MAX);
    space->reserve = beat->profile.reserve;
    space->is_records_disk_low = beat->profile.is_records_disk_low;
}

/* Nodes on one file system are equally full, so that nothing moves between them for space. */
static void measure(struct cm_live *live, const struct cm_volume *volume)
{
    struct cm_space *space = &live->space;
    uint64_t usable = u64_excess(volume->data_bytes + space->free, space->reserve) / volume->nodes;
    space->used = u64_min(volume->data_bytes / volume->nodes, CM_DISK_BYTES_MAX);
    space->usable = u64_min(usable, live->is_full ? space->used : CM_DISK_BYTES_MAX);
    space->incoming = 0;
    space->members = 0;
    space->members_planned = 0;
}

static void count_members(struct cm_core *core, const struct cm_chain *chain)
{
    for (uint32_t i = 0; i < chain->active.members_count; i++) {
        struct cm_live *live = cm_live(core, chain->active.members[i].node);
        if (live == NULL)
            continue;
        live->space.members++;
        live->space.members_planned += live->node != chain->leaver ? 1 : 0;
    }
}

/* Over the nodes whose size lags behind their replicas, or over the others; 0: there are none. */
static uint64_t mean_chain_bytes(struct cm_core *core, bool is_lagging)
{
    uint64_t bytes = 0;
    uint64_t replicas = 0;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_live *live = cm_live(core, core->state->nodes[i]->id);
        if (live == NULL || !live->was_alive || live->data_bytes == 0 || live->space.members == 0 ||
            (core->now_us < live->space.size_lags_until_us) != is_lagging)
            continue;
        bytes += cm_space_replica_bytes(live);
        replicas += (uint64_t)live->space.members + live->old_copies;
    }
    return replicas == 0 ? 0 : bytes / replicas;
}

/* A lagging size makes chains look too small, so it can only raise the estimate. */
static void estimate_chain_bytes(struct cm_core *core)
{
    uint64_t current = mean_chain_bytes(core, false);
    uint64_t lagging = mean_chain_bytes(core, true);
    if (current != 0 || lagging == 0)
        core->chain_bytes = current;
    else if (lagging > core->chain_bytes)
        core->chain_bytes = lagging;
}

void cm_space_count(struct cm_core *core)
{
    const struct cm_state *state = core->state;
    struct cm_volume volumes[BOUND_NODES];
    cm_topology_volumes(core, volumes);
    for (uint32_t i = 0; i < state->node_count; i++) {
        struct cm_live *live = cm_live(core, state->nodes[i]->id);
        if (live != NULL)
            measure(live, &volumes[i]);
    }
    for (uint32_t i = 0; i < state->chain_count; i++)
        count_members(core, &state->chains[i]);
    estimate_chain_bytes(core);
    for (uint32_t i = 0; i < state->chain_count; i++) {
        uint32_t joiner = cm_planned_joiner(core, i);
        struct cm_live *live = joiner == 0 ? NULL : cm_live(core, joiner);
        if (live == NULL)
            continue;
        live->space.members_planned++;
        live->space.incoming += cm_space_chain_bytes(core, i);
    }
}

uint32_t cm_space_used_percent(const struct cm_live *live)
{
    const struct cm_space *space = &live->space;
    if (!space->is_known)
        return 0;
    return space->used >= space->usable ? 100 : (uint32_t)(space->used * 100 / space->usable);
}

bool cm_space_is_limited(const struct cm_core *core, const struct cm_live *live)
{
    return live != NULL && live->space.is_known && cm_topology_is_on(core) &&
           !PLANTED(R72_SPACE_IGNORED);
}

static bool is_too_full(const struct cm_core *core, const struct cm_live *live)
{
    return cm_space_is_limited(core, live) && cm_space_used_percent(live) >= CM_SPACE_LEAVE_PERCENT;
}

uint64_t cm_space_chain_bytes(const struct cm_core *core, uint32_t chain)
{
    const struct cm_chain_book *book = &core->books[chain];
    uint64_t least = core->now_us < book->bytes_least_until_us ? book->bytes_least : 0;
    return (least > core->chain_bytes ? least : core->chain_bytes) + 1;
}

uint64_t cm_space_spare_bytes(const struct cm_core *core, const struct cm_live *live,
                              uint32_t percent)
{
    if (!cm_space_is_limited(core, live))
        return UINT64_MAX;
    const struct cm_space *space = &live->space;
    return space->is_records_disk_low
               ? 0
               : u64_excess(space->usable * percent / 100,
                            space->used + space->incoming + space->fragments_incoming);
}

bool cm_space_is_overfilled(const struct cm_core *core, const struct cm_live *live,
                            uint32_t percent)
{
    return cm_space_is_limited(core, live) && !PLANTED(R157_REPAIR_FILLS_DISK) &&
           cm_space_used_percent(live) >= percent + OVERFILL_PERCENT;
}

uint32_t cm_space_members_max(const struct cm_core *core, const struct cm_live *live)
{
    if (!cm_space_is_limited(core, live))
        return BOUND_CHAINS;
    const struct cm_space *space = &live->space;
    if (is_too_full(core, live) && core->now_us >= space->reclaiming_until_us) {
        /* Stale replicas will be deleted, so nothing more has to leave because of them. */
        uint64_t replicas = (uint64_t)space->members + live->old_copies;
        uint64_t each = space->used / (replicas > 0 ? replicas : 1) + 1;
        return (uint32_t)u64_min(space->usable * CM_SPACE_LEAVE_PERCENT / 100 / each,
                                 space->members_planned);
    }
    uint64_t more =
        cm_space_spare_bytes(core, live, CM_SPACE_FILL_PERCENT) / (core->chain_bytes + 1);
    return (uint32_t)u64_min(space->members_planned + more, core->state->chain_count);
}

void cm_space_claim(struct cm_core *core, struct cm_live *live, uint32_t chain)
{
    live->space.incoming += cm_space_chain_bytes(core, chain);
    core->books[chain].target = live->node;
    core->books[chain].target_used = live->space.used;
}

uint64_t cm_space_copied_bytes(struct cm_core *core, const struct plan_row *row)
{
    const struct cm_chain_book *book = &core->books[row->chain];
    const struct cm_live *target = cm_live(core, row->joiner.node);
    return target == NULL || book->target != target->node
               ? 0
               : u64_excess(target->space.used, book->target_used);
}

void cm_space_assume_bytes(struct cm_core *core, uint32_t chain, uint64_t bytes)
{
    struct cm_chain_book *book = &core->books[chain];
    book->target = 0;
    book->bytes_least = bytes;
    book->bytes_least_until_us = core->now_us + SIZE_MEMORY_US;
}

bool cm_space_cancels_move(struct cm_core *core, uint32_t chain)
{
    const struct plan_row *row = &core->state->chains[chain].active;
    struct cm_chain_book *book = &core->books[chain];
    if (row->joiner.node == 0 || core->state->chains[chain].leaver == 0 ||
        row->members_count < row->replicas)
        return false;
    const struct cm_live *target = cm_live(core, row->joiner.node);
    if (!is_too_full(core, target))
        return false;
    if (book->target == target->node) {
        cm_space_assume_bytes(core, chain, cm_space_copied_bytes(core, row));
        TRACE(&core->options.trace, "move-cancelled chain=%u node=%u used_percent=%u", chain,
              target->node, cm_space_used_percent(target));
    }
    return true;
}

/* Changes when the node starts or stops taking or giving chains, and when its spare space doubles
 * or halves. */
static uint64_t digest_of(const struct cm_core *core, const struct cm_live *live)
{
    uint32_t limit = cm_space_members_max(core, live);
    uint32_t planned = live->space.members_planned;
    uint64_t digest = limit < planned ? 1 : limit == planned ? 2 : 3;
    uint64_t spare = cm_space_spare_bytes(core, live, CM_SPACE_FILL_PERCENT);
    for (; spare > 0; spare /= 2)
        digest += 4;
    return digest;
}

uint64_t cm_space_digest(struct cm_core *core)
{
    uint64_t digest = 0;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_live *live = cm_live(core, core->state->nodes[i]->id);
        if (cm_space_is_limited(core, live))
            digest = digest * 1000003 + digest_of(core, live);
    }
    for (uint32_t i = 0; i < core->state->chain_count; i++)
        digest += core->now_us < core->books[i].bytes_least_until_us ? 1 : 0;
    return digest;
}

bool cm_space_tick(struct cm_core *core)
{
    if (core->now_us < core->space_due_us)
        return false;
    core->space_due_us = core->now_us + CHECK_PERIOD_US;
    cm_space_count(core);
    for (uint32_t i = 0; i < core->state->chain_count; i++) {
        uint32_t joiner = core->state->chains[i].active.joiner.node;
        if (joiner != 0)
            core->space_due_us = core->now_us + core->options.heartbeat_us;
        if (joiner != 0 &&
            (cm_space_cancels_move(core, i) || is_too_full(core, cm_live(core, joiner))))
            cm_replan_chain(core, i);
    }
    uint64_t digest = cm_space_digest(core);
    bool has_changed = digest != core->space_digest;
    core->space_digest = digest;
    return has_changed;
}
