/* The work that one request may spend on evaluating policies (D147). It is counted in steps of
 * a few nanoseconds, not measured, so a request gets the same answer on a busy gateway. Pure.
 *
 * Once a budget is exhausted, the functions that take it return early with meaningless results.
 * Whoever turns a result into a verdict checks gw_policy_budget_is_exhausted() afterwards. */
#ifndef CATENA_TOOLS_GATEWAY_S3_POLICY_BUDGET_H
#define CATENA_TOOLS_GATEWAY_S3_POLICY_BUDGET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    GW_POLICY_REQUEST_STEPS = 20000000,
    /* A request gets more for each thing that it is about. */
    GW_POLICY_OPERATION_STEPS = 2000000, /* of a transaction or multi-get */
    GW_POLICY_OBJECT_STEPS = 250000,     /* of DeleteObjects */
    GW_POLICY_BUCKET_STEPS = 10000,      /* of ListBuckets */
};

#define GW_POLICY_BUDGET_MESSAGE                                                                   \
    "Access Denied. Evaluating the policies for this request takes too much work. Use shorter "    \
    "keys and headers, name fewer objects, or use fewer wildcards in the policies."

/* All zero at first. Where a pointer to it is NULL, there is no limit. */
struct gw_policy_budget {
    uint64_t spent;
    uint64_t extra;    /* allowed beyond GW_POLICY_REQUEST_STEPS */
    bool is_exhausted; /* stays set, even if `extra` grows */
};

/* False: the budget is exhausted. */
static inline bool gw_policy_spend(struct gw_policy_budget *budget, uint64_t steps)
{
    if (budget == NULL)
        return true;
    budget->spent += steps;
    if (budget->spent > GW_POLICY_REQUEST_STEPS + budget->extra)
        budget->is_exhausted = true;
    return !budget->is_exhausted;
}

static inline bool gw_policy_budget_is_exhausted(const struct gw_policy_budget *budget)
{
    return budget != NULL && budget->is_exhausted;
}

#endif
