/* Promise 10 for repairs: no chain is copied in full although a live node has a replica that could
 * catch up (R71). The replicas are judged by what the nodes have, not by what the leader thinks. */
#ifndef CATENA_TESTS_SIM_CHECK_CHECK_JOINERS_H
#define CATENA_TESTS_SIM_CHECK_CHECK_JOINERS_H

#include "tests/sim/sim.h"
#include "wire/sync_form.h"

/* Before each world. */
void joiners_init(void);
/* After each step of a master. Fails the world when a needless full resync has finished. */
void joiners_observe(struct sim_process *master);
/* For cn_options.on_resync; `context` is the process of the joining node. */
void joiners_note_resync(void *context, uint32_t chain, uint32_t source,
                         enum wire_resync_reason reason);

#endif
