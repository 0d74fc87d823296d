/* A page of the parts of a multipart upload, in the order of their numbers (D18). */
#ifndef CATENA_CHAINNODE_CORE_LIST_PARTS_H
#define CATENA_CHAINNODE_CORE_LIST_PARTS_H

#include "chainnode/core/read/list_task.h"

/* Fills the task's `parts`, or sets its error. */
void cn_parts_scan(struct cn_list_task *task, const struct kv *kv);

#endif
