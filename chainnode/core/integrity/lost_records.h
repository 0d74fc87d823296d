/* What a replica knows about records that it lacks or cannot read (R60), and about the losses of
 * its chain (R144). repair/record_repair.h gets them back; state/losses.h says what they affect. */
#ifndef CATENA_CHAINNODE_CORE_LOST_RECORDS_H
#define CATENA_CHAINNODE_CORE_LOST_RECORDS_H

#include "chainnode/core/types/cn_internal.h"

/* After the chains were loaded. A replica with salvaged gaps is rotten from the start. */
enum err cn_lost_records_load(struct cn_core *core);
/* Takes the result of a verification of a serving replica. */
void cn_lost_records_found(struct cn_core *core, struct cn_chain *chain,
                           const struct cn_verified *verified);
/* No record is missing but those of `lost.names`, which become the gaps. */
void cn_lost_records_narrow_to_names(struct cn_core *core, struct cn_chain *chain);
/* The replica is whole, or a resync replaces it. */
void cn_lost_records_forget(struct cn_core *core, struct cn_chain *chain);
/* An operator has restarted the chain from this corrupt replica (R64). It drops what it cannot
 * read, and its next complete verification gives it a new content sum. */
void cn_lost_records_accept(struct cn_core *core, struct cn_chain *chain);
void cn_lost_records_free(struct cn_chain *chain);

/* Whether the store has said where records are missing. Otherwise any absent key may be lost. */
bool cn_lost_records_are_located(const struct cn_chain *chain);
/* Whether the replica serves although it, or its whole chain, lacks records or values. */
bool cn_lacks_records(const struct cn_chain *chain);
/* Whether the replica has all its records, and lacks some values: no more than one round of repair
 * can fetch. */
bool cn_lacks_few_values(const struct cn_verified *verified);
/* Whether a few corrupt values are fetched while the replica stays in its chain (R201). */
bool cn_values_are_repaired_in_place(const struct cn_core *core, const struct cn_chain *chain);
/* Whether it has corrupt values for which the other nodes have not all been asked yet. */
bool cn_awaits_values(const struct cn_chain *chain);
/* R145: whether it lacks the value of a kept record, and the joiner has not been asked. That may
 * have it as a current record, which a resync would replace. */
bool cn_joiner_may_have_kept_value(const struct cn_chain *chain);
/* An entry is applied. If it touches a salvaged gap, or has skipped a corrupt record, the sum no
 * longer says which records belong there: a repair could bring back one that this entry deletes. */
void cn_lost_records_apply(struct cn_core *core, struct cn_chain *chain,
                           const struct cn_update *update, struct kv_batch *batch);

/* Reads the chain's loss record: when the replica begins to serve, and after a repair. */
void cn_losses_load(struct cn_core *core, struct cn_chain *chain);
/* A LOSS entry is stored on a serving replica. */
void cn_losses_stored(struct cn_core *core, struct cn_chain *chain);
/* Whether two records own a chunk in a chain that was never restarted. Its head would release that
 * chunk with the first of them (R177). */
bool cn_has_unexpected_owners(const struct cn_chain *chain, const struct cn_verified *verified);

#endif
