/* Disks that hang, or are far slower than the others (R43, case 53). Every update of a chain waits
 * for all of its members' disks, so one that has stopped stops the chain, while its process goes on
 * sending heartbeats.
 *
 * A disk is judged by what its node says, and only beside others. One disk may be under all of them
 * (containers, one storage array): then nothing is won by taking anybody out, and copies would be
 * lost. So a member goes only if another member's disk has stored something well after this one
 * began to hang. Whoever has nothing to store is asked to store something. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_DISKS_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_DISKS_H

#include "base/text.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/leader/live.h"
#include "config_master/plan/chain_plan.h"

/* A heartbeat says how its node's disk does. */
void cm_disk_told(struct cm_core *core, struct cm_live *live, const struct wire_heartbeat *beat);
/* Whether this node has to show that its disk works. */
bool cm_disk_is_asked(const struct cm_core *core, const struct cm_live *live);
/* R43: whether the member, or joiner, has to go for the sake of the others in that row. */
bool cm_disk_gives_way(const struct cm_core *core, const struct plan_row *row,
                       struct wire_member member);
/* It hangs, or is far too slow: no copies go there. */
bool cm_disk_is_bad(const struct cm_core *core, const struct cm_live *live);
/* Something waits for it for longer than usual: that explains why its neighbours wait. */
bool cm_disk_is_late(const struct cm_live *live);
void cm_disks_tick(struct cm_core *core);
/* For people; nothing if the disk is well. */
void cm_disk_print(const struct cm_core *core, const struct cm_live *live, struct text *text);

#endif
