/* Which keys a chain has. A chain that was split has part of its range; its row says which (R50).
 */
#ifndef CATENA_CHAINNODE_CORE_KEYS_H
#define CATENA_CHAINNODE_CORE_KEYS_H

#include "chainnode/core/types/cn_internal.h"

/* How many chains the cluster was founded with; 0: no map is installed yet. */
uint32_t cn_chains_founded(const struct cn_core *core);
/* The chain that has a record of this bucket and key after so many splits. The bucket may be in any
 * space, but the record is not chain-wide. */
uint32_t cn_record_chain(uint64_t bucket, struct slice key, uint32_t founded, uint32_t splits);
/* Always true while the chain was never split: then its clients know where a key belongs. */
bool cn_has_key(const struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                struct slice key);
/* Is it what a map with so many chains says of it? */
bool cn_is_split_so(const struct cn_core *core, const struct cn_chain *chain, uint32_t chain_count);
/* Another chain that has part of the range of chain `id`, which was halved `splits` times, because
 * it does not know yet that it was split: what it says of these keys is old. NULL: there is none
 * here. */
struct cn_chain *cn_overlapping(const struct cn_core *core, uint32_t id, uint32_t splits);
/* The key's chain in the installed map, which must exist. */
uint32_t cn_txn_chain_of(const struct cn_core *core, uint64_t bucket, struct slice key);

#endif
