/* Rows of the family PENDING: entries accepted and not yet applied (D1). An inline value follows
 * the record; a chunk's bytes are in the family CHUNKS (D3). */
#ifndef CATENA_CHAINNODE_CORE_ROWS_LOG_H
#define CATENA_CHAINNODE_CORE_ROWS_LOG_H

#include "chainnode/core/types/cn_rows.h"

/* Slices point into value; *ret_payload_offset is where an inline value begins. */
bool cn_pending_row_decode(struct slice key, struct slice value, struct wire_forward *ret_f,
                           size_t *ret_payload_offset);
void cn_pending_row_put(struct kv_batch *batch, const struct cn_entry *entry);
/* The bytes of a STAGE entry into the chunks family. */
void cn_chunk_write(const struct cn_entry *entry, struct kv_batch *batch);
/* The chunks that an append has filled (R58). */
void cn_spill_write(const struct wire_forward *f, struct kv_batch *batch);

#endif
