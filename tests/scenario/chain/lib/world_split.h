/* The scripted master of the chain world splits chains (R50). */
#ifndef CATENA_TESTS_SCENARIO_CHAIN_WORLD_SPLIT_H
#define CATENA_TESTS_SCENARIO_CHAIN_WORLD_SPLIT_H

#include "tests/scenario/chain/lib/chain_world.h"

/* One more chain is wanted: its number. All nodes that listen are told. */
uint32_t world_prepare(struct world *world);
/* The chain that is split next, and the one of a key now. */
uint32_t world_parent(const struct world *world);
uint32_t world_chain_of(const struct world *world, const char *key);
/* Every member has said that its twin is whole. */
bool world_is_prepared(const struct world *world);
/* Time goes on until then. False: it does not come to that. */
bool world_wait_prepared(struct world *world);
void world_freeze(struct world *world, uint32_t chain, bool is_frozen);
/* The head has drained and all members have told the same hash. */
bool world_may_split(const struct world *world);
/* Both rows in a new epoch, not pushed. */
void world_split(struct world *world);
/* All of it, as a master does it. False: it does not come to that. */
bool world_split_now(struct world *world);

#endif
