/* The log of a chain in memory: a ring of entries by lsn, counted against the bounds. */
#ifndef CATENA_CHAINNODE_CORE_ENTRY_H
#define CATENA_CHAINNODE_CORE_ENTRY_H

#include "chainnode/core/types/cn_internal.h"

struct cn_entry *cn_entry_new(const struct wire_forward *f, struct buf *payload);
/* The chunks [first, end) that are written with the pending row of an entry; most have none. */
struct cn_chunk_span {
    struct id128 upload;
    uint32_t first;
    uint32_t end;
};
struct cn_chunk_span cn_entry_chunks(const struct wire_forward *f);
/* Does an entry from outside name what its kind needs, and carry what it names? */
bool cn_entry_names_are_sound(const struct wire_forward *f);
bool cn_entry_payload_is_sound(const struct wire_forward *f, struct slice payload);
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
