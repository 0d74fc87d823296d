/* The ordered merge of the object rows of several chains, of their multipart uploads, or of all
 * versions, with prefix and delimiter. All uploads and versions of a key are in one chain, in the
 * order of their ids. A chain that is known to have nothing to list is not scanned (R46). */
#ifndef CATENA_CHAINNODE_CORE_LIST_MERGE_H
#define CATENA_CHAINNODE_CORE_LIST_MERGE_H

#include "chainnode/core/types/cn_internal.h"

/* The caller sets the first two fields, and clears the others. */
struct cn_list_page {
    struct wire_list_item *items;
    uint32_t limit;
    uint32_t count;
    bool is_truncated;
};

enum err cn_list_scan(struct cn_core *core, const struct wire_list *list,
                      struct cn_list_page *page);
/* The same for a snapshot. A page that is truncated and empty is no answer yet: call it again in a
 * later step. *resume keeps the place in between; it starts as NULL, and the caller releases it. */
enum err cn_list_snapshot(struct cn_core *core, const struct wire_list *list, struct buf **resume,
                          struct cn_list_page *page);

#endif
