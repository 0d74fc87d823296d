/* The parts of one multipart upload, by number. */
#ifndef CATENA_CHAINNODE_CORE_LIST_PARTS_H
#define CATENA_CHAINNODE_CORE_LIST_PARTS_H

#include "chainnode/core/types/cn_internal.h"

/* UPLOAD_GONE: there is no such upload. */
enum err cn_parts_scan(struct cn_core *core, const struct wire_parts_list *list, uint32_t limit,
                       struct wire_parts_listed *ret_listed);

#endif
