/* How long an attempt may take, and when the next one begins.
 *
 * Delays double from backoff_min to backoff_max with jitter. A retry that may add to an overload
 * (refused for load, unanswered) costs a token of the client's budget, which refills slowly and by
 * successes: under overload the clients' load shrinks instead of growing. A redirection by a newer
 * row costs nothing. */
#ifndef CATENA_CLIENT_CORE_STATE_BACKOFF_H
#define CATENA_CLIENT_CORE_STATE_BACKOFF_H

#include "client/core/state/op.h"

/* How long the operation waits for an answer before that is late (outcome/late.h). */
uint64_t backoff_attempt_us(const struct cl_core *core, const struct op *op);
/* How long its request may make no progress before it is sent again. */
uint64_t backoff_resend_us(const struct cl_core *core, const struct op *op);
/* The operation waits before its next attempt, which takes a token of the budget if `costs`. */
void backoff_begin(struct cl_core *core, struct op *op, bool costs);
/* The delay is over: wakes the operation, or extends the delay if the budget is empty. */
void backoff_end(struct cl_core *core, struct op *op);
/* A success adds to the budget. */
void backoff_earn(struct cl_core *core);

#endif
