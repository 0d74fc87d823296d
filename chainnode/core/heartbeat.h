/* Heartbeats, leases (R30) and complaints about neighbours (cases 14 and 15). */
#ifndef CATENA_CHAINNODE_CORE_HEARTBEAT_H
#define CATENA_CHAINNODE_CORE_HEARTBEAT_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_beat_reply(struct cn_core *core, const struct wire_beat_reply *reply);
void cn_heartbeat_tick(struct cn_core *core);

#endif
