/* A value on its way out: chunks are asked ahead within a window, verified by the core, and handed
 * over in order.
 *
 * The range lies in a row of *pieces*: parts of an assembled value, else one. The chunks of all
 * pieces have one numbering, in which the window moves. The last piece may have no chunks: an
 * inline value, or the tail of an object that records were appended to (R58).
 *
 * One version throughout: every chunk is named by an upload that the object's row named at the
 * beginning. A hold keeps them if the object is replaced (R188); should they be purged all the
 * same, reading fails, and never mixes two versions. Whoever reads a whole piece also checks the
 * checksum of the piece.
 *
 * Memory: the stream's window (flow.h) of chunks asked or waiting to be read, the one being read
 * (and the one before, while its last bytes are lent), and 56 bytes for each piece. If many
 * transfers run it is less (memory.h); a reader that stands still gives all of it back, and the
 * chunk that it was in is asked for again. */
#include "client/io/objects/download.h"

#include <stdlib.h>
#include <string.h>

#include "base/contract.h"
#include "base/hash.h"
#include "base/system/condition.h"
#include "client/core/flow.h"
#include "client/io/call.h"
#include "client/io/client.h"
#include "client/io/engine.h"
#include "client/io/objects/hold.h"
#include "client/io/objects/pieces.h"
#include "client/io/status.h"
#include "client/io/target.h"
#include "wire/manifest.h"

enum {
    NAME_SHOWN_BYTES = CL_TEXT_BYTES / 2, /* leaves room for the reason in an error text */
    WINDOW_CHUNKS_MAX = 1024,
    UNHELD_BYTES_MAX = 1 << 20, /* so little fits any window, and the socket of a slow client */
    WINDOW_GROWN_CHUNKS = 64,   /* 1 MiB of them; each is an operation, of which a client has few */
    RUN_BYTES = 8 << 20,        /* a hard disk reads them in six times the time of a seek */
    MEMORY_PATIENCE_US = 3000000, /* who holds a chunk that long may be waiting for this one */
};

struct fetch;

struct download {
    struct catena_client *client;
    char *name; /* "bucket/key", for texts */
    uint32_t timeout_ms;
    uint32_t chain;
    struct hold *hold; /* NULL: the range is short */
    struct piece *pieces;
    uint32_t pieces_count;
    uint64_t size;
    uint64_t offset; /* of the next byte to hand over */
    uint64_t end;
    uint64_t begin;
    uint32_t at;                 /* the piece that holds `offset` */
    uint64_t summed;             /* bytes before this one were handed over before */
    struct checksum_stream *sum; /* NULL unless this piece is read from its first byte on */
    struct buf *tail;            /* the bytes that came with the object */
    struct buf *manifest;        /* of a value that has parts */
    struct buf *current;         /* the chunk being read, or one span of it */
    struct buf *lent;            /* the chunk that download_next gave bytes of */
    uint64_t current_offset;     /* of its first byte */
    uint32_t ask_piece;          /* the next chunk to ask for */
    uint32_t ask_index;
    uint64_t run_end; /* the node was told of the chunks before this number (D227) */
    uint32_t window;  /* chunks */
    bool has_all_pieces;
    bool is_corrupt;
    bool uses_no_slot;
    /* guarded by client->mutex */
    pthread_cond_t is_changed;
    struct fetch **ring; /* `window` of them: number % window */
    uint32_t under_way;
    struct flow_stream flow;
    uint64_t asked;   /* bytes of the chunks in the ring */
    uint64_t counted; /* of this download, in client->memory */
    enum err err;
    struct failure failure;
    /* asynchronous form, on the engine */
    catena_callback callback;
    void *context;
    uint8_t *value;
    struct catena_info info;
    struct call first;
};

struct fetch {
    struct call call;
    struct download *download;
    uint64_t number;
    struct flow_mark mark;
    bool is_done;
    bool is_dropped;                             /* nobody waits for it any more */
    struct buf *spans[BOUND_DATA_FRAGMENTS + 1]; /* up to a NULL; several if the chunk is coded */
    uint64_t offset;                             /* of those bytes in the chunk */
};

/* Sums what is read of the current piece, if it is read from its beginning and to its end. */
static void begin_piece(struct download *download)
{
    checksum_stream_free(download->sum);
    download->sum = NULL;
    if (download->at == download->pieces_count)
        return;
    const struct piece *piece = &download->pieces[download->at];
    if (piece->has_checksum && download->offset == piece->begin &&
        piece->size <= download->end - piece->begin)
        download->sum = checksum_stream_new();
}

/* The next chunk to ask for is the one that holds `offset`. */
static void ask_from_here(struct download *download)
{
    download->ask_piece = download->at;
    download->ask_index = 0;
    download->run_end = 0;
    if (download->at == download->pieces_count)
        return;
    const struct piece *piece = &download->pieces[download->at];
    if (piece->chunk_bytes != 0)
        download->ask_index = (uint32_t)((download->offset - piece->begin) / piece->chunk_bytes);
}

/* pieces_count: the offset is behind all of them. */
static uint32_t piece_at(const struct download *download, uint64_t offset)
{
    uint32_t at = 0;
    while (at < download->pieces_count &&
           download->pieces[at].begin + download->pieces[at].size <= offset)
        at++;
    return at;
}

static void set_range(struct download *download, uint64_t offset, uint64_t length)
{
    download->begin = offset < download->size ? offset : download->size;
    uint64_t rest = download->size - download->begin;
    download->end = download->begin + (length < rest ? length : rest);
    download->offset = download->begin;
    download->at = piece_at(download, download->offset);
    download->summed = download->offset;
    begin_piece(download);
    ask_from_here(download);
}

/* How many of the largest chunks fit the window. By that measure an object with one large record
 * would have its small chunks read a few at a time: may_ask() counts its bytes instead. */
static uint32_t window_of(const struct download *download, const struct cl_result *object)
{
    if (wire_is_appended(object->multi))
        return WINDOW_GROWN_CHUNKS;
    if (download->tail != NULL || download->pieces_count == 0)
        return 1;
    uint32_t chunk_bytes = 1;
    for (uint32_t i = 0; i < download->pieces_count; i++)
        if (download->pieces[i].chunk_bytes > chunk_bytes)
            chunk_bytes = download->pieces[i].chunk_bytes;
    uint32_t window = download->client->window_bytes / chunk_bytes;
    const struct piece *last = &download->pieces[download->pieces_count - 1];
    if (window > last->first + piece_chunks(last))
        window = (uint32_t)last->first + piece_chunks(last);
    if (window == 0)
        return 1;
    return window > WINDOW_CHUNKS_MAX ? WINDOW_CHUNKS_MAX : window;
}

struct download *download_new(struct catena_client *client, const struct target *target,
                              const struct cl_result *object, struct buf *payload, uint64_t offset,
                              uint64_t length)
{
    struct download *download = mem_calloc(1, sizeof *download);
    download->client = client;
    download->name = target_name(target);
    download->timeout_ms = target->options.timeout_ms;
    download->chain = object->chain;
    download->size = object->size;
    download->pieces = pieces_of(object, payload, &download->pieces_count, &download->tail);
    download->manifest = object->part_count != 0 ? buf_ref(payload) : NULL;
    set_range(download, offset, length);
    download->has_all_pieces = download_length(download) == download->size;
    download->window = window_of(download, object);
    download->ring = mem_calloc(download->window, sizeof *download->ring);
    pthread_cond_init(&download->is_changed, NULL);
    if (download_length(download) > UNHELD_BYTES_MAX)
        download->hold = hold_begin(client, download->chain, download->pieces[download->at].upload);
    return download;
}

void download_use_no_slot(struct download *download)
{
    download->uses_no_slot = true;
}

/* The download, which takes the slot over, is made only if the object is there. */
enum catena_status download_open(struct catena_client *client, const struct catena_key *key,
                                 uint64_t offset, uint64_t length,
                                 const struct catena_op_options *options,
                                 struct download **ret_download, struct catena_info *ret_info)
{
    struct target target;
    enum catena_status status =
        target_begin(client, key->bucket, key->key, key->key_length, options, true, &target);
    if (status != CATENA_OK)
        return status;
    struct wait wait;
    wait_init(&wait, client);
    target_prepare(&wait, &target, CL_OP_GET);
    if (offset > 0 || length < UINT64_MAX)
        wait.call.submit.selection = (struct wire_selection){WIRE_PARTS_BY_BYTES, offset, length};
    (void)wait_run(&wait);
    status = wait_status(&wait);
    if (status == CATENA_OK)
        *ret_download = download_new(client, &target, &wait.result, wait.payload, offset, length);
    else
        slot_give(client);
    if (status == CATENA_OK || target.options.tell_marker)
        wait_give_info(&wait, ret_info);
    wait_release(&wait);
    target_release(&target);
    return status;
}

struct slice download_manifest(const struct download *download)
{
    return buf_slice(download->manifest);
}

uint64_t download_length(const struct download *download)
{
    return download->end - download->begin;
}

/* With the mutex: after every change of what it holds or waits for. */
static void count(struct download *download)
{
    struct memory *memory = &download->client->memory;
    uint64_t held = download->asked + buf_slice(download->current).length;
    if (download->lent != download->current)
        held += buf_slice(download->lent).length;
    bool is_less = held < download->counted;
    memory->downloads += held - download->counted;
    download->counted = held;
    if (is_less)
        pthread_cond_broadcast(&download->client->memory_freed);
}

static void fetch_free(struct fetch *fetch)
{
    if (fetch == NULL)
        return;
    for (struct buf **span = fetch->spans; *span != NULL; span++)
        buf_unref(*span);
    mem_free(fetch);
}

/* The ring must be empty. */
static void give_memory_back(struct download *download)
{
    pthread_mutex_lock(&download->client->mutex);
    buf_unref(download->current);
    buf_unref(download->lent);
    download->current = download->lent = NULL;
    download->asked = 0;
    count(download);
    pthread_mutex_unlock(&download->client->mutex);
}

static void download_destroy(struct download *download)
{
    PRE(download->under_way == 0);
    hold_end(download->client, download->hold);
    for (uint32_t i = 0; i < download->window; i++)
        fetch_free(download->ring[i]);
    mem_free(download->ring);
    buf_unref(download->tail);
    buf_unref(download->manifest);
    give_memory_back(download);
    checksum_stream_free(download->sum);
    mem_free(download->pieces);
    pthread_cond_destroy(&download->is_changed);
    catena_info_release(&download->info);
    mem_free(download->name);
    mem_free(download->value);
    if (!download->uses_no_slot)
        slot_give(download->client);
    mem_free(download);
}

/* Nobody waits for these chunks any more. */
static void drop_ring(struct download *download)
{
    struct catena_client *client = download->client;
    for (uint32_t i = 0; i < download->window; i++) {
        pthread_mutex_lock(&client->mutex);
        struct fetch *fetch = download->ring[i];
        struct call call = {.number = fetch == NULL || fetch->is_done ? 0 : fetch->call.number};
        download->ring[i] = NULL;
        if (call.number != 0)
            fetch->is_dropped = true;
        else
            fetch_free(fetch);
        pthread_mutex_unlock(&client->mutex);
        if (call.number != 0)
            call_cancel(client, &call);
    }
}

void download_free(struct download *download)
{
    struct catena_client *client = download->client;
    drop_ring(download);
    pthread_mutex_lock(&client->mutex);
    while (download->under_way > 0)
        pthread_cond_wait(&download->is_changed, &client->mutex);
    pthread_mutex_unlock(&client->mutex);
    download_destroy(download);
}

static void async_go_on(struct download *download);

static void note_failure(struct download *download, const struct cl_result *result)
{
    if (download->err != ERR_OK)
        return;
    download->err = result->err;
    download->failure.reason = reason_of_result(result);
    if (result->err == ERR_NOT_FOUND) {
        download->err = ERR_NO_KEY;
        (void)text_format(download->failure.text, sizeof download->failure.text,
                          "get %s: the object was replaced or deleted while it was being read; "
                          "read it again",
                          download->name);
    } else {
        (void)text_format(download->failure.text, sizeof download->failure.text, "get %.*s%s: %s",
                          NAME_SHOWN_BYTES, download->name,
                          strlen(download->name) > NAME_SHOWN_BYTES ? "..." : "", result->text);
    }
}

static void fetch_done(struct call *call, const struct call_end *end)
{
    struct fetch *fetch = CONTAINER_OF(call, struct fetch, call);
    struct download *download = fetch->download;
    bool is_async = download->callback != NULL;
    pthread_mutex_lock(&download->client->mutex);
    fetch->is_done = true;
    fetch->offset = end->result->offset;
    flow_stream_moved(&download->flow, fetch->mark, engine_now_us(), end->result->size,
                      end->result->round_trip_us);
    if (fetch->is_dropped)
        fetch_free(fetch);
    else if (end->result->err != ERR_OK)
        note_failure(download, end->result);
    else if (end->result->spans == NULL)
        fetch->spans[0] = buf_ref(end->payload);
    else
        for (size_t i = 0; end->result->spans[i] != NULL; i++)
            fetch->spans[i] = buf_ref(end->result->spans[i]);
    download->under_way--;
    pthread_cond_broadcast(&download->is_changed);
    pthread_mutex_unlock(&download->client->mutex);
    if (is_async)
        async_go_on(download);
}

/* What the download needs of a chunk (R67); empty if that is all of it. */
static struct wire_chunk_range range_of(const struct download *download, const struct piece *piece,
                                        uint32_t index)
{
    uint64_t begin = piece->begin + (uint64_t)index * piece->chunk_bytes;
    uint64_t length = piece_chunk_length(piece, index);
    uint64_t from = download->begin > begin ? download->begin - begin : 0;
    uint64_t to = download->end - begin < length ? download->end - begin : length;
    if (to - from == length)
        return (struct wire_chunk_range){0};
    return (struct wire_chunk_range){.offset = (uint32_t)from, .length = (uint32_t)(to - from)};
}

/* If the next chunk to ask for begins a run: the number of chunks after it in that run. A run has
 * only chunks that the download needs whole. */
static uint32_t begin_run(struct download *download, const struct piece *piece)
{
    uint32_t first = download->ask_index;
    if (piece->first + first < download->run_end)
        return 0;
    uint32_t count = 0;
    while (count < BOUND_RUN_CHUNKS && count < RUN_BYTES / piece->chunk_bytes &&
           first + count < piece_chunks(piece) &&
           piece->begin + (uint64_t)(first + count) * piece->chunk_bytes < download->end &&
           range_of(download, piece, first + count).length == 0)
        count++;
    download->run_end = piece->first + first + count;
    return count > 0 ? count - 1 : 0;
}

static void ask(struct download *download, const struct piece *piece, struct fetch **slot)
{
    struct fetch *fetch = mem_calloc(1, sizeof *fetch);
    fetch->download = download;
    fetch->number = piece->first + download->ask_index;
    fetch->call.done = fetch_done;
    fetch->call.submit = (struct cl_submit){
        .kind = CL_OP_CHUNK,
        .takes_spans = true,
        .chain = download->chain,
        .upload = piece->upload,
        .index = download->ask_index,
        .range = range_of(download, piece, download->ask_index),
        .following = begin_run(download, piece),
        .size = piece_chunk_length(piece, download->ask_index),
        .deadline_us = deadline_after(download->client, download->timeout_ms),
    };
    pthread_mutex_lock(&download->client->mutex);
    *slot = fetch;
    fetch->mark = (struct flow_mark){engine_now_us(), download->flow.moved_bytes};
    download->under_way++;
    download->asked += fetch->call.submit.size;
    count(download);
    pthread_mutex_unlock(&download->client->mutex);
    call_start(download->client, &fetch->call);
}

/* Room for one more chunk. The first one waits for it, but not for ever: whoever holds the memory
 * may be this very thread, with another stream. */
static bool may_ask(struct download *download, uint64_t bytes, bool may_block)
{
    struct catena_client *client = download->client;
    uint64_t until_us = 0;
    pthread_mutex_lock(&client->mutex);
    bool is_first = download->counted == 0;
    bool fits = download->asked == 0 ||
                download->asked + bytes <=
                    flow_stream_bytes(&download->flow, BOUND_CHUNK_BYTES, client->window_bytes);
    bool may = fits && memory_may_download(&client->memory, download->counted, bytes);
    while (!may && is_first && may_block) {
        if (until_us == 0)
            until_us = engine_now_us() + MEMORY_PATIENCE_US;
        if (!condition_wait_until(&client->memory_freed, &client->mutex, until_us))
            break;
        may = memory_may_download(&client->memory, 0, bytes);
    }
    pthread_mutex_unlock(&client->mutex);
    return may || is_first;
}

/* Asks for more chunks while slots of the ring are free, and memory for them. */
static void ask_ahead(struct download *download, bool may_block)
{
    while (download->ask_piece < download->pieces_count) {
        const struct piece *piece = &download->pieces[download->ask_piece];
        if (piece->chunk_bytes == 0 ||
            piece->begin + (uint64_t)download->ask_index * piece->chunk_bytes >= download->end)
            return;
        uint64_t number = piece->first + download->ask_index;
        struct fetch **slot = &download->ring[number % download->window];
        if (*slot != NULL ||
            !may_ask(download, piece_chunk_length(piece, download->ask_index), may_block))
            return;
        ask(download, piece, slot);
        if (++download->ask_index == piece_chunks(piece)) {
            download->ask_piece++;
            download->ask_index = 0;
        }
    }
}

/* With the mutex. The chunk leaves the ring with its last span. */
static void take_span(struct download *download, struct fetch **slot, uint64_t chunk_begin)
{
    struct buf **span = (*slot)->spans;
    download->current_offset = chunk_begin + (*slot)->offset;
    for (; download->current_offset + (*span)->length <= download->offset; span++)
        download->current_offset += (*span)->length;
    download->current = buf_ref(*span);
    if (span[1] == NULL) {
        download->asked -= (*slot)->call.submit.size;
        fetch_free(*slot);
        *slot = NULL;
    }
    count(download);
}

enum take { TAKE_NOTHING_YET, TAKE_CHUNK, TAKE_FAILED };

/* The chunk that holds `offset` becomes the current one, if it has arrived. */
static enum take take_chunk(struct download *download, bool may_block)
{
    const struct piece *piece = &download->pieces[download->at];
    if (piece->chunk_bytes == 0) {
        download->current = buf_ref(download->tail);
        download->current_offset = piece->begin;
        return TAKE_CHUNK;
    }
    uint64_t index = (download->offset - piece->begin) / piece->chunk_bytes;
    uint64_t number = piece->first + index;
    enum take taken = TAKE_NOTHING_YET;
    pthread_mutex_lock(&download->client->mutex);
    for (;;) {
        struct fetch **slot = &download->ring[number % download->window];
        if (download->err != ERR_OK) {
            taken = TAKE_FAILED;
            break;
        }
        if (*slot != NULL && (*slot)->is_done) {
            PRE((*slot)->number == number);
            take_span(download, slot, piece->begin + index * piece->chunk_bytes);
            taken = TAKE_CHUNK;
            break;
        }
        if (!may_block)
            break;
        pthread_cond_wait(&download->is_changed, &download->client->mutex);
    }
    pthread_mutex_unlock(&download->client->mutex);
    return taken;
}

/* S12: at the end of a piece, the checksum that its writer computed. */
static bool piece_is_intact(const struct download *download)
{
    return download->sum == NULL ||
           checksum_stream_value(download->sum) == download->pieces[download->at].checksum;
}

static void note_corrupt(struct download *download)
{
    download->is_corrupt = true;
    pthread_mutex_lock(&download->client->mutex);
    download->err = ERR_CORRUPT;
    (void)text_format(download->failure.text, sizeof download->failure.text,
                      "get %s: the value does not match the checksum of its writer",
                      download->name);
    pthread_mutex_unlock(&download->client->mutex);
}

static void drop_current(struct download *download)
{
    pthread_mutex_lock(&download->client->mutex);
    buf_unref(download->current);
    download->current = NULL;
    count(download);
    pthread_mutex_unlock(&download->client->mutex);
}

static void set_lent(struct download *download, struct buf *lent)
{
    if (download->lent == lent)
        return;
    pthread_mutex_lock(&download->client->mutex);
    buf_unref(download->lent);
    download->lent = buf_ref(lent);
    count(download);
    pthread_mutex_unlock(&download->client->mutex);
}

/* What can be read of the current chunk, at most size bytes. */
static struct slice available(const struct download *download, size_t size)
{
    struct slice chunk = buf_slice(download->current);
    uint64_t within = download->offset - download->current_offset;
    uint64_t length = chunk.length - within;
    uint64_t wanted = download->end - download->offset;
    if (length > wanted)
        length = wanted;
    return slice_of(chunk.data + within, length > size ? size : length);
}

/* They were read; goes on to the next piece at the end of this one. */
static void pass(struct download *download, struct slice bytes)
{
    uint64_t known = download->summed - download->offset; /* again, after a pause */
    bool is_new = known < bytes.length;
    if (download->sum != NULL && is_new)
        checksum_stream_update(download->sum, slice_of(bytes.data + known, bytes.length - known));
    download->offset += bytes.length;
    if (is_new)
        download->summed = download->offset;
    if (download->offset == download->current_offset + download->current->length)
        drop_current(download);
    const struct piece *piece = &download->pieces[download->at];
    if (download->offset == piece->begin + piece->size) {
        if (is_new && !piece_is_intact(download))
            note_corrupt(download);
        download->at++;
        if (is_new)
            begin_piece(download);
    }
}

static size_t copy_out(struct download *download, uint8_t *bytes, size_t size)
{
    struct slice from = available(download, size);
    memcpy(bytes, from.data, from.length);
    pass(download, from);
    return from.length;
}

static enum catena_status download_status(const struct download *download)
{
    return fail_as(status_of_err(download->err), &download->failure);
}

/* Gets a chunk to read if there is none, and asks for more. */
static enum take need_chunk(struct download *download, bool may_block)
{
    if (download->current != NULL)
        return TAKE_CHUNK;
    ask_ahead(download, may_block);
    enum take taken = take_chunk(download, may_block);
    if (taken == TAKE_CHUNK)
        ask_ahead(download, false);
    return taken;
}

enum catena_status download_read(struct download *download, void *bytes, size_t size,
                                 size_t *ret_length)
{
    uint8_t *out = bytes;
    size_t filled = 0;
    while (filled < size && download->offset < download->end && !download->is_corrupt) {
        /* Bytes that are there are handed over before anything is waited for. */
        enum take taken = need_chunk(download, filled == 0);
        if (taken == TAKE_FAILED)
            return download_status(download);
        if (taken == TAKE_NOTHING_YET)
            break;
        filled += copy_out(download, out + filled, size - filled);
    }
    if (download->is_corrupt)
        return download_status(download);
    *ret_length = filled;
    return succeed();
}

enum catena_status download_next(struct download *download, size_t size, const void **ret_bytes,
                                 size_t *ret_length)
{
    if (download->lent != download->current)
        set_lent(download, NULL);
    if (download->offset < download->end && !download->is_corrupt) {
        if (need_chunk(download, true) == TAKE_FAILED)
            return download_status(download);
        struct slice bytes = available(download, size);
        set_lent(download, download->current);
        pass(download, bytes);
        *ret_bytes = bytes.data;
        *ret_length = bytes.length;
    }
    if (!download->is_corrupt)
        return succeed();
    *ret_bytes = NULL;
    *ret_length = 0;
    return download_status(download);
}

bool download_is_ready(struct download *download)
{
    if (download->current != NULL || download->offset >= download->end || download->is_corrupt)
        return true;
    const struct piece *piece = &download->pieces[download->at];
    if (piece->chunk_bytes == 0)
        return true;
    uint64_t number = piece->first + (download->offset - piece->begin) / piece->chunk_bytes;
    pthread_mutex_lock(&download->client->mutex);
    const struct fetch *fetch = download->ring[number % download->window];
    bool is_ready = download->err != ERR_OK || (fetch != NULL && fetch->is_done);
    pthread_mutex_unlock(&download->client->mutex);
    return is_ready;
}

bool download_seek(struct download *download, uint64_t offset, uint64_t length)
{
    if (!download->has_all_pieces)
        return false;
    drop_ring(download);
    give_memory_back(download);
    set_range(download, offset, length);
    pthread_mutex_lock(&download->client->mutex);
    if (!download->is_corrupt)
        download->err = ERR_OK;
    pthread_mutex_unlock(&download->client->mutex);
    return true;
}

bool download_pause(struct download *download, uint64_t unread)
{
    struct catena_client *client = download->client;
    PRE(download->callback == NULL && unread <= download->offset - download->begin);
    pthread_mutex_lock(&client->mutex);
    bool is_short = memory_is_short(&client->memory);
    pthread_mutex_unlock(&client->mutex);
    bool has_chunks = download->pieces_count > 0 && download->pieces[0].chunk_bytes != 0;
    if (!is_short || !has_chunks || download->is_corrupt)
        return false;
    drop_ring(download);
    give_memory_back(download);
    download->offset -= unread;
    download->at = piece_at(download, download->offset);
    ask_from_here(download);
    return true;
}

/* ---- asynchronous: driven by completions on the engine ---- */

static void async_finish(struct download *download)
{
    struct catena_result result = {
        .status = status_of_err(download->err),
        .error_text = download->failure.text,
        .reason = download->failure.reason,
        .info = &download->info,
    };
    if (download->err == ERR_OK) {
        result.value = download->value;
        result.value_length = download_length(download);
    }
    download->callback(download->context, &result);
    download_destroy(download);
}

static void async_go_on(struct download *download)
{
    uint64_t length = download_length(download);
    while (download->err == ERR_OK && download->offset < download->end) {
        if (download->current == NULL) {
            ask_ahead(download, false);
            if (take_chunk(download, false) != TAKE_CHUNK)
                break;
        }
        uint64_t done = download->offset - download->begin;
        (void)copy_out(download, download->value + done, length - done);
    }
    bool is_over = download->err != ERR_OK || download->offset == download->end;
    if (!is_over || download->under_way > 0)
        return;
    async_finish(download);
}

static void async_begun(struct call *call, const struct call_end *end)
{
    (void)end;
    async_go_on(CONTAINER_OF(call, struct download, first));
}

void download_run(struct download *download, const struct catena_info *info,
                  catena_callback callback, void *context)
{
    download->info = *info;
    download->callback = callback;
    download->context = context;
    download->value = mem_alloc(download_length(download));
    download->first = (struct call){.done = async_begun};
    download->first.submit.kind = CL_OP_MAP;
    download->first.submit.deadline_us = deadline_after(download->client, download->timeout_ms);
    call_start(download->client, &download->first);
}
