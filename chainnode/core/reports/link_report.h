/* What a heartbeat says of other nodes: the neighbours that owe an answer (R35, R117), the nodes
 * that are heard, and whether this node is loaded (R118). */
#ifndef CATENA_CHAINNODE_CORE_REPORTS_LINK_REPORT_H
#define CATENA_CHAINNODE_CORE_REPORTS_LINK_REPORT_H

#include "chainnode/core/types/cn_internal.h"

void cn_links_report(struct cn_core *core, struct wire_heartbeat *beat);

#endif
