/* What a rebuild adds to the state that it has from the nodes (R154, R155). Internal to restore.c.
 */
#ifndef CATENA_CONFIG_MASTER_CORE_RESTORE_REBUILD_H
#define CATENA_CONFIG_MASTER_CORE_RESTORE_REBUILD_H

#include "config_master/core/state/cm_state.h"

struct prng;

/* `state` has the nodes' buckets. Takes over from `former`, which may be blank, what no node
 * stores: access keys, quotas and bucket configuration. Pauses the keys, and closes S3. */
void cm_rebuild_adopt(struct cm_state *state, const struct cm_state *former, struct prng *prng,
                      uint64_t now_ms, uint64_t index);

#endif
