/* Promise 4: a killed process, as the only fault, delays no request by two seconds. */
#ifndef CATENA_TESTS_SIM_CHECK_CHECK_FAILOVER_H
#define CATENA_TESTS_SIM_CHECK_CHECK_FAILOVER_H

#include "tests/sim/sim.h"

/* The last thing that a healed world does: a client puts and gets a key of every chain, while a
 * node or the leading master is killed. Returns the longest time that a request took. */
uint64_t verify_failover(struct world *world);

#endif
