/* What a replica knows about records that it lacks or cannot read (R60). record_repair.h gets them
 * back. */
#ifndef CATENA_CHAINNODE_CORE_LOST_RECORDS_H
#define CATENA_CHAINNODE_CORE_LOST_RECORDS_H

#include "chainnode/core/format/key_list.h"
#include "chainnode/core/types/cn_internal.h"

/* After the chains were loaded. A replica with salvaged gaps is rotten from the start. */
enum err cn_lost_records_load(struct cn_core *core);
/* Takes the result of a verification of a serving replica. */
void cn_lost_records_found(struct cn_core *core, struct cn_chain *chain,
                           const struct cn_verified *verified);
/* The replica is whole, or a resync replaces it. */
void cn_lost_records_forget(struct cn_core *core, struct cn_chain *chain);
/* An operator has restarted the chain from this corrupt replica (R64). It drops what it cannot
 * read, and its next complete verification gives it a new content sum. */
void cn_lost_records_accept(struct cn_core *core, struct cn_chain *chain);
void cn_lost_records_free(struct cn_chain *chain);

/* Whether the store has said where records are missing. Otherwise any absent key may be lost. */
bool cn_lost_records_are_located(const struct cn_chain *chain);
/* Whether an update of this key might depend on a record that the replica cannot see. */
bool cn_lost_records_hide(const struct cn_chain *chain, uint64_t bucket, struct slice key);
/* Whether it might write a kept record into such a range (R89). */
bool cn_lost_records_hide_kept(const struct cn_chain *chain, uint64_t bucket, struct slice key);
/* Reads the keys that recent entries have put into the ranges of corrupt blocks. Valid until the
 * next entry is applied. */
struct cn_key_reader cn_lost_records_written(const struct cn_chain *chain);
/* An entry is applied. If it touches a salvaged gap, or has skipped a corrupt record, the sum no
 * longer says which records belong there: a repair could bring back one that this entry deletes.
 * The entry's operations are those of the batch from index `from` on. */
void cn_lost_records_apply(struct cn_core *core, struct cn_chain *chain,
                           const struct cn_update *update, struct kv_batch *batch, size_t from);

#endif
