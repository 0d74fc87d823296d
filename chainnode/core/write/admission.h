/* Whether a head takes an update, and how it enters the chain (R6, R10, R20, R36, R37). */
#ifndef CATENA_CHAINNODE_CORE_ADMISSION_H
#define CATENA_CHAINNODE_CORE_ADMISSION_H

#include "chainnode/core/objects/structs.h"
#include "chainnode/core/types/spaces.h"
#include "wire/spare.h"

/* REFUSED to the sender of the update; `text` may be NULL. Returns false, for checks to pass on. */
bool cn_admit_refuse(struct cn_core *core, const struct cn_admission *admission, enum err err,
                     const char *text);
bool cn_admit_key(struct cn_core *core, const struct cn_admission *admission);
/* Has the cluster that feature level (base/features.h)? Else it was refused. */
bool cn_admit_level(struct cn_core *core, const struct cn_admission *admission, uint32_t level);
/* A record that the update depends on cannot be read. Stops the node, but see `awaits_repair`. */
void cn_admit_read_failed(struct cn_core *core, const struct cn_admission *admission, enum err err);
/* The chain, if this node may consider the update as its head; else it was refused. */
struct cn_chain *cn_admit_chain(struct cn_core *core, const struct cn_admission *admission);
/* Whether the write would need a record that is corrupt, in a gap or lost (R60, R144). */
bool cn_admit_is_barred(struct cn_core *core, struct cn_chain *chain,
                        const struct cn_admission *admission);
/* Freeze, floor, space, windows, bucket. `is_growing`: needs space. */
bool cn_admit_room(struct cn_core *core, struct cn_chain *chain,
                   const struct cn_admission *admission, bool is_growing);
/* The first node with a full disk from this replica to the tail; 0 if there is none, or if an older
 * release in between does not report which it is. */
uint32_t cn_full_node(const struct cn_core *core, const struct cn_chain *chain);
/* The least that a replica from this one to the tail has to spare (R142). */
enum wire_spare cn_chain_spare(const struct cn_core *core, const struct cn_chain *chain);
/* R142, for an entry that writes `bytes` and is admitted on a full disk too. False: it was refused,
 * with `why` if no spare space is expected back. */
bool cn_admit_spare(struct cn_core *core, const struct cn_chain *chain,
                    const struct cn_admission *admission, uint64_t bytes, const char *why);
/* May a head order something of its own now, that no client asked for? */
bool cn_may_admit_own(const struct cn_chain *chain);
/* False: it was refused, because its entry would replace intact copies by a corrupt value. */
bool cn_admit_value(struct cn_core *core, struct cn_chain *chain,
                    const struct cn_admission *admission);
/* Gives the entry its origin, keeps it, forwards it; the client waits. conn 0: nobody waits. */
void cn_admit(struct cn_core *core, struct cn_chain *chain, struct cn_admission *admission);
/* The same for an entry that makes `value` the row of its key in that space (spaces.h); an empty
 * one deletes the row. */
void cn_admit_row(struct cn_core *core, struct cn_chain *chain, struct cn_admission *admission,
                  enum cn_space space, struct slice value);
/* The same for a coding record, by its key in the store. It takes `value`; NULL deletes. */
void cn_admit_coding_record(struct cn_core *core, struct cn_chain *chain, struct slice key,
                            struct buf *value);
struct cn_queueing;
void cn_admit_queued(struct cn_core *core, struct cn_chain *chain, struct cn_queueing *queueing);
/* Orders the QUEUED records of a decided put (R97), once. cn_admit does that if nobody has. */
void cn_admit_queued_of(struct cn_core *core, struct cn_chain *chain,
                        struct cn_admission *admission);
void cn_session_evict(struct cn_core *core, struct cn_chain *chain, uint64_t keep);

#endif
