#include "chainnode/core/state/rows_log.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/types/cn_internal.h"
#include "chainnode/core/types/spaces.h"
#include "chainnode/core/update/update_wire.h"
#include "wire/chunk_blocks.h"
#include "wire/version_id.h"

enum {
    FORMAT = 1,
    FORMAT_MORE = 2,     /* with what only few entries have */
    FORMAT_VERSIONS = 3, /* and with a version that is older than the entry (D47) */
    FORMAT_LEVEL_5 =
        4, /* and with history, protection or an append; its spill follows the metadata */
    FORMAT_OWNER = 5,    /* and with the owner of its session (R63) */
    FORMAT_IMPORTED = 6, /* and with a source id, which follows the spill (R73) */
    FORMAT_CUT = 7,      /* and with what snapshots need (R89) */
    KEY_BYTES = 4 + 8,
    FIXED_BYTES = 2 + 8 + 16 + 24 + 4 + 16 + 8 + 24 + 16 + 8 + 4 + 4,
    MORE_BYTES = 16 + 4 + 16 + 8 + 16,
    VERSIONS_BYTES = 16 + 1,
    LEVEL_5_BYTES = 2 + 28 + 17 + 16 + 32,
    OWNER_BYTES = 8,
    IMPORTED_BYTES = 4,
    CUT_BYTES = 16 + 16,
};

struct reader {
    const uint8_t *at;
};

static uint32_t read_u32(struct reader *reader)
{
    uint32_t value = bytes_get_u32(reader->at);
    reader->at += 4;
    return value;
}

static uint64_t read_u64(struct reader *reader)
{
    uint64_t value = bytes_get_u64(reader->at);
    reader->at += 8;
    return value;
}

static struct id128 read_id(struct reader *reader)
{
    struct id128 id = id128_get(reader->at);
    reader->at += 16;
    return id;
}

static struct origin read_origin(struct reader *reader)
{
    struct origin origin = {.epoch = read_u64(reader)};
    origin.lsn = read_u64(reader);
    return origin;
}

/* An entry has one image. */
static uint8_t format_of(const struct wire_forward *f)
{
    if (!origin_is_none(f->cut) || !origin_is_none(f->born))
        return FORMAT_CUT;
    if (f->source_id.length > 0)
        return FORMAT_IMPORTED;
    if (f->session_owner != 0)
        return FORMAT_OWNER;
    if ((f->flags | f->history_first | f->protection | f->time_ms | f->spill.length) != 0)
        return FORMAT_LEVEL_5;
    if (!origin_is_none(f->made) || f->shown != 0)
        return FORMAT_VERSIONS;
    bool has_more = !id128_is_none(f->multi) || !id128_is_none(f->token) ||
                    (f->part | f->map_version | f->token_ms | f->token_floor) != 0;
    return has_more ? FORMAT_MORE : FORMAT;
}

static size_t fixed_bytes(uint8_t format)
{
    return (size_t)FIXED_BYTES + (format >= FORMAT_MORE ? MORE_BYTES : 0) +
           (format >= FORMAT_VERSIONS ? VERSIONS_BYTES : 0) +
           (format >= FORMAT_LEVEL_5 ? LEVEL_5_BYTES : 0) +
           (format >= FORMAT_OWNER ? OWNER_BYTES : 0) +
           (format >= FORMAT_IMPORTED ? IMPORTED_BYTES : 0) +
           (format >= FORMAT_CUT ? CUT_BYTES : 0);
}

static void read_more(struct reader *reader, struct wire_forward *f)
{
    f->multi = read_id(reader);
    f->part = read_u32(reader);
    f->token = read_id(reader);
    f->map_version = read_u64(reader);
    f->token_ms = read_u64(reader);
    f->token_floor = read_u64(reader);
}

static void read_level_5(struct reader *reader, struct wire_forward *f)
{
    f->flags = *reader->at++;
    f->change = *reader->at++;
    f->history_first = read_u64(reader);
    f->history_next = read_u64(reader);
    f->history_bytes = read_u64(reader);
    f->history_dropped = read_u32(reader);
    f->protection = *reader->at++;
    f->retain_ms = read_u64(reader);
    f->time_ms = read_u64(reader);
    f->record = read_id(reader);
    f->spill.length = read_u32(reader);
    f->spill_upload = read_id(reader);
    f->spill_index = read_u32(reader);
    f->spill_checksum = read_u64(reader);
}

/* The update's payload is a value that the store should write only once. */
static bool has_heir(const struct cn_update *update, const struct cn_value *value)
{
    return value != NULL && value->size >= CN_WRITE_ONCE_BYTES_MIN &&
           value->size <= BOUND_INLINE_BYTES && value->part_count == 0 &&
           id128_is_none(value->upload) && cn_space_of(update->bucket) == CN_SPACE_OBJECTS;
}

static void name_heir(struct kv_batch *batch, const struct cn_update *update)
{
    struct cn_key key = cn_update_has(update, CN_CHANGES_KEY)
                            ? cn_key_object(update->chain, update->bucket, update->key)
                            : cn_key_version(update->chain, update->bucket, update->key,
                                             wire_id_of(update->version_id));
    kv_batch_name_heir(batch, CN_FAMILY_OBJECTS, cn_key_slice(&key));
}

bool cn_pending_row_decode(struct slice key, struct slice value, struct cn_pending_row *ret_row)
{
    if (key.length != KEY_BYTES || value.length < FIXED_BYTES || value.data[0] < FORMAT ||
        value.data[0] > FORMAT_CUT)
        return false;
    size_t fixed = fixed_bytes(value.data[0]);
    struct reader reader = {.at = value.data + 2};
    struct wire_forward f = {.chain = bytes_get_u32(key.data), .kind = value.data[1]};
    f.origin.epoch = read_u64(&reader);
    f.origin.lsn = bytes_get_u64(key.data + 4);
    f.previous = read_origin(&reader);
    f.session = read_u64(&reader);
    f.seq = read_u64(&reader);
    f.seq_floor = read_u64(&reader);
    f.outcome = read_u32(&reader);
    f.current = read_origin(&reader);
    f.bucket = read_u64(&reader);
    f.size = read_u64(&reader);
    f.checksum = read_u64(&reader);
    f.mtime_ms = read_u64(&reader);
    f.upload = read_id(&reader);
    f.chunk_count = read_u32(&reader);
    f.chunk_bytes = read_u32(&reader);
    uint32_t key_length = read_u32(&reader);
    uint32_t meta_length = read_u32(&reader);
    if (key_length > BOUND_KEY_BYTES || meta_length > BOUND_META_BYTES ||
        value.length < fixed + key_length + meta_length)
        return false;
    if (value.data[0] >= FORMAT_MORE)
        read_more(&reader, &f);
    if (value.data[0] >= FORMAT_VERSIONS) {
        f.made = read_origin(&reader);
        f.shown = *reader.at++;
    }
    if (value.data[0] >= FORMAT_LEVEL_5)
        read_level_5(&reader, &f);
    if (value.data[0] >= FORMAT_OWNER)
        f.session_owner = read_u64(&reader);
    if (value.data[0] >= FORMAT_IMPORTED)
        f.source_id.length = read_u32(&reader);
    if (value.data[0] >= FORMAT_CUT) {
        f.cut = read_origin(&reader);
        f.born = read_origin(&reader);
    }
    size_t offset = fixed + (size_t)key_length + meta_length + f.spill.length + f.source_id.length;
    if (format_of(&f) != value.data[0] || value.length < offset)
        return false;
    f.key = slice_of(reader.at, key_length);
    f.meta = slice_of(reader.at + key_length, meta_length);
    f.spill.data = reader.at + key_length + meta_length;
    f.source_id.data = f.spill.data + f.spill.length;
    if (!cn_update_can_decode(&f))
        return false;
    struct cn_pending_row row = {.flat = f,
                                 .payload = slice_of(value.data + offset, value.length - offset)};
    cn_update_decode(&f, &row.update);
    if (!cn_update_is_sound(&row.update))
        return false;
    bool is_chunk = cn_update_has(&row.update, CN_CARRIES_CHUNK); /* it has a record of its own */
    row.lacks_value =
        row.payload.length == 0 && has_heir(&row.update, cn_update_refs_of(&row.update).value);
    if (is_chunk || row.lacks_value ? row.payload.length != 0
                                    : !cn_update_fits_payload(&row.update, row.payload))
        return false;
    *ret_row = row;
    return true;
}

struct writer {
    uint8_t *at;
};

static void write_u32(struct writer *writer, uint32_t value)
{
    bytes_put_u32(writer->at, value);
    writer->at += 4;
}

static void write_u64(struct writer *writer, uint64_t value)
{
    bytes_put_u64(writer->at, value);
    writer->at += 8;
}

static void write_origin(struct writer *writer, struct origin origin)
{
    write_u64(writer, origin.epoch);
    write_u64(writer, origin.lsn);
}

static void write_id(struct writer *writer, struct id128 id)
{
    id128_put(writer->at, id);
    writer->at += 16;
}

static void write_bytes(struct writer *writer, struct slice bytes)
{
    if (bytes.length > 0)
        memcpy(writer->at, bytes.data, bytes.length);
    writer->at += bytes.length;
}

static void write_more(struct writer *writer, const struct wire_forward *f)
{
    write_id(writer, f->multi);
    write_u32(writer, f->part);
    write_id(writer, f->token);
    write_u64(writer, f->map_version);
    write_u64(writer, f->token_ms);
    write_u64(writer, f->token_floor);
}

static void write_level_5(struct writer *writer, const struct wire_forward *f)
{
    *writer->at++ = f->flags;
    *writer->at++ = f->change;
    write_u64(writer, f->history_first);
    write_u64(writer, f->history_next);
    write_u64(writer, f->history_bytes);
    write_u32(writer, f->history_dropped);
    *writer->at++ = f->protection;
    write_u64(writer, f->retain_ms);
    write_u64(writer, f->time_ms);
    write_id(writer, f->record);
    write_u32(writer, (uint32_t)f->spill.length);
    write_id(writer, f->spill_upload);
    write_u32(writer, f->spill_index);
    write_u64(writer, f->spill_checksum);
}

void cn_pending_row_put(struct kv_batch *batch, const struct cn_entry *entry)
{
    struct wire_forward flat;
    cn_entry_encode(entry, &flat);
    const struct wire_forward *f = &flat;
    uint8_t usual[FIXED_BYTES + MORE_BYTES + VERSIONS_BYTES + LEVEL_5_BYTES + OWNER_BYTES +
                  IMPORTED_BYTES + CUT_BYTES + BOUND_SOURCE_ID_BYTES + BOUND_KEY_BYTES +
                  BOUND_META_BYTES];
    uint8_t *value = f->spill.length == 0 ? usual : mem_alloc(sizeof usual + f->spill.length);
    value[0] = format_of(f);
    value[1] = f->kind;
    struct writer writer = {.at = value + 2};
    write_u64(&writer, f->origin.epoch);
    write_u64(&writer, f->previous.epoch);
    write_u64(&writer, f->previous.lsn);
    write_u64(&writer, f->session);
    write_u64(&writer, f->seq);
    write_u64(&writer, f->seq_floor);
    write_u32(&writer, f->outcome);
    write_u64(&writer, f->current.epoch);
    write_u64(&writer, f->current.lsn);
    write_u64(&writer, f->bucket);
    write_u64(&writer, f->size);
    write_u64(&writer, f->checksum);
    write_u64(&writer, f->mtime_ms);
    write_id(&writer, f->upload);
    write_u32(&writer, f->chunk_count);
    write_u32(&writer, f->chunk_bytes);
    write_u32(&writer, (uint32_t)f->key.length);
    write_u32(&writer, (uint32_t)f->meta.length);
    INVARIANT(writer.at == value + FIXED_BYTES);
    if (value[0] >= FORMAT_MORE)
        write_more(&writer, f);
    if (value[0] >= FORMAT_VERSIONS) {
        write_u64(&writer, f->made.epoch);
        write_u64(&writer, f->made.lsn);
        *writer.at++ = f->shown;
    }
    if (value[0] >= FORMAT_LEVEL_5)
        write_level_5(&writer, f);
    if (value[0] >= FORMAT_OWNER)
        write_u64(&writer, f->session_owner);
    if (value[0] >= FORMAT_IMPORTED)
        write_u32(&writer, (uint32_t)f->source_id.length);
    if (value[0] >= FORMAT_CUT) {
        write_origin(&writer, f->cut);
        write_origin(&writer, f->born);
    }
    write_bytes(&writer, f->key);
    write_bytes(&writer, f->meta);
    write_bytes(&writer, f->spill);
    write_bytes(&writer, f->source_id);
    struct cn_key key = cn_key_pending(f->chain, f->origin.lsn);
    bool has_payload = entry->refs.value != NULL || f->kind == WIRE_ENTRY_DECODED ||
                       f->kind == WIRE_ENTRY_LOSS || f->kind == WIRE_ENTRY_CLOSE;
    kv_batch_put(batch, CN_FAMILY_PENDING, cn_key_slice(&key),
                 slice_of(value, (size_t)(writer.at - value)), has_payload ? entry->payload : NULL);
    if (has_heir(&entry->update, entry->refs.value))
        name_heir(batch, &entry->update);
    if (entry->shared_bytes > 0)
        kv_batch_note_growing(batch);
    if (value != usual)
        mem_free(value);
}

static void put_chunk(struct kv_batch *batch, const struct cn_key *key, uint64_t checksum,
                      struct slice block_table, struct buf *bytes)
{
    uint8_t header[WIRE_CHUNK_HEADER_BYTES_MAX];
    struct writer writer = {.at = header};
    PRE(block_table.length <= WIRE_BLOCK_TABLE_BYTES_MAX);
    write_u64(&writer, checksum);
    write_bytes(&writer, block_table);
    kv_batch_put(batch, CN_FAMILY_CHUNKS, cn_key_slice(key),
                 slice_of(header, (size_t)(writer.at - header)), bytes);
}

void cn_chunk_write(const struct cn_entry *entry, struct kv_batch *batch)
{
    const struct cn_stage_body *chunk = &entry->update.stage;
    struct cn_key key = cn_key_chunk(entry->update.chain, chunk->upload, chunk->index);
    /* An entry whose chunk was corrupt at the start has no bytes, and leaves a placeholder (R59).
     */
    bool has_bytes = buf_slice(entry->payload).length > 0;
    put_chunk(batch, &key, chunk->checksum, has_bytes ? chunk->block_table : slice_of(NULL, 0),
              entry->payload);
}

void cn_spill_write(const struct cn_entry *entry, struct kv_batch *batch)
{
    const struct cn_chunk_span *chunks = &entry->refs.chunks;
    uint32_t index = chunks->first;
    for (size_t at = 0; at < chunks->bytes.length; at += WIRE_GROWN_CHUNK_BYTES) {
        size_t left = chunks->bytes.length - at;
        struct buf *bytes =
            buf_copy(slice_of(chunks->bytes.data + at,
                              left < WIRE_GROWN_CHUNK_BYTES ? left : WIRE_GROWN_CHUNK_BYTES));
        struct cn_key key = cn_key_chunk(entry->update.chain, chunks->upload, index++);
        put_chunk(batch, &key, checksum_bytes(buf_slice(bytes)), slice_of(NULL, 0), bytes);
        buf_unref(bytes);
    }
}
