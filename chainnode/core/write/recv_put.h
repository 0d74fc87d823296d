/* PUT at the head: admission (R6), condition against the newest accepted state, outcome fixed. */
#ifndef CATENA_CHAINNODE_CORE_RECV_PUT_H
#define CATENA_CHAINNODE_CORE_RECV_PUT_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_put(struct cn_core *core, const struct cn_event *event);
/* The shape of the request, before anything is looked up. */
enum err cn_put_check_shape(const struct wire_put *put, struct slice payload);
/* The kind and the body, as far as the request gives them. */
void cn_put_set_body(struct cn_update *update, const struct wire_put *put);

#endif
