/* Patience before data moves (D35): a chain that has lost a member waits for it before another node
 * gets a copy, and a coding group waits for the holder of a slot. Both wait longer for a node that
 * is in maintenance, was stopped cleanly, or has left with its whole host (R156).
 *
 * Each master notes for itself when it saw a member leave its chain, whoever leads at the time: so
 * a new leader goes on with the times that it has seen. One that started since counts from its
 * start. Nobody is waited for when one copy is left, or when the chain takes no updates meanwhile.
 */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_PATIENCE_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_PATIENCE_H

#include "config_master/core/cm_core.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/state/cm_state.h"

/* Whom a short chain waits for before another node gets a copy (D35); count 0: for nobody. */
struct cm_wait {
    uint32_t nodes[BOUND_CHAIN_MEMBERS];
    uint32_t count;
    uint64_t until_us;    /* the first of them is given up then */
    bool is_anybody_back; /* and may join */
};

/* The state has other chains: the times that were noted mean nothing. */
void cm_patience_reset(struct cm_core *core, bool is_founding);
/* On every master, whoever leads. */
void cm_patience_row_changed(struct cm_core *core, uint32_t chain);
/* There are more chains, or there is to be room for more. */
void cm_patience_grow(struct cm_core *core);
/* A node was removed; on every master. If it registers again, no chain waits for it. */
void cm_patience_removed(struct cm_core *core, uint32_t node);
/* A node's maintenance began, goes on or ended; on every master. */
void cm_patience_maintained(struct cm_core *core, uint32_t node);
/* The leader has proposed a change of it, which the countdown must not overwrite. */
void cm_patience_maintenance_proposed(struct cm_core *core, uint32_t id);
/* The node's published state has changed; on every master. */
void cm_patience_node_changed(struct cm_core *core, const struct cm_node *node);
void cm_patience_tick(struct cm_core *core);
/* 0: it is in none. */
uint64_t cm_maintenance_end_us(const struct cm_core *core, const struct cm_node *node);
/* Until when it is expected back from a clean stop, or with its host; 0: it is not. */
uint64_t cm_return_end_us(const struct cm_core *core, const struct cm_node *node);
/* The later of those two. */
uint64_t cm_expected_until_us(const struct cm_core *core, const struct cm_node *node);
/* When other nodes may get the data of a node that is missed since then. Urgency shortens the wait
 * to seconds, unless the node is expected back. */
uint64_t cm_awaited_until_us(const struct cm_core *core, const struct cm_node *node,
                             uint64_t since_us, bool is_urgent);
/* Whether the chain is short because that node left it, however long ago and on whatever disk. If
 * that was before this master started, the one may be any node with stale replicas, the joiner, or
 * any node of a cluster that has none to spare. */
bool cm_patience_misses(const struct cm_core *core, uint32_t chain, const struct cm_live *live);
struct cm_wait cm_patience(const struct cm_core *core, uint32_t chain);
/* When a short chain for which nothing can be done now is looked at again. */
uint64_t cm_patience_again_us(const struct cm_core *core, uint32_t chain);
bool cm_patience_is_for(const struct cm_wait *wait, uint32_t node);

#endif
