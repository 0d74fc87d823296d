/* The deletions that a mirror holds back (R176). Pure; the caller locks.
 *
 * A deletion is *held* from when a worker first wants to make it. The main thread *seals* those
 * that are held, has everything copied that the source had by then, and *releases* the sealed ones.
 * A deletion is named by its key and a version id, so a key that never rests still gets its turn.
 */
#ifndef CATENA_TOOLS_CATENA_MIRROR_BARRIER_H
#define CATENA_TOOLS_CATENA_MIRROR_BARRIER_H

#include "tools/catena/mirror/mirror_queue.h"

struct mirror_deletion {
    struct slice key;
    struct catena_version id;      /* zeros: the key's only value */
    bool is_marker;                /* it hides a value, and removes none */
    struct catena_version changed; /* mirror_queue.h */
};

struct mirror_barrier {
    void *by_name; /* tsearch(3) */
    struct list_node oldest_first;
    size_t count;
    uint64_t next_number;
    uint64_t sealed_below;
    uint64_t released_below;
};

void mirror_barrier_init(struct mirror_barrier *barrier);
void mirror_barrier_release(struct mirror_barrier *barrier);
/* True if it was released. Otherwise it is held from now on. */
bool mirror_barrier_passes(struct mirror_barrier *barrier, struct mirror_deletion deletion);
/* The source has a value again, so the key's next deletion is another one. */
void mirror_barrier_forget(struct mirror_barrier *barrier, struct slice key);

/* Takes back an earlier release. */
void mirror_barrier_seal(struct mirror_barrier *barrier);
/* How many of the sealed deletions remove something for good. */
uint64_t mirror_barrier_removals(const struct mirror_barrier *barrier);
/* Releases the sealed deletions, and adds their keys to the queue. */
void mirror_barrier_lift(struct mirror_barrier *barrier, struct mirror_queue *queue);
/* Forgets the released ones, once the workers have made them. */
void mirror_barrier_lower(struct mirror_barrier *barrier);

#endif
