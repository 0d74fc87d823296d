/* STATUS: what this master knows about the masters. Any master answers, also without a leader: it
 * is how people find out that there is none. Nodes, chains and buckets come by WATCH. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_OP_STATUS_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_OP_STATUS_H

#include "config_master/core/cm_core.h"

void cm_op_status(struct cm_core *core, uint64_t conn, const struct wire_admin *admin);

#endif
