#include "tools/shared/drain_view.h"

#include <inttypes.h>

#include "base/bounds.h"
#include "tools/shared/cluster_view.h"

struct node_list {
    const uint32_t *nodes;
    uint32_t count;
};

/* The most nodes that a coding group in use needs. */
static size_t widest_group(const struct catena_coding *coding)
{
    size_t widest = 0;
    for (size_t i = 0; coding != NULL && i < coding->group_count; i++) {
        const struct catena_coding_group *group = &coding->groups[i];
        if ((group->is_open || group->bytes > 0) && group->slot_count > widest)
            widest = group->slot_count;
    }
    return widest;
}

bool view_drain_refusal(const struct catena_cluster *cluster, const char *host, struct text *out)
{
    uint32_t replicas = cluster->chain_count == 0 ? 0 : cluster->chains[0].replicas;
    size_t holders = widest_group(cluster->coding);
    uint32_t left = 0;
    for (size_t i = 0; i < cluster->node_count; i++) {
        const struct catena_node *node = &cluster->nodes[i];
        if (strcmp(cluster->placements[i].host, host) != 0 && view_node_is_alive(node) &&
            view_drain(cluster, node->node) == NULL)
            left++;
    }
    if (left < replicas)
        text_append(out,
                    "without host %s, %" PRIu32 " node(s) would be left for chains of %" PRIu32
                    " replicas: add nodes first",
                    host, left, replicas);
    else if (left < holders)
        text_append(out,
                    "without host %s, %" PRIu32
                    " node(s) would be left for coding groups of %zu: add nodes, or choose a "
                    "narrower shape first (catena admin bucket-coding)",
                    host, left, holders);
    return left < replicas || left < holders;
}

static bool is_in_set(const struct node_list *set, uint32_t node)
{
    for (uint32_t i = 0; set != NULL && i < set->count; i++)
        if (set->nodes[i] == node)
            return true;
    return false;
}

/* The hosts or zones that can take replicas, up to the replication factor. `without` may be NULL.
 */
static uint32_t count_domains(const struct catena_cluster *cluster, bool of_zones,
                              const struct node_list *without)
{
    const char *names[BOUND_NODES];
    uint32_t count = 0;
    for (size_t i = 0; i < cluster->node_count && count < cluster->chains[0].replicas; i++) {
        const struct catena_node *node = &cluster->nodes[i];
        const char *name = of_zones ? node->zone : cluster->placements[i].host;
        bool is_new = view_node_is_alive(node) && view_drain(cluster, node->node) == NULL &&
                      !is_in_set(without, node->node);
        for (uint32_t j = 0; j < count && is_new && name[0] != '\0'; j++)
            is_new = strcmp(names[j], name) != 0;
        if (is_new)
            names[count++] = name;
    }
    return count;
}

static bool warn_about_domains(struct text *out, const struct catena_cluster *cluster,
                               bool of_zones, const struct node_list *set)
{
    const char *kind = of_zones ? "zone" : "host";
    uint32_t left = count_domains(cluster, of_zones, set);
    if (left == count_domains(cluster, of_zones, NULL))
        return false;
    text_append(
        out,
        "this drain leaves %" PRIu32 " %s(s) for %" PRIu32
        " replicas, so the failure of one %s would take %s replicas of a chain: add a %s, or "
        "keep this one (node-undrain cancels a drain)",
        left, kind, cluster->chains[0].replicas, kind, left == 1 ? "all" : "several", kind);
    return true;
}

/* A host that is down counts: it is no reason to lower the write floor permanently. */
static bool keeps_two_hosts(const struct catena_cluster *cluster, const struct node_list *without)
{
    const char *hosts[2];
    uint32_t count = 0;
    for (size_t i = 0; i < cluster->node_count; i++) {
        uint32_t node = cluster->nodes[i].node;
        const char *host = cluster->placements[i].host;
        if (view_drain(cluster, node) != NULL || is_in_set(without, node) ||
            (count > 0 && strcmp(host, hosts[0]) == 0) ||
            (count > 1 && strcmp(host, hosts[1]) == 0))
            continue;
        if (count == 2)
            return false;
        hosts[count++] = host;
    }
    return count == 2;
}

static bool warn_about_floor(struct text *out, const struct catena_cluster *cluster,
                             const struct node_list *without)
{
    uint32_t left = cluster->chains[0].replicas / 2; /* on the host that has fewer of a chain */
    if (left == 0 || cluster->write_floor <= left || !keeps_two_hosts(cluster, without))
        return false;
    text_append(out,
                "%swith 2 hosts and a write floor of %" PRIu32
                ", writes can fail while one host is down: add a host, or run catena admin set "
                "write-floor %" PRIu32,
                out->length > 0 ? "; " : "", cluster->write_floor, left);
    return true;
}

bool view_floor_warning(const struct catena_cluster *cluster, struct text *out)
{
    return cluster->chain_count > 0 && warn_about_floor(out, cluster, NULL);
}

bool view_drain_warning(const struct catena_cluster *cluster, const uint32_t *nodes, uint32_t count,
                        struct text *out)
{
    const struct node_list set = {nodes, count};
    if (cluster->chain_count == 0)
        return false;
    bool is_shared = warn_about_domains(out, cluster, false, &set) ||
                     warn_about_domains(out, cluster, true, &set);
    return warn_about_floor(out, cluster, &set) || is_shared;
}
