/* Every wait of the harness, and the one rule by which its operator ends a stall (R62).
 *
 * If the time runs out while a node reports a set-aside copy with unreadable data, the operator
 * does what `catena status` says, and the time begins again. Without that alarm the wait fails. */
#ifndef CATENA_TESTS_SIM_WAIT_H
#define CATENA_TESTS_SIM_WAIT_H

#include "tests/sim/sim.h"

typedef bool wait_condition(struct world *world);

/* Runs the world until the condition holds. False: the time is over, or the world has failed. */
bool wait_until(struct world *world, wait_condition *holds, uint64_t max_us);
/* The same in long steps, for a condition that also sends the orders which are still needed. */
bool wait_polling(struct world *world, wait_condition *holds, uint64_t max_us);

#endif
