#include "tests/sim/hosts.h"

#include "chainnode/core/cn_core.h"
#include "config_master/core/state/cm_state.h"
#include "tests/sim/event/events.h"

enum { REPLICA_BYTES = 1 << 20, CROWDED_US = 2000000, STEP_US = 20000, PATIENCE_US = 120000000 };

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
        if (beat->old_copies < world->crowded_old_copies)
            world->crowded_since_us = world->now_us;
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

/* The hosts that the chain could use in addition, as a bit set; 0 if it is on enough of them. */
static unsigned missing_hosts(struct world *world, const struct cm_state *state, uint32_t chain)
{
    unsigned all = 0;
    for (uint32_t i = 0; i < state->node_count; i++)
        all |= takes_replicas(state->nodes[i]) ? 1U << host_of(world, state->nodes[i]->id) : 0;
    const struct plan_row *row = &state->chains[chain].active;
    unsigned used = 0;
    for (uint32_t i = 0; i < row->members_count; i++)
        used |= 1U << host_of(world, row->members[i].node);
    return (uint32_t)__builtin_popcount(used) < row->replicas ? all ^ used : 0;
}

static bool is_spread(struct world *world)
{
    const struct cm_state *state = verify_leader_state(world);
    for (uint32_t chain = 0; chain < state->chain_count; chain++)
        if (missing_hosts(world, state, chain) != 0)
            return false;
    return true;
}

/* Whether a node on a host that a chain lacks cannot set its stale replica of that chain aside. */
static bool is_spreading_blocked(struct world *world)
{
    const struct cm_state *state = verify_leader_state(world);
    for (uint32_t chain = 0; state != NULL && chain < state->chain_count; chain++) {
        unsigned hosts = missing_hosts(world, state, chain);
        for (uint32_t id = 1; id <= world->options.nodes; id++) {
            const struct cn_core *core = sim_node_core(process_find(world, SIM_NODE, id));
            struct cn_chain_view view;
            if ((hosts & 1U << host_of(world, id)) != 0 && core != NULL &&
                cn_core_view(core, chain, &view) && view.is_blocked)
                return true;
        }
    }
    return false;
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

/* Runs until the cluster is quiet, and the crowded node has at most `held_max` replicas or,
 * if there is none, the chains are spread. */
static bool reaches(struct world *world, uint32_t held_max)
{
    struct text missing;
    text_init(&missing);
    bool is_reached = false;
    world->crowded_since_us = world->now_us;
    while (!is_reached && !world->failed && world->now_us < world->crowded_since_us + PATIENCE_US) {
        world_run_until(world, world->now_us + STEP_US);
        is_reached = verify_is_quiet(world, &missing) &&
                     (world->crowded_node == 0
                          ? is_spread(world)
                          : cm_state_memberships(verify_leader_state(world), world->crowded_node,
                                                 NULL) <= held_max);
    }
    text_release(&missing);
    return is_reached;
}

/* R72: no replica moves to a node with a blocked copy. The operator restarts the node, and gives
 * the copy up if it stays unreadable. */
static bool spreads(struct world *world)
{
    for (unsigned round = 0; !reaches(world, 0); round++) {
        if (world->failed || round > SIM_CHAINS_MAX || !is_spreading_blocked(world))
            return false;
        if (round == 0 ? !faults_restart_blocked(world) : give_up_unreadable_copies(world))
            return false;
    }
    return true;
}

void hosts_verify(struct world *world)
{
    if (!spreads(world)) {
        world_fail(world, "R71: a chain stays on fewer hosts than it could use");
        return;
    }
    uint32_t node = world->options.nodes;
    while (node > 0 && !is_replaceable(world, node))
        node--;
    if (node == 0)
        return;
    uint32_t held = cm_state_memberships(verify_leader_state(world), node, NULL);
    world_trace(world, "fault: other files fill the disk of node %u", node);
    world->crowded_node = node;
    /* A drain that is still running may take the spare node first. */
    if (!reaches(world, held - 1) && is_replaceable(world, node))
        world_fail(world, "R72: no replica leaves the full disk of node %u", node);
    world->crowded_node = 0;
}
