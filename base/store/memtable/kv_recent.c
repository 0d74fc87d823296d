#include "base/store/memtable/kv_recent.h"

#include <pthread.h>

#include "base/contract.h"
#include "base/hash.h"

enum {
    BYTES_MIN = 4096,
    BYTES_PER_SLOT = 128, /* about the smallest row of an object */
    ROW_SHARE_MAX = 16,   /* of the ring */
    WAYS = 7,             /* a set fills one line of the processor's cache */
};

/* No two slots of a set have the same tag, unless the later one is empty. */
struct set {
    uint64_t places[WAYS];
    uint8_t tags[WAYS];
};

/* Before the key and the value of each row. */
struct head {
    uint32_t family;
    uint32_t key_length;
    uint32_t value_length;
};

/* Places count all bytes that were ever written, so one look tells whether a row is overwritten.
 * They begin a whole ring on: the 0 of an empty slot is then a place that is overwritten. */
struct kv_recent {
    pthread_mutex_t mutex;
    struct set *sets;
    size_t set_count;
    uint8_t *ring;
    size_t ring_bytes;
    uint64_t end; /* place of the next row */
};

struct kv_recent *kv_recent_new(size_t bytes)
{
    PRE(bytes >= BYTES_MIN);
    struct kv_recent *recent = mem_calloc(1, sizeof *recent);
    int failed = pthread_mutex_init(&recent->mutex, NULL);
    PRE(failed == 0);
    recent->set_count = bytes / BYTES_PER_SLOT / (WAYS + 1);
    recent->sets = mem_calloc(recent->set_count, sizeof *recent->sets);
    recent->ring_bytes = bytes - recent->set_count * sizeof *recent->sets;
    recent->ring = mem_alloc(recent->ring_bytes);
    recent->end = recent->ring_bytes + 1;
    return recent;
}

void kv_recent_free(struct kv_recent *recent)
{
    if (recent == NULL)
        return;
    (void)pthread_mutex_destroy(&recent->mutex);
    mem_free(recent->sets);
    mem_free(recent->ring);
    mem_free(recent);
}

/* NULL: the key has no slot. To be taken, it gets the one with the oldest row then. */
static uint64_t *slot_of(struct kv_recent *recent, unsigned family, struct slice key, bool takes)
{
    uint64_t hash = hash_bytes(key, family);
    uint8_t tag = (uint8_t)hash;
    struct set *set = &recent->sets[(hash >> 8) % recent->set_count];
    unsigned oldest = 0;
    for (unsigned i = 0; i < WAYS; i++) {
        if (set->tags[i] == tag)
            return &set->places[i];
        if (set->places[i] < set->places[oldest])
            oldest = i;
    }
    if (!takes)
        return NULL;
    set->tags[oldest] = tag;
    return &set->places[oldest];
}

static uint8_t *copy_to(uint8_t *at, struct slice bytes)
{
    if (bytes.length > 0)
        memcpy(at, bytes.data, bytes.length);
    return at + bytes.length;
}

void kv_recent_begin(struct kv_recent *recent)
{
    (void)pthread_mutex_lock(&recent->mutex);
}

void kv_recent_end(struct kv_recent *recent)
{
    (void)pthread_mutex_unlock(&recent->mutex);
}

void kv_recent_put(struct kv_recent *recent, unsigned family, struct slice key, struct slice value)
{
    size_t bytes = sizeof(struct head) + key.length + value.length;
    if (bytes > recent->ring_bytes / ROW_SHARE_MAX || bytes > UINT32_MAX) {
        kv_recent_forget(recent, family, key);
        return;
    }
    const struct head head = {family, (uint32_t)key.length, (uint32_t)value.length};
    size_t room = recent->ring_bytes - recent->end % recent->ring_bytes;
    if (room < bytes) /* a row lies in one piece */
        recent->end += room;
    uint8_t *at = recent->ring + recent->end % recent->ring_bytes;
    (void)copy_to(copy_to(copy_to(at, slice_of(&head, sizeof head)), key), value);
    *slot_of(recent, family, key, true) = recent->end;
    recent->end += bytes;
}

void kv_recent_forget(struct kv_recent *recent, unsigned family, struct slice key)
{
    uint64_t *slot = slot_of(recent, family, key, false);
    if (slot != NULL)
        *slot = 0;
}

struct buf *kv_recent_get(struct kv_recent *recent, unsigned family, struct slice key)
{
    struct buf *value = NULL;
    (void)pthread_mutex_lock(&recent->mutex);
    const uint64_t *slot = slot_of(recent, family, key, false);
    if (slot != NULL && *slot + recent->ring_bytes >= recent->end) {
        struct head head;
        const uint8_t *at = recent->ring + *slot % recent->ring_bytes;
        memcpy(&head, at, sizeof head);
        at += sizeof head;
        if (head.family == family && slice_equal(slice_of(at, head.key_length), key))
            value = buf_copy(slice_of(at + head.key_length, head.value_length));
    }
    (void)pthread_mutex_unlock(&recent->mutex);
    return value;
}
