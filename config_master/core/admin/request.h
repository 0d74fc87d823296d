/* An administrative request in progress, and the ways in which an operation continues or ends
 * it. Answering a request frees it. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_REQUEST_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_REQUEST_H

#include "config_master/core/leader/context.h"

/* The caller has checked that name and text fit, and that there are fewer than CM_REQUESTS. */
struct cm_request *cm_request_new(struct cm_core *core, uint64_t conn,
                                  const struct wire_message *message);
/* Forgets the request without an answer. */
void cm_request_free(struct cm_core *core, struct cm_request *request);
/* The request that waits in that phase for the proposal, read or change with that id, or NULL. */
struct cm_request *cm_request_find(struct cm_core *core, uint64_t id, enum cm_request_phase phase);
struct slice cm_request_name(const struct cm_request *request);
struct slice cm_request_text(const struct cm_request *request);
/* An ADMIN_REPLY with only the common fields; also for what never became a cm_request. */
struct wire_message *cm_emit_admin_reply(struct cm_core *core, uint64_t conn, uint64_t request);
/* Emits an empty ADMIN_REPLY for the caller to fill, and frees the request. */
struct wire_message *cm_request_answer(struct cm_core *core, struct cm_request *request);
/* Answers with the bucket and frees the request. */
void cm_request_answer_bucket(struct cm_core *core, struct cm_request *request,
                              const struct cm_bucket *bucket);
/* Answers with that outcome and frees the request. version 0: that of the map. */
void cm_request_reply(struct cm_core *core, struct cm_request *request, enum err err,
                      uint64_t value, uint64_t version, const char *format, ...)
    __attribute__((format(printf, 6, 7)));
/* Proposes the item under the nonce of the request, which is answered when the outcome is known.
 * An item that is too large is refused, and the request freed. */
void cm_request_propose(struct cm_core *core, struct cm_request *request, struct cm_item *item);
/* Asks Raft to confirm the leadership; then the cm_op_..._ready() of the operation is called. */
void cm_request_read(struct cm_core *core, struct cm_request *request);

#endif
