/* The recorded transactions on one group of keys, as input for check_serial.h.
 *
 * Clients choose the ids, and may describe one transaction in several entries: its call before it
 * is sent, so that a killed client leaves an unknown outcome; its return; and for a snapshot, each
 * later read. Pure. */
#ifndef CATENA_TOOLS_CHAOS_HISTORY_TRANSACTION_LOG_H
#define CATENA_TOOLS_CHAOS_HISTORY_TRANSACTION_LOG_H

#include <stdbool.h>

#include "base/map.h"
#include "tools/chaos/history/check_serial.h"

enum { TRANSACTION_GROUP_BYTES = 16 };

enum transaction_kind { TRANSACTION_WRITE, TRANSACTION_READ, TRANSACTION_SNAPSHOT };

struct transaction_access {
    uint32_t key;
    bool is_write;
    struct serial_value value; /* The writer is a client's id. A write has only the position. */
};

struct transaction_entry {
    uint32_t id; /* above 0 */
    enum transaction_kind kind;
    uint64_t call_us;            /* counts in the first entry of an id */
    uint64_t return_us;          /* without an outcome: when the reads were made, or 0 */
    enum serial_outcome outcome; /* SERIAL_UNKNOWN: this entry does not tell it */
    struct transaction_access *accesses;
    uint32_t count;
};

struct transaction_log {
    char group[TRANSACTION_GROUP_BYTES];
    uint32_t accounts; /* The balances of the keys below this number add up to 0. */
    struct logged_entry **entries;
    uint32_t count;
    uint32_t capacity;
    struct map calls; /* id -> its first entry */
};

void transaction_log_init(struct transaction_log *log, const char *group, uint32_t accounts);
void transaction_log_release(struct transaction_log *log);
/* Copies the entry. A write must be added before any read of it. Returns false, and adds nothing,
 * if the transaction would return before its call. */
bool transaction_log_add(struct transaction_log *log, const struct transaction_entry *entry);
/* How many transactions of that kind are known to have succeeded. */
uint32_t transaction_log_committed(const struct transaction_log *log, enum transaction_kind kind);
/* True if the log is strictly serializable. Otherwise appends the earliest anomaly to `why`, and
 * sets *ret_at_us to the time at which it showed. */
bool transaction_log_judge(const struct transaction_log *log, struct text *why,
                           uint64_t *ret_at_us);

#endif
