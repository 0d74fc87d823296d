/* When chunks may go. Nothing outside this folder deletes the chunks of a chain that stays, except
 * that a resync replaces whole ranges with those of its source.
 *
 * The entry that drops the last reference to an upload (references.h) releases it: its batch also
 * stores a PURGE record. Readers of the old value can still fetch the chunks for a grace period;
 * then purge.h deletes them together with the record. PURGE records are resynced and split like
 * other records, so every replica deletes the same chunks, each in its own time. */
#ifndef CATENA_CHAINNODE_CORE_CHUNKS_RELEASE_H
#define CATENA_CHAINNODE_CORE_CHUNKS_RELEASE_H

#include "chainnode/core/chunks/structs.h"

/* `update` is being applied in `batch`, and drops the last reference. `upload` may be none. */
void cn_release_upload(struct cn_core *core, const struct cn_update *update, struct id128 upload,
                       struct kv_batch *batch);
/* Releases every upload of a value that `update` drops. */
void cn_release_value(struct cn_core *core, const struct cn_update *update,
                      const struct cn_object_state *value, struct kv_batch *batch);

/* Whether the store has a PURGE record for the upload. Its chunks then need no repair. */
bool cn_is_released(const struct cn_core *core, uint32_t chain, struct id128 upload);
/* The same, and also true if that record cannot be read. */
bool cn_may_be_released(const struct cn_core *core, uint32_t chain, struct id128 upload);
/* A split copies the record `key` of OBJECTS to the chain `to`. If it is an attempt on a released
 * upload, that chain gets the PURGE record too, or it would keep the fragments forever (R99). */
void cn_release_follow_attempt(struct cn_core *core, struct slice key, uint32_t to,
                               struct kv_batch *batch);
/* Whether this operation of a batch releases or deletes a range of chunks; if so, from `op->key` up
 * to *ret_end, which points into `op` or `buffer`. */
bool cn_op_ends_chunks(const struct kv_op *op, struct cn_key *buffer, struct slice *ret_end);

#endif
