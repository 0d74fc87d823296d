/* The twin of a chain: the upper half of its range under the number that it will have when the
 * chain is split (R50). Each member makes its own, from its own rows, a little at a time, while
 * every batch that concerns the upper half goes to both. */
#ifndef CATENA_CHAINNODE_CORE_TWIN_H
#define CATENA_CHAINNODE_CORE_TWIN_H

#include "chainnode/core/state/twin_state.h"
#include "chainnode/core/types/cn_internal.h"

/* Begins what the map asks for, ends what it does not ask for any more. */
void cn_twin_tick(struct cn_core *core);
/* The twin is left: the chain has no serving role here any more, or its half is a chain now. */
void cn_twin_end(struct cn_core *core, struct cn_chain *chain);

/* When the next part may be copied; UINT64_MAX: not before something else happens. */
uint64_t cn_twin_due_us(const struct cn_core *core);
/* A part is to be copied as soon as all that was applied is stored: apply nothing more before. */
bool cn_twin_waits(const struct cn_core *core, const struct cn_chain *chain);
/* If it is due: the next part. Comes before all that the chain itself writes in this batch. */
void cn_twin_copy(struct cn_core *core, struct cn_job_batch *out);
bool cn_twin_progress(const struct cn_core *core, struct wire_job *ret_job);
/* Around what one entry writes: what concerns the upper half is written for the twin too. */
void cn_twin_look(const struct cn_core *core, struct cn_chain *chain,
                  const struct cn_update *update);
void cn_twin_follow(struct cn_core *core, struct cn_chain *chain, const struct cn_update *update,
                    struct kv_batch *batch, size_t from);
/* After cn_twin_look, before the entry is applied. The twin has no log, so it gets an entry's
 * chunks only now: nothing would refer to them if a restart took the twin as it is (R62). */
void cn_twin_write_chunks(const struct cn_chain *chain, const struct cn_entry *entry,
                          struct kv_batch *batch);
/* With the state row of the chain. */
void cn_twin_state_write(struct cn_core *core, struct cn_chain *chain,
                         const struct cn_state_row *row, struct kv_batch *batch, uint64_t token);
/* A batch of the chain was stored: the masters may have to hear of it. */
void cn_twin_stored(struct cn_core *core, struct cn_chain *chain);

bool cn_twin_is_whole(const struct cn_core *core, const struct cn_chain *chain);
/* Of both halves, in a frozen epoch in which nothing is pending here; 0: not known yet. */
uint64_t cn_twin_hash(const struct cn_core *core, const struct cn_chain *chain);

/* After cn_twin_look, for an entry that is applied. A restore moves chunks from a kept record to a
 * record that the copy may have passed, so they get a turn of their own (R178). */
void cn_twin_note_takeover(struct cn_twin *twin, const struct cn_entry *entry);
void cn_twin_free(struct cn_twin *twin);

#endif
