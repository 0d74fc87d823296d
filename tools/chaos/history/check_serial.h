/* Is a history of transactions over several keys strictly serializable?
 *
 * It is if its dependency graph has no cycle (Adya, "Weak consistency", 1999), once the graph also
 * has an edge from each transaction to those that were called after it returned. The dependencies
 * come from what clients saw, as in Elle (Kingsbury and Alvaro, 2020). That needs two things:
 *   - Every value names its *writer*: the id of the transaction that wrote it.
 *   - Every write has a *position* above 0 that orders the writes of its key: the length of the
 *     list in a list-append workload, or else the version that the store gave it.
 * A read of a list is recorded as its last element and its length, and an append as such a read
 * and a write. So values need not hold the whole list.
 *
 * Plain reads and writes are transactions of one key. A multi-get is a transaction that only reads.
 * So is a snapshot: it has the times of its creation, and its reads are added whenever it is read.
 *
 * Judging n accesses takes O(n log n) time and about 100 n bytes. Pure, and not thread-safe. */
#ifndef CATENA_TOOLS_CHAOS_HISTORY_CHECK_SERIAL_H
#define CATENA_TOOLS_CHAOS_HISTORY_CHECK_SERIAL_H

#include <stdint.h>

#include "base/text.h"

enum serial_outcome {
    SERIAL_UNKNOWN, /* it may take effect at any time after its call, or never */
    SERIAL_COMMITTED,
    SERIAL_ABORTED, /* nobody may see its writes */
};

/* The writer of a key's first state, which has position 0. */
#define SERIAL_INITIAL UINT32_C(0)
/* The writer of a value that cannot name it, such as a deleted key. Only its balance is checked. */
#define SERIAL_ANONYMOUS UINT32_MAX

struct serial_value {
    uint32_t writer;
    uint64_t position;
    int64_t balance; /* if the key is an account */
};

struct serial_history;

/* Keys are numbers. Those below `accounts`, which may be 0, form a bank: a committed transaction
 * that reads all of them has to find `total`. */
struct serial_history *serial_new(uint32_t accounts, int64_t total);
void serial_free(struct serial_history *history); /* NULL is allowed */

/* Returns the id of a new transaction: 1, 2, ... Its outcome is unknown until serial_return().
 * `kind` names it in reports ("transfer", "snapshot") and must outlive the history. All times come
 * from one monotonic clock; equal times count as concurrent. */
uint32_t serial_call(struct serial_history *history, const char *kind, uint64_t call_at);
void serial_return(struct serial_history *history, uint32_t id, enum serial_outcome outcome,
                   uint64_t return_at);

/* Accesses may be added in any order, also after the return. */

/* The transaction read the value, or has it as a condition. Some client must really have seen the
 * value: it counts as proof that its writer committed. A key may be read more than once. */
void serial_read(struct serial_history *history, uint32_t id, uint32_t key,
                 struct serial_value value);
/* At most once for each key of a transaction. A position of 0 means that the writer does not know
 * it; readers may. */
void serial_write(struct serial_history *history, uint32_t id, uint32_t key, uint64_t position);
/* Instead of serial_write(), for a write that may have been lost although the rest of its
 * transaction took effect. It counts only if somebody has read it. */
void serial_write_in_doubt(struct serial_history *history, uint32_t id, uint32_t key);

enum serial_verdict {
    SERIAL_GOOD,
    SERIAL_INVENTED_READ,     /* a value that nobody wrote to that key */
    SERIAL_ABORTED_READ,      /* a value of an aborted transaction */
    SERIAL_UNREPEATABLE_READ, /* one transaction or snapshot shows two values of a key */
    SERIAL_DUPLICATE_WRITE,   /* one write at two positions: it ran twice */
    SERIAL_WRONG_TOTAL,
    SERIAL_LOST_UPDATE, /* two writes at one position */
    SERIAL_WRITE_SKEW,  /* a cycle of transactions that each missed the next one's write */
    SERIAL_CYCLE,       /* any other cycle of dependencies, such as half a transaction seen */
    SERIAL_STALE,       /* serializable, but not in the order of real time */
};

/* Unless the verdict is good, appends a sentence to `why` that names the transactions and keys.
 * The history may grow and be judged again. */
enum serial_verdict serial_judge(struct serial_history *history, struct text *why);

#endif
