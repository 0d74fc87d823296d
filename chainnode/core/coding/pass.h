/* Queues the existing objects of a bucket whose policy has changed (R97). This is the only scan of
 * objects that coding needs, and its position is stored. */
#ifndef CATENA_CHAINNODE_CORE_CODING_PASS_H
#define CATENA_CHAINNODE_CORE_CODING_PASS_H

#include "chainnode/core/coding/coder.h"

static inline bool cn_pass_is_due(const struct cn_core *core, const struct cn_coding_head *head)
{
    return head->passed_version < core->coder->policy_version;
}

void cn_pass_step(struct cn_core *core, struct cn_coding_head *head);

#endif
