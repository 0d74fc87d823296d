/* Applies a committed command: decodes it, passes each item to its apply function, and keeps the
 * answers of administrative items by their nonce. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_APPLY_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_APPLY_H

#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"

/* Applies one command at a Raft index. ERR_CORRUPT, or ERR_UNSUPPORTED for another format, when it
 * cannot be decoded (nothing is changed):
 * a newer software's command, or a broken log; the process must stop. */
enum err cm_state_apply(struct cm_state *state, uint64_t index, struct slice command,
                        const struct cm_observer *observer);

#endif
