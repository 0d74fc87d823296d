#include "chainnode/core/format/gaps.h"

#include "base/bytes.h"
#include "base/codec.h"
#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/types/spaces.h"

enum { FORMAT = 1, HEAD_BYTES = 2, LENGTH_BYTES = 2 };

void cn_gaps_add(struct cn_gaps *gaps, unsigned family, struct slice from, struct slice to,
                 bool is_table)
{
    gaps->items = mem_realloc(gaps->items, (gaps->count + 1u) * sizeof *gaps->items);
    gaps->items[gaps->count++] = (struct cn_gap){
        .family = family, .from = buf_copy(from), .to = buf_copy(to), .is_table = is_table};
}

void cn_gaps_add_key(struct cn_gaps *gaps, unsigned family, struct slice key)
{
    struct buf *after = buf_new(key.length + 1);
    memcpy(after->data, key.data, key.length);
    after->data[key.length] = 0;
    cn_gaps_add(gaps, family, key, buf_slice(after), true);
    buf_unref(after);
}

void cn_gaps_add_all(struct cn_gaps *gaps, const struct cn_gap *others, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct cn_gap *gap = &others[i];
        cn_gaps_add(gaps, gap->family, buf_slice(gap->from), buf_slice(gap->to), gap->is_table);
        gaps->items[gaps->count - 1].is_value = gap->is_value;
    }
}

void cn_gaps_release(struct cn_gaps *gaps)
{
    for (uint32_t i = 0; i < gaps->count; i++) {
        buf_unref(gaps->items[i].from);
        buf_unref(gaps->items[i].to);
    }
    mem_free(gaps->items);
    *gaps = (struct cn_gaps){0};
}

/* Whether the gap has a key in [first, last]. */
static bool meets(const struct cn_gap *gap, unsigned family, struct slice first, struct slice last)
{
    return gap->family == family && slice_compare(last, buf_slice(gap->from)) >= 0 &&
           slice_compare(first, buf_slice(gap->to)) < 0;
}

const struct cn_gap *cn_gaps_find(const struct cn_gaps *gaps, unsigned family, struct slice key)
{
    for (uint32_t i = 0; i < gaps->count; i++)
        if (meets(&gaps->items[i], family, key, key))
            return &gaps->items[i];
    return NULL;
}

bool cn_gaps_meet(const struct cn_gaps *gaps, unsigned family, struct slice from, struct slice to)
{
    for (uint32_t i = 0; i < gaps->count; i++) {
        const struct cn_gap *gap = &gaps->items[i];
        if (gap->family == family && slice_compare(to, buf_slice(gap->from)) > 0 &&
            slice_compare(from, buf_slice(gap->to)) < 0)
            return true;
    }
    return false;
}

bool cn_gaps_meet_chain(const struct cn_gaps *gaps, unsigned family, uint32_t chain)
{
    struct cn_key first = cn_key_chain(chain);
    struct cn_key end = cn_key_chain(chain + 1);
    return cn_gaps_meet(gaps, family, cn_key_slice(&first), cn_key_slice(&end));
}

struct cn_key cn_key_bucket_end(uint32_t chain, uint64_t bucket)
{
    return bucket == UINT64_MAX ? cn_key_chain(chain + 1)
                                : cn_key_object(chain, bucket + 1, slice_of(NULL, 0));
}

static bool hides(const struct cn_gaps *gaps, bool is_table, unsigned family, struct cn_key first,
                  struct cn_key last)
{
    for (uint32_t i = 0; i < gaps->count; i++)
        if (gaps->items[i].is_table == is_table &&
            meets(&gaps->items[i], family, cn_key_slice(&first), cn_key_slice(&last)))
            return true;
    return false;
}

static bool concern(const struct cn_gaps *gaps, bool is_table, uint32_t chain, uint64_t bucket,
                    struct slice key)
{
    if (gaps->count == 0 || key.length == 0 || key.length > BOUND_KEY_BYTES)
        return false;
    const struct id128 highest = {UINT64_MAX, UINT64_MAX};
    struct cn_key object = cn_key_object(chain, bucket, key);
    if (cn_space_of(bucket) != CN_SPACE_OBJECTS)
        return hides(gaps, is_table, CN_FAMILY_OBJECTS, object, object);
    return hides(gaps, is_table, CN_FAMILY_OBJECTS, object, object) ||
           hides(gaps, is_table, CN_FAMILY_OBJECTS, cn_key_versions(chain, bucket, key),
                 cn_key_versions_end(chain, bucket, key)) ||
           hides(gaps, is_table, CN_FAMILY_MULTI, cn_key_multi_name(chain, bucket, key),
                 cn_key_part(chain, bucket, key, highest, UINT32_MAX));
}

bool cn_gaps_hide(const struct cn_gaps *gaps, uint32_t chain, uint64_t bucket, struct slice key)
{
    return concern(gaps, true, chain, bucket, key);
}

static bool hides_kept(const struct cn_gaps *gaps, struct cn_key first, struct cn_key last)
{
    return hides(gaps, true, CN_FAMILY_OBJECTS,
                 cn_key_kept(cn_key_slice(&first), (struct origin){0}),
                 cn_key_kept(cn_key_slice(&last), CN_ENDED_LAST));
}

bool cn_gaps_hide_kept(const struct cn_gaps *gaps, uint32_t chain, uint64_t bucket,
                       struct slice key)
{
    if (gaps->count == 0 || key.length == 0 || key.length > BOUND_KEY_BYTES ||
        cn_space_of(bucket) != CN_SPACE_OBJECTS)
        return false;
    struct cn_key object = cn_key_object(chain, bucket, key);
    return hides_kept(gaps, object, object) || hides_kept(gaps, cn_key_versions(chain, bucket, key),
                                                          cn_key_versions_end(chain, bucket, key));
}

struct cn_key cn_key_numbered(uint32_t chain, uint64_t bucket, uint64_t number)
{
    uint8_t name[sizeof number];
    bytes_put_u64(name, number);
    return cn_key_object(chain, bucket, slice_of(name, sizeof name));
}

/* The feed's ledger, and its changes with numbers in [first, last]. */
static bool concern_feed(const struct cn_gaps *gaps, bool is_table, uint32_t chain, uint64_t bucket,
                         uint64_t first, uint64_t last)
{
    struct cn_key ledger = cn_key_numbered(chain, cn_in_space(CN_SPACE_LEDGERS, 0), bucket);
    uint64_t changes = cn_in_space(CN_SPACE_CHANGES, bucket);
    return hides(gaps, is_table, CN_FAMILY_OBJECTS, ledger, ledger) ||
           (first <= last &&
            hides(gaps, is_table, CN_FAMILY_OBJECTS, cn_key_numbered(chain, changes, first),
                  cn_key_numbered(chain, changes, last)));
}

/* A gap ends at a record that exists, so one that has the next change has all later ones too. */
bool cn_gaps_hide_feed(const struct cn_gaps *gaps, uint32_t chain, uint64_t bucket)
{
    return concern_feed(gaps, true, chain, bucket, UINT64_MAX, UINT64_MAX);
}

static bool writes_its_name(const struct cn_update *update)
{
    return update->outcome == ERR_OK && update->kind != WIRE_ENTRY_NOTE &&
           update->kind != WIRE_ENTRY_STAGE && update->kind != WIRE_ENTRY_ABORT &&
           update->kind != WIRE_ENTRY_DECODED;
}

static bool concern_update(const struct cn_gaps *gaps, bool is_table,
                           const struct cn_update *update)
{
    const struct cn_feed_step *feed = &update->feed;
    uint32_t chain = update->chain;
    if (gaps->count == 0)
        return false;
    if (feed->first != 0 &&
        (concern_feed(gaps, is_table, chain, update->bucket, feed->first - feed->dropped,
                      feed->first - 1) ||
         (feed->change != WIRE_CHANGE_NONE &&
          concern_feed(gaps, is_table, chain, update->bucket, feed->next - 1, feed->next - 1))))
        return true;
    /* An ephemeral object ends with its lock (R57). */
    bool is_lock = cn_space_of(update->bucket) == CN_SPACE_LOCKS;
    return writes_its_name(update) &&
           (concern(gaps, is_table, chain, update->bucket, update->key) ||
            (is_lock &&
             concern(gaps, is_table, chain, cn_without_space(update->bucket), update->key)));
}

bool cn_gaps_hide_update(const struct cn_gaps *gaps, const struct cn_update *update)
{
    bool changes_kept = !origin_is_none(update->cut) || update->kind == WIRE_ENTRY_DROP_KEPT;
    return concern_update(gaps, true, update) ||
           (changes_kept && writes_its_name(update) &&
            cn_gaps_hide_kept(gaps, update->chain, update->bucket, update->key));
}

bool cn_gaps_may_close(const struct cn_gaps *gaps, const struct cn_update *update)
{
    return concern_update(gaps, false, update) ||
           (gaps->count > 0 &&
            (update->kind == WIRE_ENTRY_DROP_KEPT || cn_update_takes_over(update)));
}

/* ---- the durable record ---- */

struct cn_key cn_key_gaps(uint32_t chain)
{
    return cn_key_meta('g', chain);
}

static void put_key(struct codec *writer, const struct buf *key)
{
    codec_put(writer, key->length, LENGTH_BYTES);
    codec_put_bytes(writer, buf_slice(key));
}

struct buf *cn_gaps_encode(const struct cn_gaps *gaps, bool is_tainted)
{
    struct codec writer = {0};
    codec_put(&writer, FORMAT, 1);
    codec_put(&writer, is_tainted, 1);
    for (uint32_t i = 0; i < gaps->count; i++) {
        codec_put(&writer, gaps->items[i].family, 1);
        put_key(&writer, gaps->items[i].from);
        put_key(&writer, gaps->items[i].to);
    }
    return codec_take(&writer);
}

bool cn_gaps_decode(struct slice record, struct cn_gaps *gaps, bool *ret_tainted)
{
    if (record.length < HEAD_BYTES || record.data[0] != FORMAT)
        return false;
    *ret_tainted = record.data[1] != 0;
    struct codec reader =
        codec_reader(slice_of(record.data + HEAD_BYTES, record.length - HEAD_BYTES));
    while (reader.rest.length > 0) {
        unsigned family = (unsigned)codec_get(&reader, 1);
        struct slice from;
        struct slice to;
        codec_bytes(&reader, &from, CN_VERIFIED_KEY_BYTES);
        codec_bytes(&reader, &to, CN_VERIFIED_KEY_BYTES);
        if (!codec_require(&reader, family < CN_FAMILY_COUNT))
            return false;
        cn_gaps_add(gaps, family, from, to, true);
    }
    return true;
}
