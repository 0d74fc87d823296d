/* Whether the records that an entry replaces can be read, before it is applied: applying cannot be
 * undone half-way (R60). */
#ifndef CATENA_CHAINNODE_CORE_OBJECTS_REPLACED_H
#define CATENA_CHAINNODE_CORE_OBJECTS_REPLACED_H

#include "chainnode/core/types/cn_internal.h"

/* True if a corrupt block of an SST file may hold a record that applying the update reads. A single
 * corrupt record does not count, and neither does a read that fails in another way. */
bool cn_replaces_in_corrupt_block(const struct cn_core *core, const struct cn_chain *chain,
                                  const struct cn_update *update);

#endif
