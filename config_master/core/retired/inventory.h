/* Keeps the list of retired copies equal to what the nodes report (R146): it adopts the copies from
 * before FEATURES_RETIRED or a restore, and forgets those that are gone. */
#ifndef CATENA_CONFIG_MASTER_CORE_RETIRED_INVENTORY_H
#define CATENA_CONFIG_MASTER_CORE_RETIRED_INVENTORY_H

#include "config_master/core/leader/live.h"

/* An accepted heartbeat that is not a pulse. Returns whether the node is to send a full report. */
bool cm_inventory_heard(struct cm_core *core, struct cm_live *live,
                        const struct wire_heartbeat *beat);

#endif
