/* What strong reads find in buckets with versions (D47). */
#ifndef CATENA_CHAINNODE_CORE_READ_VERSION_H
#define CATENA_CHAINNODE_CORE_READ_VERSION_H

#include "chainnode/core/chunks/structs.h"

/* One version is asked for, not the newest. */
bool cn_read_wants_version(const struct wire_get *get);
/* It, as of the entry `limit`; !exists: there is none of that id. The caller releases it. */
enum err cn_read_version(struct cn_core *core, const struct cn_chain *chain,
                         const struct wire_get *get, uint64_t limit,
                         struct cn_object_state *ret_version);
/* The id of what a key shows by this entry. */
struct origin cn_read_shown_id(const struct cn_entry *entry);
/* The entry, or the rows, hide the key: is its newest version a delete marker? False also for those
 * who do not ask. */
bool cn_read_marker_of(const struct wire_get *get, const struct cn_entry *entry,
                       struct cn_object_state *ret_marker);
bool cn_read_marker_below(struct cn_core *core, const struct cn_chain *chain,
                          const struct wire_get *get, uint64_t limit,
                          struct cn_object_state *ret_marker);

#endif
