/* Transactions that were not resolved when the nodes stopped (R77-R80). */
#ifndef CATENA_CHAINNODE_SALVAGE_INTENTS_H
#define CATENA_CHAINNODE_SALVAGE_INTENTS_H

#include "chainnode/salvage/view.h"

/* A write that cannot be carried out, because the outcome is not known or its records are lost.
 * `part` is NULL if the whole transaction cannot be read. `value` is what it would have put, if
 * that is known; its `version` is that of the transaction's record. */
typedef void salvage_doubt_fn(void *context, const struct cn_txn_part *part,
                              const struct cn_object_state *value);

/* Adds the writes of the chain's committed transactions to view->resolved. */
void salvage_intents_resolve(struct salvage_view *view, salvage_doubt_fn *doubt, void *context);

#endif
