/* Rows of the family PENDING: entries accepted and not yet applied (D1). An inline value follows
 * the record; a chunk's bytes are in the family CHUNKS (D3). */
#ifndef CATENA_CHAINNODE_CORE_ROWS_LOG_H
#define CATENA_CHAINNODE_CORE_ROWS_LOG_H

#include "chainnode/core/types/cn_rows.h"

/* A decoded pending record. Its slices point into the record. */
struct cn_pending_row {
    struct cn_update update;
    struct wire_forward flat; /* as it was stored: for cn_entry_decode */
    struct slice payload;     /* an inline value, a manifest or a decoded chunk */
    bool lacks_value;         /* only the head of the record was decoded (base/kv.h) */
};

/* False: the record is corrupt. */
bool cn_pending_row_decode(struct slice key, struct slice value, struct cn_pending_row *ret_row);
void cn_pending_row_put(struct kv_batch *batch, const struct cn_entry *entry);
/* The payload of a STAGE or DECODED entry, into the chunks family. */
void cn_chunk_write(const struct cn_entry *entry, struct kv_batch *batch);
/* The chunks that an append has filled (R58). */
void cn_spill_write(const struct cn_entry *entry, struct kv_batch *batch);

#endif
