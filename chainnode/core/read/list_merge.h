/* The ordered merge of the object rows of several chains, of their multipart uploads, or of all
 * versions, with prefix and delimiter. All uploads and versions of a key are in one chain, in the
 * order of their ids. It fills the task's page, and leaves its errors in the task. */
#ifndef CATENA_CHAINNODE_CORE_LIST_MERGE_H
#define CATENA_CHAINNODE_CORE_LIST_MERGE_H

#include "chainnode/core/read/list_task.h"

struct cn_merge;

/* A snapshot is listed from the name `first` on. `kv` and `first` outlive the merge.
 *
 * A walk over all records of a chain is compared with the count of the state that it shows (R46).
 * That is the plan's, which the core confirms after the slice, or else the store's, read directly
 * before and after the iterators are opened. `rereads_counts` always takes the store's. If the
 * count is not known because it has changed, the task fails with ERR_BUSY. */
struct cn_merge *cn_merge_new(struct cn_list_task *task, const struct kv *kv, struct slice first,
                              bool rereads_counts);
/* NULL is allowed. */
void cn_merge_free(struct cn_merge *merge);
/* Opens a chain's iterators, before the first step. */
void cn_merge_add(struct cn_merge *merge, struct cn_list_chain *chain);
/* Takes or passes the least name, and returns what that has cost, in records. 0: it has ended. */
uint32_t cn_merge_step(struct cn_merge *merge);
/* Not empty: the view of a snapshot ended early, and another merge can go on from this name. */
struct slice cn_merge_stopped_at(const struct cn_merge *merge);

/* Writes the least bytes above everything that starts with `prefix`, and returns their length. 0:
 * there are none. */
size_t cn_after_prefix(struct slice prefix, uint8_t *out);
/* The length of the group that a name is folded into, or 0. */
size_t cn_group_length(const struct wire_list *list, struct slice name);

#endif
