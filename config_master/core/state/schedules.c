#include "config_master/core/state/schedules.h"

#include "base/contract.h"
#include "base/paused.h"
#include "base/planted.h"
#include "base/sections.h"

void cm_schedules_of(const struct cm_bucket *bucket, struct cm_schedules *ret_schedules)
{
    struct slice lines = cm_bucket_section(bucket, SECTION_SCHEDULES + PAUSED_OFFSET);
    ret_schedules->is_paused = lines.data != NULL;
    if (!ret_schedules->is_paused)
        lines = cm_bucket_section(bucket, SECTION_SCHEDULES);
    ret_schedules->count = 0;
    while (ret_schedules->count < BOUND_BUCKET_SCHEDULES &&
           schedule_next(&lines, &ret_schedules->items[ret_schedules->count]))
        ret_schedules->count++;
}

/* The schedule's next older snapshot, or NULL. `from` is the list's head or a snapshot's link. */
static struct cm_snapshot *older(const struct cm_bucket *bucket, const struct schedule *schedule,
                                 const struct list_node *from)
{
    for (struct list_node *at = from->previous; at != &bucket->snapshots; at = at->previous) {
        struct cm_snapshot *snapshot = CONTAINER_OF(at, struct cm_snapshot, link);
        if (snapshot->state == WIRE_SNAPSHOT_READY || PLANTED(R95_UNFINISHED_COUNTS))
            if (snapshot->is_scheduled && schedule_has_named(schedule, snapshot->name))
                return snapshot;
    }
    return NULL;
}

const struct cm_snapshot *cm_schedule_newest(const struct cm_bucket *bucket,
                                             const struct schedule *schedule)
{
    return older(bucket, schedule, &bucket->snapshots);
}

struct cm_snapshot *cm_schedules_expired(const struct cm_state *state,
                                         const struct cm_bucket *bucket,
                                         const struct cm_schedules *schedules)
{
    for (uint32_t i = 0; i < schedules->count && !schedules->is_paused; i++) {
        const struct schedule *schedule = &schedules->items[i];
        struct cm_snapshot *snapshot = older(bucket, schedule, &bucket->snapshots);
        for (uint32_t newer = 0; snapshot != NULL; newer++) {
            if (newer >= schedule->keep &&
                (!cm_snapshot_is_locked(state, snapshot) || PLANTED(R95_LOCKED_EXPIRES)))
                return snapshot;
            snapshot = older(bucket, schedule, &snapshot->link);
        }
    }
    return NULL;
}
