/* A head cuts its chains for the snapshots that are being taken, and reports that (R88). */
#ifndef CATENA_CHAINNODE_CORE_SNAPSHOT_CUT_H
#define CATENA_CHAINNODE_CORE_SNAPSHOT_CUT_H

#include "chainnode/core/format/cut_list.h"
#include "chainnode/core/types/cn_internal.h"

/* Whether this node may order changes to the chain's cuts and kept records now. */
bool cn_may_change_cuts(const struct cn_core *core, const struct cn_chain *chain);
/* Orders the entry that makes `list` the bucket's list of cuts. */
void cn_cuts_order(struct cn_core *core, struct cn_chain *chain, uint64_t bucket,
                   const struct cn_cut_list *list);

/* Runs on each FLUSH. */
void cn_cuts_step(struct cn_core *core);
void cn_cuts_report(struct cn_core *core, struct wire_heartbeat *beat);

#endif
