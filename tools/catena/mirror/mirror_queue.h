/* The keys that a mirror has to look at. Pure; the caller locks.
 *
 * A key is in it once, however often it changes, and one worker has it at a time: two copies of a
 * key never overtake each other. A key that is added while a worker has it comes up once more, for
 * that worker may have read the source already. */
#ifndef CATENA_TOOLS_CATENA_MIRROR_QUEUE_H
#define CATENA_TOOLS_CATENA_MIRROR_QUEUE_H

#include "base/list.h"
#include "base/slice.h"
#include "client/include/catena.h"

enum mirror_failure {
    MIRROR_FAILURE_NONE,
    MIRROR_FAILURE_COPY,  /* the target lacks a value */
    MIRROR_FAILURE_OTHER, /* a removal or an update of a version was refused */
    MIRROR_FAILURES,
};

struct mirror_job {
    struct slice key; /* a NUL follows it */
    /* The oldest version id that the changes concern; zeros: any version may differ. It is
     * constant while the job is taken. */
    struct catena_version changed;
    struct catena_version changed_since; /* the same, for the additions since it was taken */
    struct list_node waiting;
    enum mirror_failure failure; /* of its last finish */
    uint64_t failing_since_us;   /* the workers' */
    bool is_parked;              /* it has failed, and waits for another change of its key */
    bool is_taken;
    bool is_stale; /* added again since it was taken */
    unsigned owed; /* so often it has to be finished before the mark is reached */
};

struct mirror_queue {
    void *jobs; /* by key: tsearch(3) */
    struct list_node waiting;
    size_t count; /* waiting or taken */
    size_t taken;
    size_t owing;
    size_t failures[MIRROR_FAILURES]; /* keys whose last finish had that failure */
};

void mirror_queue_init(struct mirror_queue *queue);
void mirror_queue_release(struct mirror_queue *queue);
void mirror_queue_add(struct mirror_queue *queue, struct slice key, struct catena_version changed);
bool mirror_queue_has(const struct mirror_queue *queue, struct slice key);
/* The one that has waited longest; NULL: none waits. It is given back by one of the next two. */
struct mirror_job *mirror_queue_take(struct mirror_queue *queue);
/* A failure counts until a later finish of the key has none. Only the first 10,000 keys are
 * remembered for that; further ones count for ever. */
void mirror_queue_finish(struct mirror_queue *queue, struct mirror_job *job,
                         enum mirror_failure failure);
/* It failed, and waits behind the others. */
void mirror_queue_retry(struct mirror_queue *queue, struct mirror_job *job);

size_t mirror_queue_given_up(const struct mirror_queue *queue);

/* The mark is reached when every addition before it was followed by a take and its finish, whatever
 * was added later: so a position can be saved though the queue is never empty. Replaces an earlier
 * mark. */
void mirror_queue_mark(struct mirror_queue *queue);
bool mirror_queue_is_at_mark(const struct mirror_queue *queue);

#endif
