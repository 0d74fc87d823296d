/* Tells the masters which deletion records this node needs no more (R150). */
#ifndef CATENA_CHAINNODE_CORE_REPORTS_OBEDIENCE_H
#define CATENA_CHAINNODE_CORE_REPORTS_OBEDIENCE_H

#include "chainnode/core/types/cn_internal.h"

/* Once a second, and only while the map has more records than the masters keep in any case. */
void cn_obedience_report(struct cn_core *core, struct wire_heartbeat *beat);

#endif
