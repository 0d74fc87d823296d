#include <string.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/hash.h"
#include "base/map.h"
#include "placement/internal.h"

void *pl_alloc(size_t count, size_t size)
{
    return mem_calloc(count > 0 ? count : 1, size);
}

/* Without the separator that follows. */
struct slice pl_zone_prefix(struct slice zone, uint32_t levels)
{
    size_t length = 0;
    while (length < zone.length) {
        if (zone.data[length] == '/' && --levels == 0)
            break;
        length++;
    }
    return slice_of(zone.data, length);
}

static uint32_t level_count(struct slice zone)
{
    uint32_t levels = zone.length > 0 ? 1 : 0;
    for (size_t i = 0; i < zone.length; i++)
        levels += zone.data[i] == '/';
    return levels;
}

uint32_t pl_zone_shared(struct slice a, struct slice b)
{
    uint32_t most = level_count(a) < level_count(b) ? level_count(a) : level_count(b);
    uint32_t shared = 0;
    while (shared < most &&
           slice_equal(pl_zone_prefix(a, shared + 1), pl_zone_prefix(b, shared + 1)))
        shared++;
    return shared;
}

uint32_t pl_shared_levels(const struct pl_node *a, const struct pl_node *b)
{
    bool is_same_host = a->host != 0 && a->host == b->host && slice_equal(a->zone, b->zone);
    return pl_zone_shared(a->zone, b->zone) + (is_same_host ? 1 : 0);
}

uint32_t pl_shared_rank(const struct pl_node *node, const struct pl_node *members, uint32_t count)
{
    uint32_t deepest = 0;
    uint32_t sum = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t shared = pl_shared_levels(node, &members[i]);
        deepest = shared > deepest ? shared : deepest;
        sum += shared;
    }
    return deepest << 16 | sum;
}

/* A hash of the node's domain at that level; 0 if it shares the domain with no other node. */
static uint64_t domain_key(const struct pl_node *node, uint32_t level)
{
    uint64_t host = level > level_count(node->zone) ? node->host : 0;
    if (node->zone.length == 0)
        return host;
    return hash_bytes(pl_zone_prefix(node->zone, level), host);
}

/* Numbers the domains of one level in order of first appearance. */
static uint32_t number_domains(const struct pl_node *nodes, uint32_t count, uint32_t level,
                               uint32_t *ret_domains, uint32_t *ret_weighty)
{
    struct map numbers;
    map_init(&numbers);
    bool *has_weight = pl_alloc(count, sizeof(*has_weight));
    uint32_t domains = 0;
    *ret_weighty = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint64_t key = domain_key(&nodes[i], level);
        const uint32_t *known = key == 0 ? NULL : map_get(&numbers, key);
        ret_domains[i] = known != NULL ? *known : domains++;
        if (key != 0 && known == NULL)
            (void)map_put(&numbers, key, &ret_domains[i]);
        if (nodes[i].weight > 0 && !has_weight[ret_domains[i]]) {
            has_weight[ret_domains[i]] = true;
            ++*ret_weighty;
        }
    }
    mem_free(has_weight);
    map_release(&numbers);
    return domains;
}

uint32_t pl_zone_domains(const struct pl_node *nodes, uint32_t count, uint32_t wanted,
                         uint32_t *ret_domains)
{
    uint32_t deepest = 1;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t levels = level_count(nodes[i].zone) + 1; /* the host */
        deepest = levels > deepest ? levels : deepest;
    }
    for (uint32_t level = 1; level <= deepest; level++) {
        uint32_t weighty = 0;
        uint32_t domains = number_domains(nodes, count, level, ret_domains, &weighty);
        if (weighty >= wanted)
            return domains;
    }
    for (uint32_t i = 0; i < count; i++)
        ret_domains[i] = i;
    return count;
}

void pl_topology_init(struct pl_topology *topology, const struct pl_node *nodes, uint32_t count,
                      uint32_t replicas)
{
    *topology = (struct pl_topology){.nodes = nodes,
                                     .count = count,
                                     .replicas = replicas,
                                     .domains = pl_alloc(count, sizeof(uint32_t)),
                                     .groups = pl_alloc(count, sizeof(uint32_t))};
    bool has_hosts = count > 0 && nodes[0].host != 0;
    uint32_t groups_wanted = has_hosts && replicas > 2 ? 2 : replicas;
    topology->domains_count = pl_zone_domains(nodes, count, replicas, topology->domains);
    topology->groups_count = pl_zone_domains(nodes, count, groups_wanted, topology->groups);
    topology->has_wide_groups = topology->groups_count < topology->domains_count;
}

void pl_topology_release(struct pl_topology *topology)
{
    mem_free(topology->domains);
    mem_free(topology->groups);
}

bool pl_topology_confines(const struct pl_topology *topology, const uint32_t *row, uint32_t from,
                          uint32_t to)
{
    for (uint32_t i = 0; i < topology->replicas; i++) {
        if (row[i] != from && (topology->nodes[row[i]].weight == 0 ||
                               topology->groups[row[i]] != topology->groups[to]))
            return false;
    }
    return topology->replicas > 1;
}
