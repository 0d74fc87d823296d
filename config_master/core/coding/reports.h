/* The latest coding report of each node, and sums over them. */
#ifndef CATENA_CONFIG_MASTER_CORE_CODING_REPORTS_H
#define CATENA_CONFIG_MASTER_CORE_CODING_REPORTS_H

#include "config_master/core/coding/context.h"

/* Creates the record if there is none. */
struct cm_coding_node *cm_coding_node(struct cm_core *core, uint32_t id);
void cm_coding_node_forget_report(struct cm_coding_node *node);
/* An accepted heartbeat that is not a pulse. */
void cm_coding_heard(struct cm_core *core, const struct wire_heartbeat *beat);
/* False only if the node runs and has had the time to report any fragments of the group. */
bool cm_coding_may_store(const struct cm_core *core, const struct cm_node *node, uint64_t group);

/* After a survey. Bucket 0 stands for all. */
struct wire_coding_usage cm_coding_usage(const struct cm_core *core, uint64_t bucket);

#endif
