#include "tools/gateway/state/bucket_usage.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/daemon/metrics.h"
#include "base/system/clock.h"
#include "tools/gateway/state/ticker.h"
#include "tools/gateway/text/encode.h"
#include "tools/shared/cluster_view.h"

enum { USAGE_BUCKETS_MAX = 10000, USAGE_BUCKETS_PER_SECOND = 100, TICK_US = 1000000 };

struct amount {
    bool is_known;
    uint64_t objects;
    uint64_t bytes;
};

/* One measurement of all buckets. */
struct pass {
    uint64_t begun_ms; /* 0: none is in progress */
    struct catena_bucket *buckets;
    struct amount *amounts; /* one for each bucket */
    size_t count;
    size_t done;
    size_t measured;
    struct catena_quota *quotas;
    size_t quota_count;
};

struct gw_bucket_usage {
    struct catena_client *client;
    struct gw_bucket_table *buckets;
    uint64_t interval_us;
    struct gw_ticker *ticker;
    struct pass pass;      /* the ticker's */
    pthread_mutex_t mutex; /* guards the rest */
    bool is_wanted;
    uint64_t due_us;
    struct text printed; /* the last complete pass */
};

static void print_amounts(const struct pass *pass, struct text *out)
{
    const char *name = "catena_bucket_objects";
    metrics_begin(out, name, "gauge", "Current objects in the bucket.");
    for (size_t i = 0; i < pass->done; i++)
        if (pass->amounts[i].is_known)
            metrics_add(out, name, pass->amounts[i].objects, "bucket=\"%s\"",
                        pass->buckets[i].name);
    name = "catena_bucket_bytes";
    metrics_begin(out, name, "gauge",
                  "Size of all versions in the bucket, for one replica and without open uploads.");
    for (size_t i = 0; i < pass->done; i++)
        if (pass->amounts[i].is_known)
            metrics_add(out, name, pass->amounts[i].bytes, "bucket=\"%s\"", pass->buckets[i].name);
    metrics_one(out, "catena_bucket_usage_missing", "gauge", pass->count - pass->measured,
                "Buckets without usage metrics: nodes are recounting them, or there are too many.");
    metrics_one(out, "catena_bucket_usage_timestamp_seconds", "gauge", pass->begun_ms / 1000,
                "When the usage of the buckets was measured, as Unix time.");
}

static void print_quotas(const struct pass *pass, struct text *out)
{
    const struct catena_quota *quotas = pass->quotas;
    size_t count = pass->quota_count < USAGE_BUCKETS_MAX ? pass->quota_count : USAGE_BUCKETS_MAX;
    const char *name = "catena_bucket_quota_objects";
    metrics_begin(out, name, "gauge", "The bucket's quota of objects, if it has one.");
    for (size_t i = 0; i < count; i++)
        if (quotas[i].objects != 0)
            metrics_add(out, name, quotas[i].objects, "bucket=\"%s\"", quotas[i].name);
    name = "catena_bucket_quota_bytes";
    metrics_begin(out, name, "gauge", "The bucket's quota of bytes, if it has one.");
    for (size_t i = 0; i < count; i++)
        if (quotas[i].bytes != 0)
            metrics_add(out, name, quotas[i].bytes, "bucket=\"%s\"", quotas[i].name);
}

/* With a chain down, a measurement could only time out, and would delay a shutdown. */
static bool all_chains_serve(struct catena_client *client)
{
    struct catena_cluster *cluster = NULL;
    if (catena_cluster_get(client, &cluster) != CATENA_OK)
        return false;
    struct view_health health = view_health(cluster);
    catena_cluster_free(cluster);
    return health.has_leader && health.chains_down == 0;
}

static bool pass_begin(struct pass *pass, struct catena_client *client,
                       struct gw_bucket_table *buckets)
{
    pass->begun_ms = clock_wall_ms();
    if (!all_chains_serve(client) ||
        gw_bucket_table_list(buckets, &pass->buckets, &pass->count) != CATENA_OK)
        return false;
    pass->amounts = gw_zalloc((pass->count + 1) * sizeof *pass->amounts);
    if (catena_quotas_get(client, false, &pass->quotas, &pass->quota_count) != CATENA_OK)
        pass->quota_count = 0;
    return true;
}

static bool pass_is_complete(const struct pass *pass)
{
    return pass->done == pass->count || pass->done == USAGE_BUCKETS_MAX;
}

/* False: the cluster does not answer. */
static bool pass_advance(struct pass *pass, struct catena_client *client)
{
    for (unsigned i = 0; i < USAGE_BUCKETS_PER_SECOND && !pass_is_complete(pass); i++) {
        struct amount *amount = &pass->amounts[pass->done];
        enum catena_status status = catena_bucket_usage(client, pass->buckets[pass->done++].name,
                                                        &amount->objects, &amount->bytes);
        if (status == CATENA_TIMEOUT || status == CATENA_UNREACHABLE || status == CATENA_BUSY)
            return false;
        amount->is_known = status == CATENA_OK;
        pass->measured += amount->is_known;
    }
    return true;
}

static void pass_release(struct pass *pass)
{
    free(pass->buckets);
    free(pass->amounts);
    free(pass->quotas);
    *pass = (struct pass){0};
}

static void tick(void *context)
{
    struct gw_bucket_usage *usage = context;
    struct pass *pass = &usage->pass;
    pthread_mutex_lock(&usage->mutex);
    bool is_due = usage->is_wanted && clock_monotonic_us() >= usage->due_us;
    pthread_mutex_unlock(&usage->mutex);
    if (!is_due)
        return;
    bool is_good = (pass->begun_ms != 0 || pass_begin(pass, usage->client, usage->buckets)) &&
                   pass_advance(pass, usage->client);
    if (is_good && !pass_is_complete(pass))
        return;
    pthread_mutex_lock(&usage->mutex);
    if (is_good) {
        text_clear(&usage->printed);
        print_amounts(pass, &usage->printed);
        print_quotas(pass, &usage->printed);
        usage->due_us = clock_deadline_us(usage->interval_us);
    }
    usage->is_wanted = false;
    pthread_mutex_unlock(&usage->mutex);
    pass_release(pass);
}

struct gw_bucket_usage *gw_bucket_usage_new(struct catena_client *client,
                                            struct gw_bucket_table *buckets, uint64_t interval_us)
{
    struct gw_bucket_usage *usage = gw_zalloc(sizeof *usage);
    usage->client = client;
    usage->buckets = buckets;
    usage->interval_us = interval_us;
    pthread_mutex_init(&usage->mutex, NULL);
    if (interval_us == 0)
        return usage;
    usage->ticker = gw_ticker_start(TICK_US, tick, usage);
    if (usage->ticker != NULL)
        return usage;
    gw_bucket_usage_free(usage);
    return NULL;
}

void gw_bucket_usage_print(struct gw_bucket_usage *usage, struct text *out)
{
    pthread_mutex_lock(&usage->mutex);
    usage->is_wanted = true;
    text_append(out, "%s", text_cstr(&usage->printed));
    pthread_mutex_unlock(&usage->mutex);
}

void gw_bucket_usage_free(struct gw_bucket_usage *usage)
{
    if (usage == NULL)
        return;
    gw_ticker_stop(usage->ticker);
    pass_release(&usage->pass);
    text_release(&usage->printed);
    pthread_mutex_destroy(&usage->mutex);
    free(usage);
}
