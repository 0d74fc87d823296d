/* Inside the chain node's core: what became of the summed rows while a snapshot of them is counted,
 * so that its range sums can be brought up to date. */
#ifndef CATENA_CHAINNODE_CORE_CHANGES_H
#define CATENA_CHAINNODE_CORE_CHANGES_H

#include "chainnode/core/types/ranges.h"

enum { CN_CHANGES_BYTES_MAX = 16777216 };

/* Single changes as long as they fit; then only their sum for each family. */
struct cn_changes {
    uint8_t *bytes;
    size_t used;
    size_t capacity;
    uint64_t last_lsn; /* of the newest single one */
    bool is_full;
    struct content_sum more[2]; /* objects, multipart uploads */
};

/* `delta` came on top of the row `key` with the entry `lsn`. */
void cn_changes_add(struct cn_changes *changes, uint64_t lsn, unsigned family, struct slice key,
                    const struct content_sum *delta);
/* Adds what came after the entry `lsn`, of which the ranges are. False: nobody knows any more what
 * that was. Ranges of a family become one when there were too many changes. */
bool cn_changes_apply(const struct cn_changes *changes, uint64_t lsn, struct cn_ranges *ranges);
void cn_changes_release(struct cn_changes *changes);

#endif
