/* Restores by reference (R177, R178), in a bucket of their own. work_snapshots.c takes its
 * snapshots and judges them; the checks of replicas find chunks that are missing or left over. */
#ifndef CATENA_TESTS_SIM_WORK_RESTORES_H
#define CATENA_TESTS_SIM_WORK_RESTORES_H

#include "tests/sim/check/check_snapshots.h"

#define RESTORED_BUCKET "undone"

/* A snapshot of that bucket. All zero: there is none yet. */
struct restore_source {
    uint64_t id;
    const struct view *objects;
};

bool restores_are_on(const struct world *world);
void restores_begin(struct restore_source (*choose)(void));

#endif
