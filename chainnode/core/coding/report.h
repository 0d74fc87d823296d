/* Tells the masters what the chains that this node heads have coded, and what is due. The figures
 * come from the stored counts (R46), and are read again only when they have changed. */
#ifndef CATENA_CHAINNODE_CORE_CODING_REPORT_H
#define CATENA_CHAINNODE_CORE_CODING_REPORT_H

#include "chainnode/core/types/cn_internal.h"

void cn_coder_report(struct cn_core *core);

#endif
