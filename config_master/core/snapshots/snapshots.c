#include "config_master/core/snapshots/snapshots.h"

#include "base/features.h"
#include "base/snapshot_name.h"
#include "config_master/core/leader/committed_time.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/snapshots/holds.h"
#include "config_master/core/snapshots/losses.h"
#include "config_master/core/snapshots/scheduler.h"

enum { OFFERS_US = 1000000 };

void cm_snapshots_release(struct cm_core *core)
{
    cm_holds_forget(core);
    cm_snapshot_losses_forget(core);
    cm_scheduler_reset(core);
}

void cm_snapshots_reset(struct cm_core *core)
{
    const struct cm_snapshots *all = &core->state->snapshots;
    cm_snapshots_release(core);
    for (uint32_t i = 0; core->is_leader && i < all->count; i++)
        if (all->by_id[i]->state == WIRE_SNAPSHOT_HOLDING)
            cm_hold_begin(core, all->by_id[i]->id);
}

void cm_snapshots_changed(struct cm_core *core, const struct cm_bucket *bucket,
                          const struct cm_snapshot *snapshot, enum cm_snapshot_change change)
{
    static const char *const changes[] = {
        [CM_SNAPSHOT_BEGUN] = "begun",           [CM_SNAPSHOT_CREATED] = "created",
        [CM_SNAPSHOT_CALLED_OFF] = "called-off", [CM_SNAPSHOT_LOCKED] = "locked",
        [CM_SNAPSHOT_DELETED] = "deleted",       [CM_SNAPSHOT_EXPIRED] = "expired",
        [CM_SNAPSHOT_ADOPTED] = "adopted",       [CM_SNAPSHOT_RENEWED] = "renewed",
    };
    TRACE(&core->options.trace,
          "bucket-snapshot change=%s bucket=%s name=%s id=%llu locked_until_ms=%llu",
          changes[change], bucket->name, snapshot->name, (unsigned long long)snapshot->id,
          (unsigned long long)snapshot->locked_until_ms);
    if (change == CM_SNAPSHOT_BEGUN) {
        cm_hold_begin(core, snapshot->id);
    } else if (change == CM_SNAPSHOT_RENEWED) {
        cm_hold_renew(core, snapshot->id, snapshot->version);
    } else if (change == CM_SNAPSHOT_CALLED_OFF) {
        cm_hold_end(core, snapshot->id);
        cm_scheduler_called_off(core, snapshot);
    } else if (change == CM_SNAPSHOT_CREATED) {
        cm_hold_end(core, snapshot->id);
        if (snapshot->is_scheduled)
            cm_scheduler_forget(core, bucket->id);
    }
}

/* The node repeats its offer until a map has the snapshot, so nothing here needs a retry. */
static void adopt(struct cm_core *core, const struct wire_map_snapshot *offer)
{
    const struct cm_state *state = core->state;
    if (offer->state != WIRE_SNAPSHOT_READY || !snapshot_name_is_valid(offer->name) ||
        !cm_snapshot_is_in_gap(state, offer->id) || cm_snapshot_by_id(state, offer->id) != NULL)
        return;
    const struct cm_bucket *bucket = cm_state_bucket_by_id(state, offer->bucket);
    if (bucket == NULL || cm_snapshots_limit(state, bucket) != NULL)
        return;
    struct cm_item item = {.kind = CM_ITEM_SNAPSHOT_ADOPT};
    item.u.snapshot.bucket = slice_of_text(bucket->name);
    item.u.snapshot.fields = *offer;
    item.u.snapshot.time_ms = cm_time_for_lock(core);
    if (offer->locked_until_ms == 0 || item.u.snapshot.time_ms != 0)
        cm_propose_item(core, &item);
}

void cm_snapshots_heard(struct cm_core *core, const struct wire_heartbeat *beat)
{
    cm_holds_heard(core, beat);
    cm_snapshot_losses_heard(core, beat);
    struct cm_live *live = cm_live(core, beat->node);
    if (beat->unknown_snapshots_count == 0 || core->now_us < live->offers_due_us ||
        core->state->features < FEATURES_SNAPSHOTS)
        return;
    live->offers_due_us = core->now_us + OFFERS_US;
    for (uint32_t i = 0; i < beat->unknown_snapshots_count; i++)
        adopt(core, &beat->unknown_snapshots[i]);
}

void cm_snapshots_tick(struct cm_core *core)
{
    cm_holds_tick(core);
    cm_scheduler_tick(core);
}
