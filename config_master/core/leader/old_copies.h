/* Copies that nodes still have of chains which they have left (R44).
 *
 * A node never decides itself that nobody needs its copy: what it knows may be old. It names one
 * chain in each heartbeat, and the leading master answers that this copy may go when the chain has
 * been whole without it for the whole grace. What is leader-local here begins anew with each
 * leader: then the copy stays for longer. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_OLD_COPIES_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_OLD_COPIES_H

#include "config_master/core/cm_core.h"

/* A member said something of the chain. */
void cm_old_copies_told(struct cm_core *core, const struct wire_chain_report *report);
/* Answers what the node asks in its heartbeat. */
void cm_old_copies_order(struct cm_core *core, const struct wire_heartbeat *beat,
                         struct wire_beat_reply *reply);

#endif
