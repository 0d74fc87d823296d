/* Moves (D31), driven by the leader: data goes where there is room, and away from drained nodes.
 *
 * When every chain is whole and every node speaks, placement says which chains should exchange
 * which member. A few at a time are given to chain_plan as "replace this member by that node": the
 * new one joins at full length, and only when it holds everything the old one leaves. That a chain
 * is being moved, and who is to leave it, is in the log with the joiner, so another leader finishes
 * what was begun; what is still to come follows from the map, and is planned anew.
 *
 * Nothing is begun while a chain is short, a node is silent, or chains are frozen for a swap (R36):
 * copies for safety go first. What is under way goes on. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_MOVES_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_MOVES_H

#include "config_master/core/cm_core.h"

void cm_moves_tick(struct cm_core *core);
void cm_moves_reset(struct cm_core *core);
/* A setting: look again. */
void cm_moves_changed(struct cm_core *core);
/* A node came or went: what was planned is forgotten, and calm begins anew. */
void cm_moves_disturbed(struct cm_core *core);
void cm_moves_row_changed(struct cm_core *core, uint32_t chain);
/* The node whose place in the chain a joiner takes, 0: none. *ret_to: who is to join, 0: it has. */
uint32_t cm_moves_leaver(const struct cm_core *core, uint32_t chain, uint32_t *ret_to);
bool cm_moves_are_on(const struct cm_core *core);
/* About how many chains will move, as long as it is not planned yet: after cm_resyncs_count().
 */
uint32_t cm_moves_expected(const struct cm_core *core);
/* Some are planned or under way. */
bool cm_moves_are_pending(const struct cm_core *core);

#endif
