/* For the tests of fixture.h: an operator who runs chain-restart-from. */
#ifndef CATENA_TESTS_SCENARIO_RESTART_RESTARTS_H
#define CATENA_TESTS_SCENARIO_RESTART_RESTARTS_H

#include "tests/scenario/transaction/attempt.h"

/* The chain's members crash, and the masters order its restart from the node, at the position that
 * the node has reported. The new row is not pushed yet. */
void order_restart(uint32_t chain, uint32_t node);
/* The same, and time goes on until the chain serves. */
void restart_from(uint32_t chain, uint32_t node);
/* The node becomes the joiner of chain 0 behind node 1, and gets none of its records. */
void begin_resync(uint32_t node);
bool has_alarm(const char *part);

#endif
