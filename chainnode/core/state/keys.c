#include "chainnode/core/state/keys.h"

#include "chainnode/core/state/state.h"
#include "chainnode/core/types/spaces.h"
#include "placement/placement.h"

uint32_t cn_chains_founded(const struct cn_core *core)
{
    return core->chains_founded != 0 ? core->chains_founded : core->chain_count;
}

uint32_t cn_record_chain(uint64_t bucket, struct slice key, uint32_t founded, uint32_t splits)
{
    /* The name of a coding record ends with the hash of its object's key. */
    if (cn_space_of(bucket) == CN_SPACE_CODING && key.length >= 8)
        return pl_hashed_chain_after(bytes_get_u64(key.data + key.length - 8), founded, splits);
    return pl_chain_after(cn_without_space(bucket), key, founded, splits);
}

bool cn_has_key(const struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                struct slice key)
{
    uint32_t founded = cn_chains_founded(core);
    if (chain->row.splits == 0 || cn_is_chain_wide(bucket) || PLANTED(R50_OTHER_KEYS_TAKEN))
        return true;
    return founded != 0 && cn_record_chain(bucket, key, founded, chain->row.splits) == chain->id;
}

bool cn_is_split_so(const struct cn_core *core, const struct cn_chain *chain, uint32_t chain_count)
{
    uint32_t founded = cn_chains_founded(core);
    if (chain->row.splits == 0 || PLANTED(R50_OTHER_KEYS_TAKEN))
        return true;
    return founded != 0 && chain_count >= founded && chain_count <= BOUND_CHAINS &&
           chain_count > chain->id &&
           pl_splits(founded, chain_count, chain->id) == chain->row.splits;
}

struct cn_chain *cn_overlapping(const struct cn_core *core, uint32_t id, uint32_t splits)
{
    uint32_t founded = cn_chains_founded(core);
    for (uint32_t before = 0; founded != 0 && before < splits; before++) {
        struct cn_chain *other = cn_chain_get(core, pl_split_ancestor(founded, id, before));
        if (other != NULL && other->id != id && other->role != CN_ROLE_NONE &&
            other->row.splits == before)
            return other;
    }
    return NULL;
}

uint32_t cn_txn_chain_of(const struct cn_core *core, uint64_t bucket, struct slice key)
{
    return pl_chain(bucket, key, cn_chains_founded(core), core->chain_count);
}
