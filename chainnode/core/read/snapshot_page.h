/* What lost records mean for one page of a snapshot's listing (R140). */
#ifndef CATENA_CHAINNODE_CORE_READ_SNAPSHOT_PAGE_H
#define CATENA_CHAINNODE_CORE_READ_SNAPSHOT_PAGE_H

#include "chainnode/core/read/list_task.h"

/* After the merge. Fails the task if a lost record could change its page. A partial listing gets
 * the ranges of names that may be missing instead. */
void cn_snapshot_page_check(struct cn_list_task *task);

#endif
