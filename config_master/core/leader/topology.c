#include "config_master/core/leader/topology.h"

#include <string.h>

#include "base/features.h"
#include "base/hash.h"
#include "base/planted.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/state/node_profile.h"

/* The size of some file systems drifts with their contents, and that must not move replicas. A
 * change counts if it exceeds this fraction of the recorded capacity. */
enum { CAPACITY_DRIFT_DIVISOR = 16 };

void cm_topology_heard(struct cm_core *core, struct cm_live *live, const struct cm_node *node,
                       const struct wire_node_profile *reported)
{
    uint64_t recorded = node->profile.capacity;
    uint64_t capacity = reported->capacity;
    uint64_t change = capacity > recorded ? capacity - recorded : recorded - capacity;
    if (capacity == 0 || change <= recorded / CAPACITY_DRIFT_DIVISOR)
        capacity = recorded;
    live->has_profile = true;
    live->profile =
        cm_profile_make(reported->host, reported->is_weight_auto, reported->volume, capacity);
    if (core->state->features < FEATURES_HOSTS || core->now_us < live->profile_due_us ||
        cm_profile_equal(&live->profile, &node->profile))
        return;
    live->profile_due_us = core->now_us + core->options.lease_us;
    struct cm_item item = {.kind = CM_ITEM_NODE_PROFILE};
    item.u.node_profile.node = node->id;
    item.u.node_profile.host = reported->host;
    item.u.node_profile.is_weight_auto = reported->is_weight_auto;
    item.u.node_profile.volume = reported->volume;
    item.u.node_profile.capacity = capacity;
    cm_propose_item(core, &item);
}

bool cm_topology_is_on(const struct cm_core *core)
{
    return core->state->features >= FEATURES_HOSTS || core->state->features < FEATURES_MOVES ||
           core->state->chain_count == 0;
}

static const struct cm_node_profile *profile_of(const struct cm_core *core,
                                                const struct cm_node *node)
{
    const struct cm_live *live = map_get(&core->lives, node->id);
    return live != NULL && live->has_profile ? &live->profile : &node->profile;
}

struct slice cm_topology_host(const struct cm_core *core, const struct cm_node *node)
{
    const char *host = profile_of(core, node)->host;
    if (host[0] != '\0')
        return slice_of_text(host);
    const char *port = strrchr(node->address, ':');
    return port == NULL ? slice_of_text(node->address)
                        : slice_of(node->address, (size_t)(port - node->address));
}

struct slice cm_topology_zone(const struct cm_node *node)
{
    const char *zone = node->zone;
    size_t length = strlen(zone);
    bool is_quoted =
        length >= 2 && (zone[0] == '"' || zone[0] == '\'') && zone[length - 1] == zone[0];
    return is_quoted ? slice_of(zone + 1, length - 2) : slice_of(zone, length);
}

void cm_topology_volumes(const struct cm_core *core, struct cm_volume ret_volumes[BOUND_NODES])
{
    const struct cm_state *state = core->state;
    struct map sums; /* volume -> the entry of its first node */
    map_init(&sums);
    for (uint32_t i = 0; i < state->node_count; i++) {
        ret_volumes[i] = (struct cm_volume){0};
        const struct cm_live *live = map_get(&core->lives, state->nodes[i]->id);
        uint64_t id = profile_of(core, state->nodes[i])->volume;
        struct cm_volume *sum = map_get(&sums, id);
        if (sum == NULL) {
            sum = &ret_volumes[i];
            if (id != 0)
                (void)map_put(&sums, id, sum);
        }
        sum->nodes += state->nodes[i]->is_draining ? 0 : 1;
        sum->data_bytes += live == NULL ? 0 : live->data_bytes;
    }
    for (uint32_t i = 0; i < state->node_count; i++) {
        const struct cm_volume *sum = map_get(&sums, profile_of(core, state->nodes[i])->volume);
        if (sum != NULL)
            ret_volumes[i] = *sum;
        if (ret_volumes[i].nodes == 0)
            ret_volumes[i].nodes = 1;
    }
    map_release(&sums);
}

/* The node's part of its file system; 0 if its weight does not follow from that. */
static uint64_t weighed_bytes(const struct cm_core *core, const struct cm_node *node,
                              const struct cm_volume *volume)
{
    const struct cm_node_profile *profile = profile_of(core, node);
    return profile->is_weight_auto && !node->is_draining ? profile->capacity / volume->nodes : 0;
}

/* Nodes that are down count towards the mean, so that a failure changes no weight. */
void cm_topology_weigh(struct cm_core *core)
{
    const struct cm_state *state = core->state;
    struct cm_volume volumes[BOUND_NODES];
    cm_topology_volumes(core, volumes);
    uint64_t sum = 0;
    uint32_t count = 0;
    for (uint32_t i = 0; i < state->node_count; i++) {
        uint64_t bytes = weighed_bytes(core, state->nodes[i], &volumes[i]);
        sum += bytes;
        count += bytes > 0 ? 1 : 0;
    }
    uint64_t mean = count == 0 ? 1 : sum / count;
    for (uint32_t i = 0; i < state->node_count; i++) {
        struct cm_live *live = cm_live(core, state->nodes[i]->id);
        uint64_t bytes = weighed_bytes(core, state->nodes[i], &volumes[i]);
        uint32_t weight = (uint32_t)((bytes * WIRE_WEIGHT_DEFAULT + mean / 2) / mean);
        if (live != NULL)
            live->auto_weight = bytes > 0 && weight == 0 ? 1 : weight;
    }
}

static uint32_t weight_of(const struct cm_core *core, const struct cm_node *node)
{
    const struct cm_live *live = map_get(&core->lives, node->id);
    if (node->is_draining)
        return 0;
    if (node->weight_override != 0)
        return node->weight_override;
    return cm_topology_is_on(core) && live != NULL && live->auto_weight != 0 ? live->auto_weight
                                                                             : node->weight;
}

struct pl_node cm_topology_node(const struct cm_core *core, const struct cm_node *node)
{
    bool has_host = cm_topology_is_on(core) && !PLANTED(R71_HOST_IGNORED);
    return (struct pl_node){
        .id = node->id,
        .zone = cm_topology_zone(node),
        .weight = weight_of(core, node),
        .host = has_host ? hash_bytes(cm_topology_host(core, node), 0) | 1 : 0,
    };
}

uint32_t cm_topology_members(const struct cm_core *core, const struct plan_row *row,
                             struct pl_node ret_members[BOUND_CHAIN_MEMBERS])
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct cm_node *node = cm_state_node(core->state, row->members[i].node);
        if (node != NULL)
            ret_members[count++] = cm_topology_node(core, node);
    }
    return count;
}

uint32_t cm_topology_surplus(const struct cm_core *core, const struct plan_row *row)
{
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct cm_node *node = cm_state_node(core->state, row->members[i].node);
        uint32_t shared = 0;
        for (uint32_t k = 0; k < row->members_count && node != NULL; k++) {
            const struct cm_node *other = cm_state_node(core->state, row->members[k].node);
            shared += other != NULL &&
                      slice_equal(cm_topology_host(core, other), cm_topology_host(core, node));
        }
        if (shared > 1 && shared < row->members_count)
            return node->id;
    }
    return 0;
}
