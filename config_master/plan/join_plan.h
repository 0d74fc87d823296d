/* join_plan: a table of nodes -> who fills a vacancy of an under-replicated chain (R197-R199).
 *
 * What it is: a pure function. No clock, no memory between calls, no I/O. What it is not: the judge
 * of who is alive, busy or barred. The leader fills the table (leader/joiners.c), and chain_plan
 * turns the decision into a change of the chain.
 *
 * The joiner is whoever restores the chain soonest. Nodes that are not away are ranked by:
 *   1. space: a node that the chain would fill comes last;
 *   2. the write floor, if the chain is below it: a catch-up, then a resync by comparison, then a
 *      node that can begin now;
 *   3. the fewest failure domains in common with the chain;
 *   4. the fewest bytes to copy: the better copy, then the newer one;
 *   5. the fewest replicas for its weight, which is where rebalancing would move the chain.
 * Among equals a ready node wins, and then the first in the table. If the best node is busy, the
 * chain waits for it. Every wait ends at the node's `until_us`.
 *
 * No decision undoes another: a joiner that has just been started is kept while the table stays
 * the same, and a node for which a joiner is cancelled is then started or waited for. */
#ifndef CATENA_CONFIG_MASTER_PLAN_JOIN_PLAN_H
#define CATENA_CONFIG_MASTER_PLAN_JOIN_PLAN_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bounds.h"
#include "wire/messages.h"

enum join_state {
    JOIN_READY, /* it can begin a resync now */
    JOIN_BUSY,  /* it can after its other resyncs, or within seconds */
    JOIN_AWAY,  /* it is down or barred, and nobody knows for how long */
};

/* What the node has of the chain, in the order of the work that is left. */
enum join_copy {
    JOIN_COPY_NONE,
    JOIN_COPY_PART,
    JOIN_COPY_COMPLETE, /* it needs a resync by comparison, and may be corrupt (R45) */
    JOIN_COPY_CURRENT,  /* it needs only the changes since it left (R66) */
};

enum join_space {
    JOIN_SPACE_FITS,
    JOIN_SPACE_OVER, /* with this chain, its disk is above the limit for repairs (R157) */
    JOIN_SPACE_FULL, /* its disk has reached the reserve */
};

/* A node that is no member of the chain. */
struct join_node {
    uint32_t node;
    enum join_state state;
    uint64_t until_us; /* unless it is ready, the chain waits for it only before this time */
    bool is_queued;    /* it is busy, and could begin now but for other resyncs */
    bool is_former;    /* it has left the chain since that was last fully replicated */
    enum join_copy copy;
    struct origin position; /* of an intact copy; otherwise none */
    enum join_space space;
    uint32_t shared; /* grows with the failure domains that it shares with the members */
    uint32_t load;   /* the replicas that it has or is getting, including stale ones */
    uint32_t weight; /* above 0 */
};

struct join_input {
    uint64_t now_us;
    uint32_t members; /* at least 1, and fewer than `replicas` */
    uint32_t replicas;
    uint32_t write_floor;
    bool is_crowded; /* the disk of some member is nearly full */
    const struct join_node *nodes;
    uint32_t nodes_count;
    /* The chain's joiner in `nodes`, or NULL. It is ready, and has the copy that it began with, or
     * a part if it began with none. */
    const struct join_node *joiner;
};

enum join_kind {
    JOIN_NOBODY, /* no node can take a replica */
    JOIN_WAIT,   /* for `best`, which is busy, or for former members that keep all vacancies */
    JOIN_START,  /* `best` joins */
    JOIN_KEEP,   /* the joiner goes on */
    JOIN_CANCEL, /* the joiner gives way to `best`, or has no space */
};

struct join_decision {
    enum join_kind kind;
    struct join_node best; /* who joins, now or after the wait; node 0: there is none */
    uint64_t until_us;     /* WAIT: the first of the waits ends then */
    /* WAIT: the former members that a chain waits for while it takes writes (R198). */
    uint32_t awaited[BOUND_CHAIN_MEMBERS];
    uint32_t awaited_count;
};

struct join_decision join_plan(const struct join_input *input);

#endif
