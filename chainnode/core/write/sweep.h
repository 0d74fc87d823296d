/* What a head ends by itself, a little in each idle round: leases of locks (R57), changes that are
 * too old or too many (R56), and what is left of buckets that are gone. */
#ifndef CATENA_CHAINNODE_CORE_SWEEP_H
#define CATENA_CHAINNODE_CORE_SWEEP_H

#include "chainnode/core/types/cn_internal.h"

void cn_sweep_round(struct cn_core *core);

#endif
