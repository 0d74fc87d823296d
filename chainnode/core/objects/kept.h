/* Kept records (R89): what the entry that ends a record leaves behind for snapshots, and the
 * entries that delete it again (R92) or take its value over (R177).
 *
 * A kept record has the form of the record that it was. It has CN_VERSION_SHOWN unless it is the
 * last record of its value, and no restore has continued that. So each upload still has exactly one
 * owner (chunks/references.h). */
#ifndef CATENA_CHAINNODE_CORE_OBJECTS_KEPT_H
#define CATENA_CHAINNODE_CORE_OBJECTS_KEPT_H

#include "chainnode/core/chunks/structs.h"

/* `update` has a cut, and `batch` writes it to the log. Names the values that cn_keep will read
 * (D270). A corrupt record is left for cn_keep's caller to meet. */
void cn_keep_prepare(struct cn_core *core, const struct cn_chain *chain,
                     const struct cn_update *update, struct kv_batch *batch);

/* `update` is being applied, and ends the record `before` of `key`. `is_last`: no other record
 * continues its value. True: the record is kept, and its chunks must not be released. */
bool cn_keep(struct cn_core *core, struct cn_chain *chain, const struct cn_update *update,
             const struct cn_key *key, struct cn_object_state *before, bool is_last,
             struct kv_batch *batch);

/* At a joiner whose record is newer than `update` (R25): whether a kept record owns the chunks of
 * the update's value, or may do so once it has arrived. */
bool cn_kept_may_own(struct cn_core *core, const struct cn_chain *chain,
                     const struct cn_update *update, const struct cn_object_state *value);

/* The update that deletes the kept record with this key. It points into `key`. */
struct cn_update cn_drop_kept_of(const struct cn_object_key *key);
/* The key of the kept record that the update deletes, or whose value it takes over. */
struct cn_key cn_kept_key_in(const struct cn_chain *chain, const struct cn_update *update);
/* As cn_keep_prepare, for the record that cn_apply_drop_kept will read. */
void cn_drop_kept_prepare(const struct cn_chain *chain, const struct cn_update *update,
                          struct kv_batch *batch);
void cn_apply_drop_kept(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                        struct kv_batch *batch);

/* Called before the rest of a PUT that takes a value over: its kept record owns it no more. */
void cn_apply_takeover(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                       struct kv_batch *batch);

/* A kept record is read from the store when it is deleted or gives its value away, so the batch
 * that wrote it last has to be stored first. */
bool cn_kept_is_unstored(const struct cn_core *core, const struct cn_chain *chain,
                         const struct cn_update *update);

static inline bool cn_kept_must_wait(const struct cn_core *core, const struct cn_chain *chain,
                                     const struct cn_update *update)
{
    return (update->kind == WIRE_ENTRY_DROP_KEPT || cn_update_takes_over(update)) &&
           cn_kept_is_unstored(core, chain, update);
}

#endif
