#include "tools/gateway/notify/parcel.h"

#include "base/system/clock.h"
#include "tools/gateway/response/stored_meta.h"
#include "tools/gateway/response/version.h"
#include "tools/gateway/s3/event.h"

static unsigned lane_of(const struct catena_change *change)
{
    uint8_t digest[32];
    gw_sha256(slice_of(change->key, change->key_length), digest);
    return digest[0] % WEBHOOK_LANES;
}

/* The bytes of a version with an id never change; the null version is replaced like any object. */
static bool has_same_bytes(const struct catena_change *change, const struct catena_info *info)
{
    return change->id.epoch != 0 || (info->version.epoch == change->version.epoch &&
                                     info->version.lsn == change->version.lsn);
}

/* For a change from below feature level 6, which has no details: the ETag, and the size before
 * encryption, are the object's as long as it is the one that this change made. */
static enum catena_status look_up(const struct parcel *parcel, struct gw_event *event,
                                  struct gw_meta *meta)
{
    const struct catena_change *change = event->change;
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    struct catena_info info = {0};
    options.id = change->id;
    enum catena_status status = catena_stat(parcel->client, parcel->bucket, change->key,
                                            change->key_length, &options, &info);
    if (status == CATENA_OK && has_same_bytes(change, &info)) {
        s3_decode_meta(&info, meta);
        event->etag = meta->etag;
        event->size = s3_size(&info);
    }
    catena_info_release(&info);
    return status == CATENA_NO_KEY || status == CATENA_CORRUPT ? CATENA_OK : status;
}

static void take_details(const struct catena_change_details *details, struct gw_event *event,
                         struct gw_meta *meta)
{
    struct catena_version version = event->change->version;
    event->etag = details->etag;
    event->size = details->plain_size;
    if (details->etag[0] != '\0')
        return;
    /* No gateway wrote the object: it has the ETag that a GET makes up for it. */
    gw_meta_decode(slice_of(NULL, 0), details->checksum, version.epoch, version.lsn, meta);
    event->etag = meta->etag;
}

static bool write_event(struct parcel *parcel, const struct catena_change *change,
                        const struct catena_change_details *details, enum gw_event_type type,
                        const struct gw_notification_rule *rule, struct text *body)
{
    char id[CATENA_ID_TEXT_SIZE];
    struct gw_meta meta = {0};
    struct gw_event event = {
        .change = change,
        .type = type,
        .account = GW_ACCOUNT,
        .region = parcel->region,
        .bucket = parcel->bucket,
        .rule = rule->id,
        .version_id = s3_has_version(change->id) ? catena_id_format(change->id, id) : NULL,
        .size = change->size,
    };
    if (gw_event_is_creation(type) && details != NULL)
        take_details(details, &event, &meta);
    else if (gw_event_is_creation(type))
        parcel->status = look_up(parcel, &event, &meta);
    if (parcel->status == CATENA_OK)
        gw_event_to_json(&event, body);
    gw_meta_release(&meta);
    return parcel->status == CATENA_OK;
}

bool parcel_peek(struct parcel *parcel, unsigned lane, struct text *body)
{
    for (; parcel->status == CATENA_OK && parcel->next[lane] < parcel->count;
         parcel->next[lane]++) {
        if (parcel->changes == NULL && lane == 0) {
            gw_events_lost_to_json(parcel->bucket, clock_wall_ms(), body);
            return true;
        }
        if (parcel->changes == NULL)
            continue;
        const struct catena_change *change = &parcel->changes[parcel->next[lane]];
        const struct catena_change_details *details =
            catena_watch_details(parcel->watch, parcel->next[lane]);
        enum gw_event_type type = GW_EVENT_NONE;
        const struct gw_notification_rule *rule =
            gw_notification_match(parcel->rules, parcel->target, change,
                                  details == NULL ? CATENA_CAUSE_NONE : details->cause, &type);
        if (rule != NULL && lane_of(change) == lane)
            return write_event(parcel, change, details, type, rule, body);
    }
    return false;
}

void parcel_delivered(struct parcel *parcel, unsigned lane)
{
    parcel->next[lane]++;
}

bool parcel_is_done(const struct parcel *parcel)
{
    for (unsigned lane = 0; lane < WEBHOOK_LANES; lane++) {
        if (parcel->next[lane] < parcel->count)
            return false;
    }
    return true;
}
