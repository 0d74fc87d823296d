/* Erasure coding in status: totals, the groups with the smallest margins, and alarms. */
#ifndef CATENA_CONFIG_MASTER_CORE_STATUS_CODING_STATUS_H
#define CATENA_CONFIG_MASTER_CORE_STATUS_CODING_STATUS_H

#include "base/text.h"
#include "config_master/core/leader/context.h"

/* Into an ADMIN_REPLY; nothing if the cluster does not use erasure coding. */
void cm_coding_status(struct cm_core *core, struct wire_message *message);
/* Sources of alarms: the first for missing fragments, the second for all else. They need
 * cm_coding_status() or cm_core_coding() in the same step. */
void cm_coding_print_margins(const struct cm_core *core, struct text *text);
void cm_coding_print_jobs(const struct cm_core *core, struct text *text);
/* A group that will heal by itself is no alarm. But only an alarm fails the health check of a
 * client that knows nothing of groups (D132). */
void cm_coding_print_for_old_client(const struct cm_core *core, struct text *text);

#endif
