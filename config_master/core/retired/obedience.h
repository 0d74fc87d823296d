/* Finds the deletion records that no node needs any more, and has them forgotten (R150). */
#ifndef CATENA_CONFIG_MASTER_CORE_RETIRED_OBEDIENCE_H
#define CATENA_CONFIG_MASTER_CORE_RETIRED_OBEDIENCE_H

#include "config_master/core/leader/context.h"

/* For each accepted heartbeat. It may propose. */
void cm_obedience_heard(struct cm_core *core, const struct wire_heartbeat *beat);

#endif
