/* The cuts of one bucket in one chain, oldest first (R88). The list is the value of one record in
 * the space CUTS, so a single look-up finds all of them or reports an error.
 *
 *     format u8, has_garbage u8, then for each cut: snapshot u64, epoch u64, lsn u64 */
#ifndef CATENA_CHAINNODE_CORE_FORMAT_CUT_LIST_H
#define CATENA_CHAINNODE_CORE_FORMAT_CUT_LIST_H

#include "chainnode/core/types/cn_rows.h"

#define CN_CUT_LIST_NAME "cuts"

enum {
    CN_CUT_LIST_HEAD_BYTES = 2,
    CN_CUT_BYTES = 24,
    CN_CUTS_MAX = (BOUND_INLINE_BYTES - CN_CUT_LIST_HEAD_BYTES) / CN_CUT_BYTES,
};

/* Where a snapshot lies in one chain's log. All zero: there is none. */
struct cn_cut {
    uint64_t snapshot;
    struct origin position;
};

struct cn_cut_list {
    struct cn_cut *cuts; /* owned; has room for one more */
    uint32_t count;
    bool has_garbage; /* a cut was removed, and its kept records are not all deleted yet (R92) */
};

/* No bytes are an empty list. False: corrupt; the list is then empty too. Release it in any case.
 */
bool cn_cut_list_decode(struct slice value, struct cn_cut_list *ret_list);
/* NULL for a list that needs no record. */
struct buf *cn_cut_list_encode(const struct cn_cut_list *list);
void cn_cut_list_release(struct cn_cut_list *list);

/* The position of the snapshot's cut, or none. */
struct origin cn_cut_list_find(const struct cn_cut_list *list, uint64_t snapshot);
/* Whether a cut lies after `from` and before `to`. */
bool cn_cut_list_has_between(const struct cn_cut_list *list, struct origin from, struct origin to);

#endif
