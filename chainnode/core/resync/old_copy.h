/* Copies of chains that this node has left (R44): the masters are asked for one after the other,
 * and what they give up is deleted, a little at a time. */
#ifndef CATENA_CHAINNODE_CORE_OLD_COPY_H
#define CATENA_CHAINNODE_CORE_OLD_COPY_H

#include "chainnode/core/types/cn_internal.h"

/* For a heartbeat: how many there are, and one to ask for. */
void cn_old_copies_tell(struct cn_core *core, struct wire_heartbeat *beat);
void cn_old_copy_ordered(struct cn_core *core, const struct wire_beat_reply *reply);
/* The node has a role in the chain again: what was given up before says nothing any more. The copy
 * makes the rows that are left those of its source (R26). */
void cn_old_copy_joins(struct cn_core *core, const struct cn_chain *chain);
bool cn_old_copy_is_being_deleted(const struct cn_core *core, const struct cn_chain *chain);
/* When the next part of one may be deleted; UINT64_MAX: not before something else happens. */
uint64_t cn_old_copy_due_us(const struct cn_core *core);
/* If it is due: marks the chain, to be written with this batch, or deletes rows. */
void cn_old_copy_write(struct cn_core *core, struct cn_job_batch *out);
bool cn_old_copy_progress(const struct cn_core *core, struct wire_job *ret_job);

/* The next rows of a family, from the cursor on, whether they can be read or not. */
enum err cn_rows_delete_some(struct cn_core *core, uint32_t chain, unsigned family,
                             struct cn_key *cursor, struct kv_batch *batch, bool *ret_more);
/* Rows that nobody needs here cannot be deleted: the driver makes a store without them. */
void cn_leave_behind(struct cn_core *core, struct cn_chain *chain);

#endif
