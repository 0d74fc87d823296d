#include "base/contract.h"
#include "base/hash.h"
#include "placement/placement.h"

/* The hash as a fraction of all hashes, times `chains`: what is before the point is the chain, and
 * the bits behind it say in which half of its range the key is, in which half of that, and so on.
 */
static uint32_t multiply(uint64_t hash, uint32_t chains, uint64_t *ret_rest)
{
    uint64_t low = (hash & 0xffffffffu) * chains;
    uint64_t high = (hash >> 32) * chains + (low >> 32);
    *ret_rest = (high << 32) | (low & 0xffffffffu);
    return (uint32_t)(high >> 32);
}

/* The range was halved with founded * 2^k chains: an upper half got a number that much higher. */
uint32_t pl_hashed_chain_after(uint64_t hash, uint32_t founded, uint32_t splits)
{
    PRE(founded > 0 && splits < 32);
    uint64_t rest;
    uint32_t chain = multiply(hash, founded, &rest);
    for (uint32_t i = 0; i < splits; i++) {
        if ((rest >> (63 - i) & 1) != 0)
            chain += founded << i;
    }
    return chain;
}

uint64_t pl_key_hash(uint64_t bucket, struct slice key)
{
    return hash_bytes(key, bucket);
}

uint32_t pl_chain_after(uint64_t bucket, struct slice key, uint32_t founded, uint32_t splits)
{
    return pl_hashed_chain_after(pl_key_hash(bucket, key), founded, splits);
}

/* Of how many full doublings the cluster has seen the last one. */
static uint32_t doublings(uint32_t founded, uint32_t chains)
{
    PRE(founded > 0 && founded <= chains);
    uint32_t count = 0;
    while ((uint64_t)founded << (count + 1) <= chains)
        count++;
    return count;
}

uint32_t pl_split_parent(uint32_t founded, uint32_t chains)
{
    uint32_t whole = founded == 0 ? chains : founded;
    return chains - (whole << doublings(whole, chains));
}

uint32_t pl_splits(uint32_t founded, uint32_t chains, uint32_t chain)
{
    PRE(chain < chains);
    if (founded == 0 || founded == chains)
        return 0;
    uint32_t count = doublings(founded, chains);
    uint32_t before = founded << count;
    return chain < chains - before || chain >= before ? count + 1 : count;
}

uint32_t pl_chain(uint64_t bucket, struct slice key, uint32_t founded, uint32_t chains)
{
    if (founded == 0 || founded == chains)
        return pl_hash(bucket, key, chains);
    return pl_hashed_chain(pl_key_hash(bucket, key), founded, chains);
}

uint32_t pl_hashed_chain(uint64_t hash, uint32_t founded, uint32_t chains)
{
    uint32_t count = doublings(founded, chains);
    uint32_t chain = pl_hashed_chain_after(hash, founded, count);
    return chain < chains - (founded << count) ? pl_hashed_chain_after(hash, founded, count + 1)
                                               : chain;
}

uint32_t pl_split_ancestor(uint32_t founded, uint32_t chain, uint32_t splits)
{
    PRE(founded > 0 && splits < 32);
    return (uint32_t)(chain % ((uint64_t)founded << splits));
}
