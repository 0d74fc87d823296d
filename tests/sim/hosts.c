#include "tests/sim/hosts.h"

#include "chainnode/core/cn_core.h"
#include "config_master/core/state/cm_state.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/wait.h"

enum { REPLICA_BYTES = 1 << 20, CROWDED_US = 2000000, PATIENCE_US = 120000000 };

static uint64_t mix(const struct world *world, uint64_t number)
{
    struct prng prng;
    prng_init(&prng, world->options.seed * 1000003 + number);
    return prng_below(&prng, UINT32_MAX);
}

static uint32_t host_of(const struct world *world, uint32_t node)
{
    if (world->options.disks_per_host > 0)
        return (node - 1) / world->options.disks_per_host;
    return node % (2 + (uint32_t)(mix(world, 0) % 2));
}

bool hosts_are_shared(const struct world *world, uint32_t node, uint32_t other)
{
    return world->options.hosts && host_of(world, node) == host_of(world, other);
}

static bool is_crowded(const struct world *world, uint32_t node)
{
    uint64_t period = world->now_us / CROWDED_US;
    bool has_faults = period >= 2 && period <= 2 + world->options.duration_us / CROWDED_US;
    return node == world->crowded_node || (has_faults && mix(world, period << 8 | node) % 5 == 0);
}

void hosts_place(struct sim_process *node)
{
    uint32_t disks = node->world->options.disks_per_host;
    if (disks > 0)
        node->host -= (node->id - 1) % disks;
}

void hosts_report(struct sim_process *node, struct wire_heartbeat *beat)
{
    static const char *const names[] = {"a", "b", "c", "d", "e", "f"};
    struct world *world = node->world;
    /* After a stale replica is deleted, the leader waits a minute for its space (R72). */
    if (node->id == world->crowded_node) {
        if (excused(EXCUSE_FULL_DISK_WAIT, beat->old_copies < world->crowded_old_copies))
            world->waiting_since_us = world->now_us;
        world->crowded_old_copies = beat->old_copies;
    }
    uint64_t replicas = beat->old_copies;
    for (uint32_t chain = 0; chain < SIM_CHAINS_MAX; chain++) {
        struct cn_chain_view view;
        if (cn_core_view(sim_node_core(node), chain, &view) && view.role != CN_ROLE_NONE)
            replicas++;
    }
    uint64_t capacity = (1 + mix(world, node->id) % 4) * 1024 * REPLICA_BYTES;
    beat->data_bytes = replicas * REPLICA_BYTES;
    beat->profile = (struct wire_node_profile){
        .host = slice_of_text(names[host_of(world, node->id)]),
        .is_weight_auto = true,
        .capacity = capacity,
        .reserve =
            node->id == world->crowded_node ? capacity : 0, /* stale replicas free too little */
        .free = is_crowded(world, node->id) ? 1 : capacity - beat->data_bytes,
    };
}

static bool takes_replicas(const struct cm_node *node)
{
    return node->state == WIRE_NODE_ALIVE && !node->is_draining;
}

uint32_t hosts_stripe_width_max(struct world *world, uint32_t m)
{
    const struct cm_state *state = verify_leader_state(world);
    uint32_t on_host[SIM_NODES_MAX + 1] = {0};
    uint32_t nodes = 0;
    uint32_t hosts = 0;
    uint32_t width = 0;
    for (uint32_t i = 0; i < state->node_count; i++) {
        uint32_t id = state->nodes[i]->id;
        if (!takes_replicas(state->nodes[i]))
            continue;
        uint32_t count = ++on_host[world->options.hosts ? host_of(world, id) : id];
        nodes++;
        hosts += count == 1;
        width += count <= m;
    }
    return hosts > 1 ? width : nodes;
}

static bool is_quiet(struct world *world)
{
    struct text missing;
    text_init(&missing);
    bool is_at_rest = verify_is_quiet(world, &missing);
    text_release(&missing);
    return is_at_rest;
}

static bool is_spread(struct world *world)
{
    if (!is_quiet(world))
        return false;
    const struct cm_state *state = verify_leader_state(world);
    unsigned all = 0;
    for (uint32_t i = 0; i < state->node_count; i++)
        all |= takes_replicas(state->nodes[i]) ? 1U << host_of(world, state->nodes[i]->id) : 0;
    for (uint32_t chain = 0; chain < state->chain_count; chain++) {
        const struct plan_row *row = &state->chains[chain].active;
        unsigned used = 0;
        for (uint32_t i = 0; i < row->members_count; i++)
            used |= 1U << host_of(world, row->members[i].node);
        if (used != all && (uint32_t)__builtin_popcount(used) < row->replicas)
            return false;
    }
    return true;
}

/* Whether the node is in the first chain, and another node of its host could take its place. */
static bool is_replaceable(struct world *world, uint32_t node)
{
    const struct cm_state *state = verify_leader_state(world);
    if (state == NULL || !cm_row_has_node(&state->chains[0].active, node))
        return false;
    for (uint32_t i = 0; i < state->node_count; i++) {
        const struct cm_node *other = state->nodes[i];
        if (takes_replicas(other) && !cm_row_has_node(&state->chains[0].active, other->id) &&
            host_of(world, other->id) == host_of(world, node))
            return true;
    }
    return false;
}

static bool has_replica_left(struct world *world)
{
    return is_quiet(world) && cm_state_memberships(verify_leader_state(world), world->crowded_node,
                                                   NULL) < world->crowded_replicas;
}

void hosts_verify(struct world *world)
{
    if (!wait_until(world, is_spread, PATIENCE_US)) {
        world_fail(world, "R71: a chain stays on fewer hosts than it could use");
        return;
    }
    uint32_t node = world->options.nodes;
    while (node > 0 && !is_replaceable(world, node))
        node--;
    if (node == 0)
        return;
    world->crowded_replicas = cm_state_memberships(verify_leader_state(world), node, NULL);
    world_trace(world, "fault: other files fill the disk of node %u", node);
    world->crowded_node = node;
    /* A drain that is still running may take the spare node first. */
    if (!wait_until(world, has_replica_left, PATIENCE_US) &&
        !excused(EXCUSE_FULL_DISK_STAYS, !is_replaceable(world, node)))
        world_fail(world, "R72: no replica leaves the full disk of node %u", node);
    world->crowded_node = 0;
}
