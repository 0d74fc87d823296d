/* The scripted master's orders to former holders (R147). */
#ifndef CATENA_TESTS_SCENARIO_CHAIN_LIB_WORLD_ORDERS_H
#define CATENA_TESTS_SCENARIO_CHAIN_LIB_WORLD_ORDERS_H

#include "tests/scenario/chain/lib/chain_world.h"

/* Releases the slots that the node does not hold, of each group that the test calls whole and whose
 * holders run. Returns their number. */
uint32_t world_order_slots(const struct world *world, uint32_t node, struct wire_retired *orders);

#endif
