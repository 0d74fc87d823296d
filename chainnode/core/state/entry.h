/* The log of a chain in memory: a ring of entries by lsn, counted against the bounds. */
#ifndef CATENA_CHAINNODE_CORE_ENTRY_H
#define CATENA_CHAINNODE_CORE_ENTRY_H

#include "chainnode/core/types/cn_internal.h"

/* The three constructors copy the bytes of slices, and take a reference to `payload` (or NULL). */
struct cn_entry *cn_entry_new(const struct cn_update *update, struct buf *payload);
/* The NOTE that is ordered in place of an update that is refused (R10) or changes nothing. */
struct cn_entry *cn_entry_new_note(const struct cn_update *update, struct buf *payload);
/* The kind must be known (cn_update_can_decode). */
struct cn_entry *cn_entry_decode(const struct wire_forward *flat, struct buf *payload);
/* Only for an entry that was not appended. Accepts NULL. */
void cn_entry_free(struct cn_entry *entry);
/* Frees the entry that waits for its write (R185), if there is one. */
void cn_held_entry_drop(struct cn_chain *chain);
/* The flat form, the same on every replica. Its slices point into the entry. */
void cn_entry_encode(const struct cn_entry *entry, struct wire_forward *ret_flat);
/* The digest of the log after this entry, given the digest before it (R34). */
uint64_t cn_entry_digest(uint64_t before, const struct cn_entry *entry);

struct cn_entry *cn_entry_at(const struct cn_chain *chain, uint64_t lsn);
void cn_entry_append(struct cn_core *core, struct cn_chain *chain, struct cn_entry *entry);
void cn_entry_add_waiter(struct cn_entry *entry, uint64_t conn, uint64_t request);
void cn_entries_bury(struct cn_core *core);
void cn_entries_trim(struct cn_core *core, struct cn_chain *chain);
/* The chain holds exactly the history that ends in `at`, nothing in memory. */
void cn_entries_reset(struct cn_core *core, struct cn_chain *chain, struct origin at,
                      uint64_t digest);
void cn_entries_drop(struct cn_core *core, struct cn_chain *chain);
void cn_entries_forget_conn(struct cn_core *core, uint64_t conn);

#endif
