/* The cluster's write floor (R130): the operator's `write-floor`, or else a default.
 *
 * The default is 1, unless `catena server` has set CM_DEFAULT_FLOOR_SETTING in a new cluster. That
 * one applies only while it leaves a replica to spare, so it never stands in the way of lowering
 * `replicas`. */
#ifndef CATENA_CONFIG_MASTER_CORE_STATE_WRITE_FLOOR_H
#define CATENA_CONFIG_MASTER_CORE_STATE_WRITE_FLOOR_H

#include "config_master/core/state/cm_state.h"

#define CM_DEFAULT_FLOOR_SETTING "default-write-floor"

/* The floor that the cluster has with that replication factor. */
uint32_t cm_write_floor(const struct cm_state *state, uint32_t replicas);
/* The floor that a chain with this active configuration should have next. */
uint32_t cm_write_floor_of_chain(const struct cm_state *state, const struct plan_row *active);

#endif
