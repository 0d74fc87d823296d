/* GET, STAT, CHUNK_GET and FRAGMENT_GET: what is sent, and how answers are checked before anybody
 * sees them. */
#ifndef CATENA_CLIENT_CORE_OPS_OP_GET_H
#define CATENA_CLIENT_CORE_OPS_OP_GET_H

#include "client/core/state/op.h"

void get_fill(struct cl_core *core, struct op *op, const struct cl_row *row,
              struct wire_message *message);
void get_receive_object(struct cl_core *core, struct request *request,
                        const struct wire_message *message);
void get_receive_chunk(struct cl_core *core, struct request *request,
                       const struct wire_message *message);
void get_fill_fragment(const struct op *fetch, struct wire_message *message);
void get_receive_fragment(struct cl_core *core, struct request *request,
                          const struct wire_message *message);

#endif
