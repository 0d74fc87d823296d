/* A committed outcome is a number without words. For retention, locks and appends the operation
 * says what it means. */
#ifndef CATENA_CLIENT_CORE_OUTCOME_EXPLAIN_OUTCOME_H
#define CATENA_CLIENT_CORE_OUTCOME_EXPLAIN_OUTCOME_H

#include "base/text.h"
#include "client/core/state/op.h"

/* Says why a chain refused an update, where its answer has only numbers. False: nothing to say. */
bool explain_outcome(const struct op *op, const struct cl_result *result, struct text *text);

#endif
