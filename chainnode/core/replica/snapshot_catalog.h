/* The snapshots in the cluster map: which exist, which are being taken and which are deleted (R87,
 * R91). Unlike the rest of the stored map they are read again at the start, because this node may
 * be the only one that knows a snapshot which restored masters lack. */
#ifndef CATENA_CHAINNODE_CORE_REPLICA_SNAPSHOT_CATALOG_H
#define CATENA_CHAINNODE_CORE_REPLICA_SNAPSHOT_CATALOG_H

#include "chainnode/core/types/cn_internal.h"

/* Skips what cannot be read: the first map brings it again. */
void cn_catalog_load(struct cn_core *core);
void cn_catalog_free(struct cn_core *core);
/* Installs and stores the snapshots of a map, which consists of core->pages and `last`. */
void cn_catalog_install(struct cn_core *core, const struct wire_config *last);
/* Offers the masters the snapshots that they cannot know. */
void cn_catalog_report(struct cn_core *core, struct wire_heartbeat *beat);

/* For a read: OK, NO_BUCKET, or NOT_READY if the installed map is too old to tell. */
enum err cn_snapshot_state(const struct cn_core *core, uint64_t bucket, uint64_t id,
                           uint64_t map_version);
/* Whether the masters have committed that the snapshot is deleted or called off. */
bool cn_snapshot_is_deleted(const struct cn_core *core, uint64_t id);
/* Iterates over the snapshots that are ready, in no order. *cursor begins at 0. NULL at the end. */
const struct wire_map_snapshot *cn_snapshot_next(const struct cn_core *core, size_t *cursor);
bool cn_bucket_has_snapshots(const struct cn_core *core, uint64_t bucket);

#endif
