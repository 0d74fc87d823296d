#include "chainnode/core/integrity/sync_rows.h"

#include "base/bytes.h"
#include "base/features.h"
#include "base/kv_gap.h"
#include "base/text.h"
#include "chainnode/core/format/chunk_record.h"
#include "chainnode/core/format/key_list.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/verify.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/read_time.h"
#include "chainnode/core/state/state.h"

/* The order matters. Chunks come last: an update that the joiner applies meanwhile finds the object
 * or the part that it replaces already there, so it knows which chunks to purge. */
unsigned cn_sync_family(unsigned step)
{
    static const unsigned order[] = {CN_FAMILY_OBJECTS,  CN_FAMILY_MULTI,  CN_FAMILY_UPLOADS,
                                     CN_FAMILY_SESSIONS, CN_FAMILY_TOKENS, CN_FAMILY_PURGE,
                                     CN_FAMILY_CHUNKS};
    return step < ARRAY_COUNT(order) ? order[step] : CN_FAMILY_COUNT;
}

#define STUB_BIT 0x80000000u /* in the length of a value */

size_t cn_sync_put(uint8_t *out, struct slice key, struct slice value, bool is_stub)
{
    bytes_put_u32(out, (uint32_t)key.length);
    bytes_put_u32(out + 4, (uint32_t)value.length | (is_stub ? STUB_BIT : 0));
    memcpy(out + 8, key.data, key.length);
    if (value.length > 0)
        memcpy(out + 8 + key.length, value.data, value.length);
    return 8 + key.length + value.length;
}

void cn_stub_encode(uint64_t fingerprint, const struct cn_row_facts *facts,
                    uint8_t ret_stub[CN_STUB_BYTES])
{
    bytes_put_u64(ret_stub, fingerprint);
    bytes_put_u64(ret_stub + 8, facts->version.epoch);
    bytes_put_u64(ret_stub + 16, facts->version.lsn);
    bytes_put_u64(ret_stub + 24, facts->checksum);
    bytes_put_u64(ret_stub + 32, facts->bytes);
}

bool cn_sync_row_sum(const struct cn_sync_cursor *cursor, uint64_t seed, unsigned family,
                     struct slice key, struct slice value, struct cn_row_facts *ret_facts,
                     struct content_sum *ret_sum)
{
    if (!cursor->is_stub)
        return cn_row_sum(seed, family, key, value, ret_facts, ret_sum);
    *ret_facts = (struct cn_row_facts){
        .version = {.epoch = bytes_get_u64(value.data + 8), .lsn = bytes_get_u64(value.data + 16)},
        .checksum = bytes_get_u64(value.data + 24),
        .bytes = bytes_get_u64(value.data + 32),
    };
    *ret_sum = content_sum_of(seed, family, key, ret_facts->version.epoch, ret_facts->version.lsn,
                              ret_facts->checksum);
    return family == CN_FAMILY_OBJECTS;
}

static bool does_fit(size_t used, struct slice key, struct slice value)
{
    size_t need = 8 + key.length + value.length;
    return used == 0 ? need <= BOUND_FRAME_PAYLOAD_BYTES : used + need <= CN_SYNC_RANGE_BYTES;
}

/* Chunks are read from the disk, and one that does not fit is read again for the next range. They
 * mostly have one size: if another one like the last has no room, the range ends behind that, and
 * nobody looks at what comes there. */
static bool is_full_of_chunks(unsigned family, size_t used, size_t last)
{
    return family == CN_FAMILY_CHUNKS && used > 0 && used + last > CN_SYNC_RANGE_BYTES;
}

static void end_behind(struct slice key, struct cn_key *ret_next)
{
    memcpy(ret_next->bytes, key.data, key.length);
    ret_next->bytes[key.length] = 0;
    ret_next->length = key.length + 1;
}

struct buf *cn_sync_placeholder(const struct cn_core *core, unsigned family, struct slice key)
{
    const struct cn_chain *chain = cn_chain_get(core, bytes_get_u32(key.data));
    struct buf *head = NULL;
    if (family != CN_FAMILY_OBJECTS || chain == NULL || !chain->lost.is_lost ||
        core->features < FEATURES_LOSSES || cn_object_head_get(&core->kv, key, &head) != ERR_OK)
        return NULL;
    if (cn_record_is_placeholder(family, buf_slice(head)))
        return head;
    buf_unref(head);
    return NULL;
}

static bool next_row(struct cn_core *core, unsigned family, struct kv_iterator *rows,
                     struct slice *ret_key, struct slice *ret_value)
{
    if (family != CN_FAMILY_CHUNKS || !cn_repair_is_on(core))
        return kv_iterator_next(&core->kv, rows, ret_key, ret_value);
    struct kv_scan scan = {.kv = &core->kv, .iterator = rows};
    bool has_row = cn_bad_scan_next(core, &scan);
    *ret_key = scan.key;
    *ret_value = scan.value;
    return has_row;
}

/* The walk that packed `rows` has ended at a corrupt block. The next one begins behind it. */
static enum err pass_block(struct cn_core *core, unsigned family, struct slice rows,
                           struct slice from, struct slice to, struct cn_key *ret_next)
{
    struct cn_sync_cursor cursor = {.rest = rows};
    struct kv_gap_key start;
    struct kv_gap_key end;
    struct slice key;
    struct slice value;
    while (cn_sync_next(&cursor, &key, &value)) {
        kv_gap_key_after(key, &start);
        from = kv_gap_key_slice(&start);
    }
    if (to.length > sizeof end.bytes || slice_compare(from, to) >= 0)
        return ERR_OK;
    enum err err = kv_gap_end(&core->kv, family, from, to, &end);
    if (err == ERR_OK && end.length <= sizeof ret_next->bytes)
        cn_key_set(ret_next, kv_gap_key_slice(&end));
    return err;
}

static enum err pack(struct cn_core *core, unsigned family, struct slice from, struct slice to,
                     uint64_t until_us, bool is_lenient, struct buf **ret_rows,
                     struct cn_key *ret_next)
{
    struct kv_iterator *rows = kv_iterate(&core->kv, family, from, to);
    struct buf *packed = buf_new(BOUND_FRAME_PAYLOAD_BYTES);
    size_t used = 0;
    struct slice key;
    struct slice value;
    enum err err = ERR_OK;
    ret_next->length = 0;
    bool is_damaged = false;
    bool is_left_out = (PLANTED(R11_SESSIONS_NOT_COPIED) && family == CN_FAMILY_SESSIONS) ||
                       (PLANTED(R12_CHUNKS_NOT_COPIED) && family == CN_FAMILY_CHUNKS) ||
                       (PLANTED(D18_NOT_COPIED) && family == CN_FAMILY_MULTI) ||
                       (PLANTED(D19_NOT_COPIED) && family == CN_FAMILY_TOKENS);
    struct buf *placeholder = NULL;
    while (!is_left_out) {
        if (!next_row(core, family, rows, &key, &value)) {
            is_damaged = kv_iterator_pass_damaged(&core->kv, rows, &key);
            buf_unref(placeholder);
            placeholder = is_damaged && !is_lenient ? cn_sync_placeholder(core, family, key) : NULL;
            if (placeholder == NULL)
                break;
            is_damaged = false;
            value = buf_slice(placeholder);
        }
        if (key.length > CN_KEY_BYTES_MAX ||
            8 + key.length + value.length > BOUND_FRAME_PAYLOAD_BYTES) {
            err = ERR_CORRUPT;
            break;
        }
        if (!does_fit(used, key, value) || (used > 0 && cn_read_is_late(core, until_us))) {
            memcpy(ret_next->bytes, key.data, key.length);
            ret_next->length = key.length;
            break;
        }
        size_t last = cn_sync_put(packed->data + used, key, value, false);
        used += last;
        if (is_full_of_chunks(family, used, last) && key.length < CN_KEY_BYTES_MAX) {
            end_behind(key, ret_next);
            break;
        }
    }
    buf_unref(placeholder);
    /* A range may end before a row that cannot be read, never go over it. */
    if (is_damaged && key.length <= CN_KEY_BYTES_MAX) {
        memcpy(ret_next->bytes, key.data, key.length);
        ret_next->length = key.length;
    }
    if (is_damaged && (used == 0 || ret_next->length == 0))
        err = ERR_CORRUPT;
    if (err == ERR_OK)
        err = kv_iterator_err(&core->kv, rows);
    if (is_lenient && is_damaged && key.length < CN_KEY_BYTES_MAX)
        end_behind(key, ret_next);
    core->kv.ops->iterator_free(rows);
    if (is_lenient && err == ERR_CORRUPT)
        err = is_damaged
                  ? ERR_OK
                  : pass_block(core, family, slice_of(packed->data, used), from, to, ret_next);
    if (err != ERR_OK) {
        buf_unref(packed);
        return err;
    }
    *ret_rows = buf_copy(slice_of(packed->data, used)); /* the window keeps only what is used */
    buf_unref(packed);
    return ERR_OK;
}

enum err cn_sync_pack(struct cn_core *core, unsigned family, struct slice from, struct slice to,
                      uint64_t until_us, struct buf **ret_rows, struct cn_key *ret_next)
{
    return pack(core, family, from, to, until_us, false, ret_rows, ret_next);
}

enum err cn_sync_pack_readable(struct cn_core *core, unsigned family, struct slice from,
                               struct slice to, struct buf **ret_rows, struct cn_key *ret_next)
{
    return pack(core, family, from, to, 0, true, ret_rows, ret_next);
}

bool cn_sync_next(struct cn_sync_cursor *cursor, struct slice *ret_key, struct slice *ret_value)
{
    struct slice rest = cursor->rest;
    if (rest.length < 8)
        return false;
    size_t key = bytes_get_u32(rest.data);
    size_t value = bytes_get_u32(rest.data + 4);
    cursor->is_stub = value == (STUB_BIT | CN_STUB_BYTES);
    if (cursor->is_stub)
        value = CN_STUB_BYTES;
    if (key > rest.length - 8 || value > rest.length - 8 - key)
        return false;
    *ret_key = slice_of(rest.data + 8, key);
    *ret_value = slice_of(rest.data + 8 + key, value);
    size_t used = 8 + key + value;
    cursor->rest = slice_of(rest.data + used, rest.length - used);
    return true;
}

/* Rows of one chain, ascending, all inside the range that the message claims to cover. */
bool cn_sync_is_valid(const struct wire_sync_items *items, struct slice rows)
{
    struct cn_key chain = cn_key_chain(items->chain);
    if (items->family == CN_FAMILY_META || items->family == CN_FAMILY_PENDING ||
        items->family >= CN_FAMILY_COUNT || !slice_starts_with(items->from, cn_key_slice(&chain)) ||
        items->from.length > CN_KEY_BYTES_MAX || slice_compare(items->from, items->to) >= 0)
        return false;
    struct cn_key end = cn_key_chain(items->chain + 1);
    if (slice_compare(items->to, cn_key_slice(&end)) > 0)
        return false;
    struct cn_sync_cursor cursor = {.rest = rows};
    struct slice last = slice_of(NULL, 0);
    struct slice key;
    struct slice value;
    while (cn_sync_next(&cursor, &key, &value)) {
        if (slice_compare(key, items->from) < 0 || slice_compare(key, items->to) >= 0 ||
            (last.length > 0 && slice_compare(key, last) <= 0) || key.length > CN_KEY_BYTES_MAX)
            return false;
        last = key;
    }
    return cursor.rest.length == 0;
}

void cn_sync_message_release(struct cn_sync_message *message)
{
    buf_unref(message->payload);
    mem_free(message->bounds);
    *message = (struct cn_sync_message){0};
}

void cn_sync_damage(const struct cn_core *core, const struct cn_chain *chain, unsigned family,
                    struct slice key, const char *then)
{
    struct text what;
    text_init(&what);
    if (family == CN_FAMILY_CHUNKS && key.length == CN_CHUNK_KEY_BYTES) {
        text_append(&what, "family chunks, upload %016llx%016llx chunk %u",
                    (unsigned long long)bytes_get_u64(key.data + 4),
                    (unsigned long long)bytes_get_u64(key.data + 12), bytes_get_u32(key.data + 20));
    } else {
        text_append(&what, "family %u, key ", family);
        text_append_escaped(&what, key);
    }
    text_append(&what, " cannot be read: %s", then);
    cn_alarm(core, chain, "DAMAGED", text_cstr(&what));
    text_release(&what);
}
