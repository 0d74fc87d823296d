/* Orders to delete retired copies (R147). A reply to a heartbeat names a copy only while the
 * predicate holds for it (need.h), and from FEATURES_RETIRED on only after the order is committed.
 * Changes of the list are collected, and proposed as one command at the next tick. */
#ifndef CATENA_CONFIG_MASTER_CORE_RETIRED_ORDERS_H
#define CATENA_CONFIG_MASTER_CORE_RETIRED_ORDERS_H

#include "config_master/core/leader/context.h"
#include "config_master/core/state/retired_table.h"

/* Fills the orders of a BEAT_REPLY that grants a lease: only then does this master surely lead. */
void cm_orders_give(struct cm_core *core, const struct wire_heartbeat *beat,
                    struct wire_message *message);

/* The change may be dropped, so the caller repeats it until it finds it in the state. */
void cm_orders_change(struct cm_core *core, enum cm_retired_change change,
                      const struct cm_node *node, const struct wire_retired *name);
void cm_orders_tick(struct cm_core *core);
void cm_orders_proposed(struct cm_core *core, uint64_t id);
/* Forgets all of cm_core.retired. */
void cm_orders_reset(struct cm_core *core);

#endif
