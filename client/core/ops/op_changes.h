/* CHANGES: one long poll of one tail for the history of its chains (R56). It follows its chains to
 * another tail as long as they stay together; feed.c sorts them anew when they do not. */
#ifndef CATENA_CLIENT_CORE_OPS_OP_CHANGES_H
#define CATENA_CLIENT_CORE_OPS_OP_CHANGES_H

#include "client/core/state/op.h"

/* No single request can ask for these cursors any more. */
bool changes_are_scattered(const struct cl_core *core, const struct op *op);
/* The map has all that the request needs. */
bool changes_have_rows(const struct cl_core *core, const struct op *op);
void changes_fill(const struct cl_core *core, struct op *op, struct wire_message *message);
void changes_receive(struct cl_core *core, struct request *request,
                     const struct wire_changed *changed);

#endif
