#include "chainnode/core/verify.h"

#include "base/bytes.h"
#include "base/contract.h"
#include "base/hash.h"
#include "chainnode/core/census.h"
#include "chainnode/core/entry.h"
#include "chainnode/core/ranges.h"
#include "chainnode/core/rows_codec.h"
#include "chainnode/core/rows_log.h"
#include "chainnode/core/rows_multi.h"
#include "chainnode/core/rows_sum.h"

_Static_assert((int)CN_VERIFIED_KEY_BYTES >= (int)CN_KEY_BYTES_MAX, "a result can name every row");

/* Open and purged uploads decide which names count; chunks come when all names are known. The
 * summed families come in the order of their ranges. */
static const unsigned values_order[] = {CN_FAMILY_UPLOADS, CN_FAMILY_PENDING, CN_FAMILY_PURGE,
                                        CN_FAMILY_OBJECTS, CN_FAMILY_MULTI,   CN_FAMILY_SESSIONS,
                                        CN_FAMILY_TOKENS,  CN_FAMILY_CHUNKS};
static const unsigned names_order[] = {CN_FAMILY_UPLOADS, CN_FAMILY_PENDING, CN_FAMILY_PURGE,
                                       CN_FAMILY_OBJECTS, CN_FAMILY_MULTI,   CN_FAMILY_CHUNKS};
static const unsigned search_order[] = {CN_FAMILY_OBJECTS, CN_FAMILY_MULTI, CN_FAMILY_CHUNKS};

struct cn_verifier {
    struct kv kv;
    uint64_t seed;
    const unsigned *order;
    unsigned steps;
    unsigned step;
    struct kv_iterator *rows; /* of the family of this step, or NULL */
    struct cn_census *census;
    bool is_searching; /* second walk: only the census is of interest */
    bool is_done;
    enum err err; /* of reading the chain's state */
    struct cn_ranges ranges;
    uint64_t range_rows; /* what a range covers at most */
    uint64_t range_bytes;
    uint64_t range_used;
    struct cn_verified result;
};

static void damaged(struct cn_verifier *verifier, unsigned family, struct slice key)
{
    struct cn_verified *result = &verifier->result;
    if (verifier->is_searching || result->damaged++ > 0)
        return;
    result->damaged_family = family;
    result->damaged_key_length =
        key.length < sizeof result->damaged_key ? key.length : sizeof result->damaged_key;
    if (key.length > 0)
        memcpy(result->damaged_key, key.data, result->damaged_key_length);
}

/* ---- what rows name ---- */

static void name_parts(struct cn_verifier *verifier, struct slice bytes)
{
    struct wire_manifest manifest = wire_manifest_of(bytes);
    struct wire_part part;
    while (wire_manifest_next(&manifest, &part) == ERR_OK)
        cn_census_name(verifier->census, part.upload, part.chunk_count);
}

/* An inline value and a manifest lie in the row; its checksum is the client's, or the head's. */
static bool look_at_object(struct cn_verifier *verifier, struct slice value)
{
    struct cn_object_row row;
    if (!cn_object_row_decode(value, &row))
        return false;
    bool is_shown = (row.kind & CN_VERSION_SHOWN) != 0; /* the version's own row names its chunks */
    if ((row.kind & CN_VERSION_MARKER) != 0)
        return true;
    if (!id128_is_none(row.upload)) {
        if (!is_shown)
            cn_census_name(verifier->census, row.upload, row.chunk_count);
        return true;
    }
    struct slice bytes = slice_of(value.data + row.value_offset, value.length - row.value_offset);
    if (row.part_count != 0) {
        if (wire_manifest_check(bytes, row.part_count, row.size) != ERR_OK)
            return false;
        if (!is_shown)
            name_parts(verifier, bytes);
    }
    return verifier->is_searching || !verifier->result.has_values ||
           checksum_bytes(bytes) == row.checksum;
}

static bool look_at_multi(struct cn_verifier *verifier, struct slice key, struct slice value)
{
    struct cn_multi_key name;
    struct cn_part part;
    if (!cn_multi_key_decode(key, &name))
        return false;
    if (name.number == 0)
        return true;
    if (!cn_part_row_decode(value, &part))
        return false;
    cn_census_name(verifier->census, part.part.upload, part.part.chunk_count);
    return true;
}

static bool look_at_pending(struct cn_verifier *verifier, struct slice key, struct slice value)
{
    struct wire_forward f;
    size_t offset;
    if (!cn_pending_row_decode(key, value, &f, &offset))
        return false;
    struct cn_chunk_span chunks = cn_entry_chunks(&f);
    if (chunks.first < chunks.end)
        cn_census_open(verifier->census, chunks.upload, chunks.end);
    return true;
}

static bool look_at_chunk(struct cn_verifier *verifier, struct slice key, struct slice value)
{
    if (key.length != CN_CHUNK_KEY_BYTES)
        return false;
    cn_census_found(verifier->census, id128_get(key.data + 4), bytes_get_u32(key.data + 20));
    if (verifier->is_searching)
        return true;
    verifier->result.chunks++;
    if (!verifier->result.has_values)
        return true;
    return value.length > 8 &&
           checksum_bytes(slice_of(value.data + 8, value.length - 8)) == bytes_get_u64(value.data);
}

static bool look_at_upload(struct cn_verifier *verifier, struct slice key, struct slice value)
{
    struct cn_upload_row row;
    struct id128 id;
    if (!cn_upload_row_decode(value, &row) || !cn_purge_key(key, &id))
        return false;
    cn_census_open(verifier->census, id, row.count);
    return true;
}

static bool look_at_purge(struct cn_verifier *verifier, struct slice key, struct slice value)
{
    struct id128 id;
    uint64_t lsn;
    if (!cn_purge_row_decode(value, &lsn) || !cn_purge_key(key, &id))
        return false;
    cn_census_purged(verifier->census, id);
    return true;
}

/* False: the row is there, and says nothing that can be used. */
static bool look(struct cn_verifier *verifier, unsigned family, struct slice key,
                 struct slice value)
{
    switch ((enum cn_family)family) {
    case CN_FAMILY_OBJECTS:
        return look_at_object(verifier, value);
    case CN_FAMILY_CHUNKS:
        return look_at_chunk(verifier, key, value);
    case CN_FAMILY_UPLOADS:
        return look_at_upload(verifier, key, value);
    case CN_FAMILY_PENDING:
        return look_at_pending(verifier, key, value);
    case CN_FAMILY_PURGE:
        return look_at_purge(verifier, key, value);
    case CN_FAMILY_MULTI:
        return look_at_multi(verifier, key, value);
    case CN_FAMILY_META:
    case CN_FAMILY_SESSIONS:
    case CN_FAMILY_TOKENS:
    case CN_FAMILY_COUNT:
        break;
    }
    return true;
}

/* ---- sums ---- */

static void begin_range(struct cn_verifier *verifier, unsigned family, struct slice from)
{
    struct cn_ranges *ranges = &verifier->ranges;
    if (ranges->count == CN_RANGES_MAX) {
        cn_ranges_halve(ranges);
        verifier->range_rows *= 2;
        verifier->range_bytes *= 2;
    }
    (void)cn_ranges_insert(ranges, ranges->count, family, from);
    verifier->range_used = 0;
}

static bool count(struct cn_verifier *verifier, unsigned family, struct slice key,
                  struct slice value)
{
    struct content_sum sum;
    struct cn_row_facts row;
    if (!cn_row_sum(verifier->seed, family, key, value, &row, &sum))
        return false;
    const struct cn_range_sum *range = &verifier->ranges.items[verifier->ranges.count - 1];
    uint64_t bytes = key.length + value.length;
    if (range->sum.rows >= verifier->range_rows ||
        (range->sum.rows > 0 && verifier->range_used + bytes > verifier->range_bytes))
        begin_range(verifier, family, key);
    verifier->range_used += bytes;
    content_sum_add(&verifier->ranges.items[verifier->ranges.count - 1].sum, &sum);
    content_sum_add(&verifier->result.computed, &sum);
    return true;
}

/* ---- the walk ---- */

static void begin_family(struct cn_verifier *verifier)
{
    unsigned family = verifier->order[verifier->step];
    struct cn_key from = cn_key_chain(verifier->result.chain);
    struct cn_key to = cn_key_chain(verifier->result.chain + 1);
    verifier->rows = kv_iterate(&verifier->kv, family, cn_key_slice(&from), cn_key_slice(&to));
    if (cn_is_summed(family) && !verifier->is_searching)
        begin_range(verifier, family, cn_key_slice(&from));
    if (family == CN_FAMILY_OBJECTS)
        cn_census_begin(verifier->census);
}

static void end_family(struct cn_verifier *verifier)
{
    verifier->kv.ops->iterator_free(verifier->rows);
    verifier->rows = NULL;
    if (++verifier->step < verifier->steps)
        return;
    if (cn_census_is_unclear(verifier->census)) {
        verifier->is_searching = true;
        verifier->order = search_order;
        verifier->steps = ARRAY_COUNT(search_order);
        verifier->step = 0;
        return;
    }
    cn_census_end(verifier->census, &verifier->result);
    verifier->result.ranges = verifier->ranges.items;
    verifier->result.ranges_count = verifier->ranges.count;
    verifier->is_done = true;
}

static void take_row(struct cn_verifier *verifier, unsigned family, struct slice key,
                     struct slice value)
{
    if (!verifier->is_searching) {
        verifier->result.rows++;
        verifier->result.bytes += key.length + value.length;
    }
    bool is_sound =
        !cn_is_summed(family) || verifier->is_searching || count(verifier, family, key, value);
    if (!is_sound || !look(verifier, family, key, value))
        damaged(verifier, family, key);
}

enum err cn_verifier_step(struct cn_verifier *verifier, uint32_t rows_max, bool *ret_done)
{
    if (verifier->err != ERR_OK)
        return verifier->err;
    for (uint32_t i = 0; !verifier->is_done && (i == 0 || i < rows_max); i++) {
        if (verifier->rows == NULL)
            begin_family(verifier);
        unsigned family = verifier->order[verifier->step];
        struct slice key;
        struct slice value;
        if (verifier->kv.ops->iterator_next(verifier->rows, &key, &value)) {
            take_row(verifier, family, key, value);
            continue;
        }
        if (kv_iterator_pass_damaged(&verifier->kv, verifier->rows, &key)) {
            if (family == CN_FAMILY_CHUNKS && !verifier->result.has_values)
                (void)look_at_chunk(verifier, key, slice_of(NULL, 0)); /* it is there */
            else
                damaged(verifier, family, key);
            continue;
        }
        enum err err = verifier->kv.ops->iterator_err(verifier->rows);
        if (err == ERR_CORRUPT) {
            damaged(verifier, family, slice_of(NULL, 0)); /* everything from here on */
            verifier->result.has_bad_table = true;
        } else if (err != ERR_OK)
            return err;
        end_family(verifier);
    }
    *ret_done = verifier->is_done;
    return ERR_OK;
}

static enum err read_state(struct cn_verifier *verifier)
{
    struct cn_verified *result = &verifier->result;
    struct cn_key key = cn_key_state(result->chain);
    struct buf *value;
    enum err err = kv_get(&verifier->kv, CN_FAMILY_META, cn_key_slice(&key), &value);
    if (err != ERR_OK || value == NULL)
        return err;
    struct cn_state_row state;
    bool is_sound = cn_state_row_decode(buf_slice(value), &state);
    buf_unref(value);
    if (!is_sound)
        return ERR_CORRUPT;
    result->has_chain = true;
    result->is_syncing = state.is_syncing || !state.is_complete;
    result->position = state.committed;
    struct cn_sum_row sum;
    err = cn_sum_row_get(&verifier->kv, result->chain, &state, &sum);
    if (err != ERR_OK)
        return err == ERR_NOT_FOUND ? ERR_OK : err;
    result->has_kept = true;
    result->is_kept_relative = sum.is_relative;
    result->kept = sum.sum;
    return ERR_OK;
}

struct cn_verifier *cn_verifier_new(const struct kv *kv, const struct uuid *cluster, uint32_t chain,
                                    bool with_values)
{
    struct cn_verifier *verifier = mem_calloc(1, sizeof *verifier);
    verifier->kv = *kv;
    verifier->seed = content_sum_seed(cluster);
    verifier->order = with_values ? values_order : names_order;
    verifier->steps = with_values ? ARRAY_COUNT(values_order) : ARRAY_COUNT(names_order);
    verifier->range_rows = CN_RANGE_ROWS;
    verifier->range_bytes = CN_RANGE_BYTES;
    verifier->result.chain = chain;
    verifier->result.has_values = with_values;
    verifier->census = cn_census_new();
    verifier->err = read_state(verifier);
    if (verifier->err == ERR_CORRUPT) {
        damaged(verifier, CN_FAMILY_META, slice_of(NULL, 0));
        verifier->err = ERR_OK;
    }
    return verifier;
}

void cn_verifier_progress(const struct cn_verifier *verifier, uint64_t *ret_rows,
                          uint64_t *ret_bytes)
{
    *ret_rows = verifier->result.rows;
    *ret_bytes = verifier->result.bytes;
}

const struct cn_verified *cn_verifier_result(const struct cn_verifier *verifier)
{
    PRE(verifier->is_done);
    return &verifier->result;
}

void cn_verifier_free(struct cn_verifier *verifier)
{
    if (verifier == NULL)
        return;
    if (verifier->rows != NULL)
        verifier->kv.ops->iterator_free(verifier->rows);
    cn_census_free(verifier->census);
    cn_ranges_release(&verifier->ranges);
    mem_free(verifier);
}

bool cn_verified_is_whole(const struct cn_verified *verified)
{
    bool is_counted = verified->has_kept && !verified->is_kept_relative && !verified->is_syncing;
    return verified->damaged == 0 && verified->chunks_missing == 0 &&
           (!is_counted || content_sum_equal(&verified->kept, &verified->computed));
}
