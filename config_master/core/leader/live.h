/* The leader's record of each node, and questions to it. The verdicts in it are made by
 * detector.c. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_LIVE_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_LIVE_H

#include "config_master/core/leader/context.h"

/* A node or link that has behaved for so many times its last delay begins anew. */
enum { CM_EVIDENCE_AGE = 10 };

struct cm_live *cm_live(struct cm_core *core, uint32_t node);     /* NULL when unknown */
struct cm_live *cm_live_add(struct cm_core *core, uint32_t node); /* NULL when there are too many */
/* Another incarnation beats from now on: what was granted to the older ones is kept apart. */
void cm_live_begin(struct cm_live *live, uint64_t incarnation);
/* Records a heartbeat, and the gap since the last one for the node's adaptive timeout. */
void cm_live_heard(struct cm_core *core, struct cm_live *live);
/* The detector's latest verdict; the published state if this master has no record of the node. */
bool cm_is_alive(const struct cm_core *core, uint32_t node);
/* Whether this incarnation is the node's registered one, and is believed to be alive. */
bool cm_member_is_alive(const struct cm_core *core, struct wire_member member);
/* The adaptive timeout: how long this node may send no heartbeat before it is judged down. */
uint64_t cm_silence_allowed_us(const struct cm_core *core, const struct cm_live *live);
/* Since when this process is silent, if nothing else speaks against it; else 0. Who was alive for
 * the leader before us and was never heard by us is silent since we lead. */
uint64_t cm_silent_since_us(const struct cm_core *core, struct wire_member member);
/* How long a node or link with that many recent failures is avoided. */
uint64_t cm_readmit_delay_us(const struct cm_core *core, uint32_t failures);
bool cm_has_answered(const struct cm_live *live, uint64_t challenge);

#endif
