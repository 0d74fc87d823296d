/* Schedules of snapshots (R95) as text, one line each: "daily every=86400s keep=7 lock=0s\n".
 * Requests carry such a line, and SECTION_SCHEDULES of a bucket's configuration holds them all. It
 * is text because operators review it after a restore (D113). */
#ifndef CATENA_BASE_SCHEDULE_H
#define CATENA_BASE_SCHEDULE_H

#include "base/bounds.h"
#include "base/text.h"

enum { SCHEDULE_LINE_SIZE = 96 };

struct schedule {
    char name[BOUND_SCHEDULE_NAME_BYTES + 1];
    uint32_t every_s;
    uint32_t keep;
    uint32_t lock_s;
};

/* NULL, or the rule that the schedule breaks. */
const char *schedule_problem(const struct schedule *schedule);
/* Returns line. */
char *schedule_format(const struct schedule *schedule, char line[SCHEDULE_LINE_SIZE]);
/* Takes the first line from *rest. False if there is none, or it is not a valid schedule. */
bool schedule_next(struct slice *rest, struct schedule *ret_schedule);

/* When the period began that contains now_ms. */
uint64_t schedule_period_ms(const struct schedule *schedule, uint64_t now_ms);
/* The name of that period's snapshot. Returns name. */
char *schedule_snapshot_name(const struct schedule *schedule, uint64_t now_ms,
                             char name[BOUND_SNAPSHOT_NAME_BYTES + 1]);
/* Whether this schedule, and no other, gives names like that of this scheduled snapshot. */
bool schedule_has_named(const struct schedule *schedule, const char *name);

#endif
