/* The tasks of a mirror: each takes a key and gives the target what the source has for it. All
 * calls are the main thread's. */
#ifndef CATENA_TOOLS_CATENA_MIRROR_WORKERS_H
#define CATENA_TOOLS_CATENA_MIRROR_WORKERS_H

#include "tools/catena/mirror/mirror_barrier.h"
#include "tools/catena/mirror/mirror_report.h"
#include "tools/catena/mirror/mirror_target.h"

struct mirror_workers {
    const struct mirror_plan *plan;
    struct pool pool;
    struct mirror_review review; /* the main thread's */
    pthread_mutex_t mutex;       /* guards what follows */
    struct mirror_queue queue;
    struct mirror_barrier barrier;
    struct mirror_tally tally;
    size_t tasks;           /* in the pool, and not begun: one for each key that waits */
    uint64_t remark_due_us; /* an outage is not told for each key */
};

void mirror_workers_start(struct mirror_workers *workers, const struct mirror_plan *plan);
/* key: without the prefix. changed: see mirror_queue.h. is_deleted: the source is known to have
 * lost the key and the target to have it, so its deletion may be held without asking either. */
void mirror_workers_add(struct mirror_workers *workers, struct slice key,
                        struct catena_version changed, bool is_deleted);
/* The queue and the barrier may be used between these two. */
void mirror_workers_lock(struct mirror_workers *workers);
void mirror_workers_unlock(struct mirror_workers *workers);
/* Prints what they have done since the last call. */
struct mirror_tally mirror_workers_report(struct mirror_workers *workers);
/* Breaks off what is under way, reports, and releases. */
struct mirror_tally mirror_workers_stop(struct mirror_workers *workers);

#endif
