/* Decides which process may run under a node id (R4, cases 36 to 39), and proposes the
 * registration of new ones. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_ADMISSION_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_ADMISSION_H

#include "config_master/core/cm_core.h"
#include "config_master/core/leader/conn.h"

/* A BEAT_REPLY with only the fields that every answer to a heartbeat has. */
struct wire_message *cm_emit_beat_reply(struct cm_core *core, const struct cm_conn *conn,
                                        const struct wire_heartbeat *beat, enum err err);
/* True if the heartbeat is from the registered process of its node; the caller answers it.
 * Otherwise it has been answered, and a registration may have been proposed. */
bool cm_admit(struct cm_core *core, const struct cm_conn *conn, const struct wire_heartbeat *beat);

#endif
