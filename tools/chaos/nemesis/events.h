/* How the faults and workloads of catena-chaos map to the table of features and events
 * (history/coverage.h): which cells a history has reached, and which faults to try next. */
#ifndef CATENA_TOOLS_CHAOS_EVENTS_H
#define CATENA_TOOLS_CHAOS_EVENTS_H

#include "tools/chaos/history/coverage.h"
#include "tools/chaos/nemesis/nemesis.h"

/* Only the simulator rolls the masters back. */
#define CHAOS_EVENTS (COVERAGE_ALL_EVENTS & ~COVERAGE_BIT(COVERAGE_ROLLBACK))

/* False if the nemesis is none of the table's events. */
bool event_of(const struct nemesis *nemesis, enum coverage_event *ret_event);

/* Fills in a table from a history. An event is in progress until the cluster has recovered from its
 * fault; a feature is in use if a client of its workload was answered in that time. */
void events_count(const struct book *book, const struct faults *faults, struct coverage *ret_table);

/* Chooses faults so that all pairs of events are tried equally often. */
struct events_plan {
    struct coverage drawn;
    struct prng prng;
    bool has_next; /* the pair in `next` was drawn and did not fit into the last round */
    enum coverage_event next[2];
};
/* Plans the pairs in which at least one event is in the set `wanted`; those with an upgrade only if
 * `can_upgrade`. False if there is no such pair. */
bool events_plan_init(struct events_plan *plan, uint32_t wanted, bool can_upgrade, uint64_t seed);
/* Appends at most `pairs` pairs for one new cluster to *only, in the form of --only. Returns true
 * if that cluster has to start with the older release. */
bool events_plan_round(struct events_plan *plan, uint32_t pairs, struct text *only);

#endif
