/* A scan of record heads that passes the corrupt blocks of known losses. Any other error ends it.
 * All its iterators are opened at the start, so it never sees a later state of the store. */
#ifndef CATENA_CHAINNODE_CORE_OBJECTS_LOSSY_SCAN_H
#define CATENA_CHAINNODE_CORE_OBJECTS_LOSSY_SCAN_H

#include "chainnode/core/objects/snapshot_losses.h"

struct cn_lossy_scan {
    struct slice key; /* these two are valid until the next call */
    struct slice value;
    enum err err;

    const struct kv *kv;
    struct cn_lossy_part *parts; /* each ends with a loss, or with the scan */
    uint32_t count;
    uint32_t current;
    bool has_reached_loss; /* of the current part */
};

/* Only losses that concern `cut` are passed. `losses` outlives the scan. */
struct cn_lossy_scan cn_lossy_scan_begin(const struct kv *kv,
                                         const struct cn_snapshot_losses *losses, struct origin cut,
                                         struct slice from, struct slice to);
/* False at the end, or with `err` set. */
bool cn_lossy_scan_next(struct cn_lossy_scan *scan);
void cn_lossy_scan_seek(struct cn_lossy_scan *scan, struct slice key);
/* Returns `err`. */
enum err cn_lossy_scan_end(struct cn_lossy_scan *scan);

#endif
