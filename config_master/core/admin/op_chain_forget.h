/* CHAIN_FORGET: the operator declares a chain's last serving set lost for good and goes on from
 * what one living node has (case 10). From feature level 6 on the row says how far that copy
 * went, so that replicas which return set aside what they have beyond it (R62). The row is decided
 * like any removal: the old members' leases are waited for.
 * Living members are no obstacle if all of them lack records: then those are given up (R64).
 */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_OP_CHAIN_FORGET_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_OP_CHAIN_FORGET_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"

void cm_op_chain_forget(struct cm_core *core, struct cm_request *request);
void cm_apply_chain_forget(struct cm_apply *apply, const struct cm_item *item,
                           struct cm_answer *answer);

#endif
