/* The judge of histories (tools/chaos/history) over a simulated world.
 *
 * Restarts of the key's chain (restarts.h) cut its history into periods, and each is judged by
 * itself. A period after a restart begins with any one older value, or with none. A write that was
 * under way during a restart has an unknown outcome on both sides, and such a read is left out. */
#ifndef CATENA_TESTS_SIM_CHECK_HISTORY_H
#define CATENA_TESTS_SIM_CHECK_HISTORY_H

#include "tests/sim/check/restarts.h"
#include "tools/chaos/history/history.h"

/* Fails the world, with the history in its trace, unless the history is good. Its times are stamps
 * of the world, and an operation without an answer has the time at which its client gave up. */
void history_check(struct world *world, struct place place, const struct history *history,
                   struct origin (*version_of)(const void *context, uint32_t value),
                   const void *context);

/* A listing over the key: op->value is what it showed. */
void history_note_listing(struct history *history, const struct linear_op *op);

#endif
