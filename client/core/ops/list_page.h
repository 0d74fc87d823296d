/* One page of a listing: how many entries each node is asked for, and the merge of the replies.
 *
 * Keys are hashed to chains, so each node is first asked for little more than its share of the
 * page. If it has more, the page is known only up to its last entry. A node whose share ends inside
 * the page is therefore asked again, for more. It starts at the same key, so that a listing from
 * the start of a bucket is still compared with the bucket's count (R46). A page is short only where
 * a reply is full by bytes. */
#ifndef CATENA_CLIENT_CORE_OPS_LIST_PAGE_H
#define CATENA_CLIENT_CORE_OPS_LIST_PAGE_H

#include "client/core/state/scan.h"

bool page_wants_versions(const struct op *op);
/* How many entries to ask for in a part's first request. */
uint32_t page_share(const struct op *op, const struct list_part *part);
/* The reply's entries are in order, and within the range that was asked for. */
bool page_is_sound(const struct op *op, const struct wire_listed *listed);

enum page_outcome {
    PAGE_LAST,      /* nothing follows it */
    PAGE_TRUNCATED, /* more may follow */
    PAGE_REFILL,    /* no page yet: some parts are SCAN_WAITING again, with higher limits */
};

/* Merges the replies into op->scan->items. Every chain has to be SCAN_ANSWERED. */
enum page_outcome page_merge(const struct op *op);

#endif
