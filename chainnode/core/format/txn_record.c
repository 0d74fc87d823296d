#include "chainnode/core/format/txn_record.h"

#include "base/bytes.h"
#include "base/contract.h"
#include "base/text.h"
#include "chainnode/core/types/spaces.h"
#include "wire/manifest.h"
#include "wire/transaction.h"

enum { FORMAT = 1, FORMAT_RESTARTS = 2 /* FEATURES_TXN_RESTARTS */, RESTART_BYTES = 8 };
enum { HEADER_BYTES = 70, PART_BYTES = 149, PARTICIPANT_BYTES = 8 };
enum { DIGEST_BYTES = 8 }; /* at the end, and only if there is one (FEATURES_REQUEST_DIGESTS) */

_Static_assert(HEADER_BYTES + RESTART_BYTES + DIGEST_BYTES + BOUND_KEY_BYTES + WIRE_TXN_BYTES_MAX +
                       (PART_BYTES + PARTICIPANT_BYTES + RESTART_BYTES) * BOUND_TRANSACTION_KEYS <=
                   CN_TXN_RECORD_BYTES_MAX,
               "the largest request fits one record");

/* Fields are listed once, for both directions: a cursor with `out` writes, one without reads. */
struct cursor {
    uint8_t *out;
    struct slice in;
    bool has_failed;
};

/* NULL: the input has ended. */
static const uint8_t *take(struct cursor *cursor, size_t length)
{
    cursor->has_failed = cursor->has_failed || length > cursor->in.length;
    if (cursor->has_failed)
        return NULL;
    const uint8_t *at = cursor->in.data;
    cursor->in = slice_of(at + length, cursor->in.length - length);
    return at;
}

static void pass_u8(struct cursor *cursor, uint8_t *field)
{
    if (cursor->out != NULL) {
        *cursor->out++ = *field;
        return;
    }
    const uint8_t *at = take(cursor, 1);
    *field = at == NULL ? 0 : *at;
}

static void pass_u32(struct cursor *cursor, uint32_t *field)
{
    if (cursor->out != NULL) {
        bytes_put_u32(cursor->out, *field);
        cursor->out += 4;
        return;
    }
    const uint8_t *at = take(cursor, 4);
    *field = at == NULL ? 0 : bytes_get_u32(at);
}

static void pass_u64(struct cursor *cursor, uint64_t *field)
{
    if (cursor->out != NULL) {
        bytes_put_u64(cursor->out, *field);
        cursor->out += 8;
        return;
    }
    const uint8_t *at = take(cursor, 8);
    *field = at == NULL ? 0 : bytes_get_u64(at);
}

static void pass_bool(struct cursor *cursor, bool *field)
{
    uint8_t byte = *field ? 1 : 0;
    pass_u8(cursor, &byte);
    cursor->has_failed = cursor->has_failed || byte > 1;
    *field = byte != 0;
}

static void pass_id(struct cursor *cursor, struct id128 *field)
{
    pass_u64(cursor, &field->high);
    pass_u64(cursor, &field->low);
}

static void pass_slice(struct cursor *cursor, struct slice *field, size_t length_max)
{
    uint32_t length = (uint32_t)field->length;
    pass_u32(cursor, &length);
    if (cursor->out == NULL) {
        cursor->has_failed = cursor->has_failed || length > length_max;
        const uint8_t *at = take(cursor, length);
        *field = slice_of(at, at == NULL ? 0 : length);
    } else if (length > 0) {
        memcpy(cursor->out, field->data, length);
        cursor->out += length;
    }
}

static void pass_header(struct cursor *cursor, struct cn_txn_record *record)
{
    uint8_t format = record->stores_restarts ? FORMAT_RESTARTS : FORMAT;
    pass_u8(cursor, &format);
    record->stores_restarts = format == FORMAT_RESTARTS;
    cursor->has_failed = cursor->has_failed || (format != FORMAT && format != FORMAT_RESTARTS);
    pass_bool(cursor, &record->is_commit);
    pass_u64(cursor, &record->name.home_bucket);
    pass_slice(cursor, &record->name.home_key, BOUND_KEY_BYTES);
    pass_u64(cursor, &record->name.session);
    pass_u64(cursor, &record->name.commit_seq);
    pass_u64(cursor, &record->name.session_owner);
    pass_u64(cursor, &record->begun_ms);
    pass_id(cursor, &record->token);
    pass_u32(cursor, &record->parts_count);
    pass_u32(cursor, &record->participants_count);
    if (record->stores_restarts)
        pass_u64(cursor, &record->home_restart);
}

static void pass_value(struct cursor *cursor, struct cn_value *value)
{
    pass_u64(cursor, &value->size);
    pass_u64(cursor, &value->checksum);
    pass_slice(cursor, &value->meta, BOUND_META_BYTES);
    pass_id(cursor, &value->upload);
    pass_u32(cursor, &value->chunk_count);
    pass_u32(cursor, &value->chunk_bytes);
    pass_u32(cursor, &value->part_count);
    pass_id(cursor, &value->multi);
    pass_u8(cursor, &value->protection);
    pass_u64(cursor, &value->retain_ms);
}

static void pass_part(struct cursor *cursor, struct cn_txn_part *part)
{
    pass_u8(cursor, &part->action);
    pass_u8(cursor, &part->cause);
    pass_u8(cursor, &part->version_kind);
    pass_bool(cursor, &part->bypasses_governance);
    pass_u64(cursor, &part->bucket);
    pass_slice(cursor, &part->key, BOUND_KEY_BYTES);
    pass_value(cursor, &part->value);
    pass_slice(cursor, &part->payload, WIRE_TXN_BYTES_MAX);
    pass_u64(cursor, &part->removed.epoch);
    pass_u64(cursor, &part->removed.lsn);
    pass_u64(cursor, &part->fence_hash);
    pass_u64(cursor, &part->mtime_ms);
    pass_u64(cursor, &part->cluster_time_ms);
    pass_u64(cursor, (uint64_t *)&part->adds.objects);
    pass_u64(cursor, (uint64_t *)&part->adds.bytes);
}

static void pass_arrays(struct cursor *cursor, struct cn_txn_record *record)
{
    for (uint32_t i = 0; i < record->parts_count; i++)
        pass_part(cursor, &record->parts[i]);
    for (uint32_t i = 0; i < record->participants_count; i++) {
        pass_u32(cursor, &record->participants[i].chain);
        pass_u32(cursor, &record->participants[i].splits);
        if (record->stores_restarts)
            pass_u64(cursor, &record->participants[i].restart);
    }
    if (cursor->out != NULL ? record->digest != 0 : cursor->in.length > 0) {
        pass_u64(cursor, &record->digest);
        cursor->has_failed = cursor->has_failed || record->digest == 0;
    }
}

struct buf *cn_txn_record_encode(const struct cn_txn_record *record)
{
    size_t length = HEADER_BYTES + record->name.home_key.length +
                    (size_t)record->participants_count * PARTICIPANT_BYTES +
                    (record->digest != 0 ? DIGEST_BYTES : 0);
    if (record->stores_restarts)
        length += (1 + (size_t)record->participants_count) * RESTART_BYTES;
    for (uint32_t i = 0; i < record->parts_count; i++) {
        const struct cn_txn_part *part = &record->parts[i];
        length += PART_BYTES + part->key.length + part->value.meta.length + part->payload.length;
    }
    struct buf *bytes = buf_new(length);
    struct cursor cursor = {.out = bytes->data};
    struct cn_txn_record fields = *record;
    pass_header(&cursor, &fields);
    pass_arrays(&cursor, &fields);
    POST(cursor.out == bytes->data + length);
    return bytes;
}

static bool is_part_sound(const struct cn_txn_part *part)
{
    if (part->key.length == 0 || !utf8_is_valid(part->key) || part->action > WIRE_ACTION_DELETE ||
        cn_space_of(part->bucket) != CN_SPACE_OBJECTS)
        return false;
    return part->action != WIRE_ACTION_COMPLETE ||
           wire_choices_check(part->payload, part->value.part_count) == ERR_OK;
}

bool cn_txn_record_decode(struct slice key, struct slice value, struct cn_txn_record *ret_record)
{
    struct cursor cursor = {.in = value};
    struct cn_txn_record record = {0};
    pass_header(&cursor, &record);
    if (cursor.has_failed || key.length != CN_TXN_KEY_BYTES ||
        record.parts_count > BOUND_TRANSACTION_KEYS ||
        record.participants_count > BOUND_TRANSACTION_KEYS)
        return false;
    record.name.id = id128_get(key.data);
    if (record.parts_count > 0)
        record.parts = mem_calloc(record.parts_count, sizeof *record.parts);
    if (record.participants_count > 0)
        record.participants = mem_calloc(record.participants_count, sizeof *record.participants);
    pass_arrays(&cursor, &record);
    bool is_sound = !cursor.has_failed && cursor.in.length == 0;
    for (uint32_t i = 0; is_sound && i < record.parts_count; i++)
        is_sound = is_part_sound(&record.parts[i]);
    if (is_sound)
        *ret_record = record;
    else
        cn_txn_record_release(&record);
    return is_sound;
}

void cn_txn_record_release(struct cn_txn_record *record)
{
    mem_free(record->parts);
    mem_free(record->participants);
    *record = (struct cn_txn_record){0};
}
