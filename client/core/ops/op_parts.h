/* PARTS_LIST: the parts of a multipart upload, as the tail knows them (D18). */
#ifndef CATENA_CLIENT_CORE_OPS_OP_PARTS_H
#define CATENA_CLIENT_CORE_OPS_OP_PARTS_H

#include "client/core/state/op.h"

void parts_fill(struct cl_core *core, struct op *op, const struct cl_row *row,
                struct wire_message *message);
void parts_receive(struct cl_core *core, struct request *request,
                   const struct wire_parts_listed *listed);

#endif
