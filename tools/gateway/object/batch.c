#include "tools/gateway/object/batch.h"

#include <stdlib.h>

enum { WINDOW = 64 };

struct batch {
    pthread_mutex_t mutex;
    pthread_cond_t is_done;
    size_t under_way;
};

struct call {
    struct batch *batch;
    struct batch_item *item;
};

static void take_result(struct batch_item *item, enum catena_status status,
                        const struct catena_info *info)
{
    bool is_marker = false;
    struct catena_version id = {0};
    item->status = status;
    if (status == CATENA_OK)
        id = catena_info_id(info, &is_marker);
    if (is_marker)
        item->marker = id;
}

static void on_result(void *context, const struct catena_result *result)
{
    struct call *call = context;
    struct batch *batch = call->batch;
    take_result(call->item, result->status, result->info);
    pthread_mutex_lock(&batch->mutex);
    batch->under_way--;
    pthread_cond_signal(&batch->is_done);
    pthread_mutex_unlock(&batch->mutex);
}

static void wait_below(struct batch *batch, size_t limit)
{
    pthread_mutex_lock(&batch->mutex);
    while (batch->under_way >= limit)
        pthread_cond_wait(&batch->is_done, &batch->mutex);
    pthread_mutex_unlock(&batch->mutex);
}

void batch_delete(struct catena_client *client, const char *bucket, struct batch_item *items,
                  size_t count)
{
    struct batch batch = {0};
    struct call *calls = malloc((count + 1) * sizeof *calls);
    if (calls == NULL)
        abort();
    pthread_mutex_init(&batch.mutex, NULL);
    pthread_cond_init(&batch.is_done, NULL);
    for (size_t i = 0; i < count; i++) {
        struct batch_item *item = &items[i];
        if (item->is_skipped)
            continue;
        struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
        options.id = item->id;
        options.bypass_governance = item->is_bypassing;
        wait_below(&batch, WINDOW);
        calls[i] = (struct call){.batch = &batch, .item = item};
        pthread_mutex_lock(&batch.mutex);
        batch.under_way++;
        pthread_mutex_unlock(&batch.mutex);
        enum catena_status status = catena_delete_async(client, bucket, item->key, item->key_length,
                                                        &options, on_result, &calls[i]);
        if (status == CATENA_OK)
            continue; /* the callback has set the item's, or will */
        pthread_mutex_lock(&batch.mutex);
        batch.under_way--;
        pthread_mutex_unlock(&batch.mutex);
        /* The library is full: this thread does it itself, which waits for a turn. */
        struct catena_info info = {0};
        if (status == CATENA_BUSY)
            status = catena_delete(client, bucket, item->key, item->key_length, &options, &info);
        take_result(item, status, &info);
        catena_info_release(&info);
    }
    wait_below(&batch, 1);
    pthread_cond_destroy(&batch.is_done);
    pthread_mutex_destroy(&batch.mutex);
    free(calls);
}
