/* Placement: which chain a key belongs to, and which servers form a chain.
 *
 * What it is: pure functions over small arrays; equal inputs give equal outputs on every machine.
 * What it is not: the map itself. Chains are rows in the master's state; what is here only
 * generates them and plans moves. Anyone may call it; nothing is kept
 * between calls.
 *
 * A *map* is a flat array of node ids: row c is members[c * replicas .. c * replicas + replicas),
 * head first, 0 = no member (only at the end of a row). A node's *zone* is a path of failure
 * domains, widest first, separated by '/': "room1/rack7". An empty zone is shared with no
 * other node. The node's host is one more level below its zone (R71). Weight 0: the node takes no
 * new member. */
#ifndef CATENA_PLACEMENT_PLACEMENT_H
#define CATENA_PLACEMENT_PLACEMENT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bounds.h"
#include "base/slice.h"

struct pl_node {
    uint32_t id; /* > 0, distinct */
    struct slice zone;
    uint32_t weight; /* relative capacity */
    uint64_t host;   /* equal for the nodes of one host; 0: hosts are not considered */
};

/* ---- key -> chain (hash.c) ---- */

/* The chain of a key: mulhi64(XXH3_64(key, seed = bucket), chains), 0 <= chain < chains. Bit-exact
 * for ever: test vectors in tests/unit/placement (S15). chains > 0. */
uint32_t pl_hash(uint64_t bucket, struct slice key, uint32_t chains);

/* ---- chains that were split (R50) ----
 *
 * A cluster begins with `founded` chains, each with an equal part of the hashes. A split halves the
 * range of one chain: it keeps its number and the lower half, and the upper half gets the next free
 * number. Chains are split in the order of their numbers, so the two counts say where a key is.
 * Wherever `founded` is 0 the cluster was never split: it is `chains` then. */

/* The chain of a key among `chains` that began as `founded` ones; pl_hash while the two are equal.
 * Bit-exact for ever (S15). 0 < founded <= chains. */
uint32_t pl_chain(uint64_t bucket, struct slice key, uint32_t founded, uint32_t chains);
/* How often the range of a chain was halved, its own beginning included. chain < chains. */
uint32_t pl_splits(uint32_t founded, uint32_t chains, uint32_t chain);
/* The chain that is split next: the upper half of its range becomes chain number `chains`. */
uint32_t pl_split_parent(uint32_t founded, uint32_t chains);
/* The chain of a key when every range was halved `splits` times: a chain that was halved so often
 * has just the keys that this gives to it. */
uint32_t pl_chain_after(uint64_t bucket, struct slice key, uint32_t founded, uint32_t splits);
/* All that placement needs to know of a key, and pl_chain and pl_chain_after for such a hash.
 * `founded` is not 0. */
uint64_t pl_key_hash(uint64_t bucket, struct slice key);
uint32_t pl_hashed_chain(uint64_t hash, uint32_t founded, uint32_t chains);
uint32_t pl_hashed_chain_after(uint64_t hash, uint32_t founded, uint32_t splits);
/* The chain that had the range of `chain` when every range had been halved `splits` times. */
uint32_t pl_split_ancestor(uint32_t founded, uint32_t chain, uint32_t splits);

/* ---- zones (zone.c) ---- */

/* How many leading components two zone paths share; 0 when either is empty. */
uint32_t pl_zone_shared(struct slice a, struct slice b);
/* The same for two nodes, plus one if they have the same zone and the same host. */
uint32_t pl_shared_levels(const struct pl_node *a, const struct pl_node *b);
/* Lower is safer: compares the most levels that the node shares with any one member, and then the
 * sum over all members. */
uint32_t pl_shared_rank(const struct pl_node *node, const struct pl_node *members, uint32_t count);

/* ---- shares (quota.c) ---- */

/* How many of the chains each node holds after rebalancing, if it holds current[i] now. */
void pl_shares(const struct pl_node *nodes, uint32_t count, uint32_t replicas, uint32_t chains,
               const uint32_t *current, uint32_t *ret_shares);
/* How many bytes of objects fit if node i can hold bytes[i] and replicas are kept apart as by
 * pl_generate. An upper bound, because it assumes arbitrarily small chains. Nodes of weight 0 do
 * not count. The sum of `bytes` is below 2^60. */
uint64_t pl_capacity(const struct pl_node *nodes, uint32_t count, uint32_t replicas,
                     const uint64_t *bytes);

/* ---- base blocks (blocks.c) ---- */

enum { PL_BLOCKS_MAX = 256 };

/* Offsets of rotated rows: block b gives the rows (s + offsets[b][0], s + offsets[b][1], ...) mod
 * nodes for s = 0 .. nodes - 1, in which each server is head, middle and tail exactly once. */
struct pl_blocks {
    uint32_t nodes;
    uint32_t replicas;
    uint32_t count;
    uint16_t offsets[PL_BLOCKS_MAX][BOUND_CHAIN_MEMBERS];
    uint32_t pair_min; /* over all pairs of servers: chains that both are in, per full round of */
    uint32_t pair_max; /* all blocks. Equal: one server's repair is spread over all others */
};

/* Known blocks for 3 replicas, else a bounded deterministic search for at most count_max blocks
 * (1 .. PL_BLOCKS_MAX). 2 <= replicas <= nodes. With modulus > 1 (it divides nodes and is at least
 * replicas) the offsets of a block differ modulo it: servers that stand `modulus` apart share a
 * zone. */
void pl_blocks_find(uint32_t nodes, uint32_t replicas, uint32_t count_max, uint32_t modulus,
                    struct pl_blocks *ret_blocks);

/* ---- generation (generate.c) ---- */

/* Writes chains * replicas ids. Rows have min(replicas, nodes of weight > 0) members. Every role is
 * held equally often by servers of equal weight, to within one; two members of a row never share a
 * zone while there are at least `replicas` zones (else: the next level of the path, and so on).
 * If there are several zones or hosts but too few for that, no row lies entirely in one of them.
 * chains, replicas, count > 0; replicas <= BOUND_CHAIN_MEMBERS; count <= BOUND_NODES. All rows
 * are empty when no node has weight. */
void pl_generate(const struct pl_node *nodes, uint32_t count, uint32_t replicas, uint32_t chains,
                 uint32_t *ret_members);

/* What a map reaches. Minimum and maximum over the nodes of weight > 0. */
struct pl_balance {
    uint32_t heads_min, heads_max;
    uint32_t tails_min, tails_max;
    uint32_t members_min, members_max;
    uint32_t pair_min, pair_max; /* chains shared by two nodes */
    uint32_t zone_conflicts;     /* pairs of members of one row that share a zone's first level */
};

void pl_balance(const struct pl_node *nodes, uint32_t count, uint32_t replicas, uint32_t chains,
                const uint32_t *members, struct pl_balance *ret_balance);

/* ---- rebalance (rebalance.c) ---- */

enum pl_step_kind {
    PL_STEP_MOVE,  /* the member `from` of the chain is replaced by `to`, which joins as tail */
    PL_STEP_ORDER, /* the members change roles: `order`, head first. No data moves */
};

struct pl_step {
    enum pl_step_kind kind;
    uint32_t chain;
    uint32_t from;
    uint32_t to;
    uint32_t order[BOUND_CHAIN_MEMBERS];
};

/* Which moves are planned. */
enum pl_scope {
    PL_SCOPE_ALL,
    PL_SCOPE_URGENT, /* those away from nodes of weight 0 or above their members_max */
    PL_SCOPE_DRAINS, /* those away from nodes of weight 0 */
};

/* What the disks allow (R72). The first two arrays are parallel to the nodes. */
struct pl_space {
    const uint32_t *members_max; /* a node with more members gives some away */
    const uint64_t *spare_bytes; /* the chains that move to a node add up to at most this */
    const uint64_t *chain_bytes; /* [chains], each > 0 */
    enum pl_scope scope;
    /* Whether the node with this id cannot join the chain although it has space; may be NULL. */
    bool (*refuses)(void *context, uint32_t node, uint32_t chain);
    void *context;
};

/* The next moves towards balance for a map whose rows are full, with the nodes that may hold
 * members (others, and those of weight 0, are emptied). When none is left every node holds its
 * share by weight to within one, and no zone is shared that need not be. No plan needs fewer moves
 * than *ret_moves_least (what the counts alone demand); this one needs at most 1.05 times that,
 * rounded up, where zones leave a free choice. Rows that are not full are left alone. Nodes
 * furthest above their share give first. Writes and returns at most steps_max steps; after them,
 * ask again: a large map is not planned to the end, so that a master can ask while it works.
 *
 * `space` may be NULL. It takes precedence over weights. If a node has to give members away and
 * only a domain that the row already uses has space, they go there, unless the whole row would then
 * lie in one domain. */
uint32_t pl_moves(const struct pl_node *nodes, uint32_t count, uint32_t replicas, uint32_t chains,
                  const uint32_t *members, const struct pl_space *space, struct pl_step *ret_steps,
                  uint32_t steps_max, uint32_t *ret_moves_least);

/* ---- roles (reorder.c) ---- */

/* Changes of order alone (R36; no data moves), for a cluster that is whole: afterwards each node is
 * head of its share of its chains, and tail of the same, to within one (floor or ceiling of
 * memberships / replicas). Nothing is changed while no node is further than one from its share, so
 * small differences cause no unrest. Few rows are changed: never more than one above the least
 * possible in exhaustive tests of small maps. Rows that are not full are left alone. Writes up to
 * steps_max steps, all of kind PL_STEP_ORDER, and returns how many there are in all. */
uint32_t pl_reorder(uint32_t replicas, uint32_t chains, const uint32_t *members,
                    struct pl_step *ret_steps, uint32_t steps_max);

#endif
