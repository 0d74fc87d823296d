/* What of a chain's rows its twin has already (R50). */
#ifndef CATENA_CHAINNODE_CORE_TWIN_STATE_H
#define CATENA_CHAINNODE_CORE_TWIN_STATE_H

#include "chainnode/core/types/cn_internal.h"

/* The families in which rows are copied; CN_FAMILY_COUNT after the last. */
unsigned cn_twin_family(unsigned step);
/* `key` as the old chain has it. */
bool cn_twin_has(const struct cn_twin *twin, unsigned family, struct slice key);
/* The same row in the twin. */
struct cn_key cn_twin_key(const struct cn_twin *twin, struct slice key);
/* Does a row of the entry that is being written belong to the upper half too? */
bool cn_twin_gets(const struct cn_twin *twin, unsigned family, struct slice key);

#endif
