/* The key log: which records each entry changed while the chain lacked a replica (R65, D78).
 *
 * The keys are taken from the batch that applies the entry, so a new kind of entry or family needs
 * no code here. A log has no gaps and ends at the chain's stored position; whatever would break
 * that deletes it. Without it, a resync compares all records, and a repair has only the replica
 * checksum to tell which records are current (R143).
 *
 * Records in META:
 *   "j/" chain        the first and last LSN, and the log's size
 *   "k/" chain, LSN   the entry's epoch, the log digest after it, and its keys (key_list.h).
 *                     The first record has no keys: it is the position at which the log begins. */
#ifndef CATENA_CHAINNODE_CORE_REPLICA_KEY_LOG_H
#define CATENA_CHAINNODE_CORE_REPLICA_KEY_LOG_H

#include "chainnode/core/types/cn_internal.h"

struct cn_logged {
    struct origin origin;
    uint64_t digest;
    struct slice keys;
};

/* Whether the feature level allows catch-ups. A restarted node knows that before any heartbeat. */
bool cn_catch_up_is_on(const struct cn_core *core);
/* Whether the entries that the chain applies now are logged. */
bool cn_key_log_is_wanted(const struct cn_core *core, const struct cn_chain *chain);

enum err cn_key_log_load(struct cn_core *core, struct cn_chain *chain);
/* Logs an entry that was applied by the operations of `batch` from index `first_op` on. */
void cn_key_log_applied(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                        struct kv_batch *batch, size_t first_op);
/* Logs an entry that a catch-up has brought. It must follow the chain's settled position. */
void cn_key_log_append(struct cn_core *core, struct cn_chain *chain, const struct cn_logged *logged,
                       struct kv_batch *batch);
/* Called with each state record: stores the log's bounds, or deletes a log that is of no use. */
void cn_key_log_write(struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch);

/* `ret_logged->keys` points into `record`. */
bool cn_logged_decode(uint64_t lsn, struct slice record, struct cn_logged *ret_logged);
/* Returns a reference to the record of this LSN, or NULL if it is absent or unreadable. */
struct buf *cn_key_log_read(const struct cn_core *core, const struct cn_chain *chain, uint64_t lsn,
                            struct cn_logged *ret_logged);

#endif
