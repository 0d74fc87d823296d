/* The source's side of a catch-up (R66): it follows the key log from the joining replica's
 * position, and packs the current state of every record that the log names.
 *
 * A record that changes after it was read is named again later in the log. So when the catch-up
 * reaches the end of the log, the joining replica has exactly the records of that position. A
 * *round* covers the entries that were logged when it began, and sends each record once.
 *
 * sync_source.c sends the messages, and does the handover as after any resync. */
#ifndef CATENA_CHAINNODE_CORE_RESYNC_CATCH_UP_SOURCE_H
#define CATENA_CHAINNODE_CORE_RESYNC_CATCH_UP_SOURCE_H

#include "chainnode/core/replica/key_log.h"
#include "chainnode/core/resync/structs.h"

/* Returns WIRE_RESYNC_RETURNED and the position to start from, or why the replica cannot catch up.
 * The start may lie among the replica's pending entries. All inherited entries must be settled. */
enum wire_resync_reason cn_catch_up_choose(const struct cn_core *core, const struct cn_chain *chain,
                                           const struct cn_return *replica,
                                           struct cn_logged *ret_start);

/* Starts after `source.base`. `doubts` is the joining replica's key list, or NULL. */
void cn_catch_up_open(struct cn_chain *chain, struct buf *doubts);
/* After a slow read: a batch that wants the values of the next entries. Otherwise NULL. */
struct kv_batch *cn_catch_up_wanted(const struct cn_core *core, const struct cn_chain *chain);
/* Packs the payload of the next message. All applied entries must be settled. Returns
 * WIRE_RESYNC_RETURNED, or the reason to give up; there is no payload then. */
enum wire_resync_reason cn_catch_up_pack(struct cn_core *core, struct cn_chain *chain,
                                         uint64_t until_us, struct buf **ret_changes,
                                         bool *ret_is_last);

#endif
