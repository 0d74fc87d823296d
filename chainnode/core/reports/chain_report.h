/* What the master is told about a chain with the heartbeat (R22, R29, R34, R36). */
#ifndef CATENA_CHAINNODE_CORE_CHAIN_REPORT_H
#define CATENA_CHAINNODE_CORE_CHAIN_REPORT_H

#include "chainnode/core/types/cn_internal.h"

bool cn_chain_has_report(const struct cn_chain *chain);
void cn_chain_report(const struct cn_core *core, const struct cn_chain *chain,
                     struct wire_chain_report *ret_report);

#endif
