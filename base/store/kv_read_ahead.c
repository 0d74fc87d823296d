#include "base/store/kv_read_ahead.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "base/contract.h"
#include "base/store/journal_layer/kv_walk.h"
#include "base/store/kv_store_internal.h"
#include "base/store/value_layer/kv_values.h"
#include "base/store/value_layer/kv_values_row.h"
#include "base/system/stoppable_thread.h"

enum {
    STREAMS = 32,
    BATCHES = 3, /* loaded for a stream: the one that its reader is in, and two more */
    BATCH_BYTES = 32 << 20,
    BATCH_RECORDS = 4096,     /* half a minute of seeks at worst */
    ABANDONED_CALLS = 100000, /* a reader that waits asks again before so many calls of others */
};

struct stream {
    uint64_t id; /* 0: unused */
    unsigned family;
    struct buf *next; /* the first key that is not loaded; NULL: all are */
    struct buf *to;
    struct kv_batch *wanted;   /* of a reader without a range, until the thread takes it */
    struct buf *ends[BATCHES]; /* of the loaded batches that the reader has not left yet */
    unsigned count;
    bool is_awaited;   /* the reader's last answer was to ask again */
    uint64_t asked_at; /* by `clock` */
};

struct extent {
    struct value_pointer pointer;
    size_t key_length;
};

struct kv_read_ahead {
    struct kv_store *store;
    struct extent extents[BATCH_RECORDS]; /* the thread's own */

    struct stoppable_thread thread; /* its mutex is for what follows */
    struct stream streams[STREAMS];
    uint64_t clock;   /* counts the readers' calls */
    uint64_t loading; /* the reader whose wanted values the thread has taken; 0: none */
};

static int compare_extents(const void *a, const void *b)
{
    const struct value_pointer *one = &((const struct extent *)a)->pointer;
    const struct value_pointer *other = &((const struct extent *)b)->pointer;
    if (one->segment != other->segment)
        return one->segment < other->segment ? -1 : 1;
    return (one->offset > other->offset) - (one->offset < other->offset);
}

/* Fills `extents`. Returns the first key after the batch, or NULL at the end and after an error. */
static struct buf *list_batch(struct kv_read_ahead *ahead, unsigned family, struct slice from,
                              struct slice to, size_t *ret_count)
{
    struct kv_walk walk;
    struct slice key;
    struct slice record;
    struct buf *next = NULL;
    uint64_t bytes = 0;
    *ret_count = 0;
    kv_walk_open(&walk, ahead->store->journal, family, from, to);
    for (unsigned seen = 0; next == NULL && kv_walk_next(&walk, &key, &record); seen++) {
        struct kv_values_record found = {0};
        if (seen == BATCH_RECORDS || bytes >= BATCH_BYTES)
            next = buf_copy(key);
        else if (kv_values_points(ahead->store->values, family, key, record, &found))
            ahead->extents[(*ret_count)++] = (struct extent){found.pointer, found.log_key_length};
        bytes += record.length + found.pointer.length;
    }
    kv_walk_end(&walk);
    return next;
}

/* One at a time, so that the disk's other work passes between them. */
static void load_extents(struct kv_read_ahead *ahead, size_t count)
{
    struct value_log *log = kv_values_log(ahead->store->values);
    qsort(ahead->extents, count, sizeof *ahead->extents, compare_extents);
    for (size_t i = 0; i < count && !atomic_load(&ahead->thread.is_stopping); i++)
        value_log_prefetch(log, &ahead->extents[i].pointer, ahead->extents[i].key_length);
}

/* Returns as list_batch. */
static struct buf *load_batch(struct kv_read_ahead *ahead, unsigned family, struct slice from,
                              struct slice to)
{
    struct value_log *log = kv_values_log(ahead->store->values);
    struct value_reader reader;
    size_t count = 0;
    value_log_enter(log, &reader);
    struct buf *next = list_batch(ahead, family, from, to, &count);
    load_extents(ahead, count);
    value_log_leave(log, &reader);
    return next;
}

static bool find_extent(struct kv_store *store, const struct kv_wanted *wanted,
                        struct extent *ret_extent)
{
    struct kv_values_record found = {0};
    struct buf *row = NULL;
    bool is_found =
        kv_values_reads(store->values, wanted->family) &&
        kv_journal_get(store->journal, NULL, wanted->family, wanted->key, &row) == ERR_OK &&
        row != NULL && !wanted->is_head_enough &&
        kv_values_points(store->values, wanted->family, wanted->key, buf_slice(row), &found);
    *ret_extent = (struct extent){found.pointer, found.log_key_length};
    buf_unref(row);
    return is_found;
}

void kv_read_ahead_wanted(struct kv_store *store, const struct kv_batch *const *batches,
                          size_t count)
{
    size_t wanted = 0;
    for (size_t i = 0; i < count; i++)
        wanted += batches[i]->wanted_count;
    if (wanted == 0)
        return;
    struct value_log *log = kv_values_log(store->values);
    struct value_reader reader;
    struct extent *extents = mem_calloc(wanted, sizeof *extents);
    size_t found = 0;
    value_log_enter(log, &reader);
    for (size_t i = 0; i < count; i++)
        for (size_t at = 0; at < batches[i]->wanted_count; at++)
            found += find_extent(store, &batches[i]->wanted[at], &extents[found]) ? 1 : 0;
    qsort(extents, found, sizeof *extents, compare_extents);
    for (size_t i = 0; i < found; i++)
        value_log_request_run(log, &extents[i].pointer, 1, extents[i].key_length);
    for (size_t i = 0; i < found; i++)
        value_log_prefetch(log, &extents[i].pointer, extents[i].key_length);
    value_log_leave(log, &reader);
    mem_free(extents);
}

/* With the mutex, which it releases while it reads. */
static void load_wanted(struct kv_read_ahead *ahead, struct stream *stream)
{
    struct value_log *log = kv_values_log(ahead->store->values);
    struct kv_batch *batch = stream->wanted;
    struct value_reader reader;
    size_t count = 0;
    stream->wanted = NULL;
    ahead->loading = stream->id;
    (void)pthread_mutex_unlock(&ahead->thread.mutex);
    value_log_enter(log, &reader);
    for (size_t i = 0; i < batch->wanted_count && i < BATCH_RECORDS; i++)
        count += find_extent(ahead->store, &batch->wanted[i], &ahead->extents[count]) ? 1 : 0;
    load_extents(ahead, count);
    value_log_leave(log, &reader);
    kv_batch_free(batch);
    (void)pthread_mutex_lock(&ahead->thread.mutex);
    ahead->loading = 0;
}

static bool is_ready(const struct stream *stream, struct slice to)
{
    return stream->next == NULL || stream->count >= 2 ||
           (to.length > 0 && slice_compare(to, buf_slice(stream->next)) <= 0);
}

/* The stream with the fewest batches, or NULL if none needs one. Ties go round from `first`. */
static struct stream *neediest(struct kv_read_ahead *ahead, size_t first)
{
    struct stream *best = NULL;
    for (size_t i = 0; i < STREAMS; i++) {
        struct stream *stream = &ahead->streams[(first + i) % STREAMS];
        if ((stream->next != NULL || stream->wanted != NULL) &&
            stream->count < (best == NULL ? BATCHES : best->count))
            best = stream;
    }
    return best;
}

/* With the mutex, which it releases while it reads. */
static void extend(struct kv_read_ahead *ahead, struct stream *stream)
{
    struct buf *from = buf_ref(stream->next);
    struct buf *to = buf_ref(stream->to);
    unsigned family = stream->family;
    (void)pthread_mutex_unlock(&ahead->thread.mutex);
    struct buf *next = load_batch(ahead, family, buf_slice(from), buf_slice(to));
    (void)pthread_mutex_lock(&ahead->thread.mutex);
    if (stream->next == from) { /* else the slot was reused meanwhile */
        buf_unref(stream->next);
        stream->next = buf_ref(next);
        if (next != NULL)
            stream->ends[stream->count++] = buf_ref(next);
    }
    buf_unref(next);
    buf_unref(from);
    buf_unref(to);
}

static void *run(void *argument)
{
    (void)pthread_setname_np(pthread_self(), "read-ahead");
    struct kv_read_ahead *ahead = argument;
    size_t first = 0;
    (void)pthread_mutex_lock(&ahead->thread.mutex);
    while (!atomic_load(&ahead->thread.is_stopping)) {
        struct stream *stream = neediest(ahead, first);
        if (stream == NULL) {
            (void)pthread_cond_wait(&ahead->thread.changed, &ahead->thread.mutex);
            continue;
        }
        first = (size_t)(stream - ahead->streams) + 1;
        (stream->wanted != NULL ? load_wanted : extend)(ahead, stream);
    }
    (void)pthread_mutex_unlock(&ahead->thread.mutex);
    return NULL;
}

static void stream_release(struct stream *stream)
{
    for (unsigned i = 0; i < stream->count; i++)
        buf_unref(stream->ends[i]);
    buf_unref(stream->next);
    buf_unref(stream->to);
    kv_batch_free(stream->wanted);
    *stream = (struct stream){0};
}

/* The reader's slot, else the least recently used one that nobody waits for, else NULL. */
static struct stream *slot_of(struct kv_read_ahead *ahead, uint64_t id)
{
    struct stream *oldest = NULL;
    for (struct stream *stream = ahead->streams; stream < ahead->streams + STREAMS; stream++) {
        if (stream->id == id)
            return stream;
        bool is_free = !stream->is_awaited || ahead->clock - stream->asked_at > ABANDONED_CALLS;
        if (is_free && (oldest == NULL || stream->asked_at < oldest->asked_at))
            oldest = stream;
    }
    return oldest;
}

static void drop_batches_before(struct stream *stream, struct slice key)
{
    while (stream->count > 0 && slice_compare(key, buf_slice(stream->ends[0])) >= 0) {
        buf_unref(stream->ends[0]);
        stream->count--;
        for (unsigned i = 0; i < stream->count; i++)
            stream->ends[i] = stream->ends[i + 1];
    }
}

bool kv_read_ahead_is_ready(struct kv_read_ahead *ahead, uint64_t id, unsigned family,
                            struct slice from, struct slice to, struct slice end)
{
    PRE(id != 0);
    if (!kv_values_reads(ahead->store->values, family))
        return true;
    (void)pthread_mutex_lock(&ahead->thread.mutex);
    struct stream *stream = slot_of(ahead, id);
    bool is_loaded = true;
    ahead->clock++;
    if (stream != NULL) {
        if (stream->id != id || stream->family != family) {
            stream_release(stream);
            *stream = (struct stream){
                .id = id, .family = family, .next = buf_copy(from), .to = buf_copy(end)};
        }
        stream->asked_at = ahead->clock;
        drop_batches_before(stream, from);
        is_loaded = is_ready(stream, to);
        stream->is_awaited = !is_loaded;
        if (stream->next != NULL && stream->count < BATCHES)
            (void)pthread_cond_signal(&ahead->thread.changed);
    }
    (void)pthread_mutex_unlock(&ahead->thread.mutex);
    return is_loaded;
}

bool kv_read_ahead_has_values(struct kv_read_ahead *ahead, uint64_t id, struct kv_batch *wanted)
{
    PRE(id != 0);
    (void)pthread_mutex_lock(&ahead->thread.mutex);
    struct stream *stream = slot_of(ahead, id);
    bool is_loaded = true;
    ahead->clock++;
    if (stream != NULL && wanted != NULL) {
        stream_release(stream);
        *stream = (struct stream){.id = id, .wanted = wanted};
        (void)pthread_cond_signal(&ahead->thread.changed);
    } else {
        kv_batch_free(wanted);
    }
    if (stream != NULL && stream->id == id) {
        is_loaded = stream->wanted == NULL && ahead->loading != id;
        stream->asked_at = ahead->clock;
        stream->is_awaited = !is_loaded;
    }
    (void)pthread_mutex_unlock(&ahead->thread.mutex);
    return is_loaded;
}

struct kv_read_ahead *kv_read_ahead_new(struct kv_store *store)
{
    struct kv_read_ahead *ahead = mem_calloc(1, sizeof *ahead);
    ahead->store = store;
    stoppable_thread_start(&ahead->thread, run, ahead);
    return ahead;
}

void kv_read_ahead_free(struct kv_read_ahead *ahead)
{
    if (ahead == NULL)
        return;
    stoppable_thread_stop(&ahead->thread);
    for (unsigned i = 0; i < STREAMS; i++)
        stream_release(&ahead->streams[i]);
    mem_free(ahead);
}
