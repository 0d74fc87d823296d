/* CHANGES: a tail tells the committed changes of a bucket, or lets the request wait for one (R56).
 */
#ifndef CATENA_CHAINNODE_CORE_POLL_H
#define CATENA_CHAINNODE_CORE_POLL_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_changes(struct cn_core *core, const struct cn_event *event);
/* Answers those that have something to be told, or have waited long enough. */
void cn_polls_retry(struct cn_core *core);
void cn_polls_forget_conn(struct cn_core *core, uint64_t conn);
void cn_polls_free(struct cn_core *core);

#endif
