/* The threads of a mirror: each takes a key and gives the target what the source has for it. All
 * calls are the main thread's. */
#ifndef CATENA_TOOLS_CATENA_MIRROR_WORKERS_H
#define CATENA_TOOLS_CATENA_MIRROR_WORKERS_H

#include "tools/catena/mirror/mirror_target.h"

struct mirror_plan {
    struct cli *cli;
    const struct name
        *from; /* its key, and that of the target's name: empty, or ends with a slash */
    struct mirror_target *target;
    unsigned jobs;
    bool deletes;
    uint64_t created_ms; /* of the source's bucket; only with --delete or --versions */
    bool is_once;
    bool is_failback;
};

struct mirror_tally {
    uint64_t events[MIRROR_EVENT_KINDS];
    uint64_t bytes;
    uint64_t same;
    uint64_t failed;    /* were given up */
    enum cli_exit exit; /* of the first of them */
    bool is_over;       /* a failure that all keys would share */
    size_t pending;
    bool is_at_mark; /* mirror_queue.h */
};

extern const char *const mirror_event_names[MIRROR_EVENT_KINDS];

/* NULL: there are no threads to be had. */
struct mirror_workers *mirror_workers_start(const struct mirror_plan *plan);
/* key: without the prefix. changed: see mirror_queue.h. */
void mirror_workers_add(struct mirror_workers *workers, struct slice key,
                        struct catena_version changed);
void mirror_workers_mark(struct mirror_workers *workers);
/* Prints what they have done since the last call. */
struct mirror_tally mirror_workers_report(struct mirror_workers *workers);
/* Breaks off what is under way, reports, and frees. */
struct mirror_tally mirror_workers_stop(struct mirror_workers *workers);

/* Whether to try again what has failed since then. Any thread. */
bool mirror_has_patience(const struct mirror_plan *plan, uint64_t since_us);

#endif
