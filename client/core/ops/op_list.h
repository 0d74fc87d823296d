/* LIST: one request per node that holds tails, merged in key order; complete or an error (R18).
 *
 * A scan covers every chain exactly once. Each part's answer has to name exactly the (chain, epoch)
 * pairs that were asked, of epochs not older than any seen (R19); a part that fails is asked again,
 * perhaps of another node. list_page.h says how many entries each node is asked for.
 *
 * Multipart uploads and versions are listed in the same way, by (key, id): all of one key are on
 * one chain. A bucket is empty when it has no versions either. */
#ifndef CATENA_CLIENT_CORE_OPS_OP_LIST_H
#define CATENA_CLIENT_CORE_OPS_OP_LIST_H

#include "client/core/state/op.h"

/* Sends one request to each connected tail of the chains that are still open. */
void list_advance(struct cl_core *core, struct op *op);
/* Keeps the answer; with the last one, merges them all. */
void list_receive(struct cl_core *core, struct request *request,
                  const struct wire_message *message);
/* Reopens the parts whose chains have another tail or epoch now. True: the operation should be
 * woken. */
bool list_map_changed(struct cl_core *core, struct op *op);

#endif
