#include <string.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/map.h"
#include "placement/internal.h"

/* Only full rows take part; others are repaired first and left alone here. Rows hold indices into
 * `nodes`: the given ones, and after them, with weight 0, those that only the map names. */
struct work {
    struct pl_node *nodes;
    uint32_t count;
    struct pl_topology topology;
    uint32_t replicas;
    uint32_t *rows;     /* as planned so far */
    uint32_t *original; /* as given */
    uint32_t *chain_of; /* row -> chain */
    uint32_t rows_count;
    uint32_t *quota;
    uint32_t *held;
    uint32_t *pairs;              /* count * count */
    const struct pl_space *space; /* may be NULL */
    uint32_t *members_max;
    uint64_t *spare_bytes; /* that the plan so far leaves to each node */
    uint64_t searched_rows;
    uint32_t listed_node; /* whose rows are in `listed`; PL_NONE after each move */
    uint32_t *listed;
    struct pl_step *steps;
    uint32_t steps_max;
    uint32_t steps_count;
    struct pl_step beyond; /* takes the steps that the caller has no room for */
};

bool pl_row_is_full(const uint32_t *row, uint32_t replicas)
{
    for (uint32_t i = 0; i < replicas; i++) {
        if (row[i] == 0)
            return false;
    }
    return true;
}

static void *as_value(uint32_t index)
{
    return (void *)(uintptr_t)(index + 1);
}

static void work_init(struct work *w, const struct pl_node *nodes, uint32_t count,
                      uint32_t replicas, uint32_t chains, const uint32_t *members)
{
    size_t slots = (size_t)chains * replicas;
    struct map index;
    map_init(&index);
    w->nodes = pl_alloc(count + slots, sizeof(*w->nodes));
    w->rows = pl_alloc(slots, sizeof(uint32_t));
    w->original = pl_alloc(slots, sizeof(uint32_t));
    w->chain_of = pl_alloc(chains, sizeof(uint32_t));
    w->replicas = replicas;
    w->listed = pl_alloc(chains, sizeof(uint32_t));
    w->listed_node = PL_NONE;
    for (uint32_t i = 0; i < count; i++) {
        w->nodes[w->count] = nodes[i];
        void *before = map_put(&index, nodes[i].id, as_value(w->count++));
        PRE(before == NULL);
    }
    for (uint32_t c = 0; c < chains; c++) {
        const uint32_t *row = members + (size_t)c * replicas;
        if (!pl_row_is_full(row, replicas))
            continue;
        for (uint32_t i = 0; i < replicas; i++) {
            void *known = map_get(&index, row[i]);
            if (known == NULL) {
                w->nodes[w->count] = (struct pl_node){.id = row[i]};
                known = as_value(w->count++);
                (void)map_put(&index, row[i], known);
            }
            w->rows[(size_t)w->rows_count * replicas + i] = (uint32_t)(uintptr_t)known - 1;
        }
        w->chain_of[w->rows_count++] = c;
    }
    map_release(&index);
    memcpy(w->original, w->rows, slots * sizeof(uint32_t));
    pl_topology_init(&w->topology, w->nodes, w->count, replicas);
    w->members_max = pl_alloc(w->count, sizeof(uint32_t));
    w->spare_bytes = pl_alloc(w->count, sizeof(uint64_t));
    for (uint32_t i = 0; i < count && w->space != NULL; i++) {
        w->members_max[i] = nodes[i].weight == 0 ? 0 : w->space->members_max[i];
        w->spare_bytes[i] = w->space->spare_bytes[i];
    }
    w->quota = pl_alloc(w->count, sizeof(uint32_t));
    w->held = pl_alloc(w->count, sizeof(uint32_t));
    w->pairs = pl_alloc((size_t)w->count * w->count, sizeof(uint32_t));
}

static void work_release(struct work *w)
{
    mem_free(w->nodes);
    mem_free(w->rows);
    mem_free(w->original);
    mem_free(w->chain_of);
    mem_free(w->listed);
    pl_topology_release(&w->topology);
    mem_free(w->members_max);
    mem_free(w->spare_bytes);
    mem_free(w->quota);
    mem_free(w->held);
    mem_free(w->pairs);
}

static uint32_t *row_at(const struct work *w, uint32_t row)
{
    return w->rows + (size_t)row * w->replicas;
}

static void count_row(struct work *w, const uint32_t *row, int sign)
{
    for (uint32_t i = 0; i < w->replicas; i++) {
        w->held[row[i]] += (uint32_t)sign;
        for (uint32_t j = 0; j < w->replicas; j++) {
            if (i != j)
                w->pairs[(size_t)row[i] * w->count + row[j]] += (uint32_t)sign;
        }
    }
}

static int32_t position_of(const struct work *w, const uint32_t *row, uint32_t node)
{
    for (uint32_t i = 0; i < w->replicas; i++) {
        if (row[i] == node)
            return (int32_t)i;
    }
    return -1;
}

static bool is_newcomer(const struct work *w, uint32_t row_number, uint32_t node)
{
    return position_of(w, w->original + (size_t)row_number * w->replicas, node) < 0;
}

/* What has to be copied to the node for it to be in the row. */
static uint64_t bytes_to_copy(const struct work *w, uint32_t row_number, uint32_t node)
{
    if (w->space == NULL || !is_newcomer(w, row_number, node))
        return 0;
    return w->space->chain_bytes[w->chain_of[row_number]];
}

/* Whether a member other than `from`, and that stays, is in the domain of `to`. */
static bool shares_domain(const struct work *w, const uint32_t *row, uint32_t from, uint32_t to)
{
    for (uint32_t i = 0; i < w->replicas; i++) {
        if (row[i] != from && w->nodes[row[i]].weight > 0 &&
            w->topology.domains[row[i]] == w->topology.domains[to])
            return true;
    }
    return false;
}

static bool is_full(const struct work *w, uint32_t node)
{
    return w->space != NULL && w->spare_bytes[node] == 0;
}

static bool refuses(const struct work *w, uint32_t row_number, uint32_t node)
{
    return w->space != NULL && w->space->refuses != NULL && is_newcomer(w, row_number, node) &&
           w->space->refuses(w->space->context, w->nodes[node].id, w->chain_of[row_number]);
}

static bool can_take(const struct work *w, uint32_t row_number, uint32_t to)
{
    return w->nodes[to].weight > 0 && position_of(w, row_at(w, row_number), to) < 0 &&
           bytes_to_copy(w, row_number, to) <= w->spare_bytes[to] && !refuses(w, row_number, to);
}

/* May `to` replace the member `from` of the row? */
static bool row_accepts(const struct work *w, uint32_t row_number, uint32_t from, uint32_t to)
{
    const uint32_t *row = row_at(w, row_number);
    return !shares_domain(w, row, from, to) && can_take(w, row_number, to) &&
           !pl_topology_confines(&w->topology, row, from, to);
}

/* How much the pair loads suffer: what `to` already shares with those that stay. */
static uint64_t cost_of_move(const struct work *w, const uint32_t *row, uint32_t from, uint32_t to)
{
    uint64_t cost = 0;
    for (uint32_t i = 0; i < w->replicas; i++) {
        if (row[i] != from)
            cost += w->pairs[(size_t)to * w->count + row[i]];
    }
    return cost;
}

/* The new member joins as tail, the others keep their order. */
static void move(struct work *w, uint32_t row_number, uint32_t from, uint32_t to)
{
    uint32_t *row = row_at(w, row_number);
    count_row(w, row, -1);
    int32_t at = position_of(w, row, from);
    INVARIANT(at >= 0);
    for (uint32_t i = (uint32_t)at; i + 1 < w->replicas; i++)
        row[i] = row[i + 1];
    row[w->replicas - 1] = to;
    w->listed_node = PL_NONE;
    w->spare_bytes[to] -= bytes_to_copy(w, row_number, to);
    w->spare_bytes[from] += bytes_to_copy(w, row_number, from);
    count_row(w, row, 1);
}

/* By how many moves the plan grows when `to` replaces `from` in the row: a place that was to be
 * filled by this plan may be handed on or given back. */
static int32_t plan_growth(const struct work *w, uint32_t row_number, uint32_t from, uint32_t to)
{
    return (is_newcomer(w, row_number, to) ? 1 : 0) - (is_newcomer(w, row_number, from) ? 1 : 0);
}

/* The numbers of the held[node] rows that the node is in. Valid until the next call or move. */
static const uint32_t *rows_of(struct work *w, uint32_t node)
{
    for (uint32_t r = 0, count = 0; node != w->listed_node && r < w->rows_count; r++) {
        if (position_of(w, row_at(w, r), node) >= 0)
            w->listed[count++] = r;
    }
    w->listed_node = node;
    return w->listed;
}

/* The row of `from` that takes `to` with the least growth of the plan (at most `growth_max`), then
 * at the least cost; PL_NONE if none does. */
static uint32_t best_row(struct work *w, uint32_t from, uint32_t to, int32_t growth_max)
{
    uint32_t best = PL_NONE;
    int32_t best_growth = growth_max;
    uint64_t best_cost = UINT64_MAX;
    const uint32_t *rows = rows_of(w, from);
    for (uint32_t i = 0; i < w->held[from]; i++) {
        uint32_t r = rows[i];
        const uint32_t *row = row_at(w, r);
        if (!row_accepts(w, r, from, to))
            continue;
        int32_t growth = plan_growth(w, r, from, to);
        if (growth > best_growth)
            continue;
        uint64_t cost = cost_of_move(w, row, from, to);
        if (growth < best_growth || cost < best_cost) {
            best_growth = growth;
            best_cost = cost;
            best = r;
        }
    }
    return best;
}

/* The node furthest below its quota that can take a member over from `from`; PL_NONE if none can.
 */
static uint32_t neediest(struct work *w, uint32_t from, int32_t growth_max)
{
    bool *refused = pl_alloc(w->count, sizeof(*refused));
    uint32_t best = PL_NONE;
    for (;;) {
        best = PL_NONE;
        for (uint32_t to = 0; to < w->count; to++) {
            if (refused[to] || w->held[to] >= w->quota[to])
                continue;
            if (best == PL_NONE || w->quota[to] - w->held[to] > w->quota[best] - w->held[best])
                best = to;
        }
        if (best == PL_NONE || best_row(w, from, best, growth_max) != PL_NONE)
            break;
        refused[best] = true;
    }
    mem_free(refused);
    return best;
}

enum { BUDGET_MAX = 3 };
/* Where space is short, many searches fail, and each visits every state. This bounds the rows that
 * one plan searches for indirect moves, so that a master keeps sending heartbeats. */
enum { SEARCHED_ROWS_MAX = 2000000 };

/* A search for hand-overs from -> x -> ... -> y, y below its quota, that let the plan grow by at
 * most `budget` moves. A state is a node and what is left of the budget on arrival there. */
struct handover_search {
    uint32_t *came_from; /* state -> state */
    uint32_t *queue;
    uint32_t queued;
};

static uint32_t state_of(uint32_t node, int32_t budget)
{
    return node * (BUDGET_MAX + 1) + (uint32_t)budget;
}

/* Queues what one hand-over away from the state. Returns the state of a node in need, or PL_NONE.
 */
static uint32_t expand(struct work *w, struct handover_search *search, uint32_t state)
{
    uint32_t node = state / (BUDGET_MAX + 1);
    int32_t budget = (int32_t)(state % (BUDGET_MAX + 1));
    uint32_t end = neediest(w, node, budget);
    if (end == PL_NONE && w->space != NULL)
        w->searched_rows += w->rows_count + (uint64_t)w->count * w->held[node];
    for (uint32_t to = 0; to < w->count; to++) {
        if (w->nodes[to].weight == 0 || to == node || (end != PL_NONE && to != end))
            continue;
        uint32_t row = best_row(w, node, to, budget);
        if (row == PL_NONE)
            continue;
        int32_t left = budget - plan_growth(w, row, node, to);
        uint32_t next = state_of(to, left < BUDGET_MAX ? left : BUDGET_MAX);
        if (search->came_from[next] != PL_NONE)
            continue;
        search->came_from[next] = state;
        search->queue[search->queued++] = next;
        if (to == end)
            return next;
    }
    return PL_NONE;
}

/* Carries the hand-overs out from the last to the first. One may have become impossible by a later
 * one in the same row: then what is done stays, and the next search goes on from there. */
static void hand_over(struct work *w, const struct handover_search *search, uint32_t end)
{
    for (uint32_t state = end; search->came_from[state] != state;) {
        uint32_t giver = search->came_from[state];
        uint32_t from = giver / (BUDGET_MAX + 1);
        uint32_t to = state / (BUDGET_MAX + 1);
        uint32_t row = best_row(w, from, to, (int32_t)(giver % (BUDGET_MAX + 1)));
        if (row == PL_NONE)
            return;
        move(w, row, from, to);
        state = giver;
    }
}

static bool is_exhausted(const struct work *w)
{
    return w->searched_rows > SEARCHED_ROWS_MAX;
}

/* One member less on `from`. Breadth first: one move when one is enough. */
static bool relieve(struct work *w, uint32_t from, int32_t budget)
{
    size_t states = (size_t)w->count * (BUDGET_MAX + 1);
    struct handover_search search = {pl_alloc(states, sizeof(uint32_t)),
                                     pl_alloc(states, sizeof(uint32_t)), 0};
    memset(search.came_from, 0xff, states * sizeof(uint32_t));
    uint32_t start = state_of(from, budget);
    uint32_t end = PL_NONE;
    search.queue[search.queued++] = start;
    search.came_from[start] = start;
    for (uint32_t done = 0; done < search.queued && end == PL_NONE; done++) {
        end = expand(w, &search, search.queue[done]);
        if (is_exhausted(w))
            break;
    }
    if (end != PL_NONE)
        hand_over(w, &search, end);
    mem_free(search.came_from);
    mem_free(search.queue);
    return end != PL_NONE;
}

static int64_t deficit(const struct work *w, uint32_t node)
{
    return (int64_t)w->quota[node] - w->held[node];
}

/* The node furthest below its quota that may replace `from`; PL_NONE if none may. */
static uint32_t best_substitute(const struct work *w, uint32_t row_number, uint32_t from)
{
    uint32_t best = PL_NONE;
    for (uint32_t to = 0; to < w->count; to++) {
        if (!is_full(w, to) && (best == PL_NONE || deficit(w, to) > deficit(w, best)) &&
            row_accepts(w, row_number, from, to))
            best = to;
    }
    return best;
}

/* If the row lies in one group, its most loaded member goes elsewhere. Returns the moves. */
static uint32_t widen_row(struct work *w, uint32_t row_number)
{
    const uint32_t *row = row_at(w, row_number);
    if (!w->topology.has_wide_groups || !pl_topology_confines(&w->topology, row, PL_NONE, row[0]))
        return 0;
    uint32_t from = row[0];
    for (uint32_t i = 1; i < w->replicas; i++)
        from = deficit(w, row[i]) < deficit(w, from) ? row[i] : from;
    uint32_t to = best_substitute(w, row_number, from);
    if (to == PL_NONE)
        return 0;
    move(w, row_number, from, to);
    return 1;
}

/* Two members of one domain: one has to go. Counts as one move that cannot be avoided. */
static uint32_t mend_row(struct work *w, uint32_t row_number)
{
    uint32_t mended = 0;
    for (uint32_t i = 0; i < w->replicas; i++) {
        for (uint32_t j = 0; j < i; j++) {
            const uint32_t *row = row_at(w, row_number);
            uint32_t a = row[i];
            uint32_t b = row[j];
            if (w->topology.domains[a] != w->topology.domains[b] || w->nodes[a].weight == 0 ||
                w->nodes[b].weight == 0)
                continue;
            uint32_t from = w->held[b] > w->quota[b] && w->held[a] <= w->quota[a] ? b : a;
            uint32_t to = best_substitute(w, row_number, from);
            if (to == PL_NONE)
                continue;
            move(w, row_number, from, to);
            mended++;
            i = 0; /* the row has changed: look at it again */
            break;
        }
    }
    return mended + widen_row(w, row_number);
}

static uint32_t excess(const struct work *w)
{
    uint32_t sum = 0;
    for (uint32_t i = 0; i < w->count; i++)
        sum += w->held[i] > w->quota[i] ? w->held[i] - w->quota[i] : 0;
    return sum;
}

/* One member less on `from`, with as few moves as possible; false if it has to keep what it has. */
static bool relieve_cheaply(struct work *w, uint32_t from)
{
    int32_t budget = 1;
    while (budget <= BUDGET_MAX && !relieve(w, from, budget))
        budget++;
    return budget <= BUDGET_MAX;
}

/* What no plan can avoid. */
static uint32_t mend_rows(struct work *w)
{
    uint32_t least = excess(w);
    uint32_t mended = 0;
    for (uint32_t r = 0; r < w->rows_count; r++)
        mended += mend_row(w, r);
    uint32_t rest = excess(w);
    return mended + rest > least ? mended + rest : least;
}

/* The node furthest above its quota that has not been given up; PL_NONE if there is none. */
static uint32_t heaviest(const struct work *w, const bool *given_up)
{
    uint32_t best = PL_NONE;
    for (uint32_t i = 0; i < w->count; i++) {
        if (given_up[i] || w->held[i] <= w->quota[i])
            continue;
        if (best == PL_NONE || w->held[i] - w->quota[i] > w->held[best] - w->quota[best])
            best = i;
    }
    return best;
}

static void plan_some_moves(struct work *w, uint32_t moves_max, uint32_t *ret_moves_least)
{
    *ret_moves_least = mend_rows(w);
    bool *given_up = pl_alloc(w->count, sizeof(*given_up));
    for (uint32_t moves = 0; moves < 2 * moves_max; moves++) {
        uint32_t from = heaviest(w, given_up);
        if (from == PL_NONE || is_exhausted(w))
            break;
        given_up[from] = !relieve_cheaply(w, from);
    }
    mem_free(given_up);
}

/* The node with space that shares least with the rest of the row; PL_NONE if there is none. */
static uint32_t best_refuge(const struct work *w, uint32_t row_number, uint32_t from)
{
    const uint32_t *row = row_at(w, row_number);
    bool is_confined = pl_topology_confines(&w->topology, row, from, from);
    uint32_t best = PL_NONE;
    bool best_shares = true;
    for (uint32_t to = 0; to < w->count; to++) {
        if (w->held[to] >= w->members_max[to] || !can_take(w, row_number, to) ||
            (!is_confined && pl_topology_confines(&w->topology, row, from, to)))
            continue;
        bool shares = shares_domain(w, row, from, to);
        if (best == PL_NONE ||
            (shares == best_shares ? deficit(w, to) > deficit(w, best) : !shares)) {
            best = to;
            best_shares = shares;
        }
    }
    return best;
}

static bool must_give(const struct work *w, uint32_t node)
{
    if (w->space->scope != PL_SCOPE_ALL && w->nodes[node].weight == 0)
        return true;
    return w->space->scope != PL_SCOPE_DRAINS && w->held[node] > w->members_max[node];
}

/* Moves members from nodes above their limit straight to wherever there is space. Returns the
 * moves. */
static uint32_t evacuate(struct work *w)
{
    uint32_t moves = 0;
    for (uint32_t r = 0; r < w->rows_count; r++) {
        for (uint32_t i = 0; i < w->replicas; i++) {
            uint32_t from = row_at(w, r)[i];
            uint32_t to = must_give(w, from) ? best_refuge(w, r, from) : PL_NONE;
            if (to == PL_NONE)
                continue;
            move(w, r, from, to);
            moves++;
            break;
        }
    }
    return moves;
}

static struct pl_step *next_step(struct work *w)
{
    uint32_t number = w->steps_count++;
    return number < w->steps_max ? &w->steps[number] : &w->beyond;
}

/* Emits steps that turn `members` into the planned row, and applies them to it. A step pairs only
 * nodes that have the same entry in `kinds`, unless that is NULL. */
static void emit_pairs(struct work *w, uint32_t row_number, uint32_t *members,
                       const uint32_t *kinds)
{
    const uint32_t *row = row_at(w, row_number);
    for (uint32_t i = 0; i < w->replicas; i++) {
        for (uint32_t k = 0; k < w->replicas && position_of(w, row, members[i]) < 0; k++) {
            if (position_of(w, members, row[k]) >= 0 ||
                (kinds != NULL && kinds[row[k]] != kinds[members[i]]))
                continue;
            *next_step(w) = (struct pl_step){.kind = PL_STEP_MOVE,
                                             .chain = w->chain_of[row_number],
                                             .from = w->nodes[members[i]].id,
                                             .to = w->nodes[row[k]].id};
            members[i] = row[k];
        }
    }
}

/* The moves are the difference between the rows as given and as planned. A new member replaces the
 * one of its own domain, so that the two do not share it between two moves of one row. */
static void emit_moves(struct work *w)
{
    for (uint32_t r = 0; r < w->rows_count; r++) {
        uint32_t members[BOUND_CHAIN_MEMBERS];
        memcpy(members, w->original + (size_t)r * w->replicas, w->replicas * sizeof(members[0]));
        emit_pairs(w, r, members, w->topology.domains);
        emit_pairs(w, r, members, w->topology.groups);
        emit_pairs(w, r, members, NULL);
    }
}

static void work_begin(struct work *w, const struct pl_node *nodes, uint32_t count,
                       uint32_t replicas, uint32_t chains, const uint32_t *members)
{
    PRE(replicas > 0 && replicas <= BOUND_CHAIN_MEMBERS);
    work_init(w, nodes, count, replicas, chains, members);
    for (uint32_t r = 0; r < w->rows_count; r++)
        count_row(w, row_at(w, r), 1);
    pl_quota(&w->topology, w->rows_count, w->held, w->quota);
    if (w->space != NULL)
        pl_quota_limit(&w->topology, w->rows_count, w->held, w->members_max, w->quota);
}

uint32_t pl_moves(const struct pl_node *nodes, uint32_t count, uint32_t replicas, uint32_t chains,
                  const uint32_t *members, const struct pl_space *space, struct pl_step *ret_steps,
                  uint32_t steps_max, uint32_t *ret_moves_least)
{
    struct work w = {.space = space, .steps = ret_steps, .steps_max = steps_max};
    work_begin(&w, nodes, count, replicas, chains, members);
    if (space == NULL || space->scope == PL_SCOPE_ALL)
        plan_some_moves(&w, steps_max, ret_moves_least);
    emit_moves(&w);
    if (w.steps_count == 0 && space != NULL) {
        *ret_moves_least = evacuate(&w);
        emit_moves(&w);
    }
    work_release(&w);
    return w.steps_count < steps_max ? w.steps_count : steps_max;
}
