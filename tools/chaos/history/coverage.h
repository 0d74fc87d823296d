/* The table of features and events that the simulator and catena-chaos both draw from.
 *
 * Serious bugs tend to need two things at once, so a run counts two kinds of cells:
 *   feature x event   the feature was in use while the event was in progress;
 *   event x event     the second event began while the first was in progress. On the diagonal: the
 *                     event occurred twice in a row, with no other event beginning in between.
 * An event is in progress from coverage_begin() to coverage_end(); the caller decides when that
 * is, usually when the cluster has recovered from it.
 *
 * A new feature or event is one more line in the lists below. Pure, and not thread-safe. */
#ifndef CATENA_TOOLS_CHAOS_HISTORY_COVERAGE_H
#define CATENA_TOOLS_CHAOS_HISTORY_COVERAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"
#include "base/text.h"

#define COVERAGE_FEATURE_LIST(X)                                                                   \
    X(OBJECTS, "objects")                                                                          \
    X(MULTIPART, "multipart")                                                                      \
    X(VERSIONS, "versions")                                                                        \
    X(OBJECT_LOCK, "object-lock")                                                                  \
    X(LOCKS, "locks")                                                                              \
    X(APPENDS, "appends")                                                                          \
    X(WATCHES, "watches")                                                                          \
    X(QUOTAS, "quotas")                                                                            \
    X(LIFECYCLE, "lifecycle")                                                                      \
    X(ENCRYPTION, "encryption")                                                                    \
    X(IMPORTS, "imports")                                                                          \
    X(TRANSACTIONS, "transactions")                                                                \
    X(SNAPSHOTS, "snapshots")                                                                      \
    X(CODING, "coding")

#define COVERAGE_EVENT_LIST(X)                                                                     \
    X(FAILOVER, "failover")                                                                        \
    X(POWER_CUT, "power-cut")                                                                      \
    X(CORRUPTION, "corruption")                                                                    \
    X(FULL_DISK, "full-disk")                                                                      \
    X(DRAIN, "drain")                                                                              \
    X(SPLIT, "split")                                                                              \
    X(UPGRADE, "upgrade")                                                                          \
    X(BUCKET_RECREATED, "recreate")                                                                \
    X(RESTORE, "restore")                                                                          \
    X(RESTART_FROM, "restart-from")                                                                \
    X(ROLLBACK, "rollback")

#define COVERAGE_FEATURE_CONSTANT(constant, name) COVERAGE_##constant,
enum coverage_feature { COVERAGE_FEATURE_LIST(COVERAGE_FEATURE_CONSTANT) COVERAGE_FEATURES };
enum coverage_event { COVERAGE_EVENT_LIST(COVERAGE_FEATURE_CONSTANT) COVERAGE_EVENTS };
#undef COVERAGE_FEATURE_CONSTANT

/* A set of features or of events has one bit for each. */
#define COVERAGE_BIT(constant) (UINT32_C(1) << (constant))
#define COVERAGE_ALL_FEATURES (COVERAGE_BIT(COVERAGE_FEATURES) - 1)
#define COVERAGE_ALL_EVENTS (COVERAGE_BIT(COVERAGE_EVENTS) - 1)

struct coverage {
    /* What the program that counts is able to produce. Other cells are printed as out of reach. */
    uint32_t possible_features;
    uint32_t possible_events;
    uint64_t features[COVERAGE_FEATURES][COVERAGE_EVENTS];
    uint64_t pairs[COVERAGE_EVENTS][COVERAGE_EVENTS]; /* [first][second] */

    /* The state of the run in progress; neither saved nor merged. */
    uint32_t in_progress[COVERAGE_EVENTS]; /* how many occurrences have begun and not ended */
    uint32_t counted[COVERAGE_EVENTS];     /* the features counted for the latest occurrence */
    enum coverage_event latest;            /* COVERAGE_EVENTS before the first */
};

const char *coverage_feature_name(enum coverage_feature feature);
const char *coverage_event_name(enum coverage_event event);
/* False if no event has that name. */
bool coverage_event_find(struct slice name, enum coverage_event *ret_event);

/* An empty table. It owns no memory. */
void coverage_init(struct coverage *coverage, uint32_t possible_features, uint32_t possible_events);

/* Occurrences of one event may overlap. Each needs its own coverage_end(). */
void coverage_begin(struct coverage *coverage, enum coverage_event event);
void coverage_end(struct coverage *coverage, enum coverage_event event);
/* The feature is in use now. Counts at most once for each occurrence of an event. */
void coverage_use(struct coverage *coverage, enum coverage_feature feature);

/* Draws the next pair to try: one of the least counted whose events are both in the set `events`,
 * which must not be empty. `random` decides between equals. */
void coverage_draw(const struct coverage *coverage, uint32_t events, uint64_t random,
                   enum coverage_event *ret_first, enum coverage_event *ret_second);

/* Adds the counts of `other`. What was possible for either is possible for the sum. */
void coverage_merge(struct coverage *coverage, const struct coverage *other);
/* Appends the table as lines that begin with "coverage ", for coverage_load(). */
void coverage_save(const struct coverage *coverage, struct text *out);
/* Merges all tables that were saved in `lines`, and skips other lines. False, with nothing merged,
 * if a line that begins with "coverage " is malformed or names an unknown feature or event. */
bool coverage_load(struct coverage *coverage, struct slice lines);

struct coverage_summary {
    unsigned reached;
    unsigned missed;       /* possible, but not reached */
    unsigned out_of_reach; /* not possible for the program that counted */
};
struct coverage_summary coverage_summarize(const struct coverage *coverage);
/* Appends both tables as Markdown that also reads well in a terminal, and the summary. */
void coverage_print(const struct coverage *coverage, struct text *out);

#endif
