/* What follows when a request was refused or lost: a retry, a redirection, or the end of its
 * operation. state/backoff.h has the delays, and late.h deals with requests that get no answer. */
#ifndef CATENA_CLIENT_CORE_OUTCOME_RETRY_H
#define CATENA_CLIENT_CORE_OUTCOME_RETRY_H

#include "client/core/state/op.h"

enum {
    CL_NO_BUCKET_CHECKS = 5, /* how often a node's NO_BUCKET is checked with the leader */
};

/* The server refused the request, or its answer is unusable. Frees the request. has_newer_row: the
 * refusal brought a newer chain configuration. */
void retry_refused(struct cl_core *core, struct request *request, enum err err, struct slice text,
                   bool has_newer_row);
/* May another copy take effect although one was refused? refused: that one, or NULL if it is freed.
 */
bool retry_is_in_doubt(const struct op *op, const struct request *refused);
/* The request's connection has closed. Frees the request. */
void retry_lost(struct cl_core *core, struct request *request, enum err err);

#endif
