#include "placement/placement.h"

uint32_t pl_hash(uint64_t bucket, struct slice key, uint32_t chains)
{
    return pl_hashed_chain_after(pl_key_hash(bucket, key), chains, 0);
}
