/* INIT_CHAINS: the cluster's chains, once. The leader generates the orderings (placement); the
 * command carries them as they are, so masters of different software agree. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_OP_INIT_CHAINS_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_OP_INIT_CHAINS_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"

/* Call it again at each tick while the request is in CM_PHASE_REPORTS. */
void cm_op_init_chains(struct cm_core *core, struct cm_request *request);
void cm_apply_init_chains(struct cm_apply *apply, const struct cm_item *item,
                          struct cm_answer *answer);

#endif
