/* The versions of a key in a bucket that has them (D47): what is in memory decides before what is
 * in rows. */
#ifndef CATENA_CHAINNODE_CORE_VERSIONS_H
#define CATENA_CHAINNODE_CORE_VERSIONS_H

#include "chainnode/core/chunks/structs.h"

/* What the entry makes of the version that it names; !exists: it is gone. */
void cn_version_state_of(const struct cn_entry *entry, struct cn_object_state *ret_state);
/* The version `id` (or WIRE_ID_NULL) after every entry with lsn <= limit. A delete marker exists.
 * An object of before versioning has no row here: it is the key's null version all the same. */
enum err cn_version_state(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                          struct slice key, struct origin id, uint64_t limit,
                          struct cn_object_state *ret_state);
/* The newest version that was made before `below` and is there after every entry with lsn <= limit.
 * ERR_BUSY: too many that were removed just now would have to be passed. */
enum err cn_version_before(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                           struct slice key, struct origin below, uint64_t limit,
                           struct cn_object_state *ret_state);
/* Its id, as users name it. */
struct origin cn_version_id(const struct cn_object_state *state);
/* cn_object_state and the functions above read only records. This reads the inline value of their
 * result, if the store keeps it elsewhere. If it is corrupt, the state still lacks it afterwards.
 */
void cn_state_load_value(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                         struct slice key, struct cn_object_state *state);
/* The key of the state's record. */
struct cn_key cn_state_key(const struct cn_chain *chain, uint64_t bucket, struct slice key,
                           const struct cn_object_state *state);

#endif
