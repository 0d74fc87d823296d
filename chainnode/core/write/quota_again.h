/* Updates that a quota has no room for wait for a moment (R51): others may have deleted something
 * just before, and the masters know. Then they are decided. */
#ifndef CATENA_CHAINNODE_CORE_QUOTA_AGAIN_H
#define CATENA_CHAINNODE_CORE_QUOTA_AGAIN_H

#include "chainnode/core/types/cn_internal.h"

void cn_quota_waits_tick(struct cn_core *core, cn_client_receiver *receive);
uint64_t cn_quota_waits_due_us(const struct cn_core *core);
void cn_quota_waits_forget_conn(struct cn_core *core, uint64_t conn);
void cn_quota_waits_free(struct cn_core *core);

#endif
