#include "config_master/core/status/layout.h"

#include "base/features.h"
#include "base/hash.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/moves.h"
#include "config_master/core/leader/rescue.h"
#include "config_master/core/leader/space.h"
#include "config_master/core/leader/topology.h"
#include "config_master/core/status/notices.h"

enum { CHAINS_PER_NODE_MIN = 4, CHAINS_PER_NODE_ADVISED = 10 };

/* Of the nodes that are not drained. */
struct domains {
    uint32_t nodes;
    uint32_t hosts;
    uint32_t common_levels; /* leading components that all their zones share */
};

static struct domains count_domains(const struct cm_core *core)
{
    struct domains domains = {.common_levels = UINT32_MAX};
    const struct cm_node *first = NULL;
    struct map hosts;
    map_init(&hosts);
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        struct cm_node *node = core->state->nodes[i];
        if (node->is_draining)
            continue;
        first = first == NULL ? node : first;
        uint32_t shared = pl_zone_shared(cm_topology_zone(first), cm_topology_zone(node));
        if (shared < domains.common_levels)
            domains.common_levels = shared;
        (void)map_put(&hosts, hash_bytes(cm_topology_host(core, node), 0), node);
        domains.nodes++;
    }
    domains.hosts = (uint32_t)hosts.count;
    map_release(&hosts);
    return domains;
}

static enum wire_exposure exposure_of(const struct cm_core *core, const struct domains *domains,
                                      const struct plan_row *row)
{
    struct slice hosts[BOUND_CHAIN_MEMBERS];
    struct slice zone = {0};
    uint32_t host_count = 0;
    bool is_one_zone = true;
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct cm_node *node = cm_state_node(core->state, row->members[i].node);
        if (node == NULL)
            return WIRE_EXPOSURE_NONE;
        zone = i == 0 ? cm_topology_zone(node) : zone;
        is_one_zone =
            is_one_zone && pl_zone_shared(zone, cm_topology_zone(node)) > domains->common_levels;
        struct slice host = cm_topology_host(core, node);
        uint32_t at = 0;
        while (at < host_count && !slice_equal(hosts[at], host))
            at++;
        if (at == host_count)
            hosts[host_count++] = host;
    }
    if (host_count == 1)
        return WIRE_EXPOSURE_HOST;
    if (is_one_zone)
        return WIRE_EXPOSURE_ZONE;
    /* A move briefly adds a member, which may be on the host of the one that it replaces. */
    return host_count < row->members_count && host_count < row->replicas ? WIRE_EXPOSURE_SHARED_HOST
                                                                         : WIRE_EXPOSURE_NONE;
}

/* There is no alarm below level 8: nothing moves yet, and a rolling upgrade waits for health. */
void cm_layout_print(const struct cm_core *core, struct text *text)
{
    const struct domains domains = count_domains(core);
    if (core->state->features < FEATURES_HOSTS || domains.hosts < 2)
        return;
    uint32_t exposed = 0;
    for (uint32_t i = 0; i < core->state->chain_count; i++) {
        const struct plan_row *row = &core->state->chains[i].active;
        if (row->replicas > 1 && row->members_count >= row->replicas &&
            exposure_of(core, &domains, row) >= WIRE_EXPOSURE_ZONE)
            exposed++;
    }
    if (exposed == 0)
        return;
    const char *advice = "check that the others are up and have free space, and that the nodes of "
                         "a host have the same zone";
    if (!cm_moves_are_on(core))
        advice = "to spread them, run catena admin set rebalance on";
    else if (core->moves.is_due && core->moves.waits_for == NULL)
        advice = "rebalancing will spread them";
    text_append(text, "%u chain(s) have all replicas on one host or in one zone: %s. ", exposed,
                advice);
}

void cm_layout_print_drain(const struct cm_core *core, struct text *text)
{
    if (core->moves.is_drain_blocked)
        text_append(
            text,
            "a drain cannot finish, because no other node can take its replicas and stay within %u "
            "%% of its space: add disks, delete objects, or run catena admin node-undrain. ",
            CM_SPACE_FILL_PERCENT);
}

static void fill_exposures(const struct cm_core *core, const struct domains *domains,
                           struct wire_message *message)
{
    struct wire_layout *layout = &message->u.admin_reply.layout;
    uint8_t *exposures = cm_message_alloc(message, core->state->chain_count + 1);
    for (uint32_t i = 0; i < core->state->chain_count; i++) {
        exposures[i] = (uint8_t)exposure_of(core, domains, &core->state->chains[i].active);
        layout->chains_exposed += exposures[i] >= WIRE_EXPOSURE_ZONE ? 1 : 0;
    }
    layout->exposures = slice_of(exposures, core->state->chain_count);
}

static void fill_spaces(struct cm_core *core, struct wire_message *message)
{
    struct wire_node_space *spaces =
        cm_message_alloc(message, (core->state->node_count + 1) * sizeof *spaces);
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_node *node = core->state->nodes[i];
        const struct cm_live *live = cm_live(core, node->id);
        bool is_heard = live != NULL && live->space_total != 0;
        struct slice host = cm_topology_host(core, node);
        spaces[i] = (struct wire_node_space){
            .node = node->id,
            .total = is_heard ? live->space_total : node->space_total,
            .free = is_heard ? live->space_free : node->space_free,
            .host = cm_message_format(message, "%.*s", (int)host.length, (const char *)host.data),
            .weight = cm_topology_node(core, node).weight,
            .is_weight_set = node->weight_override != 0,
            .used_percent = (uint8_t)(live == NULL ? 0 : cm_space_used_percent(live)),
            .is_suspect = cm_is_suspect(core, node),
            .volume = live != NULL && live->has_profile ? live->profile.volume : 0,
        };
    }
    message->u.admin_reply.spaces = spaces;
    message->u.admin_reply.spaces_count = core->state->node_count;
}

static void warn_of_full_disks(const struct cm_core *core, struct wire_message *message)
{
    struct wire_admin_reply *reply = &message->u.admin_reply;
    const struct wire_node_space *fullest = NULL;
    for (uint32_t i = 0; i < reply->spaces_count; i++) {
        const struct wire_node_space *space = &reply->spaces[i];
        if (space->used_percent < CM_SPACE_WARN_PERCENT || space->weight == 0 ||
            !cm_is_alive(core, space->node))
            continue;
        reply->layout.nodes_nearly_full++;
        if (fullest == NULL || space->used_percent > fullest->used_percent)
            fullest = space;
    }
    if (fullest == NULL)
        return;
    char text[160];
    text_format(text, sizeof text,
                "%u node(s) are running out of space; node %u is %u %% full. Puts fail at 100 %%: "
                "add disks%s.",
                reply->layout.nodes_nearly_full, fullest->node, fullest->used_percent,
                cm_rescue_keeps_space(map_get(&core->lives, fullest->node)) ? ""
                                                                            : " or delete objects");
    cm_notice_add(message, text);
}

/* Of the live nodes; 0 if one of them has not reported its space. */
static uint64_t usable_bytes(struct cm_core *core)
{
    struct pl_node nodes[BOUND_NODES];
    uint64_t bytes[BOUND_NODES];
    uint32_t count = 0;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_node *node = core->state->nodes[i];
        const struct cm_live *live = cm_live(core, node->id);
        if (node->is_draining || !cm_is_alive(core, node->id))
            continue;
        if (live == NULL || !live->space.is_known)
            return 0;
        nodes[count] = cm_topology_node(core, node);
        bytes[count++] = live->space.usable;
    }
    uint32_t replicas = core->state->replicas < count ? core->state->replicas : count;
    return replicas == 0 ? 0 : pl_capacity(nodes, count, replicas, bytes);
}

/* Like the usable bytes, fragments count as the replicated objects that would take their space. */
static uint64_t used_bytes(struct cm_core *core)
{
    const struct cm_state *state = core->state;
    uint64_t bytes = core->chain_bytes * state->chain_count;
    for (uint32_t i = 0; state->replicas > 0 && i < state->node_count; i++) {
        const struct cm_live *live = cm_live(core, state->nodes[i]->id);
        if (live != NULL && live->was_alive)
            bytes += live->space.fragments / state->replicas;
    }
    return bytes;
}

/* With no more nodes than replicas each node holds everything, however many chains there are. */
static uint32_t chains_advised(const struct cm_state *state, uint32_t nodes)
{
    uint32_t chains = state->chains_wanted != 0 ? state->chains_wanted : state->chain_count;
    if (chains == 0 || nodes <= state->replicas || chains >= nodes * CHAINS_PER_NODE_MIN)
        return 0;
    while (chains < nodes * CHAINS_PER_NODE_ADVISED)
        chains *= 2;
    return chains;
}

void cm_layout_status(struct cm_core *core, struct wire_message *message)
{
    const struct domains domains = count_domains(core);
    cm_topology_weigh(core);
    cm_space_count(core);
    message->u.admin_reply.layout = (struct wire_layout){
        .hosts = domains.hosts,
        .usable_bytes = usable_bytes(core),
        .used_bytes = used_bytes(core),
        .chains_advised = chains_advised(core->state, domains.nodes),
    };
    fill_exposures(core, &domains, message);
    fill_spaces(core, message);
    warn_of_full_disks(core, message);
}
