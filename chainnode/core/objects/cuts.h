/* The cuts of a bucket in a chain (R88), and how a head passes the newest on to its entries (R89).
 */
#ifndef CATENA_CHAINNODE_CORE_OBJECTS_CUTS_H
#define CATENA_CHAINNODE_CORE_OBJECTS_CUTS_H

#include "chainnode/core/format/cut_list.h"
#include "chainnode/core/types/cn_internal.h"

/* The newest accepted list. ERR_CORRUPT also if there is no list although there should be one.
 * Release the list in any case. */
enum err cn_cuts_read(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                      struct cn_cut_list *ret_list);

/* Whether an error of cn_cuts_read is no news, because the list is in an open loss (R140). */
bool cn_cuts_are_lost(const struct cn_chain *chain, uint64_t bucket);
/* Whether a loss or a restart of the chain may have taken the cut of a snapshot that exists. */
bool cn_cuts_may_lack(const struct cn_chain *chain, uint64_t bucket);

/* The rest is for heads. */

/* The last cut of that list, from a cache. */
enum err cn_cut_newest(struct cn_core *core, struct cn_chain *chain, uint64_t bucket,
                       struct cn_cut *ret_cut);
/* The bucket's list has changed. */
void cn_cut_forget(struct cn_chain *chain, uint64_t bucket);
void cn_cuts_end_epoch(struct cn_chain *chain);

/* Records of the bucket from before this position have to be kept; none: no record has. */
struct origin cn_cut_in_force(struct cn_core *core, struct cn_chain *chain, uint64_t bucket);
/* Whether the key's lock has a holder from before the cut, with which the object ends (R179). */
bool cn_is_ephemeral_since(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                           struct slice key, struct origin cut);
/* Sets `cut` and `ends_ephemeral` in an update that is about to be ordered, and clears a `born`
 * that no cut needs. */
void cn_cut_stamp(struct cn_core *core, struct cn_chain *chain, struct cn_update *update);

#endif
