/* The state as JSON for people, in backups: everything that an operator has named or set, and where
 * the data lie. Never a secret. */
#ifndef CATENA_CONFIG_MASTER_CORE_STATE_DESCRIBE_H
#define CATENA_CONFIG_MASTER_CORE_STATE_DESCRIBE_H

#include "base/text.h"
#include "config_master/core/state/cm_state.h"

void cm_state_describe(const struct cm_state *state, uint64_t wall_ms, struct text *out);

#endif
