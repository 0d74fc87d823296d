/* The entries that a head orders for a transaction: its record, its writes, and the end of its
 * intents (R79). All are ordinary entries, so replicas, resyncs and splits treat them like others.
 */
#ifndef CATENA_CHAINNODE_CORE_TRANSACTION_RESOLVE_H
#define CATENA_CHAINNODE_CORE_TRANSACTION_RESOLVE_H

#include "chainnode/core/objects/structs.h"

/* Whether this node is the chain's head, and may order entries that finish a transaction now. */
bool cn_txn_may_order(const struct cn_core *core, const struct cn_chain *chain);
/* Orders the entry that stores the record, with the session and the waiter of `admission`. NULL:
 * the node halts. */
struct cn_txn *cn_txn_store(struct cn_core *core, struct cn_chain *chain,
                            struct cn_admission *admission, const struct cn_txn_record *record);
void cn_txn_delete(struct cn_core *core, struct cn_txn *txn);
/* Orders the writes of a committed transaction, and ends `txn`. The home keeps a commit record
 * without parts. False: a write has to wait, usually for a repair; call again later. */
bool cn_txn_resolve(struct cn_core *core, struct cn_txn *txn);
/* The NOTE that remembers a commit record's idempotency key, apart from those of plain puts. */
struct cn_update cn_txn_token_update(const struct cn_chain *chain,
                                     const struct cn_txn_record *record);

#endif
