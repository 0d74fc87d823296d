/* Writes that arrive while their bucket is held (R87) wait here, so that they go on as soon as the
 * hold ends and not after a client's backoff. This only saves time: admission refuses with BUSY
 * whatever finds no room here or has waited too long. */
#ifndef CATENA_CHAINNODE_CORE_SNAPSHOT_HELD_WRITES_H
#define CATENA_CHAINNODE_CORE_SNAPSHOT_HELD_WRITES_H

#include "chainnode/core/types/cn_internal.h"

/* True: the client's request was copied, and waits. */
bool cn_held_writes_add(struct cn_core *core, const struct cn_event *event);
/* Passes the requests whose wait is over to `receive`, in the order of their arrival. */
void cn_held_writes_resume(struct cn_core *core,
                           void (*receive)(struct cn_core *core, const struct cn_event *event));
void cn_held_writes_forget_conn(struct cn_core *core, uint64_t conn);
void cn_held_writes_free(struct cn_core *core);

#endif
