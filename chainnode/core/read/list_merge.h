/* The ordered merge of the object rows of several chains, of their multipart uploads, or of all
 * versions, with prefix and delimiter. All uploads and versions of a key are in one chain, in the
 * order of their ids. A chain that is known to have nothing to list is not scanned (R46). */
#ifndef CATENA_CHAINNODE_CORE_LIST_MERGE_H
#define CATENA_CHAINNODE_CORE_LIST_MERGE_H

#include "chainnode/core/types/cn_internal.h"

enum err cn_list_scan(struct cn_core *core, const struct wire_list *list,
                      struct wire_list_item *items, uint32_t limit, uint32_t *ret_count,
                      bool *ret_truncated);

#endif
