/* Keys of versions (D47): rows of the family OBJECTS in the shadow of their bucket, whose number
 * has one bit more. Within a key the null version comes first, then the others, newest first. */
#ifndef CATENA_CHAINNODE_CORE_ROWS_VERSION_H
#define CATENA_CHAINNODE_CORE_ROWS_VERSION_H

#include "chainnode/core/types/cn_rows.h"
#include "chainnode/core/types/spaces.h"

/* WIRE_ID_NULL, or the entry that made the version. */
struct cn_key cn_key_version(uint32_t chain, uint64_t bucket, struct slice name, struct origin id);
/* Before all versions of keys from `name` on; it may be any bound of a listing. */
struct cn_key cn_key_versions(uint32_t chain, uint64_t bucket, struct slice name);
/* Behind all versions of the key. */
struct cn_key cn_key_versions_end(uint32_t chain, uint64_t bucket, struct slice name);
/* Of any row of the family OBJECTS. A kept record gives the key that it had. */
bool cn_object_key_decode(struct slice key, struct cn_object_key *ret_key);

#endif
