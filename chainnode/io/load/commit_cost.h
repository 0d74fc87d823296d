/* What a commit costs on this node's disk, and so how long a chunk may wait for it (R194).
 *
 * A commit has a fixed cost, for its seeks and flushes, and a cost for each byte. Small commits
 * show the first and large ones the second. Samples do not expire, because a disk under sustained
 * load makes only large commits. Only commits with chunks count: the others sync one file less.
 *
 * Pure. For one thread at a time; a zeroed struct knows nothing. */
#ifndef CATENA_CHAINNODE_IO_LOAD_COMMIT_COST_H
#define CATENA_CHAINNODE_IO_LOAD_COMMIT_COST_H

#include <stdint.h>

enum { COMMIT_COST_SAMPLES = 8, COMMIT_COST_WAIT_US_MAX = 400000 };

struct commit_sample {
    uint64_t bytes;
    uint64_t took_us;
};

/* The latest commits of one class of sizes. */
struct commit_samples {
    struct commit_sample ring[COMMIT_COST_SAMPLES];
    uint64_t count; /* The number of commits that were ever added. */
};

struct commit_cost {
    struct commit_samples small;
    struct commit_samples large;
    uint64_t last_us;     /* The duration of the latest commit. */
    uint64_t previous_us; /* The duration of the commit before it. */
};

/* A commit with that many bytes of chunks, more than none, was written and synced. */
void commit_cost_note(struct commit_cost *cost, uint64_t bytes, uint64_t took_us);
/* How long a chunk may wait for the disk before that is a queue, and no longer the next commit:
 * the time of two commits and a margin, but at most ten times the fixed cost, and no more than
 * the disk needs for half of the node's `pending_bytes`. 0: not known. */
uint32_t commit_cost_wait_us(const struct commit_cost *cost, uint64_t pending_bytes);

#endif
