#include "config_master/plan/join_plan.h"

#include "base/contract.h"
#include "base/generic/u64.h"
#include "base/planted.h"

static bool is_below_floor(const struct join_input *input)
{
    return input->members < input->write_floor;
}

/* Such a chain waits for no node that is away. */
static bool is_urgent(const struct join_input *input)
{
    return input->members == 1 || is_below_floor(input);
}

/* A full disk blocks the puts of all its chains, so a substitute stays within the limit. A former
 * member only gets back what it had, unless it has a new disk that is smaller than the others. */
static bool has_space(const struct join_input *input, const struct join_node *node)
{
    return node->space == JOIN_SPACE_FITS ||
           (node->is_former &&
            (node->copy != JOIN_COPY_NONE || is_urgent(input) || input->is_crowded));
}

static bool is_cramped(const struct join_node *node)
{
    return node->space == JOIN_SPACE_FULL ||
           (node->space == JOIN_SPACE_OVER && node->copy == JOIN_COPY_NONE);
}

/* How long the node leaves the chain below its write floor, as a rank. */
static uint64_t outage(const struct join_input *input, const struct join_node *node)
{
    if (!is_below_floor(input) || node->copy == JOIN_COPY_CURRENT)
        return 0;
    if (node->copy == JOIN_COPY_COMPLETE)
        return 1;
    return node->state == JOIN_READY ? 2 : 3;
}

static bool is_better(const struct join_input *input, const struct join_node *a,
                      const struct join_node *b)
{
    if (is_cramped(a) != is_cramped(b))
        return is_cramped(b);
    if (outage(input, a) != outage(input, b))
        return outage(input, a) < outage(input, b);
    if (a->shared != b->shared)
        return a->shared < b->shared;
    if (a->copy != b->copy)
        return a->copy > b->copy;
    if (origin_compare(a->position, b->position) != 0)
        return origin_compare(a->position, b->position) > 0;
    uint64_t load_a = ((uint64_t)a->load + 1) * b->weight;
    uint64_t load_b = ((uint64_t)b->load + 1) * a->weight;
    return load_a != load_b ? load_a < load_b : a->state < b->state;
}

static bool is_waited_for(const struct join_input *input, const struct join_node *node,
                          enum join_state state)
{
    return node->state == state && input->now_us < node->until_us;
}

static const struct join_node *find_best(const struct join_input *input)
{
    const struct join_node *best = NULL;
    for (uint32_t i = 0; i < input->nodes_count; i++) {
        const struct join_node *node = &input->nodes[i];
        bool is_queued = is_waited_for(input, node, JOIN_BUSY) && !PLANTED(R197_BUSY_PASSED_OVER);
        if ((node->state == JOIN_READY || is_queued) && has_space(input, node) &&
            (best == NULL || is_better(input, node, best)))
            best = node;
    }
    return best;
}

/* R198: a former member that is away keeps a vacancy. Another former member may take it, unless
 * that costs the chain a failure domain. */
static void find_awaited(const struct join_input *input, struct join_decision *decision)
{
    const struct join_node *best = &decision->best;
    for (uint32_t i = 0; i < input->nodes_count; i++) {
        const struct join_node *node = &input->nodes[i];
        if (!node->is_former || !is_waited_for(input, node, JOIN_AWAY) ||
            (best->is_former && best->shared <= node->shared) ||
            decision->awaited_count == BOUND_CHAIN_MEMBERS)
            continue;
        decision->awaited[decision->awaited_count++] = node->node;
        decision->until_us = u64_min(decision->until_us, node->until_us);
    }
}

static struct join_decision fill_vacancy(const struct join_input *input)
{
    const struct join_node *best = find_best(input);
    struct join_decision decision = {.kind = JOIN_WAIT, .until_us = UINT64_MAX};
    if (best != NULL)
        decision.best = *best;
    find_awaited(input, &decision);
    if (!is_urgent(input) && input->members + decision.awaited_count >= input->replicas)
        return decision;
    if (best == NULL)
        return (struct join_decision){.kind = JOIN_NOBODY};
    if (best->state == JOIN_READY)
        return (struct join_decision){.kind = JOIN_START, .best = *best};
    return (struct join_decision){.kind = JOIN_WAIT,
                                  .best = *best,
                                  .until_us = best->until_us,
                                  .awaited = {best->node},
                                  .awaited_count = best->is_former && !is_urgent(input)};
}

/* R199: a cancelled resync has to compare its data again, so only a large gain is worth that. */
static bool gives_way(const struct join_node *joiner, const struct join_node *best)
{
    bool is_shorter = best->copy >= JOIN_COPY_COMPLETE && best->copy > joiner->copy;
    return (is_shorter && !PLANTED(R199_LONG_COPY_STAYS)) ||
           (is_cramped(joiner) && !is_cramped(best));
}

/* A copy that went on while a former member waits its turn would slow down the resyncs ahead of
 * that member, and be cancelled when the turn comes. */
static bool is_next(const struct join_decision *vacancy)
{
    return vacancy->kind == JOIN_START || (vacancy->best.is_queued && vacancy->awaited_count > 0 &&
                                           vacancy->awaited[0] == vacancy->best.node);
}

struct join_decision join_plan(const struct join_input *input)
{
    PRE(input->members >= 1 && input->members < input->replicas);
    const struct join_node *joiner = input->joiner;
    struct join_decision decision = fill_vacancy(input);
    if (joiner == NULL)
        return decision;
    PRE(joiner->state == JOIN_READY && joiner->copy != JOIN_COPY_NONE);
    bool is_cancelled =
        !has_space(input, joiner) || (is_next(&decision) && gives_way(joiner, &decision.best));
    return (struct join_decision){.kind = is_cancelled ? JOIN_CANCEL : JOIN_KEEP,
                                  .best = decision.best};
}
