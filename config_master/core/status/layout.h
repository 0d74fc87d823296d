/* Status of failure domains and capacity: chains that one host or zone can take down (R71), disks
 * that are filling up (R72), and whether the cluster has outgrown its chains. For the leader. */
#ifndef CATENA_CONFIG_MASTER_CORE_STATUS_LAYOUT_H
#define CATENA_CONFIG_MASTER_CORE_STATUS_LAYOUT_H

#include "base/text.h"
#include "config_master/core/cm_core.h"

/* Fills the layout and the spaces of an ADMIN_REPLY, and appends to its notices. */
void cm_layout_status(struct cm_core *core, struct wire_message *message);
/* The alarm about chains that lie in one host or zone although there are several. */
void cm_layout_print(const struct cm_core *core, struct text *text);
/* The alarm about a drain that finds no space. */
void cm_layout_print_drain(const struct cm_core *core, struct text *text);

#endif
