/* Notices: sentences for an operator that do not affect health. */
#ifndef CATENA_CONFIG_MASTER_CORE_STATUS_NOTICES_H
#define CATENA_CONFIG_MASTER_CORE_STATUS_NOTICES_H

#include "config_master/core/cm_core.h"

/* Appends to the notices of an ADMIN_REPLY. A sentence that does not fit is left out. */
void cm_notice_add(struct wire_message *message, const char *sentences);

#endif
