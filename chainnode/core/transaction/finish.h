/* Drives every transaction of a node's chains to its end, without help from a client (R79, R80).
 * All that a new head needs for that is in the records. */
#ifndef CATENA_CHAINNODE_CORE_TRANSACTION_FINISH_H
#define CATENA_CHAINNODE_CORE_TRANSACTION_FINISH_H

#include "chainnode/core/transaction/structs.h"

void cn_txns_init(struct cn_core *core);
/* After the chains were freed. */
void cn_txns_free(struct cn_core *core);
/* For each FLUSH while core->txns.is_active. Requests whose keys became free go to `receive`. */
void cn_txns_flush(struct cn_core *core, cn_client_receiver *receive);
/* Reports the oldest open transaction of the chains that this node heads (D59). */
bool cn_txns_progress(const struct cn_core *core, struct wire_job *ret_job);

static inline uint64_t cn_txns_due_us(const struct cn_core *core)
{
    return core->txns.is_active ? CN_TXN_WORK(core)->due_us : UINT64_MAX;
}

#endif
