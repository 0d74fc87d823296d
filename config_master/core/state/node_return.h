/* Whether a node that is down is expected back (R156): cm_node.expected in the log and in
 * snapshots. The leader decides it in leader/patience.c. */
#ifndef CATENA_CONFIG_MASTER_CORE_STATE_NODE_RETURN_H
#define CATENA_CONFIG_MASTER_CORE_STATE_NODE_RETURN_H

#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/codec.h"

/* Has no effect if the node is alive, if the value would not rise, or below the feature level. */
void cm_return_raise(struct cm_apply *apply, struct cm_node *node, enum cm_return expected);
void cm_apply_node_return(struct cm_apply *apply, const struct cm_item *item);

/* The nodes that cm_returns_write() lists. */
uint32_t cm_returns_count(const struct cm_state *state);
void cm_returns_write(struct cm_writer *writer, const struct cm_state *state);
void cm_returns_read(struct cm_reader *reader, struct cm_state *state);

#endif
