/* Answers a replica that looks for its lost records (R60), from any copy that this node has. */
#ifndef CATENA_CHAINNODE_CORE_RECORD_FETCH_H
#define CATENA_CHAINNODE_CORE_RECORD_FETCH_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_records_fetch(struct cn_core *core, const struct cn_event *event);

#endif
