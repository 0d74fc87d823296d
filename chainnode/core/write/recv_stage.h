/* STAGE and ABORT at the head (D3): chunks of an upload in index order, idempotent by index. */
#ifndef CATENA_CHAINNODE_CORE_RECV_STAGE_H
#define CATENA_CHAINNODE_CORE_RECV_STAGE_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_stage(struct cn_core *core, const struct cn_event *event);
void cn_recv_abort(struct cn_core *core, const struct cn_event *event);

#endif
