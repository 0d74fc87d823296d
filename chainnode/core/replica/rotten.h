/* Rows here are missing or cannot be read (R41, R42). */
#ifndef CATENA_CHAINNODE_CORE_ROTTEN_H
#define CATENA_CHAINNODE_CORE_ROTTEN_H

#include "chainnode/core/types/cn_internal.h"

/* `is_lossy`: objects may be missing, not only chunks. */
void cn_rotten(struct cn_core *core, struct cn_chain *chain, bool is_lossy, const char *why);
/* A walk has found damage: when to walk again. Somebody may replace the rows, or a table can be
 * read again; the last copy has no other way back, for nobody joins a damaged one. A walk reads
 * every row, so the pauses grow. */
void cn_rotten_again(const struct cn_core *core, struct cn_chain *chain);
/* A walk or a row could not be read. Damage is this chain's, and its extent is found out at once;
 * any other error is the whole disk's. */
void cn_unreadable(struct cn_core *core, struct cn_chain *chain, bool is_lossy, enum err err);
/* The value of an intact record is corrupt. A verification finds out which values are, and the
 * replica counts as corrupt only if it cannot repair them in place (R201). */
void cn_value_unreadable(struct cn_core *core, struct cn_chain *chain);

#endif
