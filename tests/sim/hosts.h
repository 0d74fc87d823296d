/* Worlds whose nodes share hosts and have unequal disks (R71, R72), and their oracle.
 *
 * Only the reports are simulated: each replica counts as one fixed size, and now and then other
 * files leave a disk almost no space. Nothing here draws from the world's random numbers. */
#ifndef CATENA_TESTS_SIM_HOSTS_H
#define CATENA_TESTS_SIM_HOSTS_H

#include "tests/sim/sim.h"

/* In a large world, the nodes of a host also share its link, its partitions and its power. */
void hosts_place(struct sim_process *node);
/* Adds what the node's driver knows to its heartbeat. */
void hosts_report(struct sim_process *node, struct wire_heartbeat *beat);
/* For a healed world. Fails it unless all chains spread over the hosts, and a replica leaves a disk
 * that fills up. */
void hosts_verify(struct world *world);
/* The most fragments that the usable nodes can hold, with at most `m` on each of several hosts. */
uint32_t hosts_stripe_width_max(struct world *world, uint32_t m);
bool hosts_are_shared(const struct world *world, uint32_t node, uint32_t other);

#endif
