/* A read-only store that shows the objects and versions of a bucket as they were at a cut (R90), so
 * that listings work on a snapshot as they do on the bucket. It has only iterators, over the heads
 * of records; each merges the current records of its range with the kept ones. It leaves out
 * what a loss has made doubtful (R140); snapshot_page.h decides whether that matters.
 *
 * A snapshot may show none of a million consecutive keys, and a slice of a scan has to stay short.
 * So an iterator ends early once it has skipped its share of keys. Then the view is complete only
 * below the name `stopped_at`, and another view can go on from there. */
#ifndef CATENA_CHAINNODE_CORE_READ_SNAPSHOT_VIEW_H
#define CATENA_CHAINNODE_CORE_READ_SNAPSHOT_VIEW_H

#include "chainnode/core/objects/snapshot_losses.h"

struct cn_name {
    uint8_t bytes[BOUND_KEY_BYTES];
    size_t length;
};

struct cn_snapshot_view {
    struct kv kv; /* the view as a store */
    const struct kv *store;
    struct origin cut;                       /* of the chain in which the next iterator is opened */
    const struct cn_snapshot_losses *losses; /* of that chain; they outlive the iterator */
    struct slice first;                      /* iterators leave out lower names */
    uint32_t skips_max;                      /* for each iterator */
    struct cn_name stopped_at;               /* empty: no iterator has ended early */
};

/* The view must not move afterwards, and needs no release. */
void cn_snapshot_view_init(struct cn_snapshot_view *view, const struct kv *store,
                           struct slice first, uint32_t chains_count);

static inline struct slice cn_name_slice(const struct cn_name *name)
{
    return slice_of(name->bytes, name->length);
}

static inline void cn_name_set(struct cn_name *name, struct slice bytes)
{
    PRE(bytes.length > 0 && bytes.length <= sizeof name->bytes);
    memcpy(name->bytes, bytes.data, bytes.length);
    name->length = bytes.length;
}

#endif
