/* Which buckets there are. The masters are asked; an answer of yes may be remembered for a moment
 * where the operation itself checks again. */
#include "tools/gateway/auth/buckets.h"

#include "tools/gateway/response/respond.h"

enum catena_status gateway_bucket_exists(struct gateway *gateway, const char *bucket,
                                         uint64_t max_age_us, bool *ret_exists)
{
    struct catena_bucket found;
    *ret_exists = true;
    if (max_age_us > 0 && gw_bucket_table_has(gateway->buckets, bucket, max_age_us))
        return CATENA_OK;
    enum catena_status status = catena_bucket_get(gateway->client, bucket, &found);
    *ret_exists = status != CATENA_NO_BUCKET;
    return status == CATENA_NO_BUCKET ? CATENA_OK : status;
}

struct expansion {
    struct gw_snapshot *snapshot;
    uint64_t created_ms; /* of the bucket that was found; UINT64_MAX: none */
};

/* The oldest bucket wins, so that nobody can take an alias over by finding a collision. */
static void try_bucket(void *context, const struct catena_bucket *bucket)
{
    struct expansion *expansion = context;
    struct gw_snapshot candidate;
    gw_snapshot_init(bucket->name, expansion->snapshot->name, &candidate);
    if (strcmp(candidate.alias, expansion->snapshot->alias) == 0 &&
        bucket->created_ms < expansion->created_ms) {
        *expansion->snapshot = candidate;
        expansion->created_ms = bucket->created_ms;
    }
}

enum catena_status gateway_expand_digest(struct gateway *gateway, struct gw_snapshot *snapshot)
{
    struct expansion expansion = {.snapshot = snapshot, .created_ms = UINT64_MAX};
    gw_bucket_table_visit(gateway->buckets, GW_BUCKET_TERMS_AGE_US, try_bucket, &expansion);
    if (expansion.created_ms != UINT64_MAX)
        return CATENA_OK;
    enum catena_status status = gw_bucket_table_sync(gateway->buckets);
    if (status == CATENA_OK)
        gw_bucket_table_visit(gateway->buckets, UINT64_MAX, try_bucket, &expansion);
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

enum catena_status gateway_has_level(struct gateway *gateway, uint32_t level, bool *ret_has)
{
    struct catena_cluster *cluster = NULL;
    enum catena_status status = catena_cluster_get(gateway->client, &cluster);
    *ret_has = status == CATENA_OK && cluster->features >= level;
    catena_cluster_free(cluster);
    return status;
}

bool s3_require_level(struct s3 *s3, uint32_t level, const char *what)
{
    bool is_ready = false;
    char detail[160];
    enum catena_status status = gateway_has_level(s3->gateway, level, &is_ready);
    if (status != CATENA_OK)
        s3_fail_status(s3, status);
    else if (!is_ready)
        s3_fail(
            s3, S3_NotImplemented,
            text_format(detail, sizeof detail,
                        "%s needs feature level %u: catena status says what the cluster waits for.",
                        what, level));
    return is_ready;
}
