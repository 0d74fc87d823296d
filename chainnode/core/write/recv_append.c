#include "chainnode/core/write/recv_append.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "base/meta_records.h"
#include "base/sealed.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/replica/shared_prefix.h"
#include "chainnode/core/state/effects.h"

enum {
    EPOCH_BYTES = 8,     /* the metadata of a grown part: the epoch that may add to it */
    PARTS_ADDED_MAX = 3, /* what was the value, a grown one, and the record or a tail */
};

_Static_assert((WIRE_PART_FIXED_BYTES + EPOCH_BYTES) * BOUND_PARTS + WIRE_GROWN_CHUNK_BYTES <=
                   BOUND_PARTS * WIRE_PART_BYTES_MAX,
               "with its tail it is no longer than the manifest of a multipart upload can be");

/* A value while it is changed; in the core's arena. */
struct value {
    struct wire_part *parts; /* those with chunks */
    uint32_t count;
    struct slice tail;
};

/* The chunks of a value or a record that was staged in one piece. */
static void add_upload(struct value *value, struct id128 upload, uint32_t chunk_count,
                       uint32_t chunk_bytes, uint64_t size, uint64_t checksum)
{
    value->parts[value->count++] = (struct wire_part){.upload = upload,
                                                      .chunk_count = chunk_count,
                                                      .chunk_bytes = chunk_bytes,
                                                      .size = size,
                                                      .checksum = checksum};
}

/* False: its bytes have rotted. A new checksum over them would hide that for good. */
static bool take_apart(struct cn_core *core, const struct cn_object_state *object,
                       struct value *value)
{
    struct slice bytes = buf_slice(object->payload);
    *value = (struct value){.parts = cn_arena_alloc(core, (object->part_count + PARTS_ADDED_MAX) *
                                                              sizeof *value->parts)};
    if (!object->exists)
        return true;
    if (!id128_is_none(object->upload)) {
        add_upload(value, object->upload, object->chunk_count, object->chunk_bytes, object->size,
                   object->checksum);
        return true;
    }
    if (checksum_bytes(bytes) != object->checksum)
        return false;
    if (object->part_count == 0) {
        value->tail = bytes;
        return true;
    }
    struct wire_manifest manifest = wire_manifest_of(bytes);
    struct wire_part part;
    while (manifest.count < object->part_count && wire_manifest_next(&manifest, &part) == ERR_OK) {
        if (!wire_is_appended(object->multi))
            part.meta = slice_of(NULL, 0); /* a client's: it would look grown */
        if (id128_is_none(part.upload))
            value->tail = part.tail;
        else
            value->parts[value->count++] = part;
    }
    return manifest.size == object->size;
}

static struct slice joined(struct cn_core *core, struct slice a, struct slice b)
{
    if (a.length == 0 || b.length == 0)
        return a.length == 0 ? b : a;
    uint8_t *bytes = cn_arena_alloc(core, a.length + b.length);
    memcpy(bytes, a.data, a.length);
    memcpy(bytes + a.length, b.data, b.length);
    return slice_of(bytes, a.length + b.length);
}

/* No other entry makes the same, and nobody can guess it (D42). */
static struct id128 new_upload(struct cn_core *core, const struct cn_chain *chain)
{
    uint8_t image[20];
    bytes_put_u32(image, chain->id);
    bytes_put_u64(image + 4, chain->epoch);
    bytes_put_u64(image + 12, chain->applied.lsn);
    struct id128 upload;
    hash_bytes_wide(slice_of(image, sizeof image), prng_next(&core->prng), &upload.high,
                    &upload.low);
    return upload;
}

/* Never that of an earlier epoch. Its head may have written the next chunk for an entry that was
 * lost, and still serves it to whoever asks for that name. */
static struct wire_part *growing_part(struct cn_core *core, const struct cn_chain *chain,
                                      struct value *value)
{
    uint8_t *bytes = cn_arena_alloc(core, EPOCH_BYTES);
    bytes_put_u64(bytes, chain->epoch);
    struct slice epoch = slice_of(bytes, EPOCH_BYTES);
    struct wire_part *last = value->count == 0 ? NULL : &value->parts[value->count - 1];
    if (last != NULL && slice_equal(last->meta, epoch) && last->chunk_count < BOUND_CHUNKS / 2)
        return last;
    value->parts[value->count] = (struct wire_part){
        .upload = new_upload(core, chain), .chunk_bytes = WIRE_GROWN_CHUNK_BYTES, .meta = epoch};
    return &value->parts[value->count++];
}

/* The first bytes of the tail become chunks. */
static void spill(struct cn_core *core, const struct cn_chain *chain, struct value *value,
                  size_t bytes, struct cn_append *append)
{
    if (bytes == 0)
        return;
    struct wire_part *part = growing_part(core, chain, value);
    append->spill = slice_of(value->tail.data, bytes);
    append->spill_upload = part->upload;
    append->spill_index = part->chunk_count;
    append->spill_checksum = checksum_bytes(append->spill);
    part->size += bytes;
    part->chunk_count = (uint32_t)((part->size - 1) / WIRE_GROWN_CHUNK_BYTES + 1);
    value->tail = slice_of(value->tail.data + bytes, value->tail.length - bytes);
}

static struct buf *manifest_of(struct value *value)
{
    struct buf *manifest = buf_new((size_t)value->count * WIRE_PART_BYTES_MAX + value->tail.length);
    size_t used = 0;
    for (uint32_t i = 0; i < value->count; i++) {
        value->parts[i].number = i + 1;
        used += wire_part_encode(&value->parts[i], manifest->data + used);
    }
    manifest->length = used;
    return manifest;
}

enum err cn_decide_append(struct cn_core *core, const struct cn_chain *chain,
                          struct cn_admission *admission, const struct cn_object_state *newest,
                          struct buf **ret_manifest)
{
    struct cn_update *update = &admission->update;
    const struct cn_value record = update->put.value;
    struct cn_append append = {.record = record.upload};
    struct value value;
    if (meta_is_sealed(newest->meta) || meta_is_sealed(record.meta))
        return ERR_UNSUPPORTED;
    if (!take_apart(core, newest, &value)) {
        admission->has_corrupt_value = true;
        return ERR_CORRUPT;
    }
    if (id128_is_none(record.upload)) {
        value.tail = joined(core, value.tail, buf_slice(admission->payload));
        spill(core, chain, &value, value.tail.length - value.tail.length % WIRE_GROWN_CHUNK_BYTES,
              &append);
    } else {
        spill(core, chain, &value, value.tail.length, &append);
        add_upload(&value, record.upload, record.chunk_count, record.chunk_bytes, record.size,
                   record.checksum);
    }
    if (value.tail.length > 0)
        value.parts[value.count++] = (struct wire_part){
            .size = value.tail.length, .checksum = checksum_bytes(value.tail), .tail = value.tail};
    if (value.count > BOUND_PARTS)
        return ERR_TOO_LARGE;
    *ret_manifest = manifest_of(&value);
    admission->shared_bytes =
        cn_shared_prefix_of(core, buf_slice(newest->payload), buf_slice(*ret_manifest));
    struct slice meta = record.meta;
    if (meta.length == 0)
        meta = meta_after_append(newest->meta, cn_arena_alloc(core, newest->meta.length));
    update->put.value = (struct cn_value){
        .size = newest->size + record.size,
        .checksum = checksum_bytes(buf_slice(*ret_manifest)),
        .meta = meta,
        .part_count = value.count,
        .born = cn_birth_of(newest),
        .multi = wire_is_appended(newest->multi)
                     ? newest->multi
                     : (struct id128){WIRE_APPENDED, chain->applied.lsn + 1},
    };
    update->put.append = append;
    update->answer =
        (struct cn_answer){.kind = CN_ANSWER_APPEND_OFFSET, .append_offset = newest->size};
    return ERR_OK;
}
