/* The fragments of histories that chain restarts have lost: the space that they take, and the
 * operator's order to delete them (R151). */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_OP_HISTORY_DISCARD_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_OP_HISTORY_DISCARD_H

#include "config_master/core/admin/request.h"
#include "config_master/core/state/apply_context.h"

void cm_op_history_discard(struct cm_core *core, struct cm_request *request);
void cm_apply_history_discard(struct cm_apply *apply, const struct cm_item *item,
                              struct cm_answer *answer);
/* Adds what the holders have reported to the leader's answer to STATUS. */
void cm_lost_fragments_status(const struct cm_core *core, struct wire_message *message);

#endif
