/* Which history a replica on this disk belongs to (R62): the newest chain restart in which it has
 * taken part, and how often its chain had been split.
 *
 * That is the record "l/" + chain of family META. It is written with the chain's state record, from
 * feature level 6 on. */
#ifndef CATENA_CHAINNODE_CORE_LINEAGE_H
#define CATENA_CHAINNODE_CORE_LINEAGE_H

#include "chainnode/core/replica/structs.h"

enum err cn_lineage_read(const struct kv *kv, uint32_t chain, struct cn_lineage *ret_lineage);
/* The chain was neither split nor restarted by an operator since this copy was written. */
bool cn_lineage_is_current(const struct cn_chain *chain);
/* The node takes a role: from the next batch on the copy belongs to the history of the row. */
void cn_lineage_enter(struct cn_chain *chain);
/* With each state record of the chain. */
void cn_lineage_write(const struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch);
void cn_lineage_put(struct cn_chain *chain, uint64_t restart_epoch, uint32_t splits,
                    struct kv_batch *batch);
void cn_lineage_delete(struct cn_chain *chain, struct kv_batch *batch);
/* A joiner's copy stays what it was until its resync begins, which a dead source never does. */
bool cn_awaits_resync(const struct cn_chain *chain);

/* The row names this node as a member or in its last serving set, under any incarnation. */
bool cn_row_counts_on_me(const struct cn_core *core, const struct cn_row *row);
/* Another node that the masters call alive is a member. */
bool cn_row_has_live_member(const struct cn_core *core, const struct cn_row *row);
/* Neither this process nor such a node is a member. */
bool cn_is_down(const struct cn_core *core, const struct cn_chain *chain);
/* The copy here has had no role since the chain's newest restart. If the row makes it the only
 * member, the chain restarts from it, whether or not the node has seen the restart's own epoch.
 * A restart that a restore has recorded does not count: nobody has given anything up (R164). */
bool cn_is_new_to_restart(const struct cn_core *core, const struct cn_chain *chain);

#endif
