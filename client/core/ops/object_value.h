/* Verifies the value that comes with the answer to a GET (S12), and narrows a manifest to the parts
 * that the operation selects (R126). */
#ifndef CATENA_CLIENT_CORE_OPS_OBJECT_VALUE_H
#define CATENA_CLIENT_CORE_OPS_OBJECT_VALUE_H

#include "client/core/cl_core.h"

/* `message` is an OBJECT. False: its payload is corrupt. Otherwise *ret_payload is a reference for
 * the caller or NULL, and `result` has the offsets of the parts in it. */
bool object_value_take(const struct cl_submit *in, const struct wire_message *message,
                       struct cl_result *result, struct buf **ret_payload);

#endif
