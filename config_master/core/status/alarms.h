/* What an operator has to know: chains that are halted (R27), disks that went back in time (R34),
 * that are full, or on which something cannot be read (D21, R39). Leader-local: made from what
 * members report now. */
#ifndef CATENA_CONFIG_MASTER_CORE_STATUS_ALARMS_H
#define CATENA_CONFIG_MASTER_CORE_STATUS_ALARMS_H

#include "base/text.h"
#include "config_master/core/cm_core.h"

/* What an operator has to know now, a sentence for each; nothing when all is well. */
void cm_alarms_print(const struct cm_core *core, struct text *text);

#endif
