/* Entries that change the form of a stored chunk: from its bytes to a stub, and back (R101). */
#ifndef CATENA_CHAINNODE_CORE_CHUNKS_CHUNK_FORM_H
#define CATENA_CHAINNODE_CORE_CHUNKS_CHUNK_FORM_H

#include "chainnode/core/types/cn_internal.h"

/* For each entry that puts or deletes a coding record. Putting a CODED record writes its stubs. */
void cn_apply_coding_record(struct cn_core *core, struct cn_chain *chain,
                            const struct cn_entry *entry, struct kv_batch *batch);
void cn_apply_decoded(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                      struct kv_batch *batch);

#endif
