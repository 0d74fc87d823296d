/* The judge of histories (tools/chaos/history) over a simulated world. */
#ifndef CATENA_TESTS_SIM_CHECK_HISTORY_H
#define CATENA_TESTS_SIM_CHECK_HISTORY_H

#include "tests/sim/sim.h"
#include "tools/chaos/history/history.h"

/* Fails the world, with the history in its trace, unless the history is good. */
void history_check(struct world *world, const struct history *history,
                   struct origin (*version_of)(const void *context, uint32_t value),
                   const void *context);

#endif
