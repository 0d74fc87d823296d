/* The joiner's side of a resync (R21, R24, R25). catch_up_target.h has what is special to a
 * catch-up; the following holds for a full resync.
 *
 * Live entries are applied only up to `as_of` of the newest range received, so a range is never
 * older than what was applied before it and simply replaces what is there: nothing deleted comes
 * back, and no tombstones are needed. An entry older than a copied row leaves that row alone. */
#ifndef CATENA_CHAINNODE_CORE_SYNC_TARGET_H
#define CATENA_CHAINNODE_CORE_SYNC_TARGET_H

#include "chainnode/core/types/cn_internal.h"

void cn_target_end(struct cn_chain *chain);
void cn_target_begin(struct cn_core *core, struct cn_chain *chain);
void cn_target_ready(struct cn_core *core, struct cn_chain *chain);
void cn_target_idle(struct cn_core *core, struct cn_chain *chain);
void cn_target_send(struct cn_core *core, struct cn_chain *chain);
void cn_recv_sync_begin(struct cn_core *core, const struct cn_event *event);
void cn_recv_sync_items(struct cn_core *core, const struct cn_event *event);
/* A range is here and may be written now. */
bool cn_target_has_range(const struct cn_core *core, const struct cn_chain *chain);
/* Live entries up to here may be applied to the rows copied so far. */
uint64_t cn_target_apply_limit(const struct cn_chain *chain);
/* Writes the next range into the batch; returns its number, or 0. */
uint64_t cn_target_write(struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch);
void cn_target_range_stored(struct cn_core *core, struct cn_chain *chain, uint64_t number);
void cn_target_mark(struct cn_core *core, struct cn_chain *chain, const struct wire_mark *mark);
/* The rows here and the tail's after the same entry (R40). */
void cn_target_compare(struct cn_core *core, struct cn_chain *chain);
void cn_target_judge(struct cn_core *core, struct cn_chain *chain,
                     const struct cn_verified *verified);
void cn_target_progress(struct cn_core *core, struct cn_chain *chain);

#endif
