/* Which buckets there are. The masters are asked; an answer of yes may be remembered for a moment
 * where the operation itself checks again. */
#include "tools/gateway/auth/buckets.h"

#include <stdlib.h>

#include "base/system/clock.h"
#include "tools/gateway/response/respond.h"

static int compare_bucket(const void *name, const void *bucket)
{
    return strcmp(name, ((const struct catena_bucket *)bucket)->name);
}

bool gw_buckets_contain(const struct catena_bucket *buckets, size_t count, const char *name)
{
    return count > 0 && bsearch(name, buckets, count, sizeof *buckets, compare_bucket) != NULL;
}

enum catena_status gateway_bucket_exists(struct gateway *gateway, const char *bucket,
                                         uint64_t max_age_us, bool *ret_exists)
{
    struct gw_bucket_cache *cache = &gateway->cache;
    uint64_t now = clock_monotonic_us();
    pthread_mutex_lock(&cache->mutex);
    bool is_known = cache->fetched_us != 0 && now - cache->fetched_us <= max_age_us &&
                    gw_buckets_contain(cache->buckets, cache->count, bucket);
    pthread_mutex_unlock(&cache->mutex);
    *ret_exists = true;
    if (is_known)
        return CATENA_OK;
    struct catena_bucket *buckets = NULL;
    size_t count = 0;
    enum catena_status status = catena_bucket_list(gateway->client, &buckets, &count);
    if (status != CATENA_OK)
        return status;
    *ret_exists = gw_buckets_contain(buckets, count, bucket);
    pthread_mutex_lock(&cache->mutex);
    struct catena_bucket *old = cache->buckets;
    cache->buckets = buckets;
    cache->count = count;
    cache->fetched_us = now; /* when it was asked, not when it was answered */
    pthread_mutex_unlock(&cache->mutex);
    free(old);
    return CATENA_OK;
}

/* The oldest bucket wins, so that nobody can take an alias over by finding a collision. */
static bool expand_from_cache(struct gw_bucket_cache *cache, uint64_t max_age_us,
                              struct gw_snapshot *snapshot)
{
    uint64_t created_ms = UINT64_MAX;
    pthread_mutex_lock(&cache->mutex);
    size_t count = clock_monotonic_us() - cache->fetched_us <= max_age_us ? cache->count : 0;
    for (size_t i = 0; i < count; i++) {
        const struct catena_bucket *bucket = &cache->buckets[i];
        struct gw_snapshot candidate;
        gw_snapshot_init(bucket->name, snapshot->name, &candidate);
        if (strcmp(candidate.alias, snapshot->alias) == 0 && bucket->created_ms < created_ms) {
            *snapshot = candidate;
            created_ms = bucket->created_ms;
        }
    }
    pthread_mutex_unlock(&cache->mutex);
    return created_ms != UINT64_MAX;
}

enum catena_status gateway_expand_digest(struct gateway *gateway, struct gw_snapshot *snapshot)
{
    bool exists = false;
    if (expand_from_cache(&gateway->cache, GW_BUCKET_TERMS_AGE_US, snapshot))
        return CATENA_OK;
    enum catena_status status = gateway_bucket_exists(gateway, snapshot->bucket, 0, &exists);
    if (status == CATENA_OK) /* that has refreshed the cache */
        (void)expand_from_cache(&gateway->cache, UINT64_MAX, snapshot);
    return status;
}

static bool require_bucket(struct s3 *s3)
{
    bool exists = false;
    enum catena_status status = gateway_bucket_exists(s3->gateway, s3->route.bucket, 0, &exists);
    if (status != CATENA_OK)
        s3_fail_status(s3, status);
    else if (!exists)
        s3_fail(s3, S3_NoSuchBucket, NULL);
    return status == CATENA_OK && exists;
}

bool s3_require_subject(struct s3 *s3)
{
    if (s3->route.key_length == 0)
        return require_bucket(s3);
    enum catena_status status = catena_stat(s3->gateway->client, gw_route_view(&s3->route),
                                            s3->route.key, s3->route.key_length, NULL, NULL);
    if (status != CATENA_OK)
        s3_fail_status(s3, status);
    return status == CATENA_OK;
}

bool s3_require_level(struct s3 *s3, uint32_t level, const char *what)
{
    struct catena_cluster *cluster = NULL;
    enum catena_status status = catena_cluster_get(s3->gateway->client, &cluster);
    if (status != CATENA_OK) {
        s3_fail_status(s3, status);
        return false;
    }
    bool is_ready = cluster->features >= level;
    catena_cluster_free(cluster);
    char detail[160];
    if (!is_ready)
        s3_fail(
            s3, S3_NotImplemented,
            text_format(detail, sizeof detail,
                        "%s needs feature level %u: catena status says what the cluster waits for.",
                        what, level));
    return is_ready;
}
