/* Many deletions in one bucket, BATCH_WINDOW at a time, so that they share round trips and disk
 * syncs. They take effect in any order. One thread uses a batch, and its calls block. */
#ifndef CATENA_TOOLS_GATEWAY_BATCH_H
#define CATENA_TOOLS_GATEWAY_BATCH_H

#include "client/include/catena.h"

enum { BATCH_WINDOW = 64 };

struct batch;

struct batch_item {
    const char *key;
    size_t key_length;
    struct catena_op_options options; /* of catena_delete() */
    struct catena_upload_id upload;   /* not {0, 0}: this upload is aborted instead */
    /* The result. */
    enum catena_status status;
    struct catena_version marker; /* the delete marker that was made or removed; {0, 0}: none */
    /* The batch's own. */
    struct batch *batch;
    struct batch_item *next;
};

/* done, which may be NULL, gets each item once it has its result, inside batch_add() or
 * batch_finish() on the caller's thread. The bucket's name is borrowed. */
struct batch *batch_new(struct catena_client *client, const char *bucket,
                        void (*done)(void *context, struct batch_item *item), void *context);
/* Starts the deletion, and waits while the window is full. The item and its key must stay until
 * `done` gets it, or the batch is finished. */
void batch_add(struct batch *batch, struct batch_item *item);
/* Waits for all results, and frees the batch. */
void batch_finish(struct batch *batch);

#endif
