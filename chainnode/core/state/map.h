/* What this node knows of the cluster's map: addresses of peers, states of buckets, rows to pass
 * on. */
#ifndef CATENA_CHAINNODE_CORE_MAP_H
#define CATENA_CHAINNODE_CORE_MAP_H

#include "chainnode/core/types/cn_internal.h"

void cn_push_row(struct cn_core *core, struct cn_chain *chain, uint32_t node);
void cn_ask_row(struct cn_core *core, struct cn_chain *chain, uint32_t node);
struct cn_peer *cn_peer(struct cn_core *core, uint32_t node);
/* OK, NO_BUCKET, BUCKET_DELETING, or NOT_READY when the client's map is newer than ours. */
enum err cn_bucket_state(const struct cn_core *core, uint64_t bucket, uint64_t map_version);

/* NULL: the installed map has none of that number. */
const struct cn_bucket *cn_bucket(const struct cn_core *core, uint64_t bucket);
/* enum wire_versioning, as the installed map says */
uint8_t cn_bucket_versioning(const struct cn_core *core, uint64_t bucket);
/* A snapshot of the bucket is being taken, so its objects must not change (R87). */
bool cn_bucket_is_held(const struct cn_core *core, uint64_t bucket);

#endif
