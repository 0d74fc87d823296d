/* SCRUB: an operator wants nodes to read all their data now, or to stop. Leader-local: the order
 * travels with the answers to heartbeats, and the request is answered when each node that is alive
 * has told that it has it. An order for all nodes goes to the masters too. Their scrubs are short,
 * so the answer waits for the result. What nodes say of their scrubs is kept for STATUS. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_OP_SCRUB_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_OP_SCRUB_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/leader/live.h"

void cm_op_scrub(struct cm_core *core, struct cm_request *request);
/* What the node has to hear with the answer to its heartbeat. */
void cm_scrub_order(const struct cm_live *live, struct wire_beat_reply *reply);
/* A heartbeat told of the node's scrub. */
void cm_scrub_told(struct cm_core *core, struct cm_live *live, const struct wire_scrub *scrub);
/* Answers the requests that wait for nobody any more. */
void cm_scrub_answer(struct cm_core *core);
/* Answers a request whose deadline has passed. */
void cm_scrub_expired(struct cm_core *core, struct cm_request *request);
/* The scrubs of all nodes, into an ADMIN_REPLY. */
void cm_scrub_status(const struct cm_core *core, struct wire_message *message);

#endif
