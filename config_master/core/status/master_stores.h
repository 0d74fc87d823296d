/* What the masters report of their own directories (R139), as alarms and notices. */
#ifndef CATENA_CONFIG_MASTER_CORE_STATUS_MASTER_STORES_H
#define CATENA_CONFIG_MASTER_CORE_STATUS_MASTER_STORES_H

#include "base/text.h"
#include "config_master/core/cm_core.h"

/* An alarm for each master with damage that is not repaired. */
void cm_master_stores_print(const struct cm_core *core, struct text *text);
/* A notice for each master that has repaired its directory, or has replaced a corrupt master. */
void cm_master_stores_status(const struct cm_core *core, struct wire_message *message);

#endif
