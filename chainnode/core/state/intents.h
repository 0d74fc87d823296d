/* The transaction records of a serving replica, in memory, so that a key without an intent costs no
 * read. The table follows the log; only entries change it.
 *
 * A transaction is indexed by hashes of what it holds: keys, staged uploads and fences. Two things
 * with the same hash wait for each other, which is safe. */
#ifndef CATENA_CHAINNODE_CORE_STATE_INTENTS_H
#define CATENA_CHAINNODE_CORE_STATE_INTENTS_H

#include "chainnode/core/types/cn_internal.h"

/* The text of the BUSY that ends a long wait. */
#define CN_INTENT_TEXT "an unfinished transaction holds the key; if this lasts, see catena status"

uint64_t cn_intent_hash(const struct cn_core *core, uint64_t bucket, struct slice key);
uint64_t cn_intent_hash_of_id(const struct cn_core *core, struct id128 id);
uint64_t cn_intent_hash_of_fence(const struct cn_core *core, uint64_t bucket, struct slice lock);

/* ---- following the log ---- */

/* Takes a reference to `value`. NULL: the record is malformed. */
struct cn_txn *cn_intents_add(struct cn_core *core, struct cn_chain *chain, struct slice key,
                              struct origin origin, struct buf *value);
/* An entry in CN_TXN_BUCKET enters the log, or leaves it. */
void cn_intents_appended(struct cn_core *core, struct cn_chain *chain,
                         const struct cn_entry *entry);
void cn_intents_trimmed(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry);
void cn_intents_set_state(struct cn_core *core, struct cn_chain *chain, enum cn_txns_state state);
void cn_intents_drop(struct cn_core *core, struct cn_chain *chain);

/* ---- the newest accepted state, for heads ---- */

/* The open transaction with this id, or one that holds this hash; or NULL. */
struct cn_txn *cn_txn_by_id(const struct cn_core *core, const struct cn_chain *chain,
                            struct id128 id);
struct cn_txn *cn_txn_holding(const struct cn_core *core, const struct cn_chain *chain,
                              uint64_t hash);
/* Notes that a request waits for it. */
void cn_txn_await(struct cn_core *core, struct cn_txn *txn);
/* The same for all of the chain's transactions. */
void cn_intents_await(struct cn_core *core, const struct cn_chain *chain);
/* Its home is asked now, which aborts it unless it has committed (R80). */
void cn_txn_hurry(struct cn_core *core, struct cn_txn *txn);
/* Hurries every open transaction that writes to the bucket. False: there is certainly none. */
bool cn_intents_hurry(struct cn_core *core, struct cn_chain *chain, uint64_t bucket);
/* What open transactions may add to the bucket. */
struct cn_amount cn_intents_amount(const struct cn_chain *chain, uint64_t bucket);

/* ---- for readers (R81); only records up to the position `limit` count ---- */

/* Whether the committed state of the key may lack a write of a committed transaction. */
bool cn_intents_hide_key(const struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                         struct slice key, uint64_t limit);
/* The same for the stored records of the keys with this prefix. */
bool cn_intents_hide_prefix(const struct cn_chain *chain, uint64_t bucket, struct slice prefix,
                            uint64_t limit);
/* Tells the head that a reader waits. If the message is lost, the wait is only a little longer. */
void cn_intents_report_reader(struct cn_core *core, struct cn_chain *chain);
/* The limit for a read that arrives now: a transaction with a later record has not committed yet.
 */
static inline uint64_t cn_arrival_lsn(const struct cn_chain *chain)
{
    return chain->committed > chain->inherited || PLANTED(R81_INHERITED_INTENT_PASSED)
               ? chain->committed
               : chain->inherited;
}

/* ---- restarts of a transaction's other chains, as the node's map shows them (R160) ---- */

void cn_txn_note_restarts(const struct cn_core *core, struct cn_txn_record *record);
bool cn_txn_has_newer_restart(const struct cn_core *core, const struct cn_txn_record *record);

#endif
