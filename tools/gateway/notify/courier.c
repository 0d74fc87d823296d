/* At least once: a position is stored only when all before it has been answered with 2xx. Whatever
 * goes wrong with the cluster ends the *shift*, and the next one, here or at another gateway,
 * begins at the stored position. */
#include "tools/gateway/notify/courier.h"

#include <stdlib.h>
#include <time.h>

#include "base/daemon/log.h"
#include "base/system/clock.h"
#include "tools/gateway/notify/parcel.h"
#include "tools/gateway/notify/subscriptions.h"
#include "tools/gateway/text/encode.h"

/* Nodes keep it from mere writers (chainnode/io/rights.c). */
#define LOCK_PREFIX ".catena/notifications/"

enum {
    WAIT_MS = 1000, /* for changes: so long a gateway may take to stop */
    GATHER_MS = 50, /* between two parcels, each of which asks the masters for the rules */
    POSITION_EVERY_MS = 5000, /* between two positions, each an entry in the masters' log */
    RETRY_FIRST_MS = 250,     /* doubles */
    NOTIFY_PAUSE_MAX_MS = 30000,
    YIELD_MS = 120000, /* of failures: perhaps another gateway reaches the target */
};

/* From taking the lock to releasing it. */
struct shift {
    struct courier *courier;
    struct catena_lock *lock;
    struct catena_watch *watch;
    struct webhook *webhook;
    struct gw_target target;
    struct gw_notification rules;
    char region[65];
    char *stored;  /* the position that the masters have */
    char *reached; /* behind all that is delivered; NULL: the stored one */
    uint64_t stored_ms;
    uint64_t config_version; /* of the configuration with these rules and `stored` */
    uint64_t delivered;      /* messages */
    struct parcel parcel;
};

static uint64_t now_ms(void)
{
    return clock_monotonic_us() / 1000;
}

static bool is_ending(void *context)
{
    struct courier *courier = context;
    return atomic_load(&courier->is_ending);
}

static bool is_over(void *context)
{
    struct shift *shift = context;
    return is_ending(shift->courier) || !catena_lock_is_held(shift->lock);
}

static void pause_until(struct courier *courier, uint64_t until_ms)
{
    while (!is_ending(courier) && now_ms() < until_ms)
        (void)nanosleep(&(struct timespec){.tv_nsec = GATHER_MS * 1000000L}, NULL);
}

static void back_off(struct courier *courier, const char *why, unsigned *retry_ms)
{
    char quoted[400];
    atomic_fetch_add(&courier->figures[COURIER_FAILURES], 1);
    log_warning("notification_failed", "bucket=%s target=%s retry_ms=%u text=%s", courier->bucket,
                courier->target, *retry_ms, log_quote(slice_of_text(why), quoted, sizeof quoted));
    pause_until(courier, now_ms() + *retry_ms);
    *retry_ms = 2 * *retry_ms < NOTIFY_PAUSE_MAX_MS ? 2 * *retry_ms : NOTIFY_PAUSE_MAX_MS;
}

/* ---- what the masters keep ---- */

/* The lag outlasts a shift, or each turn of the gateways would reset an alert. It ends when another
 * one has moved the position. */
static void review_lag(struct courier *courier, const struct gw_bucket_config *config)
{
    if (courier->left_at != NULL && !slice_equal(subscription_position(config, courier->target),
                                                 slice_of_text(courier->left_at)))
        atomic_store(&courier->oldest_ms, 0);
}

static enum catena_status take_config(struct shift *shift, const struct gw_bucket_config *config)
{
    struct courier *courier = shift->courier;
    struct slice position = subscription_position(config, courier->target);
    struct slice region = gw_bucket_config_section(config, GW_SECTION_REGION);
    if (position.data == NULL ||
        !gw_targets_find(courier->targets, courier->target, &shift->target)) {
        atomic_store(&courier->is_ending, true);
        return CATENA_CANCELLED;
    }
    if (shift->stored == NULL) {
        shift->stored = gw_copy_bytes(position.data, position.length);
        review_lag(courier, config);
    }
    if (!slice_equal(position, slice_of_text(shift->stored)))
        return CATENA_FENCED; /* the target was removed and named again, or the bucket made anew */
    if (region.data == NULL)
        region = slice_of_text(courier->region);
    (void)text_format(shift->region, sizeof shift->region, "%.*s", (int)region.length,
                      (const char *)region.data);
    shift->config_version = gw_bucket_config_version(config);
    gw_notification_release(&shift->rules);
    return subscriptions_rules(config, &shift->rules) ? CATENA_OK : CATENA_UNSUPPORTED;
}

static enum catena_status refresh(struct shift *shift)
{
    struct gw_bucket_config *config = NULL;
    enum catena_status status =
        gw_bucket_config_fetch(shift->courier->client, shift->courier->bucket, &config);
    if (status == CATENA_OK)
        status = take_config(shift, config);
    gw_bucket_config_drop(config);
    return status;
}

/* The same, but the masters are not asked if the table of buckets shows no change. */
static enum catena_status refresh_if_changed(struct shift *shift)
{
    const struct courier *courier = shift->courier;
    struct gw_bucket_config *config = gw_bucket_table_peek(courier->buckets, courier->bucket, NULL);
    bool is_same =
        config != NULL && gw_bucket_config_version(config) == shift->config_version &&
        gw_bucket_table_has(courier->buckets, courier->bucket, POSITION_EVERY_MS * UINT64_C(1000));
    enum catena_status status = is_same ? take_config(shift, config) : refresh(shift);
    gw_bucket_config_drop(config);
    return status;
}

static enum catena_status store_position(struct shift *shift)
{
    const struct courier *courier = shift->courier;
    shift->stored_ms = now_ms();
    if (shift->reached == NULL || strcmp(shift->reached, shift->stored) == 0)
        return CATENA_OK;
    enum catena_status status = subscription_advance(
        courier->client, courier->bucket, courier->target, shift->stored, shift->reached);
    if (status == CATENA_OK) {
        free(shift->stored);
        shift->stored = shift->reached;
        shift->reached = NULL;
        /* Match no version: the table of buckets may still have the old position. */
        shift->config_version = UINT64_MAX;
    }
    return status;
}

/* ---- delivering ---- */

static bool on_peek(void *context, unsigned lane, struct text *body)
{
    struct shift *shift = context;
    return parcel_peek(&shift->parcel, lane, body);
}

static void on_delivered(void *context, unsigned lane)
{
    struct shift *shift = context;
    parcel_delivered(&shift->parcel, lane);
    shift->delivered++;
    atomic_fetch_add(&shift->courier->figures[COURIER_DELIVERED], 1);
}

/* The rules are fetched after the changes were: remembered ones would drop the events of a rule
 * that has just been put through another gateway. */
static enum catena_status post_parcel(struct shift *shift)
{
    const struct webhook_source source = {
        .peek = on_peek, .delivered = on_delivered, .is_cancelled = is_over, .context = shift};
    enum catena_status status = CATENA_OK;
    unsigned retry_ms = RETRY_FIRST_MS;
    uint64_t moved_ms = now_ms();
    struct text problem;
    text_init(&problem);
    while (status == CATENA_OK && !parcel_is_done(&shift->parcel)) {
        status =
            is_over(shift) || now_ms() - moved_ms > YIELD_MS ? CATENA_CANCELLED : refresh(shift);
        if (status != CATENA_OK)
            break;
        uint64_t before = shift->delivered;
        bool is_good = webhook_post(shift->webhook, &shift->target, &source, &problem);
        if (shift->delivered > before) {
            retry_ms = RETRY_FIRST_MS;
            moved_ms = now_ms();
        }
        if (!is_good)
            back_off(shift->courier, text_cstr(&problem), &retry_ms);
        status = shift->parcel.status;
    }
    text_release(&problem);
    return status;
}

/* All that the watch has told since the last time; changes and count as in struct parcel. */
static enum catena_status deliver(struct shift *shift, const struct catena_change *changes,
                                  size_t count)
{
    struct courier *courier = shift->courier;
    shift->parcel = (struct parcel){
        .client = courier->client,
        .region = shift->region,
        .bucket = courier->bucket,
        .target = courier->target,
        .rules = &shift->rules,
        .watch = shift->watch,
        .changes = changes,
        .count = count,
    };
    uint64_t oldest_ms = atomic_load(&courier->oldest_ms);
    if (oldest_ms == 0 && count > 0)
        oldest_ms = clock_wall_ms();
    for (size_t i = 0; changes != NULL && i < count; i++)
        oldest_ms = changes[i].time_ms < oldest_ms ? changes[i].time_ms : oldest_ms;
    atomic_store(&courier->oldest_ms, oldest_ms);
    enum catena_status status = post_parcel(shift);
    if (status == CATENA_OK && count > 0)
        atomic_store(&courier->oldest_ms, 0);
    if (status == CATENA_OK) {
        free(shift->reached);
        shift->reached = catena_watch_position(shift->watch);
    }
    return status;
}

/* The new watch begins before the target is told, so a listing that it makes then has all that the
 * watch will not tell. Its position is stored afterwards, so no crash hides the gap. */
static enum catena_status pass_gap(struct shift *shift)
{
    struct courier *courier = shift->courier;
    enum catena_status status = refresh(shift); /* a bucket that is gone has lost nothing */
    if (status != CATENA_OK)
        return status;
    atomic_fetch_add(&courier->figures[COURIER_GAPS], 1);
    log_error("notifications_lost",
              "bucket=%s target=%s text=\"changes expired from the change feed before they were "
              "delivered; the target gets catena:EventsLost and has to list the bucket\"",
              courier->bucket, courier->target);
    catena_watch_close(shift->watch);
    shift->watch = NULL;
    status = catena_watch_open(courier->client, courier->bucket, "", 0, NULL, &shift->watch);
    if (status == CATENA_OK)
        status = deliver(shift, NULL, 1);
    return status == CATENA_OK ? store_position(shift) : status;
}

static enum catena_status step(struct shift *shift)
{
    const struct catena_change *changes = NULL;
    size_t count = 0;
    uint64_t begun_ms = now_ms();
    enum catena_status status = catena_watch_next(shift->watch, WAIT_MS, &changes, &count);
    if (status == CATENA_HISTORY_GONE)
        return pass_gap(shift);
    if (status == CATENA_OK)
        status = deliver(shift, changes, count);
    pause_until(shift->courier, begun_ms + GATHER_MS);
    if (status != CATENA_OK || now_ms() - shift->stored_ms < POSITION_EVERY_MS)
        return status;
    status = store_position(shift);
    /* A quiet bucket may lose its rules. */
    return status == CATENA_OK ? refresh_if_changed(shift) : status;
}

static enum catena_status follow(struct shift *shift)
{
    struct courier *courier = shift->courier;
    enum catena_status status = refresh(shift);
    if (status != CATENA_OK)
        return status;
    log_info("notifying", "bucket=%s target=%s", courier->bucket, courier->target);
    status =
        catena_watch_open(courier->client, courier->bucket, "", 0, shift->stored, &shift->watch);
    if (status == CATENA_HISTORY_GONE || status == CATENA_INVALID)
        status = pass_gap(shift);
    while (status == CATENA_OK && !is_over(shift))
        status = step(shift);
    return status;
}

static enum catena_status await_turn(struct courier *courier, struct catena_lock **ret_lock)
{
    struct catena_lock_options options = CATENA_LOCK_OPTIONS_INIT;
    char name[sizeof LOCK_PREFIX + GW_TARGET_NAME_SIZE];
    options.is_cancelled = is_ending;
    options.context = courier;
    (void)text_format(name, sizeof name, LOCK_PREFIX "%s", courier->target);
    for (;;) {
        options.wait_ms =
            atomic_load(&courier->oldest_ms) == 0 ? CATENA_WAIT_FOREVER : POSITION_EVERY_MS;
        enum catena_status status = catena_lock_acquire(courier->client, courier->bucket, name,
                                                        strlen(name), &options, ret_lock);
        if (status != CATENA_HELD)
            return status;
        struct gw_bucket_config *config = NULL;
        if (gw_bucket_config_fetch(courier->client, courier->bucket, &config) == CATENA_OK)
            review_lag(courier, config);
        gw_bucket_config_drop(config);
    }
}

static enum catena_status work_shift(struct courier *courier)
{
    struct shift shift = {.courier = courier};
    enum catena_status status = await_turn(courier, &shift.lock);
    if (status != CATENA_OK)
        return status;
    atomic_fetch_add(&courier->figures[COURIER_ACTIVE], 1);
    shift.webhook = webhook_new();
    status = follow(&shift);
    if (catena_lock_is_held(shift.lock))
        (void)store_position(&shift); /* if not, the next shift repeats a little */
    atomic_fetch_sub(&courier->figures[COURIER_ACTIVE], 1);
    (void)catena_lock_release(shift.lock);
    catena_watch_close(shift.watch);
    webhook_free(shift.webhook);
    gw_notification_release(&shift.rules);
    explicit_bzero(&shift.target, sizeof shift.target);
    if (shift.stored != NULL) {
        free(courier->left_at);
        courier->left_at = shift.stored;
    }
    free(shift.reached);
    return status;
}

void *courier_run(void *context)
{
    struct courier *courier = context;
    unsigned retry_ms = RETRY_FIRST_MS;
    while (!is_ending(courier)) {
        uint64_t begun_ms = now_ms();
        enum catena_status status = work_shift(courier);
        if (now_ms() - begun_ms > NOTIFY_PAUSE_MAX_MS)
            retry_ms = RETRY_FIRST_MS;
        if (status == CATENA_NO_BUCKET)
            atomic_store(&courier->is_ending, true);
        else if (status != CATENA_OK && status != CATENA_CANCELLED && status != CATENA_FENCED)
            back_off(courier, catena_status_text(status), &retry_ms);
    }
    free(courier->left_at);
    atomic_store(&courier->oldest_ms, 0);
    atomic_store(&courier->has_ended, true);
    return NULL;
}
