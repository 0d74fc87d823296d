#include "config_master/core/restore/restore_snapshots.h"

#include "base/features.h"
#include "base/map.h"
#include "base/planted.h"
#include "base/snapshot_name.h"
#include "config_master/core/state/bucket_snapshots.h"
#include "config_master/core/state/deletions.h"
#include "wire/generation.h"

static void restore_one(struct cm_state *state, const struct wire_config *first,
                        struct cm_bucket *bucket, struct wire_map_snapshot snapshot, uint64_t index)
{
    if (snapshot.state == WIRE_SNAPSHOT_READY && bucket != NULL) {
        /* The pages of a map are not of one instant, and a snapshot outranks a deletion mark. */
        bucket->state = WIRE_BUCKET_ACTIVE;
        if (PLANTED(R96_LOCK_LOST))
            snapshot.locked_until_ms = 0;
        (void)cm_snapshot_recover(state, bucket, &snapshot, index);
    } else if (snapshot.state == WIRE_SNAPSHOT_HOLDING) { /* it is called off */
        cm_deletion_add(state, (struct wire_deletion){.kind = WIRE_DELETED_SNAPSHOT,
                                                      .id = snapshot.id,
                                                      .version = index});
    } else if (snapshot.state == WIRE_SNAPSHOT_GONE && snapshot.id < index &&
               wire_is_in_gap(first->snapshot_gaps, first->snapshot_gaps_count, first->version,
                              snapshot.id) &&
               snapshot_name_is_valid(snapshot.name) &&
               cm_snapshot_by_id(state, snapshot.id) == NULL) {
        (void)cm_snapshot_add(state, NULL, &snapshot, index);
    }
}

void cm_restore_snapshots(struct cm_state *state, const struct wire_message *pages, uint32_t count,
                          uint64_t index)
{
    struct cm_snapshots *all = &state->snapshots;
    const struct wire_config *first = &pages[0].u.config;
    for (uint32_t i = 0; i < first->snapshot_gaps_count && i < WIRE_SNAPSHOT_GAPS_MAX; i++)
        all->gaps[all->gap_count++] = first->snapshot_gaps[i];
    struct map buckets;
    map_init(&buckets);
    for (uint32_t i = 0; i < state->bucket_count; i++)
        (void)map_put(&buckets, state->buckets[i]->id, state->buckets[i]);
    for (uint32_t i = 0; i < count; i++) {
        const struct wire_config *page = &pages[i].u.config;
        for (uint32_t k = 0; k < page->snapshots_count; k++)
            restore_one(state, first, map_get(&buckets, page->snapshots[k].bucket),
                        page->snapshots[k], index);
    }
    map_release(&buckets);
    if (all->count > 0 && state->features < FEATURES_SNAPSHOTS)
        state->features = FEATURES_SNAPSHOTS;
}

void cm_restore_snapshot_gap(struct cm_state *state, uint64_t known_version, uint64_t index)
{
    struct cm_snapshots *all = &state->snapshots;
    if (state->features < FEATURES_SNAPSHOTS && all->gap_count == 0)
        return;
    /* The gap of an earlier restore below that level is implied only while none is recorded. */
    if (all->gap_count == 0 && wire_generation_start(known_version) > 0)
        all->gaps[all->gap_count++] =
            (struct wire_snapshot_gap){0, wire_generation_start(known_version)};
    /* The old masters may have released such a hold, so it must not be continued. */
    for (uint32_t i = all->count; i > 0; i--)
        if (all->by_id[i - 1]->state == WIRE_SNAPSHOT_HOLDING)
            cm_snapshot_remove(state, all->by_id[i - 1], index);
    if (all->gap_count == WIRE_SNAPSHOT_GAPS_MAX) {
        all->gaps[1].after = all->gaps[0].after;
        all->gap_count--;
        memmove(&all->gaps[0], &all->gaps[1], all->gap_count * sizeof all->gaps[0]);
    }
    all->gaps[all->gap_count++] = (struct wire_snapshot_gap){known_version, index};
}
