/* Leases: whether a node gets one (R28, R30, R31), and from when on a member surely has none
 * (R29). */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_LEASE_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_LEASE_H

#include "config_master/core/cm_core.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/state/cm_state.h"

/* R28: whether this member has yet to acknowledge a decided removal, and so gets no lease. Sends
 * it the decision again. */
bool cm_lease_is_withheld(struct cm_core *core, struct wire_member member);
/* Puts a lease into the reply and notes when it ends. False: this master is not sure that it
 * still leads (R31). */
bool cm_lease_grant(struct cm_core *core, const struct cm_node *node, struct cm_live *live,
                    struct wire_beat_reply *reply);
/* The instant after which no lease of that member can be valid (R29, R31). */
uint64_t cm_lease_end_us(const struct cm_core *core, struct wire_member member);
/* R4, R29: the highest incarnation, up to that of the member, which is proven dead. */
uint64_t cm_dead_through(const struct cm_core *core, struct wire_member member);
/* R183: a node that may have a lease and a map from before `version`, which is that of a bucket's
 * removal. 0: there is none, and no later lease will be usable with such a map. */
uint32_t cm_lease_holder_before(const struct cm_core *core, uint64_t version);

#endif
