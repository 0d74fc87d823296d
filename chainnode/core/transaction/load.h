/* Fills a replica's table of intents from its store and its log, and finds out whether records are
 * lost (R83). */
#ifndef CATENA_CHAINNODE_CORE_TRANSACTION_LOAD_H
#define CATENA_CHAINNODE_CORE_TRANSACTION_LOAD_H

#include "chainnode/core/types/cn_internal.h"

void cn_txns_load(struct cn_core *core, struct cn_chain *chain);
/* While records may be lost: starts the repair, and now and then looks whether it has succeeded. */
void cn_txns_reload(struct cn_core *core, struct cn_chain *chain);

#endif
