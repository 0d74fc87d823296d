/* Shared by the files of placement/ only. Nodes are indices here, not ids. */
#ifndef CATENA_PLACEMENT_INTERNAL_H
#define CATENA_PLACEMENT_INTERNAL_H

#include "placement/placement.h"

/* Index of no node. */
#define PL_NONE UINT32_MAX

void *pl_alloc(size_t count, size_t size); /* zeroed; never NULL */

/* Gives each node the number of its failure domain at the shallowest level (zones, then hosts) that
 * has at least `wanted` domains among nodes of weight > 0; each node its own when no level has.
 * Returns the number of domains. */
uint32_t pl_zone_domains(const struct pl_node *nodes, uint32_t count, uint32_t wanted,
                         uint32_t *ret_domains);

/* The nodes, and how they must be kept apart in rows of `replicas` members (R71). */
struct pl_topology {
    const struct pl_node *nodes; /* borrowed */
    uint32_t count;
    uint32_t replicas;
    uint32_t *domains; /* of each node: a row has at most one member in a domain */
    uint32_t domains_count;
    /* Of each node, its domain at the widest level that has several: no row lies entirely in one
     * group. Unless has_wide_groups, these are the domains. */
    uint32_t *groups;
    uint32_t groups_count;
    bool has_wide_groups;
};

void pl_topology_init(struct pl_topology *topology, const struct pl_node *nodes, uint32_t count,
                      uint32_t replicas);
void pl_topology_release(struct pl_topology *topology);
/* Whether the row would lie entirely in one group with `to` in place of its member `from`. Members
 * of weight 0 are about to leave, and count as being elsewhere. */
bool pl_topology_confines(const struct pl_topology *topology, const uint32_t *row, uint32_t from,
                          uint32_t to);

/* How many members of `chains` rows each node should hold: its share by weight as far as the
 * topology allows, to within one. `current` (may be NULL) decides who gets the remainders: those
 * that hold more than their share already. */
void pl_quota(const struct pl_topology *topology, uint32_t chains, const uint32_t *current,
              uint32_t *ret_quota);
/* Lowers each quota to its limit and gives the difference to other nodes. What none can take stays
 * with the nodes that hold it now. */
void pl_quota_limit(const struct pl_topology *topology, uint32_t chains, const uint32_t *current,
                    const uint32_t *limits, uint32_t *quota);

/* Whether a row of node ids has no vacancy. */
bool pl_row_is_full(const uint32_t *row, uint32_t replicas);

/* Exchanges members within rows (rows of `replicas` node indices) until, for each node, any two
 * roles differ by at most one. Changes few rows. */
void pl_roles_balance(uint32_t *rows, uint32_t chains, uint32_t replicas, uint32_t nodes_count);

/* The first `levels` components of a path; levels > 0. */
struct slice pl_zone_prefix(struct slice zone, uint32_t levels);

#endif
