#include "config_master/core/state/apply_snapshots.h"

#include "base/date.h"
#include "base/features.h"
#include "base/planted.h"
#include "config_master/core/state/schedules.h"

#define LOCK_MS_MAX (BOUND_RETENTION_DAYS * UINT64_C(86400000))

static void notify(struct cm_apply *apply, const struct cm_bucket *bucket,
                   const struct cm_snapshot *snapshot, enum cm_snapshot_change change)
{
    if (apply->observer != NULL && apply->observer->on_snapshot != NULL)
        apply->observer->on_snapshot(apply->observer->context, bucket, snapshot, change);
}

static void remove_snapshot(struct cm_apply *apply, struct cm_snapshot *snapshot,
                            enum cm_snapshot_change change)
{
    const struct cm_bucket *bucket = snapshot->parent;
    cm_snapshot_remove(apply->state, snapshot, apply->index);
    notify(apply, bucket, snapshot, change);
}

/* ---- locks (R94) ---- */

/* The first lock starts the committed time (R55). */
static void start_time(struct cm_state *state, const struct cm_item *item)
{
    if (state->time_ms == 0 && state->snapshots.lock_count > 0)
        state->time_ms = item->u.snapshot.time_ms;
}

static bool accepts_date(const struct cm_state *state, const struct cm_item *item,
                         struct cm_answer *answer)
{
    char date[DATE_TEXT_SIZE];
    uint64_t until_ms = item->u.snapshot.fields.locked_until_ms;
    uint64_t time_ms = state->time_ms != 0 ? state->time_ms : item->u.snapshot.time_ms;
    if (until_ms > time_ms && until_ms - time_ms <= LOCK_MS_MAX)
        return true;
    cm_answer_refuse(answer, ERR_INVALID,
                     "a lock must end in the future, within 100 years; the cluster's time is %s",
                     date_format(time_ms, date));
    return false;
}

static void refuse_locked(const struct cm_snapshot *snapshot, struct cm_answer *answer)
{
    char date[DATE_TEXT_SIZE];
    cm_answer_refuse(answer, ERR_PROTECTED,
                     "the snapshot is locked until %s; nobody can shorten that",
                     date_format(snapshot->locked_until_ms, date));
}

/* ---- taking a snapshot (R93) ---- */

const char *cm_hold_obstacle(const struct cm_state *state, const struct cm_bucket *bucket)
{
    if (bucket->state != WIRE_BUCKET_ACTIVE)
        return "the bucket is being deleted";
    if (cm_bucket_is_held(bucket))
        return "another snapshot of the bucket is being taken";
    if (state->snapshots.hold_count >= BOUND_SNAPSHOT_HOLDS)
        return "too many snapshots are being taken at once";
    return NULL;
}

static bool has_room(const struct cm_state *state, const struct cm_bucket *bucket,
                     bool is_scheduled, struct cm_answer *answer)
{
    const char *limit = cm_snapshots_limit(state, bucket);
    if (limit == NULL && !is_scheduled)
        limit = cm_schedules_reserve_room(state, bucket);
    if (limit != NULL)
        cm_answer_refuse(answer, ERR_TOO_LARGE, "%s", limit);
    return limit == NULL;
}

void cm_apply_snapshot_begin(struct cm_apply *apply, const struct cm_item *item,
                             struct cm_answer *answer)
{
    struct cm_state *state = apply->state;
    struct cm_bucket *bucket = cm_state_bucket(state, item->u.snapshot.bucket);
    struct wire_map_snapshot fields = item->u.snapshot.fields;
    fields.id = apply->index;
    fields.state = WIRE_SNAPSHOT_HOLDING;
    if (bucket == NULL) {
        cm_answer_refuse(answer, ERR_NO_BUCKET, "no such bucket");
    } else if (cm_hold_obstacle(state, bucket) != NULL ||
               cm_snapshot_by_id(state, fields.id) != NULL) {
        answer->nonce = 0; /* no outcome is recorded, so that a retry can succeed */
    } else if (cm_snapshot_by_name(bucket, fields.name, 0) != NULL) {
        cm_answer_refuse(answer, ERR_EXISTS,
                         "a snapshot of that name exists already; delete it, or use another name");
    } else if (!fields.is_scheduled && cm_schedules_reserve_name(state, bucket, fields.name)) {
        cm_answer_refuse(answer, ERR_EXISTS,
                         "that name is reserved for a schedule of the bucket; use another name");
    } else if (has_room(state, bucket, fields.is_scheduled, answer) &&
               (fields.locked_until_ms == 0 || accepts_date(state, item, answer))) {
        const struct cm_snapshot *snapshot = cm_snapshot_add(state, bucket, &fields, apply->index);
        start_time(state, item);
        answer->value = snapshot->id;
        notify(apply, bucket, snapshot, CM_SNAPSHOT_BEGUN);
    }
}

/* A former head may have a cut that its successor never got, at another point in the bucket's
 * history. A chain restart (R62) would bring that cut back, so its id must not become valid. */
static void renew(struct cm_apply *apply, struct cm_snapshot *snapshot)
{
    struct cm_state *state = apply->state;
    struct cm_bucket *bucket = snapshot->parent;
    struct wire_map_snapshot fields = cm_snapshot_to_wire(snapshot);
    uint64_t time_ms = state->time_ms;
    fields.id = apply->index;
    cm_snapshot_remove(state, snapshot, apply->index);
    cm_snapshot_add(state, bucket, &fields, apply->index);
    state->time_ms = time_ms; /* the removal stops it if this is the only lock */
    notify(apply, bucket, snapshot, CM_SNAPSHOT_RENEWED);
}

/* Of two leaders' decisions the first counts: after a call-off, chains have accepted writes. */
void cm_apply_snapshot_end(struct cm_apply *apply, const struct cm_item *item)
{
    struct cm_snapshot *snapshot = cm_snapshot_by_id(apply->state, item->u.snapshot_end.id);
    if (snapshot == NULL || snapshot->state != WIRE_SNAPSHOT_HOLDING)
        return;
    bool has_new_head = apply->state->features >= FEATURES_RENEWED_HOLDS &&
                        apply->state->head_version > snapshot->id;
    if (item->u.snapshot_end.is_cut && has_new_head) {
        renew(apply, snapshot);
    } else if (item->u.snapshot_end.is_cut) {
        cm_snapshot_set_ready(apply->state, snapshot, apply->index);
        notify(apply, snapshot->parent, snapshot, CM_SNAPSHOT_CREATED);
    } else {
        snapshot->silent_chain = item->u.snapshot_end.silent_chain;
        remove_snapshot(apply, snapshot, CM_SNAPSHOT_CALLED_OFF);
    }
}

/* ---- existing snapshots ---- */

/* NULL, with the refusal in the answer, if it does not exist. */
static struct cm_snapshot *named_snapshot(struct cm_apply *apply, const struct cm_item *item,
                                          struct cm_answer *answer)
{
    const struct wire_map_snapshot *fields = &item->u.snapshot.fields;
    const struct cm_bucket *bucket = cm_state_bucket(apply->state, item->u.snapshot.bucket);
    struct cm_snapshot *snapshot =
        bucket == NULL ? NULL : cm_snapshot_by_name(bucket, fields->name, fields->id);
    if (snapshot == NULL)
        cm_answer_refuse(answer, ERR_NO_BUCKET, bucket == NULL ? "no such bucket" : CM_NO_SNAPSHOT);
    else
        answer->value = snapshot->id;
    return snapshot;
}

void cm_apply_snapshot_delete(struct cm_apply *apply, const struct cm_item *item,
                              struct cm_answer *answer)
{
    struct cm_snapshot *snapshot = named_snapshot(apply, item, answer);
    if (snapshot == NULL)
        return;
    if (cm_snapshot_is_locked(apply->state, snapshot) && !PLANTED(R94_LOCKED_DELETED))
        refuse_locked(snapshot, answer);
    else
        remove_snapshot(apply, snapshot, CM_SNAPSHOT_DELETED);
}

void cm_apply_snapshot_lock(struct cm_apply *apply, const struct cm_item *item,
                            struct cm_answer *answer)
{
    uint64_t until_ms = item->u.snapshot.fields.locked_until_ms;
    struct cm_snapshot *snapshot = named_snapshot(apply, item, answer);
    if (snapshot == NULL || !accepts_date(apply->state, item, answer))
        return;
    if (until_ms < snapshot->locked_until_ms && !PLANTED(R94_LOCK_SHORTENED)) {
        refuse_locked(snapshot, answer);
        return;
    }
    cm_snapshot_set_lock(apply->state, snapshot, until_ms, apply->index);
    start_time(apply->state, item);
    notify(apply, snapshot->parent, snapshot, CM_SNAPSHOT_LOCKED);
}

void cm_apply_snapshot_adopt(struct cm_apply *apply, const struct cm_item *item)
{
    const struct wire_map_snapshot *fields = &item->u.snapshot.fields;
    if (!cm_snapshot_is_in_gap(apply->state, fields->id))
        return;
    struct cm_bucket *bucket = cm_state_bucket_by_id(apply->state, fields->bucket);
    const struct cm_snapshot *snapshot =
        cm_snapshot_recover(apply->state, bucket, fields, apply->index);
    if (snapshot == NULL)
        return;
    start_time(apply->state, item);
    notify(apply, bucket, snapshot, CM_SNAPSHOT_ADOPTED);
}

/* The item names no snapshot, because schedules, locks and newer snapshots may all have changed
 * since it was proposed. */
void cm_apply_snapshots_expire(struct cm_apply *apply, const struct cm_item *item)
{
    const struct cm_bucket *bucket = cm_state_bucket(apply->state, item->u.schedule.bucket);
    if (bucket == NULL)
        return;
    struct cm_schedules schedules;
    cm_schedules_of(bucket, &schedules);
    struct cm_snapshot *snapshot;
    while ((snapshot = cm_schedules_expired(apply->state, bucket, &schedules)) != NULL)
        remove_snapshot(apply, snapshot, CM_SNAPSHOT_EXPIRED);
}
