/* MASTER_ADD, MASTER_REMOVE, TRANSFER_LEADER: handed to Raft (R32); it says how they ended. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_OP_MASTERS_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_OP_MASTERS_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"

void cm_op_master_add(struct cm_core *core, struct cm_request *request);
void cm_op_master_remove(struct cm_core *core, struct cm_request *request);
/* Raft says how a change or a transfer has ended. */
void cm_op_masters_changed(struct cm_core *core, uint64_t id, enum err err);
void cm_op_transfer_leader(struct cm_core *core, struct cm_request *request);

#endif
