/* May this node answer strong reads now? (R14, R30) */
#ifndef CATENA_CHAINNODE_CORE_LEASE_H
#define CATENA_CHAINNODE_CORE_LEASE_H

#include "chainnode/core/types/cn_internal.h"

void cn_lease_installed(struct cn_core *core);
bool cn_lease_is_valid(const struct cn_core *core);

#endif
