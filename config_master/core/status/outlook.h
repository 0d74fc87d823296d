/* What status tells of the near future: what moves and for how long, who is being drained, and for
 * each chain that is not whole why, since when, what happens by itself and what a person should do.
 * Leader-local: made from the state and from what nodes say now. */
#ifndef CATENA_CONFIG_MASTER_CORE_STATUS_OUTLOOK_H
#define CATENA_CONFIG_MASTER_CORE_STATUS_OUTLOOK_H

#include "config_master/core/cm_core.h"
#include "config_master/core/state/cm_state.h"

/* What moves, who is drained, and what becomes of chains that are not whole, into an ADMIN_REPLY.
 */
void cm_outlook_status(struct cm_core *core, struct wire_message *message);
/* What it takes to empty a node. */
void cm_outlook_drain(struct cm_core *core, const struct cm_node *node,
                      struct wire_message *message);

#endif
