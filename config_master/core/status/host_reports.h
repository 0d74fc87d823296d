/* The alarms and notices that hosts report about themselves, such as a disk that is not mounted
 * (D182). They are not replicated: a host repeats its report while it has one, and a report that is
 * not repeated expires. */
#ifndef CATENA_CONFIG_MASTER_CORE_STATUS_HOST_REPORTS_H
#define CATENA_CONFIG_MASTER_CORE_STATUS_HOST_REPORTS_H

#include "base/text.h"
#include "config_master/core/cm_core.h"

/* Replaces the host's report, or for host 0 that of the gateway on `conn` (D254). Each text is cut
 * off at its limit. */
void cm_host_reports_take(struct cm_core *core, uint32_t host, uint64_t conn, struct slice alarms,
                          struct slice notices);
void cm_host_reports_print_alarms(const struct cm_core *core, struct text *text);
void cm_host_reports_add_notices(const struct cm_core *core, struct wire_message *message);

#endif
