/* The latest coding report of each node, and sums over them. */
#ifndef CATENA_CONFIG_MASTER_CORE_CODING_REPORTS_H
#define CATENA_CONFIG_MASTER_CORE_CODING_REPORTS_H

#include "config_master/core/coding/context.h"

/* Creates the record if there is none. */
struct cm_coding_node *cm_coding_node(struct cm_core *core, uint32_t id);
void cm_coding_node_forget_report(struct cm_coding_node *node);
/* An accepted heartbeat that is not a pulse. */
void cm_coding_heard(struct cm_core *core, const struct wire_heartbeat *beat);

/* After a survey. Bucket 0 stands for all. */
struct wire_coding_usage cm_coding_usage(const struct cm_core *core, uint64_t bucket);

#endif
