/* Reads several keys at one instant (R84): in rounds, until two in a row agree. No key changed
 * between its two reads, so the values are those of any instant between the rounds. A round fetches
 * only the values that are missing or outdated. If rounds disagree, the keys are reserved at their
 * heads, which only helps progress: the comparison alone makes the result right. */
#ifndef CATENA_CLIENT_CORE_OPS_OP_MULTI_GET_H
#define CATENA_CLIENT_CORE_OPS_OP_MULTI_GET_H

#include "client/core/state/op.h"

void multi_get_advance(struct cl_core *core, struct op *op);

#endif
