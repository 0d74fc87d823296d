/* Drain and swap (R36), driven by the leader: after repairs, heads and tails are evened out.
 *
 * When the cluster was whole and quiet for the settling time, placement says which chains should
 * have another order of members. At most CM_SWAPS of them at a time are given to chain_plan, which
 * freezes the chain, waits for the head's "drained", and permutes. All of it is leader-local: a new
 * leader finds at most a few frozen chains and no wish to change their order, so it unfreezes them.
 *
 * A chain that does not drain within the failure budget is unfrozen by an epoch change (R23).
 * Anything else that happens (a death, a return, a setting) ends the plan; failures in a frozen
 * chain follow the normal removal. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_SWAP_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_SWAP_H

#include "config_master/core/cm_core.h"

/* The order that the chain is to get, or NULL. */
const uint32_t *cm_swap_order(const struct cm_core *core, uint32_t chain, uint32_t *ret_count);
/* A row is decided or active: a swap has made a step, or something else goes on. */
void cm_swap_row_changed(struct cm_core *core, uint32_t chain, bool is_decided);
/* The cluster changes: what is frozen is unfrozen, the rest is planned anew when it is quiet. */
void cm_swap_disturbed(struct cm_core *core);
void cm_swap_tick(struct cm_core *core);
void cm_swap_reset(struct cm_core *core);

#endif
