/* What a stale copy of a chain may hold that no replica has, and must therefore not be overwritten
 * or deleted yet (R62): updates that a restart of the chain lost, and the keys of chains that were
 * split off since. This file only judges; rescue.c does the work.
 *
 * The record "l/" + chain of family META says which history the copy belongs to. It is written
 * with the chain's state record, from feature level 6 on. */
#ifndef CATENA_CHAINNODE_CORE_LINEAGE_H
#define CATENA_CHAINNODE_CORE_LINEAGE_H

#include "chainnode/core/replica/structs.h"

enum err cn_lineage_read(const struct kv *kv, uint32_t chain, struct cn_lineage *ret_lineage);
enum err cn_lineage_load(struct cn_core *core, struct cn_chain *chain);
/* The chain was neither split nor restarted by an operator since this copy was written. */
bool cn_lineage_is_current(const struct cn_chain *chain);
/* The node takes a role: from the next batch on the copy belongs to the history of the row. */
void cn_lineage_enter(struct cn_chain *chain);
/* With each state record of the chain. */
void cn_lineage_write(const struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch);
void cn_lineage_put(struct cn_chain *chain, uint64_t restart_epoch, uint32_t splits,
                    struct kv_batch *batch);
void cn_lineage_delete(struct cn_chain *chain, struct kv_batch *batch);

/* The row names this node as a member or in its last serving set, under any incarnation. */
bool cn_row_counts_on_me(const struct cn_core *core, const struct cn_row *row);
/* Another node that the masters call alive is a member. */
bool cn_row_has_live_member(const struct cn_core *core, const struct cn_row *row);
/* The copy here has had no role since the chain's newest restart. If the row makes it the only
 * member, the chain restarts from it, whether or not the node has seen the restart's own epoch.
 * A restart that a restore has recorded does not count: nobody has given anything up (R164). */
bool cn_is_new_to_restart(const struct cn_core *core, const struct cn_chain *chain);

/* Whether a version may be missing from the log that ends at that position. */
bool cn_is_beyond(struct origin version, struct origin position);
/* Whether the copy may have updates or chunks that restarts of its chain lost. *ret_restart: those
 * that it has missed, as one. */
bool cn_is_ahead_of_restart(const struct cn_core *core, const struct cn_chain *chain,
                            struct wire_restart *ret_restart);
/* The copy has missed a restart, and the map may lack coding policies from before it (R102). */
bool cn_awaits_policies(const struct cn_core *core, const struct cn_chain *chain);
/* The chain was split off from `source` after that copy was last written, and needs its share of
 * it: the chain has no live member, was restarted from an older copy, is being joined by this node,
 * or is under-replicated while this node is about to give the share up. */
bool cn_needs_share_of(const struct cn_core *core, const struct cn_chain *chain,
                       const struct cn_chain *source);
/* The chain's copy is made again from an ancestor's as soon as the chain needs its share. */
bool cn_is_superseded(const struct cn_core *core, const struct cn_chain *chain);
/* Some chain needs its share of this stale copy. True also while the map is older than the chain's
 * row, because the rows of the other chains may be outdated too. */
bool cn_has_share_to_give(const struct cn_core *core, const struct cn_chain *copy);
/* The stale copy from which the chain's copy is to be made now; NULL: there is none. */
struct cn_chain *cn_split_source(const struct cn_core *core, const struct cn_chain *chain);
/* The joiner's resync has not begun, and keys have to be copied into its replica or out of it, or
 * it has missed a split and its leftovers (heirs.h) are needed. */
bool cn_joiner_must_wait(const struct cn_core *core, const struct cn_chain *chain);
/* Records that `source` cannot read may be the last copies of the chain's keys, and neither chain
 * needs this node in order to serve. */
bool cn_must_read_whole_share(const struct cn_core *core, const struct cn_chain *chain,
                              const struct cn_chain *source);
/* The last attempt left such records unread. The chain's copy has the others, and is still to be
 * made, so `source` stays as it is. */
bool cn_is_share_stuck(const struct cn_core *core, const struct cn_chain *chain,
                       const struct cn_chain *source);
/* The copy has such records of some chain, or leftovers (heirs.h) that it could not read. */
bool cn_has_stuck_share(const struct cn_core *core, const struct cn_chain *copy);

/* The copy has missed the split of a chain without a live replica, and that chain's copy on this
 * disk may lack some of its keys. */
bool cn_may_have_last_share(const struct cn_core *core, const struct cn_chain *copy);
/* The copy may have the last leftovers (heirs.h) or a stuck share of a chain without a live
 * replica. Nothing is set aside until that chain is back or restarted. */
bool cn_awaits_child(const struct cn_core *core, const struct cn_chain *copy);
/* The copy may have objects that a restart has lost and that are not set aside yet (R100). */
bool cn_may_have_lost_objects(const struct cn_core *core, const struct cn_chain *chain);
/* The stale copy must be neither deleted nor left behind. */
bool cn_stale_copy_is_needed(const struct cn_core *core, const struct cn_chain *chain);
/* The row gives this node `role`, which it must not take before rescue.c has done its work. */
bool cn_role_must_wait(const struct cn_core *core, const struct cn_chain *chain, enum cn_role role);

#endif
