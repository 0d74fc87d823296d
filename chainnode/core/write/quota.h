/* Quotas at the head of a chain (R51): may an update add what it adds to its bucket? */
#ifndef CATENA_CHAINNODE_CORE_QUOTA_H
#define CATENA_CHAINNODE_CORE_QUOTA_H

#include "chainnode/core/objects/structs.h"

bool cn_quota_concerns(const struct cn_core *core, uint64_t bucket);

/* What the update adds is noted in the admission, for when it is ordered. `newest`: the object that
 * is there; NULL: it is looked up. False: the client was told that a quota is reached, or the
 * update waits until that is sure, or the disk has failed; nothing is ordered. What makes a bucket
 * smaller, or as large, is always admitted. */
bool cn_quota_admits(struct cn_core *core, const struct cn_chain *chain,
                     struct cn_admission *admission, const struct cn_object_state *newest);

/* What one part of a transaction adds, in any chain. */
struct cn_addition {
    uint64_t bucket;
    struct cn_amount adds;
};

/* The same for the sum of a transaction's parts, for each bucket and each owner (R171). */
bool cn_quota_admits_all(struct cn_core *core, const struct cn_chain *chain,
                         const struct cn_admission *admission, const struct cn_addition *additions,
                         uint32_t count);

/* What the chain has of the bucket as of apply_emitted, and what the masters know of it. */
struct cn_usage *cn_usage_of(struct cn_core *core, struct cn_quota *quota,
                             const struct cn_chain *chain);

#endif
