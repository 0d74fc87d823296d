#include "chainnode/io/chunk_reader.h"

#include <pthread.h>
#include <string.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/store/value_log/value_log.h"
#include "base/system/clock.h"
#include "base/system/condition.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/format/fragment_record.h"
#include "chainnode/core/read/fragment_answer.h"

enum { THREADS_MAX = 64, LOOK_AGAIN_US = 5000 };

struct request {
    uint64_t conn;
    uint64_t since_us; /* it has waited for a thread since then; 0: its connection was full */
    bool is_fragment;
    union {
        struct wire_chunk_get get;
        struct wire_fragment_get fragment;
    };
};

struct chunk_reader {
    struct chunk_reader_options options;
    pthread_t threads[THREADS_MAX];
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    struct request *ring; /* queue_max places */
    uint32_t first;
    uint32_t count;
    uint64_t since_us[THREADS_MAX]; /* a thread waits for the disk since then; 0: it does not */
    const struct id128
        *runs[THREADS_MAX]; /* the upload of which a thread requests a run, or NULL */
    uint32_t threads_started;
    bool is_stopping;
    struct chunk_reader_stats stats;
};

static void refuse(struct chunk_reader *reader, const struct request *request, enum err err)
{
    struct wire_message message = {.type = WIRE_REFUSED};
    message.u.refused.request =
        request->is_fragment ? request->fragment.request : request->get.request;
    message.u.refused.err = err;
    message.u.refused.text = slice_of_text(err == ERR_BUSY ? READ_BUSY_TEXT : err_text(err));
    reader->options.reply(reader->options.context, request->conn, &message);
}

static void count(struct chunk_reader *reader, enum err err, size_t bytes)
{
    (void)pthread_mutex_lock(&reader->mutex);
    if (err == ERR_OK)
        reader->stats.served++;
    else if (err == ERR_UPLOAD_GONE)
        reader->stats.missing++;
    else if (err != ERR_SHORTAGE)
        reader->stats.corrupt++;
    reader->stats.bytes += bytes;
    (void)pthread_mutex_unlock(&reader->mutex);
}

static void note_reading(struct chunk_reader *reader, uint32_t thread, uint64_t since_us)
{
    (void)pthread_mutex_lock(&reader->mutex);
    reader->since_us[thread] = since_us;
    (void)pthread_mutex_unlock(&reader->mutex);
}

/* `offer` says what was asked for, and gets the place of the record under `key`. */
static bool has_told_place(struct chunk_reader *reader, uint64_t conn, uint64_t host_user,
                           struct slice key, struct wire_chunk offer)
{
    struct value_place place;
    if (host_user == 0 || host_user != reader->options.host_user ||
        !reader->options.place(reader->options.context, key, &place) ||
        place.length < WIRE_CHUNK_CHECKSUM_BYTES || strlen(place.file) > BOUND_DIRECT_PATH_BYTES)
        return false;
    offer.place.file = slice_of_text(place.file);
    offer.place.offset = place.offset;
    offer.place.length = place.length;
    offer.place.checksum = place.checksum;
    const struct wire_message message = {.type = WIRE_CHUNK, .u.chunk = offer};
    count(reader, ERR_OK, place.length - WIRE_CHUNK_CHECKSUM_BYTES);
    reader->options.reply(reader->options.context, conn, &message);
    return true;
}

static bool has_offered_chunk(struct chunk_reader *reader, const struct request *request)
{
    const struct wire_chunk_get *get = &request->get;
    const struct wire_chunk offer = {.request = get->request,
                                     .index = get->index,
                                     .place = {.chain = get->chain, .upload = get->upload}};
    uint8_t key[CN_CHUNK_KEY_BYTES];
    cn_chunk_key(get->chain, get->upload, get->index, key);
    /* An older client would take a block table for bytes of the chunk. */
    return get->knows_blocks &&
           has_told_place(reader, request->conn, get->host_user, slice_of(key, sizeof key), offer);
}

static bool has_offered_fragment(struct chunk_reader *reader, const struct request *request)
{
    const struct wire_fragment_get *get = &request->fragment;
    const struct wire_chunk offer = {
        .request = get->request,
        .index = get->stripe.index,
        .place = {.is_fragment = true, .stripe = get->stripe, .slot = get->slot}};
    const struct cn_fragment_name name = {get->stripe, get->slot};
    const struct cn_fragment_key key = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
    return get->length == 0 && has_told_place(reader, request->conn, get->host_user,
                                              cn_fragment_key_slice(&key), offer);
}

static void serve(struct chunk_reader *reader, uint32_t thread, const struct request *request)
{
    const struct chunk_reader_options *options = &reader->options;
    struct cn_chunk_answer answer;
    note_reading(reader, thread, clock_monotonic_us());
    bool has_blocks =
        cn_answer_blocks(options->read_part, options->context, &request->get, &answer);
    if (!has_blocks && has_offered_chunk(reader, request)) {
        note_reading(reader, thread, 0);
        return;
    }
    enum err err = has_blocks ? ERR_OK : cn_answer_chunk(options->kv, &request->get, &answer);
    note_reading(reader, thread, 0);
    if (err == ERR_UNSUPPORTED) {
        options->coded(options->context, request->conn, &request->get);
        return;
    }
    count(reader, err, err == ERR_OK ? answer.message.payload->length : 0);
    if (err != ERR_OK) {
        if (err == ERR_UPLOAD_GONE || err == ERR_SHORTAGE ||
            !options->corrupt(options->context, request->conn, &request->get, err))
            refuse(reader, request, err);
        return;
    }
    options->reply(options->context, request->conn, &answer.message);
    buf_unref(answer.message.payload);
}

static void serve_fragment(struct chunk_reader *reader, uint32_t thread,
                           const struct request *request)
{
    const struct chunk_reader_options *options = &reader->options;
    const struct cn_fragment_name name = {request->fragment.stripe, request->fragment.slot};
    struct cn_chunk_answer answer;
    note_reading(reader, thread, clock_monotonic_us());
    if (has_offered_fragment(reader, request)) {
        note_reading(reader, thread, 0);
        return;
    }
    enum err err = cn_answer_fragment(options->kv, options->read_part, options->context,
                                      &request->fragment, &answer);
    note_reading(reader, thread, 0);
    count(reader, err, err == ERR_OK ? answer.message.payload->length : 0);
    if (err == ERR_OK) {
        options->reply(options->context, request->conn, &answer.message);
        buf_unref(answer.message.payload);
        return;
    }
    refuse(reader, request, err);
    if (err == ERR_CORRUPT || err == ERR_IO)
        options->fragment_corrupt(options->context, &name, err);
}

/* With the mutex, which it releases meanwhile. */
static void request_run(struct chunk_reader *reader, uint32_t thread,
                        const struct wire_chunk_get *get)
{
    uint8_t bytes[BOUND_RUN_CHUNKS][CN_CHUNK_KEY_BYTES];
    struct slice keys[BOUND_RUN_CHUNKS];
    reader->runs[thread] = &get->upload;
    reader->since_us[thread] = clock_monotonic_us();
    (void)pthread_mutex_unlock(&reader->mutex);
    uint32_t count = 0;
    for (; count <= get->following && count < BOUND_RUN_CHUNKS; count++) {
        cn_chunk_key(get->chain, get->upload, get->index + count, bytes[count]);
        keys[count] = slice_of(bytes[count], CN_CHUNK_KEY_BYTES);
    }
    reader->options.request_run(reader->options.context, keys, count);
    (void)pthread_mutex_lock(&reader->mutex);
    reader->runs[thread] = NULL;
    if (reader->count > 0)
        (void)pthread_cond_broadcast(&reader->changed);
}

/* With the mutex. A read that overtook the run of its chunk would cost the disk two seeks. */
static bool awaits_run(const struct chunk_reader *reader, const struct request *request)
{
    for (uint32_t i = 0; i < reader->threads_started && !request->is_fragment; i++)
        if (reader->runs[i] != NULL && id128_equal(*reader->runs[i], request->get.upload))
            return true;
    return false;
}

/* With the mutex. The oldest request that need not wait; the others keep their order. */
static bool take_ready(struct chunk_reader *reader, struct request *ret_request)
{
    uint32_t places = reader->options.queue_max;
    uint64_t full_conn = 0; /* most of those that wait are for the same one */
    for (uint32_t i = 0; i < reader->count; i++) {
        struct request request = reader->ring[(reader->first + i) % places];
        if (reader->options.is_full != NULL &&
            (request.conn == full_conn ||
             reader->options.is_full(reader->options.context, request.conn))) {
            full_conn = request.conn;
            reader->ring[(reader->first + i) % places].since_us = 0;
            continue;
        }
        if (awaits_run(reader, &request))
            continue;
        for (uint32_t j = i; j > 0; j--)
            reader->ring[(reader->first + j) % places] =
                reader->ring[(reader->first + j - 1) % places];
        reader->first = (reader->first + 1) % places;
        reader->count--;
        *ret_request = request;
        return true;
    }
    return false;
}

/* With the mutex. Nobody tells when a full connection has room again. */
static void wait_for_room(struct chunk_reader *reader)
{
    (void)condition_wait_until(&reader->changed, &reader->mutex, clock_deadline_us(LOOK_AGAIN_US));
}

static void *reader_run(void *argument)
{
    (void)pthread_setname_np(pthread_self(), "chunk-reader");
    struct chunk_reader *reader = argument;
    (void)pthread_mutex_lock(&reader->mutex);
    uint32_t thread = reader->threads_started++;
    for (;;) {
        while (reader->count == 0 && !reader->is_stopping)
            (void)pthread_cond_wait(&reader->changed, &reader->mutex);
        if (reader->is_stopping)
            break;
        struct request request;
        if (!take_ready(reader, &request)) {
            wait_for_room(reader);
            continue;
        }
        bool is_late = request.since_us != 0 &&
                       clock_monotonic_us() - request.since_us > reader->options.wait_us_max;
        reader->stats.busy += is_late ? 1 : 0;
        if (!is_late && !request.is_fragment && request.get.following > 0)
            request_run(reader, thread, &request.get);
        (void)pthread_mutex_unlock(&reader->mutex);
        if (is_late)
            refuse(reader, &request, ERR_BUSY);
        else if (request.is_fragment)
            serve_fragment(reader, thread, &request);
        else
            serve(reader, thread, &request);
        (void)pthread_mutex_lock(&reader->mutex);
    }
    (void)pthread_mutex_unlock(&reader->mutex);
    return NULL;
}

struct chunk_reader *chunk_reader_new(const struct chunk_reader_options *options)
{
    PRE(options->threads > 0 && options->threads <= THREADS_MAX);
    PRE(options->queue_max > 0 && options->wait_us_max > 0);
    struct chunk_reader *reader = mem_calloc(1, sizeof *reader);
    reader->options = *options;
    reader->ring = mem_calloc(options->queue_max, sizeof *reader->ring);
    int failed = pthread_mutex_init(&reader->mutex, NULL);
    failed |= pthread_cond_init(&reader->changed, NULL);
    for (uint32_t i = 0; i < options->threads; i++)
        failed |= pthread_create(&reader->threads[i], NULL, reader_run, reader);
    PRE(failed == 0);
    return reader;
}

void chunk_reader_free(struct chunk_reader *reader)
{
    if (reader == NULL)
        return;
    (void)pthread_mutex_lock(&reader->mutex);
    reader->is_stopping = true;
    (void)pthread_cond_broadcast(&reader->changed);
    (void)pthread_mutex_unlock(&reader->mutex);
    for (uint32_t i = 0; i < reader->options.threads; i++)
        (void)pthread_join(reader->threads[i], NULL);
    (void)pthread_cond_destroy(&reader->changed);
    (void)pthread_mutex_destroy(&reader->mutex);
    mem_free(reader->ring);
    mem_free(reader);
}

static bool submit(struct chunk_reader *reader, const struct request *request)
{
    (void)pthread_mutex_lock(&reader->mutex);
    bool has_room = reader->count < reader->options.queue_max;
    if (has_room) {
        uint32_t place = (reader->first + reader->count) % reader->options.queue_max;
        reader->ring[place] = *request;
        reader->ring[place].since_us = clock_monotonic_us();
        reader->count++;
        (void)pthread_cond_signal(&reader->changed);
    } else {
        reader->stats.busy++;
    }
    (void)pthread_mutex_unlock(&reader->mutex);
    return has_room;
}

bool chunk_reader_submit(struct chunk_reader *reader, uint64_t conn,
                         const struct wire_chunk_get *request)
{
    return submit(reader, &(struct request){.conn = conn, .get = *request});
}

bool chunk_reader_submit_fragment(struct chunk_reader *reader, uint64_t conn,
                                  const struct wire_fragment_get *request)
{
    return submit(reader,
                  &(struct request){.conn = conn, .is_fragment = true, .fragment = *request});
}

void chunk_reader_forget(struct chunk_reader *reader, uint64_t conn)
{
    uint32_t places = reader->options.queue_max;
    uint32_t kept = 0;
    (void)pthread_mutex_lock(&reader->mutex);
    for (uint32_t i = 0; i < reader->count; i++) {
        struct request request = reader->ring[(reader->first + i) % places];
        if (request.conn != conn)
            reader->ring[(reader->first + kept++) % places] = request;
    }
    reader->count = kept;
    (void)pthread_mutex_unlock(&reader->mutex);
}

uint64_t chunk_reader_waited_us(struct chunk_reader *reader)
{
    uint64_t now_us = clock_monotonic_us();
    uint64_t since_us = now_us;
    (void)pthread_mutex_lock(&reader->mutex);
    for (uint32_t i = 0; i < reader->threads_started; i++)
        if (reader->since_us[i] != 0 && reader->since_us[i] < since_us)
            since_us = reader->since_us[i];
    (void)pthread_mutex_unlock(&reader->mutex);
    return now_us - since_us;
}

struct chunk_reader_stats chunk_reader_stats(struct chunk_reader *reader)
{
    (void)pthread_mutex_lock(&reader->mutex);
    struct chunk_reader_stats stats = reader->stats;
    (void)pthread_mutex_unlock(&reader->mutex);
    return stats;
}
