#include "chainnode/core/write/claim_lease.h"

#include "base/hash.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/write/structs.h"

static uint64_t hash_of(uint64_t bucket, struct slice key, struct id128 owner)
{
    return hash_bytes(key, bucket ^ owner.high ^ owner.low);
}

struct cn_claim_lease *cn_claim_lease_find(const struct cn_chain *chain, uint64_t bucket,
                                           struct slice key, struct id128 owner)
{
    struct cn_claim_lease *at =
        map_get(&CN_CLAIM_LEASES(chain)->by_hash, hash_of(bucket, key, owner));
    while (at != NULL &&
           (at->bucket != bucket || !id128_equal(at->owner, owner) || !slice_equal(at->key, key)))
        at = at->next;
    return at;
}

void cn_claim_lease_set(struct cn_chain *chain, struct cn_claim_lease *lease, uint64_t until_us)
{
    lease->until_us = until_us;
    if (until_us < CN_CLAIM_LEASES(chain)->due_us)
        CN_CLAIM_LEASES(chain)->due_us = until_us;
}

struct cn_claim_lease *cn_claim_lease_of(struct cn_core *core, struct cn_chain *chain,
                                         uint64_t bucket, struct slice key,
                                         const struct wire_claim *claim)
{
    struct cn_claim_lease *lease = cn_claim_lease_find(chain, bucket, key, claim->owner);
    if (lease != NULL)
        return lease;
    lease = mem_calloc(1, sizeof *lease + key.length);
    lease->bucket = bucket;
    lease->key = slice_of(memcpy(lease + 1, key.data, key.length), key.length);
    lease->owner = claim->owner;
    lease->ttl_us = (uint64_t)claim->ttl_ms * 1000;
    lease->next =
        map_put(&CN_CLAIM_LEASES(chain)->by_hash, hash_of(bucket, key, claim->owner), lease);
    CN_WRITERS(core)->claims_count++;
    /* In full: the former head may have renewed it in its last moment. */
    cn_claim_lease_set(chain, lease,
                       core->now_us + (PLANTED(R57_LEASE_NOT_ANEW) ? 0 : lease->ttl_us));
    return lease;
}

void cn_claim_lease_renew(struct cn_core *core, struct cn_chain *chain,
                          struct cn_claim_lease *lease)
{
    struct origin none = {0};
    /* It promises nothing, so it need not be ordered (R10). */
    if (lease->conn != 0)
        cn_updated(core, chain, lease->conn, lease->request, ERR_OK, none, none);
    lease->conn = 0;
    cn_claim_lease_set(chain, lease, core->now_us + lease->ttl_us);
}

static void lease_free(struct cn_core *core, const struct cn_chain *chain,
                       struct cn_claim_lease *lease, enum err err)
{
    if (lease->conn != 0)
        cn_refuse(core, lease->conn, lease->request, err, err == ERR_WRONG_EPOCH ? chain : NULL,
                  NULL);
    CN_WRITERS(core)->claims_count--;
    mem_free(lease);
}

void cn_claim_lease_end(struct cn_core *core, struct cn_chain *chain, struct cn_claim_lease *lease)
{
    struct map *leases = &CN_CLAIM_LEASES(chain)->by_hash;
    uint64_t hash = hash_of(lease->bucket, lease->key, lease->owner);
    struct cn_claim_lease *first = map_remove(leases, hash);
    struct cn_claim_lease **link = &first;
    while (*link != lease)
        link = &(*link)->next;
    *link = lease->next;
    if (first != NULL)
        (void)map_put(leases, hash, first);
    lease_free(core, chain, lease, ERR_NOT_READY);
}

size_t cn_claim_leases_due(const struct cn_core *core, struct cn_chain *chain,
                           struct cn_claim_lease **ret_leases, size_t count_max)
{
    struct cn_claim_leases *leases = CN_CLAIM_LEASES(chain);
    if (core->now_us < leases->due_us)
        return 0;
    leases->due_us = UINT64_MAX;
    size_t count = 0;
    size_t cursor = 0;
    struct cn_claim_lease *at;
    while ((at = map_next(&leases->by_hash, &cursor, NULL)) != NULL) {
        for (; at != NULL; at = at->next) {
            cn_claim_lease_set(chain, at, at->until_us);
            if (at->until_us <= core->now_us && count < count_max)
                ret_leases[count++] = at;
        }
    }
    return count;
}

void cn_claim_leases_drop(struct cn_core *core, struct cn_chain *chain)
{
    size_t cursor = 0;
    struct cn_claim_lease *at;
    while ((at = map_next(&CN_CLAIM_LEASES(chain)->by_hash, &cursor, NULL)) != NULL) {
        while (at != NULL) {
            struct cn_claim_lease *next = at->next;
            lease_free(core, chain, at, ERR_WRONG_EPOCH);
            at = next;
        }
    }
    map_release(&CN_CLAIM_LEASES(chain)->by_hash);
    *CN_CLAIM_LEASES(chain) = (struct cn_claim_leases){0};
}
