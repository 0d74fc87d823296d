#include "base/kv.h"

#include "base/contract.h"
#include "base/hash.h"
#include "base/planted.h"

/* Most batches are small: of the masters' log, of an idle chain. What an allocator hands out
 * quickly is at most a kilobyte; the blocks after the first are for those that are not small. */
enum { ARENA_FIRST_BYTES = 960, ARENA_BLOCK_BYTES = 16384, OPS_FIRST = 8 };

struct kv_arena {
    struct kv_arena *next;
    size_t used;
    size_t size;
    uint8_t bytes[]; /* keys and values of the batch */
};

struct kv_batch *kv_batch_new(void)
{
    return mem_calloc(1, sizeof(struct kv_batch));
}

void kv_batch_free(struct kv_batch *batch)
{
    if (batch == NULL)
        return;
    for (size_t i = 0; i < batch->count; i++)
        buf_unref(batch->ops[i].payload);
    while (batch->arena != NULL) {
        struct kv_arena *next = batch->arena->next;
        mem_free(batch->arena);
        batch->arena = next;
    }
    mem_free(batch->ops);
    mem_free(batch->wanted);
    mem_free(batch);
}

static struct slice arena_copy(struct kv_batch *batch, struct slice bytes)
{
    if (bytes.length == 0)
        return slice_of(NULL, 0);
    struct kv_arena *arena = batch->arena;
    if (arena == NULL || arena->size - arena->used < bytes.length) {
        size_t usual = arena == NULL ? ARENA_FIRST_BYTES : ARENA_BLOCK_BYTES;
        size_t size = bytes.length > usual ? bytes.length : usual;
        arena = mem_alloc(sizeof *arena + size);
        arena->used = 0;
        arena->size = size;
        arena->next = batch->arena;
        batch->arena = arena;
    }
    uint8_t *copy = arena->bytes + arena->used;
    memcpy(copy, bytes.data, bytes.length);
    arena->used += bytes.length;
    return slice_of(copy, bytes.length);
}

static void append(struct kv_batch *batch, enum kv_op_kind kind, unsigned family, struct slice key,
                   struct slice value, struct buf *payload)
{
    PRE(family < KV_FAMILIES_MAX);
    if (batch->count == batch->capacity) {
        batch->capacity = batch->capacity == 0 ? OPS_FIRST : batch->capacity * 2;
        batch->ops = mem_realloc(batch->ops, batch->capacity * sizeof *batch->ops);
    }
    batch->ops[batch->count++] = (struct kv_op){
        .kind = kind,
        .family = family,
        .key = arena_copy(batch, key),
        .value = arena_copy(batch, value),
        .payload = buf_ref(payload),
    };
    batch->bytes += key.length + value.length + (payload == NULL ? 0 : payload->length);
}

void kv_batch_put(struct kv_batch *batch, unsigned family, struct slice key, struct slice value,
                  struct buf *payload)
{
    append(batch, KV_OP_PUT, family, key, value, payload);
}

void kv_batch_put_new(struct kv_batch *batch, unsigned family, struct slice key, struct slice value)
{
    append(batch, KV_OP_PUT, family, key, value, NULL);
    batch->ops[batch->count - 1].is_new = true;
}

void kv_batch_name_heir(struct kv_batch *batch, unsigned family, struct slice key)
{
    PRE(batch->count > 0 && family < KV_FAMILIES_MAX && key.length <= UINT16_MAX);
    struct kv_op *op = &batch->ops[batch->count - 1];
    op->heir_family = (uint8_t)family;
    op->heir_key_length = (uint16_t)key.length;
    op->heir_key = arena_copy(batch, key).data;
}

void kv_batch_note_growing(struct kv_batch *batch)
{
    PRE(batch->count > 0 && batch->ops[batch->count - 1].payload != NULL);
    batch->ops[batch->count - 1].is_growing = true;
}

void kv_batch_want_value(struct kv_batch *batch, unsigned family, struct slice key)
{
    batch->wanted = mem_realloc(batch->wanted, (batch->wanted_count + 1) * sizeof *batch->wanted);
    batch->wanted[batch->wanted_count++] =
        (struct kv_wanted){.family = family, .key = arena_copy(batch, key)};
}

void kv_batch_want_head(struct kv_batch *batch, unsigned family, struct slice key)
{
    kv_batch_want_value(batch, family, key);
    batch->wanted[batch->wanted_count - 1].is_head_enough = true;
}

void kv_batch_delete(struct kv_batch *batch, unsigned family, struct slice key)
{
    append(batch, KV_OP_DELETE, family, key, slice_of(NULL, 0), NULL);
}

void kv_batch_single_delete(struct kv_batch *batch, unsigned family, struct slice key)
{
    append(batch, KV_OP_SINGLE_DELETE, family, key, slice_of(NULL, 0), NULL);
}

void kv_batch_delete_range(struct kv_batch *batch, unsigned family, struct slice from,
                           struct slice to)
{
    append(batch, KV_OP_DELETE_RANGE, family, from, to, NULL);
}

enum err kv_note_failure(const struct kv *kv, enum err err)
{
    if (err == ERR_CORRUPT || err == ERR_NOT_READY)
        return PLANTED(R131_UNREADABLE_IS_ABSENT) && err == ERR_CORRUPT ? ERR_OK : err;
    if (kv->failure != NULL && *kv->failure == ERR_OK &&
        (err == ERR_IO || !PLANTED(R132_SHORTAGE_NOT_NOTED)))
        *kv->failure = err;
    return err == ERR_ACCESS ? ERR_IO : err; /* a client would take it for its own lack of rights */
}

struct kv_scan kv_scan_begin(const struct kv *kv, unsigned family, struct slice from,
                             struct slice to)
{
    return (struct kv_scan){.kv = kv, .iterator = kv_iterate(kv, family, from, to)};
}

struct kv_scan kv_scan_heads(const struct kv *kv, unsigned family, struct slice from,
                             struct slice to)
{
    return (struct kv_scan){.kv = kv, .iterator = kv_iterate_heads(kv, family, from, to)};
}

bool kv_scan_next(struct kv_scan *scan)
{
    return scan->err == ERR_OK &&
           kv_iterator_next(scan->kv, scan->iterator, &scan->key, &scan->value);
}

size_t kv_scan_length(const struct kv_scan *scan)
{
    return scan->value.length + kv_iterator_rest(scan->kv, scan->iterator).bytes;
}

uint64_t kv_scan_checksum(const struct kv_scan *scan)
{
    struct kv_rest rest = kv_iterator_rest(scan->kv, scan->iterator);
    return rest.bytes > 0 ? rest.checksum : checksum_bytes(scan->value);
}

void kv_scan_seek(struct kv_scan *scan, struct slice key)
{
    scan->kv->ops->iterator_seek(scan->iterator, key);
}

enum err kv_scan_end(struct kv_scan *scan)
{
    if (scan->err == ERR_OK)
        scan->err = kv_iterator_err(scan->kv, scan->iterator);
    scan->kv->ops->iterator_free(scan->iterator);
    return scan->err;
}

void kv_scan_abandon(struct kv_scan *scan)
{
    scan->kv->ops->iterator_free(scan->iterator);
}
