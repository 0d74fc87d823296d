/* Decides which process may run under a node id (R4, cases 36 to 39), and proposes the
 * registration of new ones. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_ADMISSION_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_ADMISSION_H

#include "config_master/core/cm_core.h"
#include "config_master/core/leader/conn.h"

/* What becomes of a disk whose node was drained and removed (R148, retired/donors.h). */
enum cm_donor {
    CM_DONOR_NONE, /* it is not such a disk */
    CM_DONOR_NEEDED,
    CM_DONOR_UNREPORTED, /* it has not said yet what it has */
    CM_DONOR_UNDECIDED,
    CM_DONOR_NOT_NEEDED,
    CM_DONOR_JUST_REMOVED, /* the process has been running since before the removal */
    CM_DONOR_ID_IN_USE,
    CM_DONOR_TOO_EARLY, /* older masters would not apply its registration */
};

/* A BEAT_REPLY with only the fields that every answer to a heartbeat has. */
struct wire_message *cm_emit_beat_reply(struct cm_core *core, const struct cm_conn *conn,
                                        const struct wire_heartbeat *beat, enum err err);
/* True if the heartbeat is from the registered process of its node; the caller answers it.
 * Otherwise it has been answered, and a registration may have been proposed. */
bool cm_admit(struct cm_core *core, const struct cm_conn *conn, const struct wire_heartbeat *beat,
              enum cm_donor donor);

#endif
