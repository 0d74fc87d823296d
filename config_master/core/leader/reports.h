/* Enters what replicas report about their chains into the books. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_REPORTS_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_REPORTS_H

#include "config_master/core/cm_core.h"

/* Records one report of a heartbeat, and queues its chain if that may change the plan. */
void cm_reports_record(struct cm_core *core, struct wire_member sender,
                       const struct wire_chain_report *report);

#endif
