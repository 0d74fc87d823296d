#include "tools/chaos/nemesis/events.h"

#include <string.h>

#include "base/contract.h"

/* chains-split does nothing after it has doubled the chains so often. */
enum { SPLITS_PER_CLUSTER = 2 };

static const struct {
    const char *nemesis;
    enum coverage_event event;
} events[] = {
    {"kill-worker", COVERAGE_FAILOVER},
    {"kill-host", COVERAGE_FAILOVER},
    {"kill-leader-and-node", COVERAGE_FAILOVER},
    {"power-cut-host", COVERAGE_POWER_CUT},
    {"power-cut-all", COVERAGE_POWER_CUT},
    {"power-cut-torn", COVERAGE_POWER_CUT},
    {"chunks-corrupt", COVERAGE_CORRUPTION},
    {"records-corrupt", COVERAGE_CORRUPTION},
    {"chunk-lost", COVERAGE_CORRUPTION},
    {"disk-fills", COVERAGE_FULL_DISK},
    {"disks-fill", COVERAGE_FULL_DISK},
    {"node-drained", COVERAGE_DRAIN},
    {"chains-split", COVERAGE_SPLIT},
    {"change-release", COVERAGE_UPGRADE},
    {"bucket-recreated", COVERAGE_BUCKET_RECREATED},
    {"masters-restored", COVERAGE_RESTORE},
    {"restored-twice", COVERAGE_RESTORE},
    {"chain-restarted", COVERAGE_RESTART_FROM},
};

static const struct {
    const char *workload;
    enum coverage_feature feature;
} features[] = {
    {"register", COVERAGE_OBJECTS},
    {"s3.upload", COVERAGE_MULTIPART},
    {"version", COVERAGE_VERSIONS},
    {"s3.version", COVERAGE_VERSIONS},
    {"retain", COVERAGE_OBJECT_LOCK},
    {"lock", COVERAGE_LOCKS},
    {"append", COVERAGE_APPENDS},
    {"watch", COVERAGE_WATCHES},
    {"quota", COVERAGE_QUOTAS},
    {"s3.lifecycle", COVERAGE_LIFECYCLE},
    {"s3.encrypt", COVERAGE_ENCRYPTION},
    {"txn.bank", COVERAGE_TRANSACTIONS},
    {"txn.skew", COVERAGE_TRANSACTIONS},
    {"txn.append", COVERAGE_TRANSACTIONS},
    {"txn.rename", COVERAGE_TRANSACTIONS},
    {"txn.twins", COVERAGE_TRANSACTIONS},
    {"snapshot", COVERAGE_SNAPSHOTS},
    {"coding", COVERAGE_CODING},
};

/* Only the simulator has a workload of imports. */
#define CHAOS_FEATURES (COVERAGE_ALL_FEATURES & ~COVERAGE_BIT(COVERAGE_IMPORTS))

/* Re-creating a bucket affects that bucket alone. What counts is therefore not the workloads, but
 * the features that nemesis/bucket_recreated.c uses in its bucket. */
static const uint32_t recreated_features =
    CHAOS_FEATURES & ~(COVERAGE_BIT(COVERAGE_LIFECYCLE) | COVERAGE_BIT(COVERAGE_ENCRYPTION) |
                       COVERAGE_BIT(COVERAGE_CODING));

bool event_of(const struct nemesis *nemesis, enum coverage_event *ret_event)
{
    for (size_t i = 0; i < ARRAY_COUNT(events); i++) {
        if (strcmp(events[i].nemesis, nemesis->name) == 0) {
            *ret_event = events[i].event;
            return true;
        }
    }
    return false;
}

/* ---- counting ---- */

static bool was_answered(const struct book *book, const char *workload, uint64_t from_us,
                         uint64_t until_us)
{
    for (uint32_t i = 0; i < book->count; i++) {
        const struct page *page = book->pages[i];
        uint32_t count = page_is_of(page, workload) ? page->count : 0;
        for (const struct record *at = page->records; count > 0; at++, count--) {
            if (at->outcome != RECORD_FAILED && at->outcome != RECORD_UNKNOWN &&
                at->return_us >= from_us && at->return_us <= until_us)
                return true;
        }
    }
    return false;
}

static uint32_t features_used(const struct book *book, const struct fault *fault)
{
    uint32_t used = 0;
    for (size_t i = 0; i < ARRAY_COUNT(features); i++) {
        if (was_answered(book, features[i].workload, fault->begin_us,
                         fault->whole_us == 0 ? fault->end_us : fault->whole_us))
            used |= COVERAGE_BIT(features[i].feature);
    }
    return used;
}

void events_count(const struct book *book, const struct faults *faults, struct coverage *ret_table)
{
    coverage_init(ret_table, CHAOS_FEATURES, CHAOS_EVENTS);
    for (uint32_t i = 0; i < faults->count; i++) {
        const struct fault *fault = &faults->items[i];
        uint32_t used = fault->events_count == 0 ? 0 : features_used(book, fault);
        for (uint32_t e = 0; e < fault->events_count; e++) {
            enum coverage_event event = fault->events[e];
            uint32_t set = event == COVERAGE_BUCKET_RECREATED ? recreated_features : used;
            coverage_begin(ret_table, event);
            for (unsigned feature = 0; feature < COVERAGE_FEATURES; feature++)
                ret_table->features[feature][event] += (set & COVERAGE_BIT(feature)) != 0;
        }
        for (uint32_t e = 0; e < fault->events_count; e++)
            coverage_end(ret_table, fault->events[e]);
    }
}

/* ---- planning ---- */

/* Draws faults for a cell: a pair, or on the diagonal one fault to be done twice. False if no
 * faults of these events can overlap. */
static bool draw_strike(struct prng *prng, enum coverage_event first, enum coverage_event second,
                        struct strike *ret_strike)
{
    uint64_t found = 0;
    for (size_t i = 0; i < ARRAY_COUNT(events); i++) {
        for (size_t k = 0; events[i].event == first && k < ARRAY_COUNT(events); k++) {
            struct strike strike = {nemesis_find(events[i].nemesis),
                                    first == second ? NULL : nemesis_find(events[k].nemesis)};
            if (events[k].event == second && strike_is_possible(&strike) &&
                prng_below(prng, ++found) == 0)
                *ret_strike = strike;
        }
    }
    return found > 0;
}

bool events_plan_init(struct events_plan *plan, uint32_t wanted, bool can_upgrade, uint64_t seed)
{
    bool is_any = false;
    *plan = (struct events_plan){0};
    prng_init(&plan->prng, seed);
    coverage_init(&plan->drawn, COVERAGE_ALL_FEATURES, COVERAGE_ALL_EVENTS);
    for (enum coverage_event first = 0; first < COVERAGE_EVENTS; first++) {
        for (enum coverage_event second = 0; second < COVERAGE_EVENTS; second++) {
            struct strike strike;
            uint32_t both = COVERAGE_BIT(first) | COVERAGE_BIT(second);
            bool is_planned = (both & wanted) != 0 &&
                              (can_upgrade || (both & COVERAGE_BIT(COVERAGE_UPGRADE)) == 0) &&
                              draw_strike(&plan->prng, first, second, &strike);
            /* The least counted cell is drawn, so the others never are. */
            plan->drawn.pairs[first][second] = is_planned ? 0 : UINT64_MAX;
            is_any = is_any || is_planned;
        }
    }
    return is_any;
}

static uint32_t count_in_next(const struct events_plan *plan, enum coverage_event event)
{
    return (uint32_t)(plan->next[0] == event) + (uint32_t)(plan->next[1] == event);
}

bool events_plan_round(struct events_plan *plan, uint32_t pairs, struct text *only)
{
    uint32_t splits = 0;
    for (uint32_t count = 0; count < pairs; count++) {
        struct strike strike = {0};
        char name[STRIKE_NAME_BYTES];
        if (!plan->has_next)
            coverage_draw(&plan->drawn, COVERAGE_ALL_EVENTS, prng_next(&plan->prng), &plan->next[0],
                          &plan->next[1]);
        bool is_upgrade = count_in_next(plan, COVERAGE_UPGRADE) > 0;
        splits += count_in_next(plan, COVERAGE_SPLIT);
        plan->has_next = splits > SPLITS_PER_CLUSTER || (is_upgrade && count > 0);
        if (plan->has_next)
            break;
        plan->drawn.pairs[plan->next[0]][plan->next[1]]++;
        bool is_drawn = draw_strike(&plan->prng, plan->next[0], plan->next[1], &strike);
        INVARIANT(is_drawn);
        strike_name(&strike, name);
        text_append(only, "%s%s", count == 0 ? "" : ",", name);
        if (strike.beside == NULL)
            text_append(only, ",%s", name);
        if (is_upgrade)
            return true;
    }
    return false;
}
