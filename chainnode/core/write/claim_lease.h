/* The leases of claims to locks (R57). They live in the memory of the head alone, for one epoch. */
#ifndef CATENA_CHAINNODE_CORE_CLAIM_LEASE_H
#define CATENA_CHAINNODE_CORE_CLAIM_LEASE_H

#include "chainnode/core/types/cn_internal.h"
#include "wire/claims.h"

struct cn_claim_lease {
    struct cn_claim_lease *next; /* same hash */
    uint64_t bucket;
    struct slice key; /* behind the struct */
    struct id128 owner;
    uint64_t ttl_us;
    uint64_t until_us; /* of the lease; with a conn: of the wait, after which the lease begins */
    uint64_t conn;     /* not 0: a RENEW waits for the lock */
    uint64_t request;
};

/* NULL: it has none. */
struct cn_claim_lease *cn_claim_lease_find(const struct cn_chain *chain, uint64_t bucket,
                                           struct slice key, struct id128 owner);
/* The one that it has, or one that begins now. */
struct cn_claim_lease *cn_claim_lease_of(struct cn_core *core, struct cn_chain *chain,
                                         uint64_t bucket, struct slice key,
                                         const struct wire_claim *claim);
void cn_claim_lease_set(struct cn_chain *chain, struct cn_claim_lease *lease, uint64_t until_us);
/* Begins it anew. Who waits is told that the claim does not hold yet. */
void cn_claim_lease_renew(struct cn_core *core, struct cn_chain *chain,
                          struct cn_claim_lease *lease);
/* Frees it; who waits is sent to ask again. */
void cn_claim_lease_end(struct cn_core *core, struct cn_chain *chain, struct cn_claim_lease *lease);
/* Up to count_max whose time has come; returns how many. */
size_t cn_claim_leases_due(const struct cn_core *core, struct cn_chain *chain,
                           struct cn_claim_lease **ret_leases, size_t count_max);
/* The epoch ends. */
void cn_claim_leases_drop(struct cn_core *core, struct cn_chain *chain);

#endif
