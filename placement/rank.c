#include <stdlib.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/contract.h"
#include "base/hash.h"
#include "placement/internal.h"

struct rated {
    const struct pl_candidate *candidate;
    uint32_t shared_deepest;
    uint32_t shared_sum;
    uint64_t spread;
};

static int order(uint64_t a, uint64_t b)
{
    return a < b ? -1 : a > b;
}

static int compare_safety(const struct rated *a, const struct rated *b)
{
    int by = order(a->candidate->lacks_space, b->candidate->lacks_space);
    if (by == 0)
        by = order(a->shared_deepest, b->shared_deepest);
    return by != 0 ? by : order(a->shared_sum, b->shared_sum);
}

static int compare_replicas(const struct pl_candidate *a, const struct pl_candidate *b)
{
    int by = order(b->is_complete + b->may_catch_up, a->is_complete + a->may_catch_up);
    if (by == 0)
        by = order(b->epoch, a->epoch);
    return by != 0 ? by : order(b->lsn, a->lsn);
}

/* Whether the chain should wait for a busy node instead of taking one of lower rank. All nodes take
 * resyncs at the same rate, so without waiting a small disk would get as many as a large one. */
static bool is_worth_waiting_for(const struct rated *busy, const struct rated *instead)
{
    uint64_t weight = instead->candidate->node.weight;
    return compare_safety(busy, instead) < 0 ||
           compare_replicas(busy->candidate, instead->candidate) < 0 ||
           (!instead->candidate->has_data && busy->candidate->node.weight > weight + weight / 4);
}

static int compare_rated(const void *left, const void *right)
{
    const struct rated *a = left;
    const struct rated *b = right;
    int by = compare_safety(a, b);
    if (by == 0)
        by = compare_replicas(a->candidate, b->candidate);
    if (by == 0)
        by = order(b->candidate->has_data, a->candidate->has_data);
    if (by == 0) /* (load + 1) / weight: what it would carry, by capacity */
        by = order((a->candidate->load + 1) * b->candidate->node.weight,
                   (b->candidate->load + 1) * a->candidate->node.weight);
    if (by == 0)
        by = order(a->spread, b->spread);
    return by != 0 ? by : order(a->candidate->node.id, b->candidate->node.id);
}

static bool is_member(const struct pl_node *members, uint32_t members_count, uint32_t id)
{
    for (uint32_t i = 0; i < members_count; i++) {
        if (members[i].id == id)
            return true;
    }
    return false;
}

uint32_t pl_rank_candidates(uint32_t chain, const struct pl_candidate *candidates, uint32_t count,
                            const struct pl_node *members, uint32_t members_count,
                            uint32_t *ret_ids)
{
    struct rated *rated = pl_alloc(count, sizeof(*rated));
    uint32_t rated_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct pl_node *node = &candidates[i].node;
        if (node->weight == 0 || is_member(members, members_count, node->id))
            continue;
        struct rated *one = &rated[rated_count++];
        uint8_t identity[8];
        bytes_put_u32(identity, chain);
        bytes_put_u32(identity + 4, node->id);
        one->candidate = &candidates[i];
        one->spread = hash_bytes(slice_of(identity, sizeof(identity)), 0);
        for (uint32_t m = 0; m < members_count; m++) {
            uint32_t shared = pl_shared_levels(node, &members[m]);
            one->shared_sum += shared;
            one->shared_deepest = shared > one->shared_deepest ? shared : one->shared_deepest;
        }
    }
    qsort(rated, rated_count, sizeof(*rated), compare_rated);
    uint32_t taken = 0;
    for (uint32_t i = 0; i < rated_count; i++) {
        bool waits = rated[0].candidate->is_busy && is_worth_waiting_for(&rated[0], &rated[i]);
        if (!rated[i].candidate->is_busy && !waits)
            ret_ids[taken++] = rated[i].candidate->node.id;
    }
    mem_free(rated);
    return taken;
}
