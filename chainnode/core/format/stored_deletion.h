/* The deletion records in the stored map (replica/stored_map.h), for a restore of the masters. */
#ifndef CATENA_CHAINNODE_CORE_FORMAT_STORED_DELETION_H
#define CATENA_CHAINNODE_CORE_FORMAT_STORED_DELETION_H

#include "chainnode/core/types/cn_rows.h"

/* The third byte of their keys, which sort by version. */
enum { CN_STORED_DELETION = 'd' };

void cn_stored_deletion_put(struct kv_batch *batch, const struct wire_deletion *record);
/* Deletes the records below this version. */
void cn_stored_deletions_delete(struct kv_batch *batch, uint64_t version);
bool cn_stored_deletion_decode(struct slice key, struct slice value,
                               struct wire_deletion *ret_record);

void cn_stored_first_ids_put(struct kv_batch *batch, struct wire_first_ids first_ids);
/* All zero if they are absent or unreadable. */
struct wire_first_ids cn_stored_first_ids(const struct kv *kv);

#endif
