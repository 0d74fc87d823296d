/* Sets aside what a stale copy has beyond the position from which its chain was restarted (R62),
 * and the chunks of which that chain may have only outdated stubs (R102). Deletes a set-aside copy
 * that an operator has discarded.
 *
 * Objects are moved, not copied, so the job needs almost no space. Each batch deletes only what it
 * also writes, and records go before their chunks: after a crash the job simply begins again. What
 * is left of the stale copy is marked as incomplete, and is resynced or deleted as usual. */
#ifndef CATENA_CHAINNODE_CORE_SET_ASIDE_H
#define CATENA_CHAINNODE_CORE_SET_ASIDE_H

#include "chainnode/core/format/chunk_record.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/replica/set_aside_table.h"

/* Adds the entry for a stale copy that is ahead of `restart`. */
struct cn_set_aside *cn_set_aside_begin(struct cn_core *core, struct cn_chain *chain,
                                        struct wire_restart restart);
/* The chain's copy was made again from an ancestor's. If it is being set aside, that starts over.
 */
void cn_set_aside_refilled(const struct cn_core *core, const struct cn_chain *chain,
                           struct kv_batch *batch);
/* The job could not read all of the chain's replica, which is kept until the copy is discarded. */
void cn_set_aside_unreadable(struct cn_core *core, struct cn_chain *chain,
                             struct cn_set_aside *aside);
/* The next step of a CN_JOB_SET_ASIDE, and of a CN_JOB_DISCARD. */
void cn_set_aside_write(struct cn_core *core, struct kv_batch *batch);
void cn_discard_write(struct cn_core *core, struct kv_batch *batch);

/* These four are shared with leftovers.c. `payload` is not read for an incomplete copy. */
bool cn_may_be_lost(const struct cn_core *core, const struct wire_copy *copy, uint64_t bucket,
                    const struct cn_object_row *row, struct slice payload);
struct cn_key cn_set_aside_key(const struct wire_copy *copy, const struct cn_object_key *name,
                               const struct cn_object_row *row);
/* Writes the record to the copy, and counts it. */
void cn_set_aside_record(struct cn_core *core, struct wire_copy *copy,
                         const struct cn_object_key *name, const struct cn_object_row *row,
                         struct slice value, struct kv_batch *batch);
/* Offers the copy to the operator, or frees it if it is empty. */
void cn_set_aside_finish(struct cn_core *core, struct cn_chain *chain, struct cn_set_aside *aside,
                         struct kv_batch *batch);

/* A reference to the record of that chunk if a set-aside copy has it intact (R59), else NULL. Sets
 * *has_chain if there is a copy that could have chunks of that chain. */
struct buf *cn_set_aside_chunk(const struct cn_core *core, struct cn_chunk_name name,
                               bool *has_chain);

#endif
