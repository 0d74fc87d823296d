/* The end of attempts (R99): those that failed or whose upload is released are declared dead, and
 * the holders delete the fragments of dead ones. */
#ifndef CATENA_CHAINNODE_CORE_CODING_CLEANUP_H
#define CATENA_CHAINNODE_CORE_CODING_CLEANUP_H

#include "chainnode/core/coding/coder.h"

/* Works on cn_coding.held_purges. Every replica does this; only heads order anything.
 * True: it has stopped because its reads were late (cn_read_is_late). */
bool cn_cleanup_purges(struct cn_core *core, uint64_t until_us);
/* Works on the chain's BEGUN and DEAD records. */
void cn_cleanup_records(struct cn_core *core, struct cn_coding_head *head);
/* R100: whether a restart has left this CODED record without its chunks and its object. If so, the
 * head orders its deletion, unless that has to wait. So the caller has to come back later. */
bool cn_cleanup_lone_record(struct cn_core *core, struct cn_chain *chain,
                            const struct cn_attempt_record *coded);

void cn_deletions_step(struct cn_core *core);
void cn_deletion_confirmed(struct cn_core *core, const struct wire_fragment_done *done);
void cn_deletions_cancel(struct cn_core *core, const struct cn_coding_head *head);

#endif
