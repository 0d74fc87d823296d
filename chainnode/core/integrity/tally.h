/* A tally holds the objects and bytes of each bucket in a part of a chain, in memory. A paced scan
 * fills it (recount.h), and every applied update behind the scan's cursor adjusts it, so it is
 * exact as of apply_emitted once the scan has ended.
 *
 * A replica keeps one where its stored counts (R46) cannot answer: it has none, or they include
 * records that a split has given to another chain (R50, R51). While any bucket has
 * a quota, it also keeps a tally of the parts of open uploads, which stored counts leave out. */
#ifndef CATENA_CHAINNODE_CORE_TALLY_H
#define CATENA_CHAINNODE_CORE_TALLY_H

#include "chainnode/core/integrity/structs.h"

struct cn_tally {
    enum cn_tally_kind kind;
    uint32_t splits;      /* only keys that the chain has after this many splits count; 0: all */
    unsigned family;      /* being scanned: OBJECTS, then MULTI */
    struct cn_key cursor; /* the last key of that family that was scanned */
    uint64_t records;     /* behind the cursor, counted or not: to compare with the content sum */
    bool is_complete;
    struct map buckets; /* bucket, with its space and shadow bits -> struct cn_amount */
};

static inline enum cn_tally_kind cn_tally_kind_after(uint32_t splits)
{
    return splits % 2 == 0 ? CN_TALLY_EVEN : CN_TALLY_ODD;
}

/* An empty tally with its cursor at the start. The chain must not have one of this kind. */
struct cn_tally *cn_tally_begin(struct cn_chain *chain, enum cn_tally_kind kind, uint32_t splits);
void cn_tally_drop(struct cn_chain *chain, enum cn_tally_kind kind);
/* Adds a record of a summed family to one tally, or subtracts it. */
void cn_tally_add(const struct cn_core *core, const struct cn_chain *chain, struct cn_tally *tally,
                  unsigned family, struct slice key, uint64_t bytes, bool is_there);
/* A record was written or deleted: adjusts each tally whose scan has passed it. Call it before the
 * content sum changes. */
void cn_tallies_change(const struct cn_core *core, struct cn_chain *chain, unsigned family,
                       struct slice key, uint64_t bytes, bool is_there);
/* True if a quota needs a tally of the chain's own keys: its counts may include others. */
bool cn_tally_is_needed(const struct cn_core *core, const struct cn_chain *chain);
/* The complete tally of the keys that the chain has now, or NULL. */
const struct cn_tally *cn_tally_of_own(const struct cn_chain *chain);
/* The complete tally of the parts of open uploads, or NULL. cn_tally_of_own() includes them. */
const struct cn_tally *cn_tally_of_parts(const struct cn_chain *chain);
struct cn_amount cn_tally_get(const struct cn_tally *tally, uint64_t bucket);

#endif
