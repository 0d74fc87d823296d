/* The requests that other nodes send to a holder (R104, R105). */
#ifndef CATENA_CHAINNODE_CORE_HOLDER_SERVE_H
#define CATENA_CHAINNODE_CORE_HOLDER_SERVE_H

#include "chainnode/core/holder/changes.h"

/* A put without a stub only says that the slot should have the fragment (R213). The answer is
 * ERR_EXISTS if it has, and ERR_OK once it is marked as wanted. Older releases refuse it. */
void cn_recv_fragment_put(struct cn_core *core, const struct cn_event *event);
void cn_recv_fragment_delete(struct cn_core *core, const struct cn_event *event);
void cn_recv_fragment_get(struct cn_core *core, const struct cn_event *event);
void cn_recv_fragment_list(struct cn_core *core, const struct cn_event *event);
/* The record stays, because the fault may pass, until a verified fragment replaces it. False:
 * it is the key that cannot be read, so the fragment may be intact. */
bool cn_recv_fragment_corrupt(struct cn_core *core, const struct cn_fragment_name *name);
/* Answers the request behind a change that is durable, if there was one. */
void cn_slot_change_answer(struct cn_core *core, const struct cn_slot_change *change);

#endif
