/* The deletion records of the installed map: the only permission to delete what this node has of a
 * bucket, a snapshot, a coding group or a lost history (R149, R151). */
#ifndef CATENA_CHAINNODE_CORE_REPLICA_DELETIONS_H
#define CATENA_CHAINNODE_CORE_REPLICA_DELETIONS_H

#include "chainnode/core/types/cn_internal.h"

/* Reads only the first ids. The records come with the first map. */
void cn_deletions_load(struct cn_core *core);
void cn_deletions_free(struct cn_core *core);
/* Installs and stores the records of a map, which consists of core->pages and `last`. */
void cn_deletions_install(struct cn_core *core, const struct wire_config *last);

/* Whether the installed map would list a snapshot or coding group with this id if it existed. This
 * alone permits no deletion. */
bool cn_map_covers(const struct cn_core *core, uint64_t id);
/* For a bucket, snapshot or group that the map does not list: whether it has a record, or is older
 * than feature level 10 and so may have been deleted without one. */
bool cn_is_deleted(const struct cn_core *core, enum wire_deletion_kind kind, uint64_t id);
bool cn_bucket_is_deleted(const struct cn_core *core, uint64_t bucket);
/* Whether an operator has given up what all restarts of the chain have lost. */
bool cn_history_is_discarded(const struct cn_core *core, const struct cn_chain *chain);

#endif
