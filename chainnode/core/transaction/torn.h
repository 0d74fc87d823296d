/* Names the keys of transactions that a chain restart may have torn (R160). Only a transaction that
 * still has a record can be named: one that had finished has left no trace of its other keys. */
#ifndef CATENA_CHAINNODE_CORE_TRANSACTION_TORN_H
#define CATENA_CHAINNODE_CORE_TRANSACTION_TORN_H

#include "chainnode/core/types/cn_internal.h"

/* The head ends this record. If one of the transaction's chains was restarted since the record was
 * stored, this raises an alarm for each of its writes, or for the home key if it has none left. */
void cn_torn_report(struct cn_core *core, const struct cn_txn *txn);

#endif
