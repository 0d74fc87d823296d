#include "tools/gateway/notify/notifier.h"

#include <stdlib.h>

#include "base/daemon/log.h"
#include "base/daemon/metrics.h"
#include "base/system/clock.h"
#include "tools/gateway/notify/courier.h"
#include "tools/gateway/notify/subscriptions.h"
#include "tools/gateway/notify/webhook.h"
#include "tools/gateway/state/ticker.h"
#include "tools/gateway/text/encode.h"

enum {
    TICK_US = 250 * 1000,
    QUESTIONS_PER_TICK = 25, /* for configurations that the table of buckets lacks */
    PASS_EVERY_US = 10 * 1000 * 1000,
};

/* A look at the configuration of every bucket. */
struct pass {
    struct catena_bucket *buckets;
    size_t count;
    size_t next;
    uint64_t unserved; /* rules */
    uint64_t due_us;   /* of the next one */
};

/* The figures of a target. They are not kept by bucket, since /metrics tells no names of those. */
struct tally {
    struct tally *next;
    char target[GW_TARGET_NAME_SIZE];
    atomic_uint_fast64_t figures[COURIER_FIGURES];
};

struct gw_notifier {
    struct catena_client *client;
    struct gw_bucket_table *buckets;
    struct gw_targets *targets;
    const char *region;
    struct gw_ticker *ticker;
    struct pass pass;              /* the ticker's */
    atomic_uint_fast64_t unserved; /* of the last whole pass */
    pthread_mutex_t mutex;         /* for what follows */
    struct tally *tallies;
    struct courier *couriers[GW_COURIERS_MAX];
    size_t count;
};

/* ---- couriers; with the mutex ---- */

static bool has_courier(struct gw_notifier *notifier, const char *bucket, const char *target)
{
    for (size_t i = 0; i < notifier->count; i++) {
        struct courier *courier = notifier->couriers[i];
        if (!atomic_load(&courier->is_ending) && strcmp(courier->bucket, bucket) == 0 &&
            strcmp(courier->target, target) == 0)
            return true;
    }
    return false;
}

static struct tally *tally_of(struct gw_notifier *notifier, const char *target)
{
    struct tally **link = &notifier->tallies;
    while (*link != NULL && strcmp((*link)->target, target) != 0)
        link = &(*link)->next;
    if (*link == NULL) {
        *link = gw_zalloc(sizeof **link);
        (void)text_format((*link)->target, sizeof(*link)->target, "%s", target);
    }
    return *link;
}

/* Returns why there is none, or NULL. */
static const char *ensure_courier(struct gw_notifier *notifier, const char *bucket,
                                  const char *target)
{
    if (!gw_targets_find(notifier->targets, target, NULL))
        return "this gateway has no such target: add it to the file of --notify-targets";
    if (has_courier(notifier, bucket, target))
        return NULL;
    if (notifier->count == GW_COURIERS_MAX)
        return "this gateway has reached its limit of bucket and target pairs";
    struct courier *courier = gw_zalloc(sizeof *courier);
    courier->client = notifier->client;
    courier->buckets = notifier->buckets;
    courier->targets = notifier->targets;
    courier->figures = tally_of(notifier, target)->figures;
    courier->region = notifier->region;
    (void)text_format(courier->bucket, sizeof courier->bucket, "%s", bucket);
    (void)text_format(courier->target, sizeof courier->target, "%s", target);
    if (pthread_create(&courier->thread, NULL, courier_run, courier) != 0) {
        free(courier);
        return "no thread can be started";
    }
    notifier->couriers[notifier->count++] = courier;
    return NULL;
}

static void join(struct gw_notifier *notifier, size_t index)
{
    (void)pthread_join(notifier->couriers[index]->thread, NULL);
    free(notifier->couriers[index]);
    notifier->couriers[index] = notifier->couriers[--notifier->count];
}

/* ---- rules ---- */

bool gw_notifier_has_room(struct gw_notifier *notifier, const char *bucket,
                          const struct gw_notification *rules)
{
    pthread_mutex_lock(&notifier->mutex);
    size_t needed = notifier->count;
    for (size_t i = 0; i < rules->count; i++) {
        size_t first = 0;
        while (strcmp(rules->rules[first].target, rules->rules[i].target) != 0)
            first++;
        needed += first == i && !has_courier(notifier, bucket, rules->rules[i].target);
    }
    pthread_mutex_unlock(&notifier->mutex);
    return needed <= GW_COURIERS_MAX;
}

/* Returns for how many rules there is no courier. They are logged when that begins, not in every
 * pass. */
static unsigned serve(struct gw_notifier *notifier, const char *bucket,
                      const struct gw_notification *rules)
{
    unsigned unserved = 0;
    pthread_mutex_lock(&notifier->mutex);
    for (size_t i = 0; i < rules->count; i++) {
        const char *problem = ensure_courier(notifier, bucket, rules->rules[i].target);
        unserved += problem != NULL;
        if (problem != NULL && atomic_load(&notifier->unserved) == 0)
            log_warning("notification_unserved", "bucket=%s target=%s text=\"%s\"", bucket,
                        rules->rules[i].target, problem);
    }
    pthread_mutex_unlock(&notifier->mutex);
    return unserved;
}

void gw_notifier_note(struct gw_notifier *notifier, const char *bucket,
                      const struct gw_notification *rules)
{
    (void)serve(notifier, bucket, rules);
}

/* False: the masters do not answer. */
static bool look_at(struct gw_notifier *notifier, const char *bucket, unsigned *questions)
{
    struct gw_bucket_config *config = gw_bucket_table_peek(notifier->buckets, bucket, NULL);
    struct gw_notification rules;
    *questions += config == NULL;
    enum catena_status status =
        config != NULL ? CATENA_OK : gw_bucket_config_fetch(notifier->client, bucket, &config);
    if (status != CATENA_OK)
        return status == CATENA_NO_BUCKET || status == CATENA_CORRUPT;
    notifier->pass.unserved +=
        subscriptions_rules(config, &rules) ? serve(notifier, bucket, &rules) : 1;
    gw_notification_release(&rules);
    gw_bucket_config_drop(config);
    return true;
}

static void tick(void *context)
{
    struct gw_notifier *notifier = context;
    struct pass *pass = &notifier->pass;
    pthread_mutex_lock(&notifier->mutex);
    for (size_t i = notifier->count; i > 0; i--) {
        if (atomic_load(&notifier->couriers[i - 1]->has_ended))
            join(notifier, i - 1);
    }
    pthread_mutex_unlock(&notifier->mutex);
    if (pass->next == pass->count && clock_monotonic_us() >= pass->due_us) {
        struct pass fresh = {.due_us = clock_monotonic_us() + PASS_EVERY_US};
        if (gw_bucket_table_list(notifier->buckets, &fresh.buckets, &fresh.count) != CATENA_OK)
            return;
        free(pass->buckets);
        *pass = fresh;
    }
    unsigned questions = 0;
    while (questions < QUESTIONS_PER_TICK && pass->next < pass->count) {
        if (!look_at(notifier, pass->buckets[pass->next++].name, &questions))
            break;
    }
    if (pass->next == pass->count)
        atomic_store(&notifier->unserved, pass->unserved);
}

struct gw_notifier *gw_notifier_new(struct catena_client *client, struct gw_bucket_table *buckets,
                                    struct gw_targets *targets, const char *region)
{
    struct gw_notifier *notifier = gw_zalloc(sizeof *notifier);
    notifier->client = client;
    notifier->buckets = buckets;
    notifier->targets = targets;
    notifier->region = region;
    pthread_mutex_init(&notifier->mutex, NULL);
    if (webhooks_init())
        notifier->ticker = gw_ticker_start(TICK_US, tick, notifier);
    if (notifier->ticker != NULL)
        return notifier;
    gw_notifier_free(notifier);
    return NULL;
}

void gw_notifier_free(struct gw_notifier *notifier)
{
    if (notifier == NULL)
        return;
    gw_ticker_stop(notifier->ticker);
    for (size_t i = 0; i < notifier->count; i++)
        atomic_store(&notifier->couriers[i]->is_ending, true);
    while (notifier->count > 0)
        join(notifier, 0);
    while (notifier->tallies != NULL) {
        struct tally *tally = notifier->tallies;
        notifier->tallies = tally->next;
        free(tally);
    }
    free(notifier->pass.buckets);
    pthread_mutex_destroy(&notifier->mutex);
    free(notifier);
}

/* ---- metrics ---- */

enum { FIGURE_LAG = COURIER_FIGURES };

static uint64_t lag_seconds(struct gw_notifier *notifier, const char *target)
{
    uint64_t now_ms = clock_wall_ms();
    uint64_t oldest_ms = now_ms;
    for (size_t i = 0; i < notifier->count; i++) {
        uint64_t since_ms = atomic_load(&notifier->couriers[i]->oldest_ms);
        if (since_ms != 0 && since_ms < oldest_ms &&
            strcmp(notifier->couriers[i]->target, target) == 0)
            oldest_ms = since_ms;
    }
    return (now_ms - oldest_ms) / 1000;
}

void gw_notifier_print(struct gw_notifier *notifier, struct text *out)
{
    static const struct {
        const char *name;
        const char *type;
        const char *help;
    } figures[] = {
        [COURIER_DELIVERED] = {"catena_gateway_notify_delivered_total", "counter",
                               "Notifications that the target has accepted."},
        [COURIER_FAILURES] = {"catena_gateway_notify_failures_total", "counter",
                              "Failed attempts to deliver notifications; they are retried."},
        [COURIER_GAPS] =
            {"catena_gateway_notify_gaps_total", "counter",
             "Times that changes expired from the change feed before they were delivered."},
        [COURIER_ACTIVE] = {"catena_gateway_notify_active_buckets", "gauge",
                            "Buckets whose notifications this gateway delivers to the target."},
        [FIGURE_LAG] =
            {"catena_gateway_notify_lag_seconds", "gauge",
             "Age of the oldest change that this gateway has yet to deliver to the target."},
    };
    if (notifier == NULL)
        return;
    pthread_mutex_lock(&notifier->mutex);
    for (unsigned figure = 0; figure < sizeof figures / sizeof figures[0]; figure++) {
        metrics_begin(out, figures[figure].name, figures[figure].type, figures[figure].help);
        for (const struct tally *tally = notifier->tallies; tally != NULL; tally = tally->next)
            metrics_add(out, figures[figure].name,
                        figure == FIGURE_LAG ? lag_seconds(notifier, tally->target)
                                             : atomic_load(&tally->figures[figure]),
                        "target=\"%s\"", tally->target);
    }
    pthread_mutex_unlock(&notifier->mutex);
    metrics_one(out, "catena_gateway_notify_unserved_rules", "gauge",
                atomic_load(&notifier->unserved),
                "Notification rules that this gateway cannot serve.");
}
