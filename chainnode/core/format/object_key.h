/* The key of an object's record, made in place. For the paths of every get and put: cn_key_object
 * returns the same key, but gcc copies all of its kilobyte to do so. */
#ifndef CATENA_CHAINNODE_CORE_OBJECT_KEY_H
#define CATENA_CHAINNODE_CORE_OBJECT_KEY_H

#include "chainnode/core/types/cn_rows.h"

void cn_key_set_object(struct cn_key *key, uint32_t chain, uint64_t bucket, struct slice name);

#endif
