#include "tools/gateway/admin/capacity.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/system/clock.h"
#include "base/system/file.h"
#include "tools/gateway/admin/trend.h"
#include "tools/gateway/state/ticker.h"
#include "tools/gateway/text/encode.h"

enum { FILE_BYTES_MAX = TREND_SAMPLES_MAX * 64 };

struct gw_capacity {
    struct catena_client *client;
    struct text path; /* empty: there is no file */
    struct gw_ticker *ticker;
    pthread_mutex_t mutex; /* of the trend and its file */
    struct trend trend;
};

static void store(const struct gw_capacity *capacity)
{
    struct text lines;
    text_init(&lines);
    trend_encode(&capacity->trend, &lines);
    enum err err = file_write(text_cstr(&capacity->path), slice_of(lines.data, lines.length));
    (void)err; /* the next sample tries again, with all earlier ones */
    text_release(&lines);
}

/* `json` may be NULL. */
static enum catena_status sample(struct gw_capacity *capacity, struct json *json)
{
    struct catena_cluster *cluster = NULL;
    enum catena_status status = catena_cluster_get(capacity->client, &cluster);
    if (status != CATENA_OK)
        return status;
    pthread_mutex_lock(&capacity->mutex);
    struct trend_sample now = {clock_wall_ms(), cluster->used_bytes, cluster->usable_bytes};
    if (trend_add(&capacity->trend, now) && capacity->path.length > 0)
        store(capacity);
    if (json != NULL)
        trend_write(&capacity->trend, now, json);
    pthread_mutex_unlock(&capacity->mutex);
    catena_cluster_free(cluster);
    return CATENA_OK;
}

static void tick(void *context)
{
    (void)sample(context, NULL);
}

static void load(struct gw_capacity *capacity, const char *directory)
{
    char cluster[CATENA_CLUSTER_TEXT_SIZE];
    char *masters = NULL;
    struct buf *lines = NULL;
    if (directory == NULL || catena_masters_get(capacity->client, cluster, &masters) != CATENA_OK)
        return;
    free(masters);
    text_append(&capacity->path, "%s/capacity-%s", directory, cluster);
    if (file_read(text_cstr(&capacity->path), FILE_BYTES_MAX, &lines) == ERR_OK)
        trend_decode(buf_slice(lines), &capacity->trend);
    buf_unref(lines);
}

struct gw_capacity *gw_capacity_start(struct catena_client *client, const char *directory)
{
    struct gw_capacity *capacity = gw_zalloc(sizeof *capacity);
    capacity->client = client;
    pthread_mutex_init(&capacity->mutex, NULL);
    load(capacity, directory);
    capacity->ticker = gw_ticker_start(TREND_STEP_MS * UINT64_C(1000), tick, capacity);
    if (capacity->ticker != NULL)
        return capacity;
    gw_capacity_stop(capacity);
    return NULL;
}

void gw_capacity_stop(struct gw_capacity *capacity)
{
    if (capacity == NULL)
        return;
    gw_ticker_stop(capacity->ticker);
    pthread_mutex_destroy(&capacity->mutex);
    text_release(&capacity->path);
    free(capacity);
}

enum catena_status gw_capacity_write(struct gw_capacity *capacity, FILE *out)
{
    struct json json;
    json_begin(&json, out);
    enum catena_status status = sample(capacity, &json);
    json_finish(&json);
    return status;
}
