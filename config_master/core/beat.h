/* A heartbeat: admits its sender, passes its contents to each part of the core, and builds the
 * reply. The order of the calls is the order of the effects. */
#ifndef CATENA_CONFIG_MASTER_CORE_BEAT_H
#define CATENA_CONFIG_MASTER_CORE_BEAT_H

#include "config_master/core/cm_core.h"
#include "config_master/core/leader/conn.h"

/* Handles a HEARTBEAT, on any master. */
void cm_beat(struct cm_core *core, struct cm_conn *conn, const struct wire_heartbeat *beat);

#endif
