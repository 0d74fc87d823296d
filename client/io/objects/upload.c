/* A large value on its way in: cut into chunks that are staged in order with a window, then
 * published by one PUT right behind them (R181): as an object, or as a part of a multipart upload.
 * Small values never get here by catena_put; a stream whose value turns out to be small becomes one
 * inline PUT. A part is always staged: an object names its chunks, so that completing copies
 * nothing.
 *
 * Memory: the stream's window (flow.h) of chunks under way plus the one being filled, and less if
 * many transfers run (memory.h). */
#include "client/io/objects/upload.h"

#include <stdlib.h>
#include <string.h>

#include "base/contract.h"
#include "base/generic/u64.h"
#include "base/hash.h"
#include "base/system/clock.h"
#include "base/system/condition.h"
#include "client/core/flow.h"
#include "client/io/call.h"
#include "client/io/client.h"
#include "client/io/engine.h"
#include "client/io/info.h"
#include "client/io/status.h"
#include "client/io/target.h"

enum { ABORT_US = 1000000 };

struct upload {
    struct catena_client *client;
    struct target target;
    struct id128 id;
    struct catena_upload_id multi;
    uint32_t part; /* 0: an object */
    /* the writer's (one thread at a time) */
    struct buf *chunk; /* being filled; length = filled */
    size_t filled;
    uint32_t chunk_bytes; /* of all but the last one */
    uint64_t total;
    uint32_t next_index;
    struct checksum_stream *sum;
    bool (*is_cancelled)(void *context); /* may be NULL */
    void *cancel_context;
    /* guarded by client->mutex */
    pthread_cond_t is_changed;
    struct list_node stages; /* struct stage.node: under way */
    uint64_t bytes_under_way;
    uint64_t bytes_ahead; /* as counted in client->memory */
    struct flow_stream flow;
    enum err err;    /* first failure */
    bool is_decided; /* the chunks that are still under way no longer matter */
    /* Unless ERR_OK: a quota or a disk had no room for a chunk, perhaps because of an earlier
     * request with the same token. Nothing more is staged, and the PUT finds out. `failure` has the
     * words. */
    enum err refusal;
    struct failure failure;
    /* asynchronous form, on the engine */
    catena_callback callback;
    void *context;
    const uint8_t *source;
    size_t source_length;
    size_t source_offset;
    bool is_publishing;
    struct call last; /* publish or abort */
    struct catena_info info;
};

struct stage {
    struct call call;
    struct upload *upload;
    struct list_node node;
    struct flow_mark mark;
    uint64_t uploaded; /* of client->memory, when it was submitted */
    size_t length;
};

struct upload *upload_new(struct catena_client *client, struct target *target)
{
    struct upload *upload = mem_calloc(1, sizeof *upload);
    upload->client = client;
    upload->target = *target;
    upload->id = (struct id128){random_u64(), random_u64() | 1u}; /* none means inline */
    upload->sum = checksum_stream_new();
    pthread_cond_init(&upload->is_changed, NULL);
    list_init(&upload->stages);
    pthread_mutex_lock(&client->mutex);
    upload->chunk_bytes = memory_chunk_bytes(&client->memory);
    client->memory.uploads++;
    pthread_mutex_unlock(&client->mutex);
    return upload;
}

void upload_set_part(struct upload *upload, struct catena_upload_id multi, uint32_t number)
{
    upload->multi = multi;
    upload->part = number;
}

uint32_t upload_part(const struct upload *upload)
{
    return upload->part;
}

static void upload_free(struct upload *upload)
{
    PRE(list_is_empty(&upload->stages));
    pthread_mutex_lock(&upload->client->mutex);
    upload->client->memory.uploads--;
    pthread_mutex_unlock(&upload->client->mutex);
    buf_unref(upload->chunk);
    checksum_stream_free(upload->sum);
    pthread_cond_destroy(&upload->is_changed);
    target_release(&upload->target);
    catena_info_release(&upload->info);
    slot_give(upload->client);
    mem_free(upload);
}

/* With the mutex. */
static void count(struct upload *upload, uint64_t bytes_under_way)
{
    uint64_t ahead =
        bytes_under_way > upload->chunk_bytes ? bytes_under_way - upload->chunk_bytes : 0;
    upload->client->memory.uploads_ahead += ahead - upload->bytes_ahead;
    upload->bytes_ahead = ahead;
    upload->bytes_under_way = bytes_under_way;
}

/* With the mutex. */
static void note_pace(const struct stage *stage, const struct cl_result *result)
{
    struct catena_client *client = stage->upload->client;
    uint64_t took_us = engine_now_us() - stage->mark.since_us;
    client->memory.uploaded += stage->length;
    client->memory.round_bytes = result->round_bytes;
    memory_note_pace(&client->memory, client->memory.uploaded - stage->uploaded, took_us,
                     transport_behind_ago_us(client->transport) < took_us);
}

static void async_go_on(struct upload *upload);

static void stage_done(struct call *call, const struct call_end *end)
{
    struct stage *stage = CONTAINER_OF(call, struct stage, call);
    struct upload *upload = stage->upload;
    bool is_async = upload->callback != NULL;
    pthread_mutex_lock(&upload->client->mutex);
    enum err err = end->result->err;
    if (err != ERR_OK && upload->err == ERR_OK && upload->refusal == ERR_OK &&
        !upload->is_decided) {
        if ((err == ERR_QUOTA || err == ERR_NO_SPACE) && !id128_is_none(call->submit.token))
            upload->refusal = err;
        else
            upload->err = err;
        failure_of_result(&upload->failure, end->result);
    }
    flow_stream_moved(&upload->flow, stage->mark, engine_now_us(), stage->length,
                      end->result->round_trip_us);
    if (end->result->err == ERR_OK)
        note_pace(stage, end->result);
    list_remove(&stage->node);
    count(upload, upload->bytes_under_way - stage->length);
    /* With the mutex held: a blocked writer may free the upload right after. */
    pthread_cond_broadcast(&upload->is_changed);
    pthread_mutex_unlock(&upload->client->mutex);
    buf_unref(stage->call.submit.payload);
    mem_free(stage);
    if (is_async)
        async_go_on(upload);
}

static bool is_refused(struct upload *upload)
{
    pthread_mutex_lock(&upload->client->mutex);
    bool answer = upload->refusal != ERR_OK;
    pthread_mutex_unlock(&upload->client->mutex);
    return answer;
}

/* The failure of a chunk that explains this outcome of the PUT, or ERR_OK. `text` has its words. */
static enum err cause_of(struct upload *upload, enum err outcome)
{
    if (outcome == ERR_OK || outcome == ERR_OUTCOME_UNKNOWN)
        return ERR_OK;
    pthread_mutex_lock(&upload->client->mutex);
    bool lacks_refused =
        upload->refusal != ERR_OK && (outcome == ERR_UPLOAD_GONE || outcome == ERR_UPLOAD_ORDER);
    enum err cause = lacks_refused ? upload->refusal : upload->err;
    pthread_mutex_unlock(&upload->client->mutex);
    return cause;
}

/* Takes the chunk over. */
static void stage_chunk(struct upload *upload, struct buf *chunk)
{
    if (is_refused(upload)) {
        upload->next_index++;
        buf_unref(chunk);
        return;
    }
    struct stage *stage = mem_calloc(1, sizeof *stage);
    stage->upload = upload;
    stage->length = chunk->length;
    stage->call.done = stage_done;
    target_fill(&upload->target, &stage->call.submit);
    stage->call.submit.kind = CL_OP_STAGE;
    /* The writer may replace its options while this call is in the queue. */
    stage->call.submit.meta = (struct slice){0};
    stage->call.submit.lock = (struct slice){0};
    stage->call.submit.source_id = (struct slice){0};
    stage->call.submit.upload = upload->id;
    stage->call.submit.index = upload->next_index++;
    stage->call.submit.payload = chunk;
    stage->call.submit.checksum = checksum_bytes(buf_slice(chunk));
    stage->call.submit.deadline_us =
        deadline_after(upload->client, upload->target.options.timeout_ms);
    pthread_mutex_lock(&upload->client->mutex);
    count(upload, upload->bytes_under_way + chunk->length);
    list_append(&upload->stages, &stage->node);
    stage->mark = (struct flow_mark){engine_now_us(), upload->flow.moved_bytes};
    stage->uploaded = upload->client->memory.uploaded;
    pthread_mutex_unlock(&upload->client->mutex);
    call_start(upload->client, &stage->call);
}

/* Copies bytes into the chunk being filled; returns how many it took. */
static size_t fill_chunk(struct upload *upload, const uint8_t *bytes, size_t length)
{
    if (upload->chunk == NULL) {
        upload->chunk = buf_new(upload->chunk_bytes);
        upload->filled = 0;
    }
    size_t room = upload->chunk_bytes - upload->filled;
    size_t taken = length < room ? length : room;
    memcpy(upload->chunk->data + upload->filled, bytes, taken);
    checksum_stream_update(upload->sum, slice_of(bytes, taken));
    upload->filled += taken;
    upload->total += taken;
    return taken;
}

static void stage_filled(struct upload *upload)
{
    struct buf *chunk = upload->chunk;
    upload->chunk = NULL;
    chunk->length = upload->filled;
    upload->filled = 0;
    stage_chunk(upload, chunk);
}

/* A disk's commit needs more than a round trip shows, and the upload's turn has to be ready. */
static uint64_t window_bytes(const struct upload *upload)
{
    const struct catena_client *client = upload->client;
    uint64_t bytes = flow_stream_bytes(&upload->flow, upload->chunk_bytes, client->window_bytes);
    uint64_t turn_bytes = client->memory.round_bytes / client->memory.uploads;
    return u64_max(bytes, u64_min(turn_bytes, client->window_bytes));
}

static bool has_room(const struct upload *upload)
{
    return upload->bytes_under_way == 0 ||
           (upload->bytes_under_way + upload->chunk_bytes <= window_bytes(upload) &&
            memory_may_upload_ahead(&upload->client->memory, upload->chunk_bytes));
}

static enum catena_status upload_status(const struct upload *upload)
{
    return fail_as(status_of_err(upload->err), &upload->failure);
}

void upload_cancel_if(struct upload *upload, bool (*is_cancelled)(void *context), void *context)
{
    upload->is_cancelled = is_cancelled;
    upload->cancel_context = context;
}

/* With the mutex, which is released while the caller is asked. */
static void wait_for_change(struct upload *upload)
{
    pthread_mutex_t *mutex = &upload->client->mutex;
    uint64_t until_us =
        upload->is_cancelled == NULL ? UINT64_MAX : clock_deadline_us(CALL_CANCEL_LOOK_US);
    if (condition_wait_until(&upload->is_changed, mutex, until_us) || upload->is_cancelled == NULL)
        return;
    pthread_mutex_unlock(mutex);
    bool is_cancelled = upload->is_cancelled(upload->cancel_context);
    pthread_mutex_lock(mutex);
    if (is_cancelled && upload->err == ERR_OK) {
        upload->err = ERR_CANCELLED;
        (void)fail_text(CATENA_CANCELLED, "put %s: cancelled by the caller; nothing was written",
                        upload->target.bucket);
        failure_save(&upload->failure);
    }
}

/* Waits for room (or for everything, or for a failure). */
static enum catena_status await(struct upload *upload, bool for_all)
{
    pthread_mutex_lock(&upload->client->mutex);
    while (upload->err == ERR_OK && (for_all ? !list_is_empty(&upload->stages) : !has_room(upload)))
        wait_for_change(upload);
    enum err err = upload->err;
    pthread_mutex_unlock(&upload->client->mutex);
    return err == ERR_OK ? CATENA_OK : upload_status(upload);
}

struct target *upload_target(struct upload *upload)
{
    return &upload->target;
}

enum catena_status upload_write(struct upload *upload, const void *bytes, size_t length)
{
    const uint8_t *cursor = bytes;
    while (length > 0) {
        /* A full chunk leaves only when more follows, so that the last one is never empty. */
        if (upload->chunk != NULL && upload->filled == upload->chunk_bytes) {
            enum catena_status status = await(upload, false);
            if (status != CATENA_OK)
                return status;
            if (upload->next_index + 1 >= BOUND_CHUNKS)
                return fail_text(CATENA_TOO_LARGE, "put %s: larger than %u chunks of %u bytes",
                                 upload->target.bucket, BOUND_CHUNKS, upload->chunk_bytes);
            stage_filled(upload);
        }
        size_t taken = fill_chunk(upload, cursor, length);
        cursor += taken;
        length -= taken;
    }
    return CATENA_OK;
}

static bool is_inline(const struct upload *upload)
{
    return upload->part == 0 && upload->next_index == 0 && upload->total <= BOUND_INLINE_BYTES;
}

static void fill_value(struct upload *upload, struct cl_submit *submit)
{
    submit->size = upload->total;
    submit->checksum = checksum_stream_value(upload->sum);
    if (upload->next_index == 0) {
        if (upload->chunk != NULL)
            upload->chunk->length = upload->filled;
        submit->payload = upload->chunk;
        return;
    }
    submit->upload = upload->id;
    submit->chunk_count = upload->next_index;
    submit->chunk_bytes =
        upload->total < upload->chunk_bytes ? (uint32_t)upload->total : upload->chunk_bytes;
}

/* The PUT that makes the value visible, or a part of its upload. The payload, if any, stays the
 * upload's. */
static void fill_publish(struct upload *upload, struct cl_submit *submit)
{
    target_fill(&upload->target, submit);
    submit->kind = CL_OP_PUT;
    submit->deadline_us = deadline_after(upload->client, upload->target.options.timeout_ms);
    if (upload->part != 0) {
        submit->step = WIRE_PUT_PART;
        submit->multi = id_of_upload(upload->multi);
        submit->part = upload->part;
    }
    fill_value(upload, submit);
}

static void fill_abort(struct upload *upload, struct cl_submit *submit)
{
    target_fill(&upload->target, submit);
    submit->kind = CL_OP_ABORT;
    submit->meta = (struct slice){0};
    submit->source_id = (struct slice){0};
    submit->upload = upload->id;
    submit->deadline_us = engine_now_us() + ABORT_US;
}

static void cancel_stages(struct upload *upload)
{
    uint64_t *numbers = NULL;
    uint32_t count = 0;
    pthread_mutex_lock(&upload->client->mutex);
    upload->is_decided = true;
    LIST_FOREACH (node, &upload->stages) {
        numbers = mem_realloc(numbers, (count + 1) * sizeof *numbers);
        numbers[count++] = CONTAINER_OF(node, struct stage, node)->call.number;
    }
    pthread_mutex_unlock(&upload->client->mutex);
    for (uint32_t i = 0; i < count; i++) {
        struct call call = {.number = numbers[i]};
        call_cancel(upload->client, &call);
    }
    mem_free(numbers);
}

static void end_stages(struct upload *upload)
{
    cancel_stages(upload);
    pthread_mutex_lock(&upload->client->mutex);
    while (!list_is_empty(&upload->stages))
        pthread_cond_wait(&upload->is_changed, &upload->client->mutex);
    pthread_mutex_unlock(&upload->client->mutex);
}

void upload_abort(struct upload *upload)
{
    if (upload->next_index > 0) {
        end_stages(upload);
        struct wait wait;
        wait_init(&wait, upload->client);
        fill_abort(upload, &wait.call.submit);
        (void)wait_run(&wait); /* what is left behind is collected by the nodes (R12) */
        wait_release(&wait);
    }
    upload_free(upload);
}

/* Submits the last chunk; what fits inline stays in it. */
static enum catena_status stage_rest(struct upload *upload)
{
    if (is_inline(upload))
        return CATENA_OK;
    enum catena_status status = await(upload, false);
    if (status == CATENA_OK && upload->chunk != NULL)
        stage_filled(upload);
    return status;
}

enum catena_status upload_detach(struct upload *upload, struct cl_submit *put)
{
    enum catena_status status = stage_rest(upload);
    if (status == CATENA_OK)
        status = await(upload, true);
    if (status != CATENA_OK)
        return status;
    if (upload->refusal != ERR_OK)
        return fail_as(status_of_err(upload->refusal), &upload->failure);
    fill_value(upload, put);
    if (put->payload != NULL) /* its buffer has the size of a whole chunk */
        put->payload = buf_copy(buf_slice(put->payload));
    upload->next_index = 0;
    return CATENA_OK;
}

void upload_begin_next(struct upload *upload)
{
    PRE(upload->next_index == 0 && upload->chunk == NULL);
    upload->id = (struct id128){random_u64(), random_u64() | 1U};
    upload->total = 0;
    checksum_stream_free(upload->sum);
    upload->sum = checksum_stream_new();
}

/* The abort's own text must not replace the thread's. */
static enum catena_status give_up(struct upload *upload, enum catena_status status)
{
    struct failure failure;
    failure_save(&failure);
    upload_abort(upload);
    return fail_as(status, &failure);
}

/* An earlier request with the same token may have had the effect: then these chunks were not used
 * (D19). If they were, there is no such upload any more, and aborting it does nothing. */
static bool may_be_unused(const struct upload *upload)
{
    const struct catena_op_options *options = &upload->target.options;
    return upload->next_index > 0 && !id128_is_none(id_of_token(options));
}

enum catena_status upload_publish(struct upload *upload, struct catena_info *ret_info)
{
    enum catena_status status = stage_rest(upload);
    struct wait wait;
    wait_init(&wait, upload->client);
    bool may_be_published = false;
    if (status == CATENA_OK) {
        fill_publish(upload, &wait.call.submit);
        enum err err = wait_run_unless(&wait, upload->is_cancelled, upload->cancel_context);
        enum err cause = cause_of(upload, err);
        status =
            cause != ERR_OK ? fail_as(status_of_err(cause), &upload->failure) : wait_status(&wait);
        may_be_published = err == ERR_OK || err == ERR_OUTCOME_UNKNOWN;
        if (ret_info != NULL) {
            *ret_info = wait.info;
            wait.info = (struct catena_info){0};
        }
    }
    wait_release(&wait);
    if (status == CATENA_CONDITION_FAILED)
        return status;
    if (status == CATENA_OK && may_be_unused(upload)) {
        upload_abort(upload);
        return succeed();
    }
    if (may_be_published) {
        end_stages(upload);
        upload_free(upload);
        return status;
    }
    return give_up(upload, status);
}

enum catena_status upload_commit(struct upload *upload, struct catena_info *ret_info)
{
    enum catena_status status = upload_publish(upload, ret_info);
    return status == CATENA_CONDITION_FAILED ? give_up(upload, status) : status;
}

/* ---- asynchronous: driven by completions on the engine ---- */

static void async_finish(struct upload *upload)
{
    struct catena_result result = {
        .status = status_of_err(upload->err),
        .error_text = upload->failure.text,
        .reason = upload->failure.reason,
        .info = &upload->info,
    };
    catena_callback callback = upload->callback;
    void *context = upload->context;
    callback(context, &result);
    upload_free(upload);
}

static void async_aborted(struct call *call, const struct call_end *end)
{
    (void)end;
    async_finish(CONTAINER_OF(call, struct upload, last));
}

/* Once the outcome is known and no chunk is under way. */
static void async_end(struct upload *upload)
{
    bool may_be_published = upload->err == ERR_OK || upload->err == ERR_OUTCOME_UNKNOWN;
    if (may_be_published && !(upload->err == ERR_OK && may_be_unused(upload))) {
        async_finish(upload);
        return;
    }
    upload->last = (struct call){.done = async_aborted};
    fill_abort(upload, &upload->last.submit);
    call_start(upload->client, &upload->last);
}

static void async_published(struct call *call, const struct call_end *end)
{
    struct upload *upload = CONTAINER_OF(call, struct upload, last);
    upload->err = cause_of(upload, end->result->err);
    if (upload->err == ERR_OK) {
        upload->err = end->result->err;
        failure_of_result(&upload->failure, end->result);
    }
    info_fill(&upload->info, end->result);
    cancel_stages(upload);
    async_go_on(upload);
}

static bool may_stage(struct upload *upload)
{
    pthread_mutex_lock(&upload->client->mutex);
    bool may = has_room(upload) && upload->err == ERR_OK;
    pthread_mutex_unlock(&upload->client->mutex);
    return may;
}

/* Stages what the window allows, publishes behind the last chunk, and aborts after a failure. */
static void async_go_on(struct upload *upload)
{
    while (upload->source_offset < upload->source_length && may_stage(upload)) {
        upload->source_offset += fill_chunk(upload, upload->source + upload->source_offset,
                                            upload->source_length - upload->source_offset);
        stage_filled(upload);
    }
    if (!upload->is_publishing && upload->err != ERR_OK && !upload->is_decided)
        cancel_stages(upload);
    if (upload->is_decided) {
        if (list_is_empty(&upload->stages))
            async_end(upload);
    } else if (!upload->is_publishing && upload->source_offset == upload->source_length) {
        upload->is_publishing = true;
        upload->last = (struct call){.done = async_published};
        fill_publish(upload, &upload->last.submit);
        call_start(upload->client, &upload->last);
    }
}

static void async_begun(struct call *call, const struct call_end *end)
{
    (void)end;
    async_go_on(CONTAINER_OF(call, struct upload, last));
}

/* The first step is taken on the engine too (a MAP call that is done at once), so that the
 * fields above need no lock. */
void upload_run(struct upload *upload, const void *value, size_t length, catena_callback callback,
                void *context)
{
    PRE(length > BOUND_INLINE_BYTES);
    upload->source = value;
    upload->source_length = length;
    upload->callback = callback;
    upload->context = context;
    upload->last = (struct call){.done = async_begun};
    upload->last.submit.kind = CL_OP_MAP;
    upload->last.submit.deadline_us =
        deadline_after(upload->client, upload->target.options.timeout_ms);
    call_start(upload->client, &upload->last);
}
