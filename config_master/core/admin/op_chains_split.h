/* CHAINS_SPLIT: twice as many chains (R50). The request says how many there are to be; the chains
 * are then split one after the other, each by a change of rows (split.c). */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_OP_CHAINS_SPLIT_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_OP_CHAINS_SPLIT_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"

void cm_op_chains_split(struct cm_core *core, struct cm_request *request);
void cm_apply_chains_split(struct cm_apply *apply, const struct cm_item *item,
                           struct cm_answer *answer);

#endif
