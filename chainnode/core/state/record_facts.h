/* Which chain a record of any family belongs to. */
#ifndef CATENA_CHAINNODE_CORE_RECORD_FACTS_H
#define CATENA_CHAINNODE_CORE_RECORD_FACTS_H

#include "chainnode/core/types/cn_internal.h"

/* Whether `chain` has this record after that many splits. Sessions, tokens and chain-wide records
 * belong to every chain. False: the record cannot be decoded. */
bool cn_record_is_of(const struct cn_core *core, uint32_t chain, uint32_t splits, unsigned family,
                     struct slice key, struct slice value, bool *ret_is_of);

#endif
