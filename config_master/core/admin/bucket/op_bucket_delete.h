/* BUCKET_DELETE in three requests (R37). The masters stay off the data path, so the client lists:
 *
 *   a = 0  mark (b = 1: the client looks for versions too, D47): state deleting in map v; answered
 * when the head of every chain has installed a map
 *          >= v (a node says so only when the puts that it admitted under older maps are decided)
 *          -> client: lists all tails
 *   a = 1  finish: the list was empty. Void when any chain changed its head since the answer to
 *          a = 0: the new head may have admitted a put under an older map. The client begins again.
 *   a = 2  revert: the list was not empty
 *
 * A bucket whose client vanished in between is reverted by the leader.
 *
 * Under object lock the client's word is not enough (R54): a = 0 is granted only when the head of
 * every chain has called the bucket vacant. Else it is reverted and answered BUCKET_NOT_EMPTY.
 * The same happens while a head has a lock of the bucket (R57): its holder trusts its lease, and
 * the lock of the same name in a new bucket would get a second holder. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_BUCKET_OP_BUCKET_DELETE_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_BUCKET_OP_BUCKET_DELETE_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"

void cm_op_bucket_delete(struct cm_core *core, struct cm_request *request);
/* The bucket is marked in the state: the request now waits for the heads. */
void cm_op_bucket_marked(struct cm_core *core, struct cm_request *request,
                         const struct cm_answer *answer);
/* A bucket was marked, finished or reverted: keeps the book of deletions. */
void cm_op_bucket_delete_note(struct cm_core *core, uint64_t bucket);
/* A heartbeat, not a pulse, tells which marked buckets are vacant (R54). */
void cm_op_bucket_delete_told(struct cm_core *core, const struct wire_heartbeat *beat);
/* The heads of all chains have the map of that version. */
void cm_op_bucket_delete_heads(struct cm_core *core, struct cm_request *request,
                               uint64_t known_version);
/* Drops the records of all deletions. */
void cm_op_bucket_delete_forget(struct cm_core *core);
/* Reverts deletions whose client has vanished. */
void cm_op_bucket_delete_tick(struct cm_core *core);
/* Rebuilds the records of deletions from the state. */
void cm_op_bucket_delete_reset(struct cm_core *core);
void cm_op_bucket_delete_proposed(struct cm_core *core, uint64_t id);
uint64_t cm_op_bucket_delete_deadline_us(const struct cm_core *core);
void cm_apply_bucket_mark(struct cm_apply *apply, const struct cm_item *item,
                          struct cm_answer *answer);
void cm_apply_bucket_finish(struct cm_apply *apply, const struct cm_item *item,
                            struct cm_answer *answer);
void cm_apply_bucket_revert(struct cm_apply *apply, const struct cm_item *item,
                            struct cm_answer *answer);

#endif
