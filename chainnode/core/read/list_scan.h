/* Runs the scan of a listing, one slice at a time, on a thread of the driver (D138). It may wait
 * for the disk. Its iterators stay open between slices. */
#ifndef CATENA_CHAINNODE_CORE_READ_LIST_SCAN_H
#define CATENA_CHAINNODE_CORE_READ_LIST_SCAN_H

#include "chainnode/core/read/list_task.h"

/* Reads about `slice_work` records. Call it again until the task is done. */
void cn_list_scan_slice(struct cn_list_task *task, const struct kv *kv);
/* Closes what an unfinished scan has open. */
void cn_list_scan_release(struct cn_list_task *task);

#endif
