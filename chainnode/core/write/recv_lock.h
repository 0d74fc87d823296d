/* LOCK at the head (R57). Each change of a lock is a PUT or DELETE of its row, so other members
 * need to know nothing of locks. */
#ifndef CATENA_CHAINNODE_CORE_RECV_LOCK_H
#define CATENA_CHAINNODE_CORE_RECV_LOCK_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_lock(struct cn_core *core, const struct cn_event *event);
/* The chain has a row of this lock: its claims get leases, if they have none. */
enum err cn_lock_found(struct cn_core *core, struct cn_chain *chain, uint64_t bucket,
                       struct slice key);
/* Ends the claims whose leases have run out, and the waits that have. */
void cn_locks_expire(struct cn_core *core, struct cn_chain *chain);

#endif
