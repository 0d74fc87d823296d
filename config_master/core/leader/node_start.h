/* Starts of nodes that an operator should know of: the node was refused, it runs on a new disk, or
 * this leader has not heard from it yet. Leader-local. Internal to config_master/core. */
#ifndef CATENA_CONFIG_MASTER_CORE_NODE_START_H
#define CATENA_CONFIG_MASTER_CORE_NODE_START_H

#include <stdbool.h>
#include <stdint.h>

#include "base/text.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/state/cm_state.h"

/* How long status mentions that a node started on an empty directory. */
#define CM_NEW_DISK_NOTICE_US 86400000000ull

/* Whether the heartbeat comes from a former disk of the node, back on the node's host, and cannot
 * register only because another disk has used a higher incarnation meanwhile. */
bool cm_start_is_former_disk(const struct cm_node *node, const struct wire_heartbeat *beat);
/* Records that a process was refused under a registered id. `why` is a constant. */
void cm_start_refused(struct cm_core *core, uint32_t node, const char *why);
/* Whether the node is down and its latest attempt to start was refused. */
bool cm_start_is_refused(const struct cm_core *core, uint32_t node);
/* Logs a change of disk when a registration is applied. */
void cm_start_registered(struct cm_core *core, const struct cm_node *node);

/* Sources of alarms. */
void cm_start_print_refusal(const struct cm_core *core, const struct cm_live *live,
                            struct text *text);
void cm_start_print_unheard(const struct cm_core *core, struct text *text);
/* Fills the notices of an ADMIN_REPLY. */
void cm_start_status(const struct cm_core *core, struct wire_message *message);

#endif
