/* Sessions and sequence numbers: what makes a retried update run at most once (R11, D4).
 *
 * The master gives session ids. Each chain numbers the updates of a session from 1; a *lane* is
 * that numbering. With each update goes the floor: every number below it has its answer (or was
 * given up), so the chain may forget those outcomes. At most BOUND_SESSION_WINDOW numbers are
 * between floor and next. */
#ifndef CATENA_CLIENT_CORE_SEND_SESSION_H
#define CATENA_CLIENT_CORE_SEND_SESSION_H

#include "client/core/state/op.h"

/* (session, chain): numbers updates from 1 without holes (D4). */
struct lane {
    uint32_t chain;
    struct lane *half;   /* made of this one by the last split, */
    uint32_t half_chain; /* which made this chain: to be used no longer than that takes */
    uint64_t session;
    uint64_t next_seq;
    bool is_current;          /* new updates of the chain use it */
    struct list_node ops;     /* struct op.lane_node: numbered and unanswered, in seq order */
    struct list_node waiting; /* struct op.lane_node: not numbered yet */
};

/* Gives the update a lane and a sequence number. False: it waits for a session or for room in the
 * lane. */
bool session_number(struct cl_core *core, struct op *op);
/* The lowest number of the operation's lane that has no answer yet. */
uint64_t session_floor(const struct op *op);
/* The operation's number is answered or given up. */
void session_leave(struct cl_core *core, struct op *op);
/* The request for a session has ended: its waiters go on or retry. */
void session_opened(struct cl_core *core, enum err err, const struct wire_admin_reply *reply);
/* The chain no longer knows the lane's session: later updates use another one. */
void session_expired(struct cl_core *core, struct lane *lane);
/* A lane that continues the numbers of `lane` in the child chain of a split. */
struct lane *session_split(struct cl_core *core, struct lane *lane, uint32_t chain);
/* Frees the lane if it is empty and new updates do not use it. */
void session_lane_left(struct cl_core *core, struct lane *lane);
/* Call it after all operations were released. */
void session_release_all(struct cl_core *core);

#endif
