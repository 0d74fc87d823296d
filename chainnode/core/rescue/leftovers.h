/* Sets aside the leftovers of a split that a restart of their heir has lost (R62, heirs.h).
 *
 * The source is a stale replica or a head, and is unchanged: its leftovers are deleted as usual
 * afterwards. Until it is finished the new copy has the state DISCARDING, so that what an
 * interrupted job leaves behind is deleted.
 *
 * If the job could not read everything, its copy is *stuck*: it counts as unreadable, and the
 * source keeps the leftovers until an operator discards it. Each start searches again. */
#ifndef CATENA_CHAINNODE_CORE_LEFTOVERS_H
#define CATENA_CHAINNODE_CORE_LEFTOVERS_H

#include "chainnode/core/replica/set_aside_table.h"

/* If this record of OBJECTS (or its head) is a leftover that must be set aside before it is
 * deleted: the heir that may have lost it. Otherwise NULL. */
const struct cn_chain *cn_leftover_lost_by(const struct cn_core *core, const struct cn_chain *copy,
                                           struct slice key, struct slice value);
/* An operator has discarded this set-aside copy. If a head has made it of its leftovers, that head
 * may delete them without another copy. This is not stored: a new head or process copies again. */
void cn_leftovers_note_discard(struct cn_core *core, struct cn_set_aside *discarded);
/* The head has nothing to delete before a discard or another restart. */
bool cn_leftovers_are_resting(const struct cn_core *core, const struct cn_chain *head);
/* The stale copy need not be searched for this heir, which is the next one. */
void cn_leftovers_skip(struct cn_core *core, struct cn_chain *copy, const struct cn_chain *heir);
/* Starts a CN_JOB_LEFTOVERS. No other job may be running. A head rests instead if its copy for this
 * heir is stuck, so it names such an heir last. */
void cn_leftovers_begin(struct cn_core *core, struct cn_chain *copy, const struct cn_chain *heir);
/* Its next step. */
void cn_leftovers_write(struct cn_core *core, struct kv_batch *batch);

#endif
