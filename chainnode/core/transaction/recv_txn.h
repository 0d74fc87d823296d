/* TXN at a head: PREPARE (R77), COMMIT (R78) and ABORT. wire/transaction.h has the contract. The
 * request has passed the queue (queue.h), so none of its keys has another transaction's intent. */
#ifndef CATENA_CHAINNODE_CORE_TRANSACTION_RECV_TXN_H
#define CATENA_CHAINNODE_CORE_TRANSACTION_RECV_TXN_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_txn(struct cn_core *core, const struct cn_event *event);

#endif
