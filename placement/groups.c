#include "placement/groups.h"

#include "base/contract.h"
#include "base/hash.h"
#include "base/map.h"
#include "placement/internal.h"

/* Each outweighs any number of those below it. */
enum {
    CONFLICT_ZONE_LIMIT = 1 << 20,
    CONFLICT_HOST = 1 << 12,
    CONFLICT_ZONE = 1 << 6,
    CONFLICT_SUBZONE = 1,
};

static uint32_t common_levels(const struct pl_node *nodes, uint32_t count)
{
    const struct pl_node *first = NULL;
    uint32_t levels = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (nodes[i].weight == 0)
            continue;
        first = first == NULL ? &nodes[i] : first;
        uint32_t shared = pl_zone_shared(first->zone, nodes[i].zone);
        if (first == &nodes[i] || shared < levels)
            levels = shared;
    }
    return levels;
}

void pl_holders_init(struct pl_holders *holders, const struct pl_node *nodes, uint32_t count)
{
    PRE(count <= BOUND_NODES);
    uint32_t common = common_levels(nodes, count);
    struct map hosts;
    map_init(&hosts);
    holders->count = count;
    holders->has_zones = false;
    for (uint32_t i = 0; i < count; i++) {
        const struct pl_node *node = &nodes[i];
        struct pl_holder *holder = &holders->items[i];
        *holder = (struct pl_holder){.id = node->id, .weight = node->weight, .host = node->host};
        if (pl_zone_shared(node->zone, node->zone) > common) {
            holder->zone = hash_bytes(pl_zone_prefix(node->zone, common + 1), 0) | 1;
            holder->subzone = hash_bytes(node->zone, 0) | 1;
        }
        if (node->weight == 0)
            continue;
        holders->has_zones = holders->has_zones || holder->zone != 0;
        (void)map_put(&hosts, node->host, holder);
    }
    holders->hosts = (uint32_t)hosts.count;
    map_release(&hosts);
}

static bool is_shared(uint64_t a, uint64_t b)
{
    return a != 0 && a == b;
}

uint32_t pl_group_conflict(const struct pl_holders *holders, const struct pl_group *group,
                           const struct pl_holder *node)
{
    uint32_t on_host = 0;
    uint32_t in_zone = 0;
    uint32_t in_subzone = 0;
    for (uint32_t i = 0; i < group->count; i++) {
        on_host += is_shared(group->members[i]->host, node->host);
        in_zone += is_shared(group->members[i]->zone, node->zone);
        in_subzone += is_shared(group->members[i]->subzone, node->subzone);
    }
    uint32_t conflict =
        on_host * CONFLICT_HOST + in_zone * CONFLICT_ZONE + in_subzone * CONFLICT_SUBZONE;
    if (in_zone >= group->m)
        conflict += CONFLICT_ZONE_LIMIT;
    if (on_host >= group->m && holders->hosts > 1)
        conflict += PL_CONFLICT_HOST_LIMIT;
    return conflict;
}

static bool is_member(const struct pl_group *group, const struct pl_holder *node)
{
    for (uint32_t i = 0; i < group->count; i++)
        if (group->members[i] == node)
            return true;
    return false;
}

/* Compared in order; lower is better. */
struct rank {
    uint64_t keys[6];
};

static bool is_better(const struct rank *a, const struct rank *b)
{
    for (size_t i = 0; i < ARRAY_COUNT(a->keys); i++)
        if (a->keys[i] != b->keys[i])
            return a->keys[i] < b->keys[i];
    return false;
}

const struct pl_holder *pl_group_choose(const struct pl_holders *holders,
                                        const struct pl_group *group, uint64_t load, uint64_t seed)
{
    const struct pl_holder *best = NULL;
    struct rank best_rank = {{0}};
    for (uint32_t i = 0; i < holders->count; i++) {
        const struct pl_holder *node = &holders->items[i];
        if (!node->is_eligible || node->weight == 0 || is_member(group, node))
            continue;
        uint32_t conflict = pl_group_conflict(holders, group, node);
        const struct rank rank = {{
            conflict >= PL_CONFLICT_HOST_LIMIT,
            node->lacks_space,
            conflict,
            node->is_busy,
            (node->load + load) / node->weight,
            hash_bytes(slice_of_text("slot"), seed << 32 | node->id),
        }};
        if (best == NULL || is_better(&rank, &best_rank)) {
            best = node;
            best_rank = rank;
        }
    }
    return best;
}

bool pl_group_fill(const struct pl_holders *holders, struct pl_group *group, uint32_t width,
                   uint64_t load, uint64_t seed)
{
    PRE(width <= BOUND_FRAGMENTS);
    while (group->count < width) {
        const struct pl_holder *node = pl_group_choose(holders, group, load, seed);
        if (node == NULL || pl_group_conflict(holders, group, node) >= PL_CONFLICT_HOST_LIMIT)
            return false;
        group->members[group->count++] = node;
    }
    return true;
}

uint32_t pl_group_width_max(const struct pl_holders *holders, uint32_t m)
{
    struct pl_group group = {.m = m};
    (void)pl_group_fill(holders, &group, BOUND_DATA_FRAGMENTS + m, 0, 0);
    return group.count;
}

bool pl_move_evens_load(const struct pl_holder *from, const struct pl_holder *to, uint64_t load)
{
    PRE(from->weight > 0 && to->weight > 0 && load <= from->load);
    uint64_t after = (to->load + load) / to->weight;
    return after <= (from->load - load) / from->weight && after < from->load / from->weight;
}

/* The worst case is to lose the domains with the most slots. */
static uint32_t tolerated(const uint64_t *domains, uint32_t count, uint32_t m)
{
    uint32_t slots_by_size[BOUND_FRAGMENTS + 1] = {0};
    for (uint32_t i = 0; i < count; i++) {
        uint32_t size = 0;
        for (uint32_t j = 0; j < count; j++)
            size += i == j || is_shared(domains[i], domains[j]);
        slots_by_size[size]++;
    }
    uint32_t lost = 0;
    for (uint32_t size = count; size > 0; size--) {
        if (slots_by_size[size] > m)
            return lost + m / size;
        lost += slots_by_size[size] / size;
        m -= slots_by_size[size];
    }
    return lost;
}

uint32_t pl_group_hosts_tolerated(const struct pl_group *group)
{
    uint64_t hosts[BOUND_FRAGMENTS] = {0};
    for (uint32_t i = 0; i < group->count; i++)
        hosts[i] = group->members[i]->host;
    return tolerated(hosts, group->count, group->m);
}

uint32_t pl_group_zones_tolerated(const struct pl_group *group)
{
    uint64_t zones[BOUND_FRAGMENTS] = {0};
    for (uint32_t i = 0; i < group->count; i++)
        zones[i] = group->members[i]->zone;
    return tolerated(zones, group->count, group->m);
}
