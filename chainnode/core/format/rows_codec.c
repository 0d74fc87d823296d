#include "chainnode/core/format/rows_codec.h"

#include "base/bytes.h"
#include "chainnode/core/format/object_key.h"
#include "chainnode/core/types/cn_internal.h"
#include "chainnode/core/types/spaces.h"
#include "chainnode/core/update/update_wire.h"

enum {
    FORMAT = 1,
    FORMAT_PARTS = 2,    /* of an object that was assembled from parts */
    FORMAT_VERSIONS = 3, /* of a bucket with versions */
    FORMAT_IMPORTED = 4, /* the same in any bucket, with a protection and then a source id (R73) */
    FORMAT_BORN = 5,     /* the same, with `born` before a source id that may be empty (R89) */
    STATE_BYTES = 1 + 16 + 8 + 8 + 8 + 1,
    OBJECT_FIXED_BYTES = 1 + 16 + 8 + 8 + 8 + 16 + 4 + 4 + 4,
    OBJECT_PARTS_BYTES = 4 + 16,     /* more, in FORMAT_PARTS and FORMAT_VERSIONS */
    OBJECT_MORE_HEAD = 2,            /* and after it, in FORMAT_VERSIONS: how many bytes follow, */
    OBJECT_MORE_BYTES = 1 + 16,      /* of which these are known, */
    OBJECT_PROTECTION_BYTES = 1 + 8, /* and these, if it is protected (R54) */
    OBJECT_BORN_BYTES = 16,
    UPLOAD_FIXED_BYTES = 1 + 8 + 4 + 4 + 8 + 8 + 4,
    SESSION_BYTES = 1 + 8 + 8 + 8,
    FORMAT_OWNED = 2, /* of a session with an owner (R63) */
    OWNED_SESSION_BYTES = SESSION_BYTES + 8,
    PURGE_BYTES = 1 + 8,
    STATE_COMPLETE = 1,
    STATE_SYNCING = 2,
    STATE_UNVERIFIED = 4,
    STATE_DAMAGED = 8,
    STATE_RESUMABLE = 16,
    STATE_DOUBTS = 32,
    STATE_ALL = 63,
};

_Static_assert(8 + CN_KEY_BYTES_MAX + OBJECT_FIXED_BYTES + OBJECT_PARTS_BYTES + OBJECT_MORE_HEAD +
                       OBJECT_MORE_BYTES + OBJECT_PROTECTION_BYTES + OBJECT_BORN_BYTES +
                       (int)BOUND_META_BYTES + (int)BOUND_SOURCE_ID_BYTES +
                       (int)BOUND_PARTS * WIRE_PART_BYTES_MAX <=
                   (int)BOUND_FRAME_PAYLOAD_BYTES,
               "the longest object row fits one range of a copy");

/* Keys begin by setting their length alone: an initializer would clear a kilobyte for each. */
static void key_u8(struct cn_key *key, uint8_t value)
{
    key->bytes[key->length++] = value;
}

static void key_u32(struct cn_key *key, uint32_t value)
{
    bytes_put_u32(key->bytes + key->length, value);
    key->length += 4;
}

static void key_u64(struct cn_key *key, uint64_t value)
{
    bytes_put_u64(key->bytes + key->length, value);
    key->length += 8;
}

struct cn_key cn_key_meta(uint8_t kind, uint32_t chain)
{
    struct cn_key key;
    key.length = 0;
    key_u8(&key, kind);
    key_u8(&key, '/');
    key_u32(&key, chain);
    return key;
}

struct cn_key cn_key_map(uint8_t kind, uint64_t id)
{
    struct cn_key key = {.bytes = {'m', '/', kind}, .length = 3};
    key_u64(&key, id);
    return key;
}

/* META is shared with the driver: this core's rows begin with "c/". */
struct cn_key cn_key_state(uint32_t chain)
{
    return cn_key_meta('c', chain);
}

struct cn_key cn_key_chain(uint32_t chain)
{
    struct cn_key key;
    key.length = 0;
    key_u32(&key, chain);
    return key;
}

void cn_key_set_object(struct cn_key *key, uint32_t chain, uint64_t bucket, struct slice name)
{
    PRE(name.length <= BOUND_KEY_BYTES);
    key->length = 0;
    key_u32(key, chain);
    key_u64(key, bucket);
    if (name.length > 0)
        memcpy(key->bytes + key->length, name.data, name.length);
    key->length += name.length;
}

struct cn_key cn_key_object(uint32_t chain, uint64_t bucket, struct slice name)
{
    struct cn_key key;
    cn_key_set_object(&key, chain, bucket, name);
    return key;
}

struct cn_key cn_key_upload(uint32_t chain, struct id128 id)
{
    struct cn_key key;
    key.length = 0;
    key_u32(&key, chain);
    key_u64(&key, id.high);
    key_u64(&key, id.low);
    return key;
}

struct cn_key cn_key_chunk(uint32_t chain, struct id128 id, uint32_t index)
{
    struct cn_key key = cn_key_upload(chain, id);
    key_u32(&key, index);
    return key;
}

void cn_chunk_key(uint32_t chain, struct id128 upload, uint32_t index, uint8_t *key)
{
    struct cn_key row = cn_key_chunk(chain, upload, index);
    POST(row.length == CN_CHUNK_KEY_BYTES);
    memcpy(key, row.bytes, row.length);
}

struct cn_key cn_key_session(uint32_t chain, uint64_t session)
{
    struct cn_key key;
    key.length = 0;
    key_u32(&key, chain);
    key_u64(&key, session);
    return key;
}

struct cn_key cn_key_outcome(uint32_t chain, uint64_t session, uint64_t seq)
{
    struct cn_key key;
    key.length = 0;
    key_u32(&key, chain);
    key_u64(&key, session);
    key_u64(&key, seq);
    return key;
}

struct cn_key cn_key_pending(uint32_t chain, uint64_t lsn)
{
    return cn_key_session(chain, lsn);
}

struct kv_scan cn_scan_chain(const struct kv *kv, unsigned family, uint32_t chain)
{
    struct cn_key from = cn_key_chain(chain);
    struct cn_key to = cn_key_chain(chain + 1);
    return kv_scan_begin(kv, family, cn_key_slice(&from), cn_key_slice(&to));
}

struct kv_scan cn_scan_bucket(const struct kv *kv, uint32_t chain, uint64_t bucket)
{
    struct cn_key from = cn_key_object(chain, bucket, slice_of(NULL, 0));
    struct cn_key to = cn_key_object(chain, bucket + 1, slice_of(NULL, 0));
    return kv_scan_heads(kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
}

static struct origin get_origin(const uint8_t *in)
{
    return (struct origin){.epoch = bytes_get_u64(in), .lsn = bytes_get_u64(in + 8)};
}

static void put_origin(uint8_t *out, struct origin origin)
{
    bytes_put_u64(out, origin.epoch);
    bytes_put_u64(out + 8, origin.lsn);
}

bool cn_state_row_decode(struct slice value, struct cn_state_row *ret_row)
{
    if (value.length != STATE_BYTES || value.data[0] != FORMAT)
        return false;
    const uint8_t *in = value.data + 1;
    uint8_t flags = in[40];
    if ((flags & ~STATE_ALL) != 0 || get_origin(in).lsn > CN_LSN_MAX)
        return false;
    *ret_row = (struct cn_state_row){
        .committed = get_origin(in),
        .digest = bytes_get_u64(in + 16),
        .session_floor = bytes_get_u64(in + 24),
        .epoch = bytes_get_u64(in + 32),
        .is_complete = (flags & STATE_COMPLETE) != 0,
        .is_syncing = (flags & STATE_SYNCING) != 0,
        .trust = {.is_unverified = (flags & STATE_UNVERIFIED) != 0,
                  .is_damaged = (flags & STATE_DAMAGED) != 0,
                  .is_resumable = (flags & STATE_RESUMABLE) != 0,
                  .has_doubts = (flags & STATE_DOUBTS) != 0},
    };
    return true;
}

enum err cn_state_row_get(const struct kv *kv, uint32_t chain, struct cn_state_row *ret_row)
{
    struct cn_key key = cn_key_state(chain);
    struct buf *value;
    *ret_row = (struct cn_state_row){0};
    enum err err = kv_get(kv, CN_FAMILY_META, cn_key_slice(&key), &value);
    if (err != ERR_OK)
        return err;
    if (value == NULL)
        return ERR_NOT_FOUND;
    bool is_good = cn_state_row_decode(buf_slice(value), ret_row);
    buf_unref(value);
    return is_good ? ERR_OK : ERR_CORRUPT;
}

void cn_state_row_put(struct kv_batch *batch, uint32_t chain, const struct cn_state_row *row)
{
    uint8_t value[STATE_BYTES] = {FORMAT};
    put_origin(value + 1, row->committed);
    bytes_put_u64(value + 17, row->digest);
    bytes_put_u64(value + 25, row->session_floor);
    bytes_put_u64(value + 33, row->epoch);
    value[41] =
        (uint8_t)((row->is_complete ? STATE_COMPLETE : 0) | (row->is_syncing ? STATE_SYNCING : 0) |
                  (row->trust.is_unverified ? STATE_UNVERIFIED : 0) |
                  (row->trust.is_damaged ? STATE_DAMAGED : 0) |
                  (row->trust.is_resumable ? STATE_RESUMABLE : 0) |
                  (row->trust.has_doubts ? STATE_DOUBTS : 0));
    struct cn_key key = cn_key_state(chain);
    kv_batch_put(batch, CN_FAMILY_META, cn_key_slice(&key), slice_of(value, sizeof value), NULL);
}

static bool may_lie_outside(const struct cn_object_row *row)
{
    return row->part_count == 0 && id128_is_none(row->upload) &&
           row->size >= CN_OUTSIDE_BYTES_MIN && row->size <= BOUND_INLINE_BYTES;
}

/* Does the rest of the row hold what it says? The parts of a manifest are judged where they are
 * used. */
static bool has_value(const struct cn_object_row *row, size_t length)
{
    size_t tail_max = wire_is_appended(row->multi) ? WIRE_GROWN_CHUNK_BYTES : 0;
    if (row->part_count != 0)
        return row->part_count <= BOUND_PARTS && id128_is_none(row->upload) &&
               length >= (size_t)row->part_count * WIRE_PART_FIXED_BYTES &&
               length <= (size_t)row->part_count * WIRE_PART_BYTES_MAX + tail_max;
    bool is_inline = id128_is_none(row->upload);
    return length == (is_inline ? row->size : 0) || (length == 0 && may_lie_outside(row));
}

/* What FORMAT_VERSIONS has more; later releases may add to it. 0: nonsense. */
static size_t read_version(struct slice value, struct cn_object_row *row)
{
    const size_t head = OBJECT_FIXED_BYTES + OBJECT_PARTS_BYTES;
    if (value.length < head + OBJECT_MORE_HEAD + OBJECT_MORE_BYTES)
        return 0;
    const uint8_t *in = value.data + head;
    size_t more = (size_t)in[0] << 8 | in[1];
    row->kind = in[2] & (uint8_t)~CN_KEPT_MARKS;
    row->marks = in[2] & CN_KEPT_MARKS;
    row->made = get_origin(in + 3);
    if (more >= OBJECT_MORE_BYTES + OBJECT_PROTECTION_BYTES &&
        value.length >= head + OBJECT_MORE_HEAD + more) {
        row->protection = in[OBJECT_MORE_HEAD + OBJECT_MORE_BYTES];
        row->retain_ms = bytes_get_u64(in + OBJECT_MORE_HEAD + OBJECT_MORE_BYTES + 1);
    }
    bool is_sound = (row->kind & CN_VERSION_HAS) != 0 && row->kind < 2 * CN_VERSION_SHOWN;
    if (value.data[0] >= FORMAT_IMPORTED) {
        bool has_born = value.data[0] == FORMAT_BORN;
        size_t before =
            OBJECT_MORE_BYTES + OBJECT_PROTECTION_BYTES + (has_born ? OBJECT_BORN_BYTES : 0);
        if (more < before + (has_born ? 0 : 1) || more - before > BOUND_SOURCE_ID_BYTES ||
            value.length < head + OBJECT_MORE_HEAD + more)
            return 0;
        row->source_id = slice_of(in + OBJECT_MORE_HEAD + before, more - before);
        if (has_born)
            row->born = get_origin(row->source_id.data - OBJECT_BORN_BYTES);
        is_sound = is_sound || row->kind == 0 || (has_born && row->kind == CN_VERSION_SHOWN);
    }
    is_sound = is_sound && (row->marks == 0 || value.data[0] == FORMAT_BORN);
    return is_sound && more >= OBJECT_MORE_BYTES ? head + OBJECT_MORE_HEAD + more : 0;
}

bool cn_object_row_decode(struct slice value, struct cn_object_row *ret_row)
{
    if (value.length < OBJECT_FIXED_BYTES || value.data[0] < FORMAT || value.data[0] > FORMAT_BORN)
        return false;
    const uint8_t *in = value.data + 1;
    struct cn_object_row row = {
        .version = get_origin(in),
        .size = bytes_get_u64(in + 16),
        .checksum = bytes_get_u64(in + 24),
        .mtime_ms = bytes_get_u64(in + 32),
        .upload = id128_get(in + 40),
        .chunk_count = bytes_get_u32(in + 56),
        .chunk_bytes = bytes_get_u32(in + 60),
    };
    bool has_parts = value.data[0] != FORMAT;
    size_t fixed = OBJECT_FIXED_BYTES + (has_parts ? OBJECT_PARTS_BYTES : 0);
    if (value.data[0] >= FORMAT_VERSIONS && (fixed = read_version(value, &row)) == 0)
        return false;
    uint32_t meta = bytes_get_u32(in + 64);
    if (meta > BOUND_META_BYTES || value.length < fixed + meta)
        return false;
    row.meta = slice_of(value.data + fixed, meta);
    row.value_offset = fixed + (size_t)meta;
    if (has_parts) {
        const uint8_t *more = value.data + OBJECT_FIXED_BYTES;
        row.part_count = bytes_get_u32(more);
        row.multi = id128_get(more + 4);
    }
    if ((value.data[0] == FORMAT_PARTS && row.part_count == 0) ||
        !has_value(&row, value.length - row.value_offset))
        return false;
    *ret_row = row;
    return true;
}

bool cn_object_row_lacks_value(const struct cn_object_row *row, size_t length)
{
    return length == row->value_offset && may_lie_outside(row);
}

static bool has_user_values(uint64_t bucket)
{
    return cn_space_of(bucket) == CN_SPACE_OBJECTS || cn_is_kept(bucket);
}

size_t cn_object_head_bytes(struct slice key, struct slice start, size_t length)
{
    struct cn_object_row row;
    bool is_divided = length > CN_OUTSIDE_BYTES_MIN && key.length >= 12 &&
                      has_user_values(bytes_get_u64(key.data + 4)) &&
                      cn_object_row_decode(start, &row) && may_lie_outside(&row);
    return is_divided ? row.value_offset : length;
}

enum err cn_object_head_get(const struct kv *kv, struct slice key, struct buf **ret_head)
{
    struct kv_rest rest;
    return kv_get_head(kv, CN_FAMILY_OBJECTS, key, ret_head, &rest);
}

/* What FORMAT_VERSIONS and later ones have more. Returns its end. */
static uint8_t *write_version(uint8_t *out, uint8_t format, const struct cn_object_row *row)
{
    bool has_protection = format >= FORMAT_IMPORTED || row->protection != 0;
    size_t more = row->source_id.length + OBJECT_MORE_BYTES +
                  (has_protection ? OBJECT_PROTECTION_BYTES : 0) +
                  (format == FORMAT_BORN ? OBJECT_BORN_BYTES : 0);
    out[0] = (uint8_t)(more >> 8);
    out[1] = (uint8_t)more;
    out[2] = row->kind | row->marks;
    put_origin(out + 3, row->made);
    out += OBJECT_MORE_HEAD + OBJECT_MORE_BYTES;
    if (has_protection) {
        out[0] = row->protection;
        bytes_put_u64(out + 1, row->retain_ms);
        out += OBJECT_PROTECTION_BYTES;
    }
    if (format == FORMAT_BORN) {
        put_origin(out, row->born);
        out += OBJECT_BORN_BYTES;
    }
    if (row->source_id.length > 0)
        memcpy(out, row->source_id.data, row->source_id.length);
    return out + row->source_id.length;
}

static void put_object(struct kv_batch *batch, const struct cn_key *key, uint8_t format,
                       const struct cn_object_row *row, struct buf *payload)
{
    PRE(row->meta.length <= BOUND_META_BYTES && row->source_id.length <= BOUND_SOURCE_ID_BYTES);
    uint8_t value[OBJECT_FIXED_BYTES + OBJECT_PARTS_BYTES + OBJECT_MORE_HEAD + OBJECT_MORE_BYTES +
                  OBJECT_PROTECTION_BYTES + OBJECT_BORN_BYTES + BOUND_SOURCE_ID_BYTES +
                  BOUND_META_BYTES];
    value[0] = format;
    put_origin(value + 1, row->version);
    bytes_put_u64(value + 17, row->size);
    bytes_put_u64(value + 25, row->checksum);
    bytes_put_u64(value + 33, row->mtime_ms);
    id128_put(value + 41, row->upload);
    bytes_put_u32(value + 57, row->chunk_count);
    bytes_put_u32(value + 61, row->chunk_bytes);
    bytes_put_u32(value + 65, (uint32_t)row->meta.length);
    uint8_t *out = value + OBJECT_FIXED_BYTES;
    if (format >= FORMAT_PARTS) {
        bytes_put_u32(out, row->part_count);
        id128_put(out + 4, row->multi);
        out += OBJECT_PARTS_BYTES;
    }
    if (format >= FORMAT_VERSIONS)
        out = write_version(out, format, row);
    if (row->meta.length > 0)
        memcpy(out, row->meta.data, row->meta.length);
    kv_batch_put(batch, CN_FAMILY_OBJECTS, cn_key_slice(key),
                 slice_of(value, (size_t)(out - value) + row->meta.length), payload);
}

/* The oldest format that can hold the row. */
static uint8_t format_for(const struct cn_object_row *row)
{
    if (!origin_is_none(row->born) || row->kind == CN_VERSION_SHOWN || row->marks != 0)
        return FORMAT_BORN;
    if (row->source_id.length > 0)
        return FORMAT_IMPORTED;
    return row->kind != 0 ? FORMAT_VERSIONS : FORMAT_BORN;
}

void cn_version_row_put(struct kv_batch *batch, const struct cn_key *key,
                        const struct cn_object_row *row, struct buf *payload)
{
    put_object(batch, key, format_for(row), row, payload);
}

void cn_object_row_put(struct kv_batch *batch, const struct cn_entry *entry)
{
    const struct cn_update *update = &entry->update;
    const struct cn_value *put = &update->put.value;
    const struct cn_object_row row = {
        .version = update->origin,
        .size = put->size,
        .checksum = put->checksum,
        .mtime_ms = update->mtime_ms,
        .upload = put->upload,
        .chunk_count = put->chunk_count,
        .chunk_bytes = put->chunk_bytes,
        .part_count = put->part_count,
        .multi = put->multi,
        .meta = put->meta,
        .source_id = update->source_id,
        .born = put->born,
    };
    struct cn_key key;
    cn_key_set_object(&key, update->chain, update->bucket, update->key);
    uint8_t format = row.part_count == 0 ? FORMAT : FORMAT_PARTS;
    if (row.source_id.length > 0 || !origin_is_none(row.born))
        format = format_for(&row);
    put_object(batch, &key, format, &row, entry->payload);
}

void cn_inline_row_put(struct kv_batch *batch, const struct cn_key *key,
                       const struct cn_row_facts *facts, struct buf *payload)
{
    const struct cn_object_row row = {
        .version = facts->version, .size = facts->bytes, .checksum = facts->checksum};
    put_object(batch, key, FORMAT, &row, payload);
}

bool cn_upload_row_decode(struct slice value, struct cn_upload_row *ret_row)
{
    if (value.length < UPLOAD_FIXED_BYTES || value.data[0] != FORMAT)
        return false;
    const uint8_t *in = value.data + 1;
    uint32_t key_length = bytes_get_u32(in + 32);
    if (key_length > BOUND_KEY_BYTES || value.length - UPLOAD_FIXED_BYTES != key_length)
        return false;
    *ret_row = (struct cn_upload_row){
        .bucket = bytes_get_u64(in),
        .count = bytes_get_u32(in + 8),
        .chunk_bytes = bytes_get_u32(in + 12),
        .bytes = bytes_get_u64(in + 16),
        .lsn = bytes_get_u64(in + 24),
        .key = slice_of(value.data + UPLOAD_FIXED_BYTES, key_length),
    };
    return true;
}

void cn_upload_row_put(struct kv_batch *batch, const struct cn_entry *entry)
{
    const struct cn_update *update = &entry->update;
    uint8_t value[UPLOAD_FIXED_BYTES + BOUND_KEY_BYTES];
    value[0] = FORMAT;
    bytes_put_u64(value + 1, update->bucket);
    bytes_put_u32(value + 9, update->stage.index + 1);
    bytes_put_u32(value + 13, update->stage.chunk_bytes);
    bytes_put_u64(value + 17, update->stage.staged_bytes);
    bytes_put_u64(value + 25, update->origin.lsn);
    bytes_put_u32(value + 33, (uint32_t)update->key.length);
    if (update->key.length > 0)
        memcpy(value + UPLOAD_FIXED_BYTES, update->key.data, update->key.length);
    struct cn_key key = cn_key_upload(update->chain, update->stage.upload);
    kv_batch_put(batch, CN_FAMILY_UPLOADS, cn_key_slice(&key),
                 slice_of(value, UPLOAD_FIXED_BYTES + update->key.length), NULL);
}

bool cn_session_row_decode(struct slice value, struct cn_session_state *ret_row)
{
    bool is_owned = value.length == OWNED_SESSION_BYTES && value.data[0] == FORMAT_OWNED;
    uint64_t owner = is_owned ? bytes_get_u64(value.data + SESSION_BYTES) : 0;
    if (owner == 0 && (value.length != SESSION_BYTES || value.data[0] != FORMAT))
        return false;
    *ret_row = (struct cn_session_state){
        .exists = true,
        .floor = bytes_get_u64(value.data + 1),
        .last_lsn = bytes_get_u64(value.data + 9),
        .max_seq = bytes_get_u64(value.data + 17),
        .owner = owner,
    };
    return true;
}

void cn_session_row_put(struct kv_batch *batch, uint32_t chain, uint64_t session,
                        const struct cn_session_state *row)
{
    uint8_t value[OWNED_SESSION_BYTES] = {row->owner == 0 ? FORMAT : FORMAT_OWNED};
    size_t length = row->owner == 0 ? SESSION_BYTES : OWNED_SESSION_BYTES;
    bytes_put_u64(value + 1, row->floor);
    bytes_put_u64(value + 9, row->last_lsn);
    bytes_put_u64(value + 17, row->max_seq);
    bytes_put_u64(value + SESSION_BYTES, row->owner);
    struct cn_key key = cn_key_session(chain, session);
    kv_batch_put(batch, CN_FAMILY_SESSIONS, cn_key_slice(&key), slice_of(value, length), NULL);
}

bool cn_outcome_row_decode(struct slice value, struct cn_outcome_row *ret_row)
{
    if (value.length != CN_OUTCOME_BYTES || value.data[0] != FORMAT)
        return false;
    uint32_t outcome = bytes_get_u32(value.data + 1);
    if (!err_is_valid(outcome))
        return false;
    *ret_row = (struct cn_outcome_row){
        .outcome = outcome,
        .version = get_origin(value.data + 5),
        .current = get_origin(value.data + 21),
    };
    return true;
}

void cn_outcome_row_encode(const struct cn_update *update, uint8_t value[CN_OUTCOME_BYTES])
{
    struct origin none = {0};
    value[0] = FORMAT;
    bytes_put_u32(value + 1, update->outcome);
    put_origin(value + 5, update->outcome == ERR_OK ? update->origin : none);
    put_origin(value + 21, cn_update_current(update));
}

void cn_outcome_row_put(struct kv_batch *batch, const struct cn_entry *entry, bool is_new)
{
    const struct cn_update *update = &entry->update;
    uint8_t value[CN_OUTCOME_BYTES];
    cn_outcome_row_encode(update, value);
    struct cn_key key = cn_key_outcome(update->chain, update->session, update->seq);
    struct slice row = slice_of(value, sizeof value);
    if (is_new)
        kv_batch_put_new(batch, CN_FAMILY_SESSIONS, cn_key_slice(&key), row);
    else
        kv_batch_put(batch, CN_FAMILY_SESSIONS, cn_key_slice(&key), row, NULL);
}

bool cn_purge_key(struct slice key, struct id128 *ret_id)
{
    if (key.length != 20)
        return false;
    *ret_id = id128_get(key.data + 4);
    return true;
}

bool cn_purge_row_decode(struct slice value, uint64_t *ret_lsn)
{
    if (value.length != PURGE_BYTES || value.data[0] != FORMAT)
        return false;
    *ret_lsn = bytes_get_u64(value.data + 1);
    return true;
}

void cn_purge_row_put(struct kv_batch *batch, uint32_t chain, struct id128 id, uint64_t lsn)
{
    uint8_t value[PURGE_BYTES] = {FORMAT};
    bytes_put_u64(value + 1, lsn);
    struct cn_key key = cn_key_upload(chain, id);
    kv_batch_put(batch, CN_FAMILY_PURGE, cn_key_slice(&key), slice_of(value, sizeof value), NULL);
}
