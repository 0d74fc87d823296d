/* The joining replica's side of a catch-up (R66).
 *
 * During a catch-up the stored records are those of the stored position, except for records that
 * later entries change. The stored content sum is that of the records as they are. So an
 * interrupted catch-up resumes from the stored position, with any source.
 *
 * *Doubts* are the keys at which this replica may differ although no log names them: the chunks of
 * the entries that it drops, and its purges, which each replica does in its own time. The source
 * sends their state too. Those chunks are listed in META, under "u/" and the chain. */
#ifndef CATENA_CHAINNODE_CORE_RESYNC_CATCH_UP_TARGET_H
#define CATENA_CHAINNODE_CORE_RESYNC_CATCH_UP_TARGET_H

#include "chainnode/core/types/cn_internal.h"

/* WIRE_RESYNC_RETURNED if the replica on this disk may catch up; otherwise why not. */
enum wire_resync_reason cn_catch_up_judge(const struct cn_core *core, const struct cn_chain *chain);
/* Called before each state record: brings `chain->trust` up to date, and stores the doubts. */
void cn_trust_write(const struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch);

/* The next two return WIRE_RESYNC_RETURNED, or the reason to compare all records instead. */

/* Commits the pending entries on this disk up to `begin->base`, if they have its digest. */
enum wire_resync_reason cn_catch_up_replay(struct cn_core *core, struct cn_chain *chain,
                                           const struct wire_sync_begin *begin);
/* Starts a catch-up at the stored position. The next batch drops the pending entries. */
enum wire_resync_reason cn_catch_up_accept(struct cn_core *core, struct cn_chain *chain,
                                           const struct wire_sync_begin *begin);

/* Whether a peer's payload is well-formed, and its values match their checksums. */
bool cn_catch_up_is_valid(uint32_t chain, struct slice changes);
/* Writes a valid message. No other batch may be changing the chain's records. False: a record here
 * is unreadable, or the message is the last and the replicas differ. */
bool cn_catch_up_write(struct cn_core *core, struct cn_chain *chain,
                       const struct cn_sync_message *message, struct kv_batch *batch);

#endif
