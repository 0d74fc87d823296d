/* What status says about durability: the write floor, and the writes that were acknowledged on a
 * single disk although their chains should have had more replicas (R130, D150).
 *
 * Each node reports the count of its process. The leader adds what is new to its copy of the
 * state's record, and commits that copy. Below FEATURES_SINGLE_WRITES nothing is committed, and a
 * new leader knows only what the running processes report. */
#ifndef CATENA_CONFIG_MASTER_CORE_STATUS_DURABILITY_H
#define CATENA_CONFIG_MASTER_CORE_STATUS_DURABILITY_H

#include "config_master/core/cm_core.h"

/* Status reports such writes until there has been none for this long. */
#define CM_SINGLE_NOTICE_MS 86400000u

/* The term or the whole state has changed. */
void cm_durability_reset(struct cm_core *core);
void cm_durability_heard(struct cm_core *core, const struct wire_heartbeat *beat);
void cm_durability_tick(struct cm_core *core);
/* Fills the write floor and the single writes of an ADMIN_REPLY, and appends to its notices. */
void cm_durability_status(const struct cm_core *core, struct wire_message *message);

#endif
