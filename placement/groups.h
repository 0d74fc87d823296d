/* Which nodes hold the slots of a coding group (R110). Pure functions, like all of placement.
 *
 * A node holds at most one slot of a group. With several hosts, a host should hold at most m, so
 * that the group survives its loss. Within that limit, slots are spread over zones and hosts as
 * evenly as possible, and then by weight. */
#ifndef CATENA_PLACEMENT_GROUPS_H
#define CATENA_PLACEMENT_GROUPS_H

#include "placement/placement.h"

struct pl_holder {
    uint32_t id;
    uint32_t weight;
    /* Equal numbers mean the same failure domain; 0 is shared with no other node. */
    uint64_t host;
    uint64_t zone;    /* the widest level at which the nodes differ */
    uint64_t subzone; /* the whole path */
    uint64_t load;    /* of the slots that it has, in any unit */
    /* The caller sets these for each choice. */
    bool is_eligible;
    bool lacks_space; /* it is chosen only to keep the limit per host, or as the last one */
    bool is_busy;     /* it is chosen only if all others would spread the group worse */
};

struct pl_holders {
    struct pl_holder items[BOUND_NODES];
    uint32_t count;
    uint32_t hosts; /* of the nodes with weight */
    bool has_zones; /* those nodes are not all in one zone */
};

/* Some or all of the holders of one group. */
struct pl_group {
    uint32_t m;
    uint32_t count;
    const struct pl_holder *members[BOUND_FRAGMENTS];
};

/* Conflicts from here on mean that a host would have more than m slots. */
enum { PL_CONFLICT_HOST_LIMIT = 1 << 24 };

/* One holder for each node, in the same order, without load and not eligible. */
void pl_holders_init(struct pl_holders *holders, const struct pl_node *nodes, uint32_t count);
/* The largest k + m that the eligible nodes can carry. */
uint32_t pl_group_width_max(const struct pl_holders *holders, uint32_t m);

/* How much `node` would have in common with the members; 0 if nothing. */
uint32_t pl_group_conflict(const struct pl_holders *holders, const struct pl_group *group,
                           const struct pl_holder *node);
/* The best eligible node for one more slot of that load, even if it is busy or breaks the limit per
 * host; NULL if there is none. `seed` breaks ties. */
const struct pl_holder *pl_group_choose(const struct pl_holders *holders,
                                        const struct pl_group *group, uint64_t load, uint64_t seed);
/* Adds members until there are `width`. False if that is impossible within the limit per host. */
bool pl_group_fill(const struct pl_holders *holders, struct pl_group *group, uint32_t width,
                   uint64_t load, uint64_t seed);
/* Whether `from` is still at least as loaded as `to` after the move, so that nothing moves back. */
bool pl_move_evens_load(const struct pl_holder *from, const struct pl_holder *to, uint64_t load);

/* How many hosts, or zones, may be lost together, whichever they are. */
uint32_t pl_group_hosts_tolerated(const struct pl_group *group);
uint32_t pl_group_zones_tolerated(const struct pl_group *group);

#endif
