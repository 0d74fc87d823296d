/* What was seen of one key, and whether a linearizable store may show that. */
#ifndef CATENA_TOOLS_CHAOS_HISTORY_HISTORY_H
#define CATENA_TOOLS_CHAOS_HISTORY_HISTORY_H

#include "base/text.h"
#include "tools/chaos/history/check_linear.h"
#include "tools/chaos/history/check_listing.h"

struct history {
    char name[32];
    struct linear_op *ops;
    uint32_t count;
    uint32_t capacity;
    struct listing *listings;
    uint32_t listings_count;
    uint32_t listings_capacity;
};

void history_record(struct history *history, const struct linear_op *op);
void history_release(struct history *history);
const char *history_outcome_name(enum linear_outcome outcome);

enum history_verdict {
    HISTORY_GOOD,
    HISTORY_BAD,
    HISTORY_OLD, /* a version below one that was seen before, or two for one value */
    HISTORY_TOO_HARD,
};

/* Good: the history is linearizable, its listings are complete, and every value has one version,
 * which only grow. Otherwise *why is appended a sentence. */
enum history_verdict history_judge(const struct history *history,
                                   struct origin (*version_of)(const void *context, uint32_t value),
                                   const void *context, struct text *why);

#endif
