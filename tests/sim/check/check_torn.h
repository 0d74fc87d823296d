/* The oracle of R160: if a participant discards its share of a committed transaction, some node has
 * named that transaction in a TRANSACTION_TORN alarm.
 *
 * Commits and discards are read from the batches that replicas hand to their disks. A share that a
 * restart loses together with its record is not judged. The oracle draws no random number and
 * changes no store. */
#ifndef CATENA_TESTS_SIM_CHECK_CHECK_TORN_H
#define CATENA_TESTS_SIM_CHECK_CHECK_TORN_H

#include "tests/sim/sim.h"

/* The sink of every node's alarms. */
void torn_note_alarm(void *context, const char *line);
/* Before the batch joins the queue of the node's disk. */
void torn_judge(const struct sim_process *node, const struct kv_batch *batch);
void torn_release(void);

#endif
