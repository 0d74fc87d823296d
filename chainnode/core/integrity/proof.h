/* Does this member have the rows that it has counted (R40, R41)? What it knows of that, and the
 * walks that it asks the driver for, one at a time. */
#ifndef CATENA_CHAINNODE_CORE_PROOF_H
#define CATENA_CHAINNODE_CORE_PROOF_H

#include "chainnode/core/types/cn_internal.h"

bool cn_sums_are_asked(const struct cn_core *core); /* by the level of the cluster */
/* The rows here are walked, soon. */
void cn_proof_want(struct cn_core *core, struct cn_chain *chain);
/* The same, and without the pause that follows a walk that found damage. */
void cn_proof_want_now(struct cn_core *core, struct cn_chain *chain);
/* Other rows take the place of these. */
void cn_proof_drop(struct cn_core *core, struct cn_chain *chain);
void cn_proof_change(struct cn_chain *chain, unsigned family, struct slice key,
                     const struct content_sum *delta);
void cn_proofs_emit(struct cn_core *core);
/* Rotten, and others have the rows: it answers nothing until the master has taken it out. */
bool cn_is_replaced(const struct cn_chain *chain);
/* A stale replica on a node that has lost files of values, of whichever chains. */
bool cn_may_lack_values(const struct cn_core *core, const struct cn_chain *chain);
/* The next verification decides which replica replaces which, so it must also read the values of
 * small objects. */
bool cn_proof_is_in_doubt(const struct cn_chain *chain);

#endif
