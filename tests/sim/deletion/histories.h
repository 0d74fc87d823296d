/* The histories of each chain, as the nodes have written them. Every entry names its predecessor,
 * so a chain's entries form a tree, and a restart goes on from one of its branches. This tells what
 * several restarts have lost without the list that the masters keep and merge (R62). */
#ifndef CATENA_TESTS_SIM_DELETION_HISTORIES_H
#define CATENA_TESTS_SIM_DELETION_HISTORIES_H

#include "base/kv.h"
#include "tests/sim/check/restarts.h"

void histories_init(void);
void histories_release(void);
void histories_observe_batch(const struct sim_process *node, const struct kv_batch *batch);

/* Whether the history that ends at `last` has the entry `version`. */
bool histories_include(uint32_t chain, struct origin last, struct origin version);
/* Whether the chain has committed `version` at some time, and may lack it after the restart
 * `latest`. `own` is the last restart after which the copy with that version had a role, or NULL.
 */
bool histories_have_lost(uint32_t chain, struct origin version, const struct restart *own,
                         const struct restart *latest);

#endif
