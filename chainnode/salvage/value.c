#include "chainnode/salvage/value.h"

#include "base/hash.h"
#include "base/text.h"
#include "chainnode/core/format/chunk_record.h"
#include "chainnode/core/format/coding_record.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/format/work.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/versions.h"

/* ---- what lies in the record ---- */

static bool fits(const struct cn_object_state *state, struct slice payload)
{
    return checksum_bytes(payload) == state->checksum &&
           (state->part_count == 0
                ? payload.length == state->size
                : wire_manifest_check(payload, state->part_count, state->size) == ERR_OK);
}

/* Takes `record`, which may be NULL. */
static bool take_payload(struct cn_object_state *state, struct buf *record)
{
    struct cn_object_state other = {0};
    bool is_taken = record != NULL && cn_object_state_of_row(record, &other) &&
                    fits(state, buf_slice(other.payload));
    if (is_taken) {
        buf_unref(state->payload);
        state->payload = buf_ref(other.payload);
    }
    cn_object_state_release(&other);
    return is_taken;
}

static bool load_from(struct salvage_object *object, struct slice key)
{
    for (size_t i = 0; i < object->view->count; i++) {
        const struct salvage_replica *replica = object->view->ranks[i].replica;
        const struct salvage_change *change = salvage_overlay_find(&replica->log, key);
        if (change != NULL && take_payload(&object->state, buf_ref(change->record)))
            return true;
        struct cn_key stored = salvage_replica_key(replica, key);
        struct buf *record;
        if (kv_get(&replica->store->kv, CN_FAMILY_OBJECTS, cn_key_slice(&stored), &record) ==
                ERR_OK &&
            take_payload(&object->state, record))
            return true;
    }
    return false;
}

/* The record of the key and that of its newest version have the same value (D47). A record that was
 * kept or set aside may still be one of the two in another replica. */
bool salvage_value_load(struct salvage_object *object)
{
    const struct cn_object_state *state = &object->state;
    if (!id128_is_none(state->upload) || (state->size == 0 && state->part_count == 0) ||
        fits(state, buf_slice(state->payload)))
        return true;
    struct cn_key shown = cn_key_object(0, object->bucket_id, object->key);
    struct cn_key version = cn_key_version(0, object->bucket_id, object->key, cn_version_id(state));
    return load_from(object, object->record_key) || load_from(object, cn_key_slice(&shown)) ||
           load_from(object, cn_key_slice(&version));
}

struct salvage_parts salvage_parts_of(const struct salvage_object *object)
{
    return (struct salvage_parts){.state = &object->state,
                                  .manifest = wire_manifest_of(buf_slice(object->state.payload))};
}

bool salvage_parts_next(struct salvage_parts *parts, struct wire_part *ret_part)
{
    const struct cn_object_state *state = parts->state;
    if (state->part_count > 0)
        return wire_manifest_next(&parts->manifest, ret_part) == ERR_OK;
    if (parts->is_begun)
        return false;
    parts->is_begun = true;
    *ret_part = (struct wire_part){.number = 1,
                                   .upload = state->upload,
                                   .chunk_count = state->chunk_count,
                                   .chunk_bytes = state->chunk_bytes,
                                   .size = state->size,
                                   .checksum = state->checksum,
                                   .tail = buf_slice(state->payload)};
    return true;
}

bool salvage_value_has_checksums(const struct salvage_object *object)
{
    return !wire_is_appended(object->state.multi);
}

/* ---- chunks ---- */

struct search {
    struct salvage_view *view;
    struct wire_chunk_id id;
    uint64_t length;
    struct buf *bytes;    /* the result */
    uint64_t tried_stub;  /* the digest of the last one */
    unsigned found_count; /* of the fragments of that stub */
    unsigned needed_count;
};

static struct buf *read_fragment(struct salvage_cluster *cluster,
                                 const struct cn_fragment_name *name)
{
    uint64_t slot = (name->stripe.group * BOUND_FRAGMENTS) + name->slot;
    const size_t *last = map_get(&cluster->holders, slot);
    for (size_t i = 0; i < cluster->store_count; i++) {
        size_t index = (i + (last != NULL ? *last : 0)) % cluster->store_count;
        struct wire_stub stub;
        struct buf *bytes;
        if (cn_fragment_read(&cluster->stores[index].kv, name, &stub, &bytes) != ERR_OK)
            continue;
        if (i > 0) {
            size_t *holder = mem_alloc(sizeof *holder);
            *holder = index;
            mem_free(map_put(&cluster->holders, slot, holder));
        }
        return bytes;
    }
    return NULL;
}

static void decode(struct search *search, const struct wire_stub *stub)
{
    if (stub->stripe.digest == search->tried_stub || stub->size != search->length)
        return;
    struct cn_work *work = mem_calloc(1, sizeof *work);
    unsigned width = erasure_width(stub->shape);
    work->kind = CN_WORK_DECODE;
    work->stub = *stub;
    search->tried_stub = stub->stripe.digest;
    search->needed_count = stub->shape.data;
    search->found_count = 0;
    for (unsigned i = 0; i < width && search->found_count < search->needed_count; i++) {
        const struct cn_fragment_name name = {stub->stripe,
                                              (uint8_t)wire_fragment_slot(&stub->stripe, width, i)};
        work->fragments[i] = read_fragment(search->view->cluster, &name);
        search->found_count += work->fragments[i] != NULL;
    }
    if (search->found_count == search->needed_count) {
        cn_work_run(work, NULL);
        search->bytes = work->err == ERR_OK ? buf_ref(work->bytes) : NULL;
    }
    cn_work_free(work);
}

static void try_replica(struct search *search, const struct salvage_replica *replica)
{
    const struct cn_chunk_name name = {replica->number, search->id.upload, search->id.index};
    struct wire_stub stub;
    struct buf *record;
    if (cn_chunk_read(&replica->store->kv, name, &record) != ERR_OK)
        return;
    if (wire_stub_parse(buf_slice(record), &stub)) {
        decode(search, &stub);
    } else {
        size_t header_bytes = wire_chunk_header_bytes(buf_slice(record));
        if (record->length - header_bytes == search->length)
            search->bytes = buf_view(record, header_bytes, record->length - header_bytes);
    }
    buf_unref(record);
}

/* The coding record of a run has its stubs too. */
static bool try_coding_record(void *context, struct slice key, const struct salvage_answer *answer)
{
    struct search *search = context;
    struct cn_attempt attempt;
    struct cn_coding_value value;
    struct wire_stub stub;
    if (!cn_attempt_key_decode(key, &attempt) || attempt.first > search->id.index)
        return true;
    if (cn_coding_record_decode(buf_slice(answer->record), &value, NULL) &&
        cn_coded_stub(&attempt, value.items, search->id.index, &stub).length > 0)
        decode(search, &stub);
    return search->bytes == NULL;
}

static void find_chunk(struct search *search)
{
    for (size_t i = 0; i < search->view->count && search->bytes == NULL; i++)
        try_replica(search, search->view->ranks[i].replica);
    if (search->bytes != NULL)
        return;
    struct cn_attempt bound = {.upload = search->id.upload, .end = search->id.index + 1};
    struct cn_key from = cn_key_attempt(0, CN_CODING_CODED, &bound);
    bound.end += CN_RUN_CHUNKS_MAX;
    struct cn_key to = cn_key_attempt(0, CN_CODING_CODED, &bound);
    (void)salvage_view_walk(search->view, &from, &to, try_coding_record, search);
}

/* ---- the whole ---- */

struct reading {
    const struct salvage_object *object;
    salvage_take_fn *take;
    void *context;
    uint64_t offset;
    char *reason;
};

static enum err explain(const struct reading *reading, const struct search *search)
{
    unsigned long long first = reading->offset;
    unsigned long long last = first + search->length - 1;
    if (search->found_count < search->needed_count)
        (void)text_format(reading->reason, SALVAGE_REASON_BYTES,
                          "bytes %llu to %llu need %u fragments, and the directories have %u",
                          first, last, search->needed_count, search->found_count);
    else
        (void)text_format(reading->reason, SALVAGE_REASON_BYTES,
                          "no directory has bytes %llu to %llu intact", first, last);
    return ERR_CORRUPT;
}

static enum err read_chunks(struct reading *reading, const struct wire_part *part)
{
    struct checksum_stream *checksum = checksum_stream_new();
    uint64_t left = part->size;
    enum err err = ERR_OK;
    for (uint32_t i = 0; i < part->chunk_count && err == ERR_OK; i++) {
        struct search search = {.view = reading->object->view,
                                .id = {part->upload, i},
                                .length = left < part->chunk_bytes ? left : part->chunk_bytes};
        find_chunk(&search);
        if (search.bytes == NULL) {
            err = explain(reading, &search);
            break;
        }
        checksum_stream_update(checksum, buf_slice(search.bytes));
        if (!reading->take(reading->context, buf_slice(search.bytes)))
            err = ERR_CANCELLED;
        buf_unref(search.bytes);
        reading->offset += search.length;
        left -= search.length;
    }
    bool is_grown = !salvage_value_has_checksums(reading->object) && part->meta.length > 0;
    if (err == ERR_OK &&
        (left > 0 || (!is_grown && checksum_stream_value(checksum) != part->checksum))) {
        (void)text_format(reading->reason, SALVAGE_REASON_BYTES,
                          "the chunks of part %u do not match its checksum", part->number);
        err = ERR_CORRUPT;
    }
    checksum_stream_free(checksum);
    return err;
}

enum err salvage_value_read(const struct salvage_object *object, salvage_take_fn *take,
                            void *context, char ret_reason[SALVAGE_REASON_BYTES])
{
    struct reading reading = {object, take, context, 0, ret_reason};
    struct salvage_parts parts = salvage_parts_of(object);
    struct wire_part part;
    enum err err = ERR_OK;
    ret_reason[0] = '\0';
    while (err == ERR_OK && salvage_parts_next(&parts, &part)) {
        if (!id128_is_none(part.upload))
            err = read_chunks(&reading, &part);
        else if (part.tail.length > 0 && !take(context, part.tail))
            err = ERR_CANCELLED;
    }
    return err;
}
