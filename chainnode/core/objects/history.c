#include "chainnode/core/objects/history.h"

#include "base/features.h"
#include "base/hash.h"
#include "base/meta_records.h"
#include "chainnode/core/chunks/structs.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/integrity/content.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/types/spaces.h"

/* A ledger: first, next, bytes (u64 each). A change:
 *
 *   offset  bytes
 *   0       1      enum wire_change_kind, plus HAS_DETAILS
 *   1       16     id of the version
 *   17      8      size
 *   25      8      time_ms
 *   33             the details, if it has any; then the key
 *
 * The details:
 *
 *   0       1      enum wire_change_cause
 *   1       8      checksum
 *   9       8      size before encryption
 *   17      1      length of the ETag
 *   18             the ETag */
enum { LEDGER_BYTES = 24, CHANGE_FIXED_BYTES = 33, ROW_OVERHEAD_BYTES = 89 };
enum { HAS_DETAILS = 0x80, DETAILS_FIXED_BYTES = 18 };

/* Where a row lies: both kinds have a number for a key. */
struct place {
    uint64_t bucket;
    uint8_t name[8];
};

static struct place place_of(uint64_t bucket, uint64_t number)
{
    struct place place = {.bucket = bucket};
    bytes_put_u64(place.name, number);
    return place;
}

static struct place ledger_place(uint64_t bucket)
{
    return place_of(cn_in_space(CN_SPACE_LEDGERS, 0), bucket);
}

static struct place change_place(uint64_t bucket, uint64_t number)
{
    return place_of(cn_in_space(CN_SPACE_CHANGES, bucket), number);
}

/* ---- the record of a change ---- */

static size_t encoded_bytes(const struct wire_change *change)
{
    size_t details = change->has_details ? DETAILS_FIXED_BYTES + change->etag.length : 0;
    return CHANGE_FIXED_BYTES + details + change->key.length;
}

uint64_t cn_change_bytes(const struct wire_change *change)
{
    return ROW_OVERHEAD_BYTES + encoded_bytes(change);
}

static struct buf *encode(const struct wire_change *change)
{
    struct buf *value = buf_new(encoded_bytes(change));
    value->data[0] = (uint8_t)(change->kind | (change->has_details ? HAS_DETAILS : 0));
    bytes_put_u64(value->data + 1, change->id.epoch);
    bytes_put_u64(value->data + 9, change->id.lsn);
    bytes_put_u64(value->data + 17, change->size);
    bytes_put_u64(value->data + 25, change->time_ms);
    if (change->has_details) {
        uint8_t *details = value->data + CHANGE_FIXED_BYTES;
        details[0] = change->cause;
        bytes_put_u64(details + 1, change->checksum);
        bytes_put_u64(details + 9, change->plain_size);
        details[17] = (uint8_t)change->etag.length;
        if (change->etag.length > 0)
            memcpy(details + DETAILS_FIXED_BYTES, change->etag.data, change->etag.length);
    }
    memcpy(value->data + value->length - change->key.length, change->key.data, change->key.length);
    return value;
}

/* The key and the ETag point into `value`. False: it is corrupt. */
static bool decode(struct slice value, struct wire_change *ret_change)
{
    if (value.length < CHANGE_FIXED_BYTES)
        return false;
    struct wire_change change = {
        .kind = (uint8_t)(value.data[0] & ~HAS_DETAILS),
        .has_details = (value.data[0] & HAS_DETAILS) != 0,
        .id = {.epoch = bytes_get_u64(value.data + 1), .lsn = bytes_get_u64(value.data + 9)},
        .size = bytes_get_u64(value.data + 17),
        .time_ms = bytes_get_u64(value.data + 25),
    };
    if (change.has_details) {
        const uint8_t *details = value.data + CHANGE_FIXED_BYTES;
        if (value.length < CHANGE_FIXED_BYTES + DETAILS_FIXED_BYTES)
            return false;
        change.cause = details[0];
        change.checksum = bytes_get_u64(details + 1);
        change.plain_size = bytes_get_u64(details + 9);
        change.etag = slice_of(details + DETAILS_FIXED_BYTES, details[17]);
    }
    size_t key_offset = encoded_bytes(&change);
    if (change.etag.length > WIRE_ETAG_BYTES_MAX || value.length < key_offset ||
        value.length - key_offset > BOUND_KEY_BYTES)
        return false;
    change.key = slice_of(value.data + key_offset, value.length - key_offset);
    *ret_change = change;
    return true;
}

/* The change that an entry makes; its key and ETag point into the entry. */
static struct wire_change describe(const struct cn_update *update)
{
    struct wire_change change = {
        .kind = update->feed.change,
        .key = update->key,
        .id = update->version_id,
        .time_ms = update->decided_ms,
        .has_details = update->feed.has_details,
        .cause = update->feed.cause,
    };
    const struct cn_value *value = cn_update_refs_of(update).value;
    /* The value of a removal is that of the version that it uncovers. */
    if (value == NULL || change.kind == WIRE_CHANGE_REMOVED)
        return change;
    change.size = value->size;
    change.checksum = value->checksum;
    change.plain_size = value->size;
    (void)meta_plain_size(value->meta, &change.plain_size);
    struct slice etag;
    if (meta_records_find(value->meta, META_RECORD_ETAG, &etag) &&
        etag.length <= WIRE_ETAG_BYTES_MAX)
        change.etag = etag;
    return change;
}

/* ---- the rows that an entry makes ---- */

static struct cn_object_state row_of(const struct cn_update *update, struct buf *value)
{
    return (struct cn_object_state){.exists = true,
                                    .version = update->origin,
                                    .size = value->length,
                                    .checksum = checksum_bytes(buf_slice(value)),
                                    .payload = value};
}

static struct cn_object_state ledger_of(const struct cn_update *update)
{
    if (update->feed.is_end)
        return (struct cn_object_state){0};
    struct buf *value = buf_new(LEDGER_BYTES);
    bytes_put_u64(value->data, update->feed.first);
    bytes_put_u64(value->data + 8, update->feed.next);
    bytes_put_u64(value->data + 16, update->feed.bytes);
    return row_of(update, value);
}

static struct cn_object_state change_of(const struct cn_update *update)
{
    struct wire_change change = describe(update);
    return row_of(update, encode(&change));
}

/* ---- reading: what is in memory decides before what is in rows ---- */

static enum err stored_row(struct cn_core *core, const struct cn_chain *chain, struct place place,
                           struct cn_object_state *ret_row)
{
    return cn_object_state(core, chain, place.bucket, slice_of(place.name, sizeof place.name), 0,
                           ret_row);
}

static enum err ledger_row(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                           uint64_t limit, struct cn_object_state *ret_row)
{
    const struct cn_entry *entry = cn_index_history(core, chain, bucket, limit);
    if (entry == NULL)
        return stored_row(core, chain, ledger_place(bucket), ret_row);
    *ret_row = ledger_of(&entry->update);
    return ERR_OK;
}

static enum err change_row(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                           uint64_t number, struct cn_object_state *ret_row)
{
    for (const struct cn_entry *at = cn_index_history(core, chain, bucket, UINT64_MAX);
         at != NULL && at->update.feed.next > number; at = cn_index_history_before(at)) {
        if (at->update.feed.change != WIRE_CHANGE_NONE && at->update.feed.next == number + 1) {
            *ret_row = change_of(&at->update);
            return ERR_OK;
        }
    }
    return stored_row(core, chain, change_place(bucket, number), ret_row);
}

enum err cn_ledger_get(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                       uint64_t limit, struct cn_ledger *ret_ledger)
{
    struct cn_object_state row;
    enum err err = ledger_row(core, chain, bucket, limit, &row);
    struct slice value = buf_slice(row.payload);
    *ret_ledger = (struct cn_ledger){.first = 1, .next = 1};
    if (value.length == LEDGER_BYTES)
        *ret_ledger = (struct cn_ledger){.first = bytes_get_u64(value.data),
                                         .next = bytes_get_u64(value.data + 8),
                                         .bytes = bytes_get_u64(value.data + 16),
                                         .version = row.version};
    else if (row.exists)
        err = ERR_CORRUPT;
    cn_object_state_release(&row);
    return err;
}

enum err cn_change_get(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                       uint64_t number, struct wire_change *ret_change)
{
    struct cn_object_state row;
    enum err err = change_row(core, chain, bucket, number, &row);
    if (err == ERR_OK && !row.exists)
        err = ERR_NOT_FOUND;
    if (err == ERR_OK && !decode(buf_slice(row.payload), ret_change))
        err = ERR_CORRUPT;
    if (err == ERR_OK) {
        ret_change->chain = chain->id;
        ret_change->version = row.version;
        ret_change->key = cn_arena_keep(core, ret_change->key);
        ret_change->etag = cn_arena_keep(core, ret_change->etag);
    }
    cn_object_state_release(&row);
    return err;
}

/* NULL: it is absent, or cannot be read. */
static struct buf *load_row(const struct kv *kv, uint32_t chain, struct place place)
{
    struct cn_key key = cn_key_object(chain, place.bucket, slice_of(place.name, sizeof place.name));
    struct buf *row = NULL;
    return cn_object_head_get(kv, cn_key_slice(&key), &row) == ERR_OK ? row : NULL;
}

uint32_t cn_history_load(const struct kv *kv, uint32_t chain, uint64_t bucket, uint64_t number,
                         uint32_t count_max)
{
    struct buf *row = load_row(kv, chain, ledger_place(bucket));
    struct cn_object_state ledger;
    if (row == NULL || !cn_object_state_of_row(row, &ledger))
        return 0;
    struct slice value = buf_slice(ledger.payload);
    uint64_t end = value.length == LEDGER_BYTES && number != 0 ? bytes_get_u64(value.data + 8) : 0;
    cn_object_state_release(&ledger);
    uint32_t count = 0;
    for (; number < end && count < count_max; number++, count++)
        buf_unref(load_row(kv, chain, change_place(bucket, number)));
    return count;
}

/* ---- at the head ---- */

void cn_history_stamp(struct cn_core *core, struct cn_chain *chain, struct cn_update *update,
                      uint8_t change, uint8_t cause)
{
    const struct cn_bucket *bucket = cn_bucket(core, update->bucket);
    if (bucket == NULL || bucket->history == 0)
        return;
    struct cn_ledger ledger;
    if (!cn_check_read(core, cn_ledger_get(core, chain, update->bucket, UINT64_MAX, &ledger)))
        return;
    update->feed.change = change;
    update->decided_ms = core->wall_ms; /* mtime_ms may be that of an older value */
    if (core->features >= FEATURES_CHANGE_DETAILS) {
        update->feed.has_details = true;
        update->feed.cause = cause <= WIRE_CAUSE_MAX ? cause : WIRE_CAUSE_NONE;
    }
    struct wire_change described = describe(update);
    update->feed.first = ledger.first;
    update->feed.next = ledger.next + 1;
    update->feed.bytes = ledger.bytes + cn_change_bytes(&described);
}

/* ---- when it is applied ---- */

/* Takes both rows. */
static void replace(struct cn_core *core, struct cn_chain *chain, struct place place,
                    struct cn_object_state before, struct cn_object_state after,
                    struct kv_batch *batch)
{
    struct cn_key key =
        cn_key_object(chain->id, place.bucket, slice_of(place.name, sizeof place.name));
    if (before.exists)
        cn_content_row(core, chain, CN_FAMILY_OBJECTS, &key,
                       &(struct cn_row_facts){before.version, before.checksum, before.size}, false);
    if (after.exists) {
        struct cn_row_facts facts = {after.version, after.checksum, after.size};
        cn_inline_row_put(batch, &key, &facts, after.payload);
        cn_content_row(core, chain, CN_FAMILY_OBJECTS, &key, &facts, true);
    } else {
        kv_batch_delete(batch, CN_FAMILY_OBJECTS, cn_key_slice(&key));
    }
    cn_object_state_release(&before);
    cn_object_state_release(&after);
}

/* R25: a copy has brought the row as this entry leaves it, or newer. It stays. */
static bool was_copied(struct cn_core *core, const struct cn_chain *chain,
                       const struct cn_update *update, struct place place)
{
    if (update->origin.lsn > chain->content.copied_lsn)
        return false;
    struct cn_object_state row;
    (void)cn_check_read(core, stored_row(core, chain, place, &row));
    bool is_newer = row.exists && origin_compare(row.version, update->origin) >= 0;
    cn_object_state_release(&row);
    return is_newer;
}

void cn_history_apply(struct cn_core *core, struct cn_chain *chain, const struct cn_update *update,
                      struct kv_batch *batch)
{
    const struct cn_object_state none = {0};
    struct cn_object_state before;
    enum err err = ERR_OK;
    struct place added = change_place(update->bucket, update->feed.next - 1);
    if (update->feed.change != WIRE_CHANGE_NONE && !was_copied(core, chain, update, added))
        replace(core, chain, added, none, change_of(update), batch);
    for (uint64_t number = update->feed.first - update->feed.dropped;
         err == ERR_OK && number < update->feed.first; number++) {
        err = change_row(core, chain, update->bucket, number, &before);
        replace(core, chain, change_place(update->bucket, number), before, none, batch);
    }
    if (err == ERR_OK && !was_copied(core, chain, update, ledger_place(update->bucket))) {
        err = ledger_row(core, chain, update->bucket, update->origin.lsn - 1, &before);
        replace(core, chain, ledger_place(update->bucket), before, ledger_of(update), batch);
    }
    (void)cn_check_read(core, err);
}
