/* The history of a watched bucket in one chain (R56): a row for each change, numbered without
 * holes, and a *ledger* that says which numbers are there (spaces.h). An entry carries what the
 * ledger becomes. Changes are read by number and never by a walk, so one that is missing is
 * noticed. */
#ifndef CATENA_CHAINNODE_CORE_HISTORY_H
#define CATENA_CHAINNODE_CORE_HISTORY_H

#include "chainnode/core/types/cn_internal.h"

/* The changes [first, next) are kept. */
struct cn_ledger {
    uint64_t first;
    uint64_t next;
    uint64_t bytes;        /* of their rows */
    struct origin version; /* of the entry that changed it last */
};

/* After every entry with lsn <= limit; {1, 1, 0} if there has been no change. */
enum err cn_ledger_get(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                       uint64_t limit, struct cn_ledger *ret_ledger);
/* One that a ledger names; ERR_NOT_FOUND if it is not there. Its key and ETag are valid until the
 * next step.
 */
enum err cn_change_get(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                       uint64_t number, struct wire_change *ret_change);
/* What a change counts in a ledger. */
uint64_t cn_change_bytes(const struct wire_change *change);

/* At the head: the entry is the next change of its bucket, if that is watched. */
void cn_history_stamp(struct cn_core *core, struct cn_chain *chain, struct cn_update *update,
                      uint8_t change, uint8_t cause);
/* For an update whose feed.first is not 0. */
void cn_history_apply(struct cn_core *core, struct cn_chain *chain, const struct cn_update *update,
                      struct kv_batch *batch);

/* Reads a feed's ledger and up to `count_max` of its changes from `number` on (0: none), only to
 * bring them into the store's cache. Returns how many changes it has read. For any thread. */
uint32_t cn_history_load(const struct kv *kv, uint32_t chain, uint64_t bucket, uint64_t number,
                         uint32_t count_max);

#endif
