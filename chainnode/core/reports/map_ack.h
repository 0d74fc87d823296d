/* What a node promises as a head when its heartbeat acknowledges a map (R37, R54, R56). */
#ifndef CATENA_CHAINNODE_CORE_MAP_ACK_H
#define CATENA_CHAINNODE_CORE_MAP_ACK_H

#include "chainnode/core/types/cn_internal.h"

/* Fills in map_version, vacancies and locked. */
void cn_map_acknowledge(struct cn_core *core, struct wire_heartbeat *beat);

#endif
