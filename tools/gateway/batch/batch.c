#include "tools/gateway/batch/batch.h"

#include <pthread.h>
#include <stdlib.h>

#include "tools/gateway/text/encode.h"

struct batch {
    struct catena_client *client;
    const char *bucket;
    void (*done)(void *context, struct batch_item *item);
    void *context;
    size_t open; /* items that were added and not yet handed back */
    pthread_mutex_t mutex;
    pthread_cond_t has_ended;
    struct batch_item *ended; /* guarded: the items with a result, oldest first */
    struct batch_item **ended_tail;
};

static void end_item(struct batch_item *item, enum catena_status status,
                     const struct catena_info *info)
{
    struct batch *batch = item->batch;
    bool is_marker = false;
    struct catena_version id = {0};
    item->status = status;
    if (status == CATENA_OK)
        id = catena_info_id(info, &is_marker);
    if (is_marker)
        item->marker = id;
    pthread_mutex_lock(&batch->mutex);
    *batch->ended_tail = item;
    batch->ended_tail = &item->next;
    pthread_cond_signal(&batch->has_ended);
    pthread_mutex_unlock(&batch->mutex);
}

static void on_result(void *context, const struct catena_result *result)
{
    end_item(context, result->status, result->info);
}

/* Hands back the items that have ended, until fewer than `limit` are open. */
static void wait_below(struct batch *batch, size_t limit)
{
    do {
        pthread_mutex_lock(&batch->mutex);
        while (batch->ended == NULL && batch->open >= limit)
            pthread_cond_wait(&batch->has_ended, &batch->mutex);
        struct batch_item *item = batch->ended;
        batch->ended = NULL;
        batch->ended_tail = &batch->ended;
        pthread_mutex_unlock(&batch->mutex);
        for (struct batch_item *next; item != NULL; item = next) {
            next = item->next;
            batch->open--;
            if (batch->done != NULL)
                batch->done(batch->context, item);
        }
    } while (batch->open >= limit);
}

static bool is_upload(const struct batch_item *item)
{
    return item->upload.high != 0 || item->upload.low != 0;
}

static enum catena_status start(const struct batch *batch, struct batch_item *item)
{
    if (is_upload(item))
        return catena_multipart_abort_async(batch->client, batch->bucket, item->key,
                                            item->key_length, item->upload, on_result, item);
    return catena_delete_async(batch->client, batch->bucket, item->key, item->key_length,
                               &item->options, on_result, item);
}

static enum catena_status run(const struct batch *batch, const struct batch_item *item,
                              struct catena_info *ret_info)
{
    if (is_upload(item))
        return catena_multipart_abort(batch->client, batch->bucket, item->key, item->key_length,
                                      item->upload);
    return catena_delete(batch->client, batch->bucket, item->key, item->key_length, &item->options,
                         ret_info);
}

struct batch *batch_new(struct catena_client *client, const char *bucket,
                        void (*done)(void *context, struct batch_item *item), void *context)
{
    struct batch *batch = gw_zalloc(sizeof *batch);
    *batch = (struct batch){.client = client, .bucket = bucket, .done = done, .context = context};
    batch->ended_tail = &batch->ended;
    pthread_mutex_init(&batch->mutex, NULL);
    pthread_cond_init(&batch->has_ended, NULL);
    return batch;
}

void batch_add(struct batch *batch, struct batch_item *item)
{
    item->batch = batch;
    item->next = NULL;
    batch->open++;
    enum catena_status status = start(batch, item);
    if (status != CATENA_OK) {
        struct catena_info info = {0};
        if (status == CATENA_BUSY) /* the library is full, and a blocking call waits for a slot */
            status = run(batch, item, &info);
        end_item(item, status, &info);
        catena_info_release(&info);
    }
    wait_below(batch, BATCH_WINDOW);
}

void batch_finish(struct batch *batch)
{
    wait_below(batch, 1);
    pthread_cond_destroy(&batch->has_ended);
    pthread_mutex_destroy(&batch->mutex);
    free(batch);
}
