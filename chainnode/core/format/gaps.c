#include "chainnode/core/format/gaps.h"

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
    /* Any update may read or write the locks, fences and history of its bucket. */
    struct cn_key spaces = cn_key_object(chain, cn_in_space(CN_SPACE_LOCKS, 0), slice_of(NULL, 0));
    struct cn_key spaces_end =
        cn_key_object(chain, cn_in_space(CN_SPACE_CHANGES, bucket) + 1, slice_of(NULL, 0));
    return hides(gaps, is_table, CN_FAMILY_OBJECTS, object, object) ||
           hides(gaps, is_table, CN_FAMILY_OBJECTS, spaces, spaces_end) ||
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
    if (gaps->count == 0 || key.length == 0 || key.length > BOUND_KEY_BYTES)
        return false;
    struct cn_key object = cn_key_object(chain, bucket, key);
    return hides_kept(gaps, object, object) || hides_kept(gaps, cn_key_versions(chain, bucket, key),
                                                          cn_key_versions_end(chain, bucket, key));
}

bool cn_gaps_may_close(const struct cn_gaps *gaps, uint32_t chain, uint64_t bucket,
                       struct slice key)
{
    return concern(gaps, false, chain, bucket, key);
}

/* ---- the durable record ---- */

struct cn_key cn_key_gaps(uint32_t chain)
{
    struct cn_key key = cn_key_state(chain);
    key.bytes[0] = 'g';
    return key;
}

static uint8_t *put_key(uint8_t *out, const struct buf *key)
{
    out[0] = (uint8_t)(key->length >> 8);
    out[1] = (uint8_t)key->length;
    memcpy(out + LENGTH_BYTES, key->data, key->length);
    return out + LENGTH_BYTES + key->length;
}

struct buf *cn_gaps_encode(const struct cn_gaps *gaps, bool is_tainted)
{
    size_t bytes = HEAD_BYTES;
    for (uint32_t i = 0; i < gaps->count; i++)
        bytes += 1 + 2 * LENGTH_BYTES + gaps->items[i].from->length + gaps->items[i].to->length;
    struct buf *record = buf_new(bytes);
    uint8_t *out = record->data;
    *out++ = FORMAT;
    *out++ = is_tainted;
    for (uint32_t i = 0; i < gaps->count; i++) {
        *out++ = (uint8_t)gaps->items[i].family;
        out = put_key(put_key(out, gaps->items[i].from), gaps->items[i].to);
    }
    return record;
}

static bool take_key(struct slice record, size_t *at, struct slice *ret_key)
{
    if (record.length - *at < LENGTH_BYTES)
        return false;
    size_t length = (size_t)record.data[*at] << 8 | record.data[*at + 1];
    *at += LENGTH_BYTES;
    if (length > record.length - *at || length > CN_VERIFIED_KEY_BYTES)
        return false;
    *ret_key = slice_of(record.data + *at, length);
    *at += length;
    return true;
}

bool cn_gaps_decode(struct slice record, struct cn_gaps *gaps, bool *ret_tainted)
{
    if (record.length < HEAD_BYTES || record.data[0] != FORMAT)
        return false;
    *ret_tainted = record.data[1] != 0;
    for (size_t at = HEAD_BYTES; at < record.length;) {
        unsigned family = record.data[at++];
        struct slice from;
        struct slice to;
        if (family >= CN_FAMILY_COUNT || !take_key(record, &at, &from) ||
            !take_key(record, &at, &to))
            return false;
        cn_gaps_add(gaps, family, from, to, true);
    }
    return true;
}
