/* What a mirror prints. Main thread. */
#ifndef CATENA_TOOLS_CATENA_MIRROR_REPORT_H
#define CATENA_TOOLS_CATENA_MIRROR_REPORT_H

#include "tools/catena/mirror/mirror_source.h"

struct mirror_tally {
    uint64_t events[MIRROR_EVENT_KINDS];
    uint64_t bytes;
    uint64_t same;
    uint64_t absent;    /* how often a key had no current value at the source */
    uint64_t failed;    /* how often a key was given up */
    enum cli_exit exit; /* of the first of them */
    bool is_over;       /* a failure that all keys would share */
    /* The present state. */
    size_t pending;
    size_t given_up; /* keys whose last attempt was refused */
    size_t uncopied; /* those of them of which the target lacks a value */
    size_t held;     /* deletions (mirror_barrier.h) */
    bool is_at_mark; /* mirror_queue.h */
};

/* The versions that a failback has found only at the target. Begin with zeros. */
struct mirror_review {
    struct mirror_reviewed *versions;
    size_t count;
    uint64_t hidden;
};

void mirror_report_event(const struct cli *cli, struct mirror_review *review, struct slice key,
                         const struct mirror_event *event);
void mirror_report_summary(const struct cli *cli, const struct mirror_tally *tally,
                           const char *event);
/* Warns of the transactions that the hidden versions may have split (D204). Empties the review. */
void mirror_report_review(const struct cli *cli, struct mirror_review *review);

#endif
