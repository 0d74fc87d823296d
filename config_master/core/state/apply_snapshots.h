/* The apply functions of the items that change snapshots of buckets (R93-R96). Requests and the
 * leader itself propose them. Every rule is checked here, in log order. */
#ifndef CATENA_CONFIG_MASTER_CORE_STATE_APPLY_SNAPSHOTS_H
#define CATENA_CONFIG_MASTER_CORE_STATE_APPLY_SNAPSHOTS_H

#include "config_master/core/state/apply_context.h"

#define CM_NO_SNAPSHOT "no such snapshot; `catena snapshot ls` lists those of the bucket"

/* NULL if a hold of the bucket can begin now; otherwise what has to end first. */
const char *cm_hold_obstacle(const struct cm_state *state, const struct cm_bucket *bucket);

void cm_apply_snapshot_begin(struct cm_apply *apply, const struct cm_item *item,
                             struct cm_answer *answer);
void cm_apply_snapshot_delete(struct cm_apply *apply, const struct cm_item *item,
                              struct cm_answer *answer);
void cm_apply_snapshot_lock(struct cm_apply *apply, const struct cm_item *item,
                            struct cm_answer *answer);
void cm_apply_snapshot_end(struct cm_apply *apply, const struct cm_item *item);
void cm_apply_snapshot_adopt(struct cm_apply *apply, const struct cm_item *item);
void cm_apply_snapshots_expire(struct cm_apply *apply, const struct cm_item *item);

#endif
