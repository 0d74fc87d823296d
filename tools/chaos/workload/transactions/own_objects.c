#include "tools/chaos/workload/transactions/own_objects.h"

#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/system/clock.h"
#include "tools/chaos/workload/value.h"

enum { SMALL_MAX = 2000, LARGE_BYTES = 70000, LARGE_ONCE_IN = 6, DELETE_ONCE_IN = 4 };

static size_t name_key(const struct own_objects *own, uint32_t index, char key[LOAD_KEY_BYTES])
{
    return strlen(text_format(key, LOAD_KEY_BYTES, "own-%u/%u", own->prefix, index));
}

static enum catena_status write_piece(struct worker *worker, const char *bucket, const char *key,
                                      struct own_object *object)
{
    struct catena_client *client = worker->load->client;
    bool is_append = object->count < OWN_PIECES_MAX && prng_once_in(&worker->prng, 2);
    uint32_t value = worker_next_value(worker);
    uint32_t length = prng_once_in(&worker->prng, LARGE_ONCE_IN)
                          ? LARGE_BYTES
                          : (uint32_t)prng_between(&worker->prng, VALUE_BYTES_MIN, SMALL_MAX);
    void *bytes = mem_alloc(length);
    value_fill(value, bytes, length);
    enum catena_status status =
        is_append ? catena_append(client, bucket, key, strlen(key), bytes, length, NULL, NULL, NULL)
                  : catena_put(client, bucket, key, strlen(key), bytes, length, NULL, NULL);
    mem_free(bytes);
    if (status == CATENA_OK) {
        object->count = is_append ? object->count + 1 : 1;
        object->pieces[object->count - 1].value = value;
        object->pieces[object->count - 1].length = length;
    }
    return status;
}

void own_objects_change(struct worker *worker, const char *bucket, struct own_objects *own)
{
    if (own->prefix == 0) {
        own->prefix = worker_next_value(worker);
    }
    char key[LOAD_KEY_BYTES];
    uint32_t index = (uint32_t)prng_below(&worker->prng, OWN_OBJECTS);
    size_t key_length = name_key(own, index, key);
    struct own_object *object = &own->objects[index];
    enum catena_status status = CATENA_OK;
    uint64_t call_us = clock_monotonic_us();
    if (prng_once_in(&worker->prng, DELETE_ONCE_IN)) {
        status = catena_delete(worker->load->client, bucket, key, key_length, NULL, NULL);
        object->count = status == CATENA_OK ? 0 : object->count;
    } else {
        status = write_piece(worker, bucket, key, object);
    }
    worker_note_call(worker, call_us, status);
    if (status == CATENA_OUTCOME_UNKNOWN) {
        *own = (struct own_objects){0};
    }
}

static size_t size_of(const struct own_object *object)
{
    size_t size = 0;
    for (uint32_t i = 0; i < object->count; i++) {
        size += object->pieces[i].length;
    }
    return size;
}

static bool has_bytes(const struct own_object *object, const char *bytes, size_t length)
{
    bool is_same = length == size_of(object);
    for (uint32_t i = 0; is_same && i < object->count; i++) {
        is_same = value_parse(bytes, object->pieces[i].length) == object->pieces[i].value;
        bytes += object->pieces[i].length;
    }
    return is_same;
}

static enum catena_status compare_object(struct worker *worker, const char *pinned,
                                         const struct own_objects *own, uint32_t index)
{
    const struct own_object *object = &own->objects[index];
    char key[LOAD_KEY_BYTES];
    void *bytes = NULL;
    size_t length = 0;
    enum catena_status status = catena_get(worker->load->client, pinned, key,
                                           name_key(own, index, key), NULL, &bytes, &length, NULL);
    if (status != CATENA_OK && status != CATENA_NO_KEY) {
        return status;
    }
    bool is_same = (status == CATENA_OK) == (object->count > 0) && has_bytes(object, bytes, length);
    (void)worker_expect(worker, PROMISE_SNAPSHOTS, worker->workload->name, is_same,
                        "%s/%s had %zu bytes when the snapshot was taken, and now has %zu others",
                        pinned, key, size_of(object), length);
    free(bytes);
    return CATENA_OK;
}

static bool is_listed_exactly(const struct own_objects *own, const struct catena_list *list)
{
    size_t next = 0;
    for (uint32_t i = 0; i < OWN_OBJECTS; i++) {
        char key[LOAD_KEY_BYTES];
        if (own->objects[i].count == 0) {
            continue;
        }
        (void)name_key(own, i, key);
        if (next == list->count) {
            return list->truncated;
        }
        const struct catena_list_item *item = &list->items[next++];
        if (strcmp(item->key, key) != 0 || item->size != size_of(&own->objects[i])) {
            return false;
        }
    }
    return next == list->count;
}

enum catena_status own_objects_compare(struct worker *worker, const char *pinned,
                                       const struct own_objects *own)
{
    char prefix[LOAD_KEY_BYTES];
    struct catena_list list = {0};
    (void)text_format(prefix, sizeof prefix, "own-%u/", own->prefix);
    enum catena_status status =
        catena_list(worker->load->client, pinned, prefix, strlen(prefix), "", 0, "", 0, &list);
    (void)worker_expect(worker, PROMISE_SNAPSHOTS, worker->workload->name,
                        status != CATENA_OK || is_listed_exactly(own, &list),
                        "%s/%s lists other keys or sizes than it had when the snapshot was taken",
                        pinned, prefix);
    catena_list_release(&list);
    for (uint32_t i = 0; status == CATENA_OK && i < OWN_OBJECTS; i++) {
        status = compare_object(worker, pinned, own, i);
    }
    return status;
}
