/* The newest state of a key: what is in memory decides before what is in rows. */
#ifndef CATENA_CHAINNODE_CORE_OBJECT_H
#define CATENA_CHAINNODE_CORE_OBJECT_H

#include "chainnode/core/objects/structs.h"

/* The value that the entry carries; `exists` is false if it carries none. */
void cn_object_state_of(const struct cn_entry *entry, struct cn_object_state *ret_state);
/* False: the row cannot be decoded. Takes `value`. */
bool cn_object_state_of_row(struct buf *value, struct cn_object_state *ret_state);
/* For an update that carries the same bytes and protection as `state`. `made` is left none. */
struct cn_value cn_value_of(const struct cn_object_state *state, struct slice meta);
/* The `born` of a value that takes over the chunks of this state; none if it has no chunks. */
struct origin cn_birth_of(const struct cn_object_state *state);
/* Snapshots with a later cut than this need the record (R89). The last record of a value is also
 * needed for the chunks that it shares with earlier ones. */
struct origin cn_needed_from(const struct cn_object_state *state, bool is_last);
/* Stores the state as the record of a version, or as a kept record. */
void cn_object_state_put(struct kv_batch *batch, const struct cn_key *key,
                         const struct cn_object_state *state);
void cn_object_state_release(struct cn_object_state *state);
/* State of a key after every entry with lsn <= limit. */
enum err cn_object_state(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                         struct slice key, uint64_t limit, struct cn_object_state *ret_state);
/* Whether the bytes that lie in the record fail their checksum. */
bool cn_object_state_is_corrupt(const struct cn_object_state *state);
/* Its inline value is not in `payload`: it has not been loaded (cn_state_load_value), or is lost.
 * Such a state also counts as corrupt. */
bool cn_object_state_lacks_value(const struct cn_object_state *state);
enum err cn_condition(const struct cn_admission *admission, const struct cn_object_state *newest);
/* What the content sum and the counts take in of an object's or a version's row. */
struct cn_row_facts cn_facts_of(const struct cn_object_state *state);

#endif
