/* Which snapshots have lost something (R141). The leader only remembers what the running nodes said
 * last, so nothing is in the log, and a repair needs no further step (D163). */
#ifndef CATENA_CONFIG_MASTER_CORE_SNAPSHOTS_LOSSES_H
#define CATENA_CONFIG_MASTER_CORE_SNAPSHOTS_LOSSES_H

#include "base/text.h"
#include "config_master/core/cm_core.h"

void cm_snapshot_losses_heard(struct cm_core *core, const struct wire_heartbeat *beat);
void cm_snapshot_losses_forget(struct cm_core *core);
/* Sets `is_damaged` in snapshots that all belong to one bucket. */
void cm_snapshot_losses_mark(const struct cm_core *core, struct wire_map_snapshot *snapshots,
                             uint32_t count);
/* Writes a notice into an empty text, or nothing. */
void cm_snapshot_losses_print(const struct cm_core *core, struct text *text);

#endif
