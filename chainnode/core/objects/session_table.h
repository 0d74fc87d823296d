/* The session rows of a chain in memory (R11, D4): loaded one by one when an update is applied, all
 * of them at a head. */
#ifndef CATENA_CHAINNODE_CORE_SESSION_TABLE_H
#define CATENA_CHAINNODE_CORE_SESSION_TABLE_H

#include "chainnode/core/types/cn_internal.h"

/* Notes which session ids the masters have issued (R63). */
void cn_sessions_heard(struct cn_core *core, const struct wire_beat_reply *reply);
/* Loads every session row and lays the pending entries over it: a new head (R11). */
enum err cn_sessions_accept(struct cn_core *core, struct cn_chain *chain);
void cn_session_accepted(struct cn_core *core, struct cn_chain *chain,
                         const struct cn_update *update);
void cn_session_apply(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                      struct kv_batch *batch);
/* Applies an EXPIRE_SESSION: deletes the session's records and raises the session floor. */
void cn_session_expire(struct cn_core *core, struct cn_chain *chain, uint64_t id,
                       struct kv_batch *batch);

#endif
