/* DELETE at the head: of an object, or of a multipart upload (D18). Deleting what is not there is
 * an outcome like any other (R10). */
#ifndef CATENA_CHAINNODE_CORE_RECV_DELETE_H
#define CATENA_CHAINNODE_CORE_RECV_DELETE_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_delete(struct cn_core *core, const struct cn_event *event);
/* The head deletes an object, if it is there, as a client would. */
void cn_delete_own(struct cn_core *core, struct cn_chain *chain, uint64_t bucket, struct slice key);

#endif
