/* The oracle for the choice of a joiner (R197-R199). It goes by what the nodes have and have said,
 * and by the map. From the leader it takes only the moment at which a change is proposed.
 *
 * - No chain is copied in full although a fit node has a replica that could catch up (promise 10).
 * - No chain stays below its write floor behind a copy to an empty disk, although a fit node has a
 *   complete replica (promise 15).
 * - No chain starts resyncs to one process in a loop.
 *
 * The first two are costs (world_cost()), and the third fails the world. */
#ifndef CATENA_TESTS_SIM_CHECK_CHECK_JOINERS_H
#define CATENA_TESTS_SIM_CHECK_CHECK_JOINERS_H

#include "tests/sim/sim.h"
#include "wire/sync_form.h"

/* Before each world. */
void joiners_init(void);
/* A master is about to take this heartbeat. */
void joiners_note_beat(struct sim_process *master, const struct wire_heartbeat *beat);
/* After each step of a master. */
void joiners_observe(struct sim_process *master);
/* For cn_options.on_resync; `context` is the process of the joining node. */
void joiners_note_resync(void *context, uint32_t chain, uint32_t source,
                         enum wire_resync_reason reason);

#endif
