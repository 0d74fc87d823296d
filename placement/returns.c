#include "placement/returns.h"

#include "base/buf.h"
#include "base/map.h"
#include "placement/internal.h"

struct work {
    const struct pl_node *nodes;
    uint32_t replicas;
    uint32_t *rows; /* of node indices; a row that is left alone begins with PL_NONE */
    uint32_t held[BOUND_NODES];
    uint32_t shares[BOUND_NODES];
};

/* Returns how many rows are full. */
static uint32_t read_rows(struct work *work, uint32_t count, uint32_t chains,
                          const uint32_t *members)
{
    struct map by_id;
    map_init(&by_id);
    for (uint32_t i = 0; i < count; i++)
        (void)map_put(&by_id, work->nodes[i].id, &work->held[i]);
    uint32_t full = 0;
    for (uint32_t chain = 0; chain < chains; chain++) {
        size_t first = (size_t)chain * work->replicas;
        uint32_t *row = work->rows + first;
        uint32_t known = 0;
        for (; known < work->replicas && members[first + known] != 0; known++) {
            const uint32_t *held = map_get(&by_id, members[first + known]);
            if (held == NULL)
                break;
            row[known] = (uint32_t)(held - work->held);
        }
        if (known < work->replicas) {
            row[0] = PL_NONE;
            continue;
        }
        full++;
        for (uint32_t k = 0; k < work->replicas; k++)
            work->held[row[k]]++;
    }
    map_release(&by_id);
    return full;
}

/* What `node` shares with the row's other members: the deepest level counts first, then the sum. */
static int64_t conflict(const struct work *work, const uint32_t *row, uint32_t place, uint32_t node)
{
    uint32_t deepest = 0;
    uint32_t sum = 0;
    for (uint32_t k = 0; k < work->replicas; k++) {
        uint32_t shared =
            k == place ? 0 : pl_shared_levels(&work->nodes[node], &work->nodes[row[k]]);
        deepest = shared > deepest ? shared : deepest;
        sum += shared;
    }
    return ((int64_t)deepest << 32) + sum;
}

/* The member whose place `to` takes with the greatest gain in spread, or PL_NONE. */
static uint32_t find_leaver(const struct work *work, const uint32_t *row, uint32_t to)
{
    uint32_t best = PL_NONE;
    int64_t best_gain = -1;
    for (uint32_t k = 0; k < work->replicas; k++) {
        if (row[k] == to)
            return PL_NONE;
        int64_t gain = conflict(work, row, k, row[k]) - conflict(work, row, k, to);
        if (work->held[row[k]] > work->shares[row[k]] && gain > best_gain) {
            best = row[k];
            best_gain = gain;
        }
    }
    return best;
}

uint32_t pl_returns(const struct pl_node *nodes, uint32_t count, uint32_t replicas, uint32_t chains,
                    const uint32_t *members, struct pl_stale stale, struct pl_step *ret_steps,
                    uint32_t steps_max)
{
    struct work work = {.nodes = nodes,
                        .replicas = replicas,
                        .rows = pl_alloc((size_t)chains * replicas, sizeof(uint32_t))};
    uint32_t full = read_rows(&work, count, chains, members);
    if (full > 0)
        pl_shares(nodes, count, replicas, full, work.held, work.shares);
    uint32_t steps = 0;
    for (uint32_t to = 0; to < count; to++) {
        for (uint32_t chain = 0;
             chain < chains && steps < steps_max && work.held[to] < work.shares[to]; chain++) {
            uint32_t *row = work.rows + ((size_t)chain * replicas);
            if (row[0] == PL_NONE || !stale.has_replica(stale.context, nodes[to].id, chain))
                continue;
            uint32_t from = find_leaver(&work, row, to);
            if (from == PL_NONE)
                continue;
            ret_steps[steps++] = (struct pl_step){
                .kind = PL_STEP_MOVE, .chain = chain, .from = nodes[from].id, .to = nodes[to].id};
            work.held[from]--;
            work.held[to]++;
            row[0] = PL_NONE;
        }
    }
    mem_free(work.rows);
    return steps;
}
