/* PUT, DELETE, STAGE, ABORT, LOCK: what is sent to the head, and its answer. */
#ifndef CATENA_CLIENT_CORE_OPS_OP_UPDATE_H
#define CATENA_CLIENT_CORE_OPS_OP_UPDATE_H

#include "client/core/state/op.h"

void update_fill(struct cl_core *core, struct op *op, const struct cl_row *row,
                 struct wire_message *message);
/* The one committed outcome of (session, seq): final whichever copy it answers, and whatever the
 * epoch (R19: an acknowledgement of a write may be accepted from an older epoch). */
void update_receive(struct cl_core *core, struct request *request,
                    const struct wire_updated *updated);

/* The rest also serves the parts of transactions. */

/* What has to hold of the version that is deleted. */
struct id128 update_version_condition(const struct cl_submit *in);
enum err update_outcome(const struct wire_updated *updated);
/* If the result is PROTECTED, decodes from its `current` what forbids the update. */
void update_take_protection(struct cl_result *result);
/* Adds to the result what the put itself says about its value. */
void update_describe_value(const struct cl_submit *put, struct cl_result *result);

#endif
