/* R124: steps a GET as a node with empty caches does. Each of its reads misses once, and each try
 * that has missed must leave no effect and no trace in the core. */
#ifndef CATENA_TESTS_SCENARIO_CHAIN_LIB_WORLD_MISSES_H
#define CATENA_TESTS_SCENARIO_CHAIN_LIB_WORLD_MISSES_H

#include "chainnode/core/cn_core.h"
#include "tests/lib/kv_memory.h"

/* `effects` is empty. `store` is the interface of `memory`. It sees each read once, so counts and
 * injected faults are those of a plain step. */
void world_step_with_misses(struct cn_core *core, const struct kv_memory *memory,
                            const struct kv *store, const struct cn_event *event,
                            struct cn_effects *effects);

#endif
