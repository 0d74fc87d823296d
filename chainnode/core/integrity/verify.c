#include "chainnode/core/integrity/verify.h"

#include "base/bytes.h"
#include "base/contract.h"
#include "base/hash.h"
#include "base/kv_gap.h"
#include "chainnode/core/chunks/references.h"
#include "chainnode/core/format/chunk_record.h"
#include "chainnode/core/format/fragment_record.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/census.h"
#include "chainnode/core/integrity/findings.h"
#include "chainnode/core/integrity/record_links.h"
#include "chainnode/core/integrity/shortfall.h"
#include "chainnode/core/types/ranges.h"

_Static_assert((int)CN_VERIFIED_KEY_BYTES >= (int)CN_KEY_BYTES_MAX, "a result can name every row");

/* Open and purged uploads decide which names count; chunks come when all names are known. The
 * summed families come in the order of their ranges. */
static const unsigned values_order[] = {CN_FAMILY_UPLOADS, CN_FAMILY_PENDING, CN_FAMILY_PURGE,
                                        CN_FAMILY_OBJECTS, CN_FAMILY_MULTI,   CN_FAMILY_SESSIONS,
                                        CN_FAMILY_TOKENS,  CN_FAMILY_CHUNKS};
static const unsigned names_order[] = {CN_FAMILY_UPLOADS, CN_FAMILY_PENDING, CN_FAMILY_PURGE,
                                       CN_FAMILY_OBJECTS, CN_FAMILY_MULTI,   CN_FAMILY_CHUNKS};
static const unsigned search_order[] = {CN_FAMILY_OBJECTS, CN_FAMILY_MULTI, CN_FAMILY_CHUNKS};
static const unsigned owners_order[] = {CN_FAMILY_UPLOADS, CN_FAMILY_PENDING, CN_FAMILY_MULTI,
                                        CN_FAMILY_OBJECTS};

enum walk {
    WALK_FIRST,
    WALK_CENSUS, /* only if names and chunks differ: finds the uploads in which they do */
    WALK_OWNERS, /* only if chunks are bad: finds the records that name them */
};

struct cn_verifier {
    struct kv kv;
    enum cn_depth depth;
    size_t unread_bytes; /* of the current value: the store has returned only its head */
    uint64_t seed;
    const unsigned *order;
    unsigned steps;
    unsigned step;
    struct kv_iterator *rows; /* of the family of this step, or NULL */
    struct cn_census *census;
    struct kv_gap_key next; /* the rows of this family below it were seen */
    uint32_t gaps_passed;
    enum walk walk;
    struct cn_findings *findings;
    struct cn_gaps gaps;
    struct cn_gaps orphans;
    struct id128 multi; /* the multipart upload of the last record of MULTI */
    struct cn_shortfall *shortfall;
    uint64_t counts; /* the id of the stored counts; 0: there are none */
    bool is_done;
    bool is_loss_accepted; /* then records may lack their counterparts */
    bool has_swept; /* the store has left out values, because the sweep has verified them (D83) */
    enum err err;   /* of reading the chain's state, or the first failure of any read */
    struct cn_ranges ranges;
    uint64_t range_rows; /* what a range covers at most */
    uint64_t range_bytes;
    uint64_t range_used;
    struct cn_verified result;
};

static void note_damage(struct cn_verifier *verifier, unsigned family, struct slice key)
{
    struct cn_verified *result = &verifier->result;
    if (result->damaged++ > 0)
        return;
    result->damaged_family = family;
    result->damaged_key_length =
        key.length < sizeof result->damaged_key ? key.length : sizeof result->damaged_key;
    if (key.length > 0)
        memcpy(result->damaged_key, key.data, result->damaged_key_length);
}

/* The rows of [from, to) cannot be used. */
static void damaged(struct cn_verifier *verifier, unsigned family, struct slice from,
                    struct slice to, bool is_table)
{
    if (verifier->walk != WALK_FIRST)
        return;
    note_damage(verifier, family, is_table ? slice_of(NULL, 0) : from);
    verifier->result.has_bad_table = verifier->result.has_bad_table || is_table;
    if (verifier->gaps.count < CN_GAPS_MAX)
        cn_gaps_add(&verifier->gaps, family, from, to, is_table);
    else
        verifier->result.has_more_gaps = true;
}

/* ---- what rows name ---- */

/* An inline value and a manifest lie in the row; its checksum is the client's, or the head's. */
static bool is_object_intact(struct slice value)
{
    struct cn_object_row row;
    if (!cn_object_row_decode(value, &row))
        return false;
    if ((row.kind & CN_VERSION_MARKER) != 0 || !id128_is_none(row.upload))
        return true;
    struct slice bytes = slice_of(value.data + row.value_offset, value.length - row.value_offset);
    return checksum_bytes(bytes) == row.checksum &&
           (row.part_count == 0 || wire_manifest_check(bytes, row.part_count, row.size) == ERR_OK);
}

bool cn_record_is_intact(unsigned family, struct slice key, struct slice value)
{
    struct cn_row_facts facts;
    struct content_sum sum;
    return family == CN_FAMILY_OBJECTS ? is_object_intact(value)
                                       : cn_row_sum(0, family, key, value, &facts, &sum);
}

bool cn_record_is_placeholder(unsigned family, struct slice value)
{
    struct cn_object_row row;
    return family == CN_FAMILY_OBJECTS && cn_object_row_decode(value, &row) &&
           cn_object_row_lacks_value(&row, value.length);
}

bool cn_swept_value_is_intact(unsigned family, struct slice value)
{
    return family != CN_FAMILY_CHUNKS || cn_fragment_is_intact(value, NULL) ||
           cn_chunk_is_intact(value);
}

bool cn_swept_value_matches(unsigned family, struct slice head, uint64_t checksum)
{
    struct cn_object_row row;
    return family != CN_FAMILY_OBJECTS ||
           (cn_object_row_decode(head, &row) && row.value_offset == head.length &&
            row.checksum == checksum);
}

static bool look_at_references(struct cn_verifier *verifier, unsigned family, struct slice key,
                               struct slice value)
{
    struct cn_references references;
    struct cn_reference reference;
    if (!cn_references_of_record(family, key, value, &references))
        return false;
    while (cn_references_next(&references, &reference)) {
        if (references.is_open)
            cn_census_open(verifier->census, reference.upload, reference.count);
        else
            cn_census_name(verifier->census, reference.upload, reference.count);
    }
    return true;
}

/* The value is empty if the store cannot read it, or has left it out. */
static bool look_at_chunk(struct cn_verifier *verifier, struct slice key, struct slice value)
{
    struct cn_chunk_name name;
    if (!cn_chunk_name_of(key, &name))
        return false;
    cn_census_found(verifier->census, name.upload, name.index);
    if (verifier->walk != WALK_FIRST)
        return true;
    verifier->result.chunks++;
    if (kv_iterator_rest(&verifier->kv, verifier->rows).bytes > 0)
        return true;
    /* The chunks of a replaced or deleted object stay for a while, and nothing is lost with them.
     */
    if (!verifier->result.has_values || cn_chunk_is_intact(value) ||
        cn_census_is_purged(verifier->census, name.upload))
        return true;
    note_damage(verifier, CN_FAMILY_CHUNKS, key);
    verifier->result.damaged_chunks++;
    cn_findings_corrupt(verifier->findings, name.upload, name.index);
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
    if (family == CN_FAMILY_CHUNKS)
        return look_at_chunk(verifier, key, value);
    if (family == CN_FAMILY_PURGE)
        return look_at_purge(verifier, key, value);
    if (family == CN_FAMILY_OBJECTS && verifier->unread_bytes == 0 && !is_object_intact(value))
        return false;
    return look_at_references(verifier, family, key, value);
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
                  struct slice value, struct content_sum *ret_sum)
{
    struct cn_row_facts row;
    if (!cn_row_sum(verifier->seed, family, key, value, &row, ret_sum))
        return false;
    const struct cn_range_sum *range = &verifier->ranges.items[verifier->ranges.count - 1];
    uint64_t bytes = key.length + value.length + verifier->unread_bytes;
    if (range->sum.rows >= verifier->range_rows ||
        (range->sum.rows > 0 && verifier->range_used + bytes > verifier->range_bytes))
        begin_range(verifier, family, key);
    verifier->range_used += bytes;
    content_sum_add(&verifier->ranges.items[verifier->ranges.count - 1].sum, ret_sum);
    content_sum_add(&verifier->result.computed, ret_sum);
    return true;
}

/* ---- the walk ---- */

static struct cn_key end_of_chain(const struct cn_verifier *verifier)
{
    return cn_key_chain(verifier->result.chain + 1);
}

static void open_rows(struct cn_verifier *verifier)
{
    struct cn_key to = end_of_chain(verifier);
    unsigned family = verifier->order[verifier->step];
    bool skips_values = verifier->depth == CN_DEPTH_RECORDS || verifier->walk != WALK_FIRST;
    bool reads_heads = family == CN_FAMILY_PENDING || (family == CN_FAMILY_OBJECTS && skips_values);
    verifier->rows = (reads_heads ? kv_iterate_heads : kv_iterate)(
        &verifier->kv, family, kv_gap_key_slice(&verifier->next), cn_key_slice(&to));
}

static void close_rows(struct cn_verifier *verifier)
{
    verifier->kv.ops->iterator_free(verifier->rows);
    verifier->rows = NULL;
}

static void begin_family(struct cn_verifier *verifier)
{
    unsigned family = verifier->order[verifier->step];
    struct cn_key from = cn_key_chain(verifier->result.chain);
    memcpy(verifier->next.bytes, from.bytes, from.length);
    verifier->next.length = from.length;
    verifier->gaps_passed = 0;
    open_rows(verifier);
    if (cn_is_summed(family) && verifier->walk == WALK_FIRST)
        begin_range(verifier, family, cn_key_slice(&from));
    if (family == CN_FAMILY_OBJECTS && verifier->walk != WALK_OWNERS)
        cn_census_begin(verifier->census);
}

static void begin_walk(struct cn_verifier *verifier, enum walk walk, const unsigned *order,
                       unsigned steps)
{
    verifier->walk = walk;
    verifier->order = order;
    verifier->steps = steps;
    verifier->step = 0;
}

static void end_family(struct cn_verifier *verifier)
{
    struct cn_verified *result = &verifier->result;
    close_rows(verifier);
    if (++verifier->step < verifier->steps)
        return;
    if (verifier->walk == WALK_CENSUS)
        cn_census_end(verifier->census, result, verifier->findings);
    /* One missing chunk decides the result, and its repair is followed by another verification. */
    if (verifier->walk != WALK_OWNERS && result->chunks_missing == 0 &&
        cn_census_is_unclear(verifier->census)) {
        begin_walk(verifier, WALK_CENSUS, search_order, ARRAY_COUNT(search_order));
        return;
    }
    if (verifier->walk != WALK_OWNERS && !cn_findings_are_empty(verifier->findings)) {
        begin_walk(verifier, WALK_OWNERS, owners_order, ARRAY_COUNT(owners_order));
        return;
    }
    cn_findings_end(verifier->findings, result);
    result->ranges = verifier->ranges.items;
    result->ranges_count = verifier->ranges.count;
    result->gaps = verifier->gaps.items;
    result->gaps_count = verifier->gaps.count;
    result->orphans = verifier->orphans.items;
    result->orphans_count = verifier->orphans.count;
    if (verifier->counts != 0 && !result->is_kept_relative &&
        !content_sum_equal(&result->kept, &result->computed))
        cn_shortfall_end(verifier->shortfall, &verifier->kv, verifier->counts, result);
    /* The sweep may be days old, so it must not overrule a reader that has met corruption since. */
    if (verifier->has_swept && cn_verified_is_whole(result)) {
        result->has_values = false;
        result->has_skipped_values = true;
    }
    verifier->is_done = true;
}

/* An object whose value is lost still counts in the replica checksum. One lost segment can hold
 * more values than a result has gaps: the listed ones are repaired first (R60). */
static void note_lost_value(struct cn_verifier *verifier, struct slice key,
                            const struct content_sum *sum)
{
    verifier->result.lost_values++;
    content_sum_add(&verifier->result.intact, sum);
    if (verifier->gaps.count >= CN_VALUE_GAPS_MAX) {
        note_damage(verifier, CN_FAMILY_OBJECTS, key);
        return;
    }
    damaged(verifier, CN_FAMILY_OBJECTS, key, kv_gap_key_slice(&verifier->next), false);
    verifier->gaps.items[verifier->gaps.count - 1].is_value = true;
}

/* An upload's own record sorts just before its parts. */
static void note_orphan(struct cn_verifier *verifier, struct slice key)
{
    struct cn_multi_key name;
    if (!cn_multi_key_decode(key, &name))
        return;
    if (name.number != 0 && !id128_equal(name.id, verifier->multi) &&
        verifier->orphans.count < CN_GAPS_MAX)
        cn_gaps_add_key(&verifier->orphans, CN_FAMILY_MULTI, key);
    verifier->multi = name.id;
}

static void take_row(struct cn_verifier *verifier, unsigned family, struct slice key,
                     struct slice value)
{
    struct content_sum sum = {0};
    kv_gap_key_after(key, &verifier->next);
    verifier->unread_bytes = kv_iterator_rest(&verifier->kv, verifier->rows).bytes;
    if (family == CN_FAMILY_OBJECTS && verifier->depth == CN_DEPTH_RECORDS &&
        verifier->unread_bytes > 0)
        verifier->result.has_skipped_values = true;
    if (verifier->depth == CN_DEPTH_ALL && verifier->walk == WALK_FIRST &&
        family != CN_FAMILY_PENDING && verifier->unread_bytes > 0)
        verifier->has_swept = true;
    if (verifier->walk == WALK_OWNERS) {
        cn_findings_look(verifier->findings, family, key, value);
        return;
    }
    if (verifier->walk == WALK_CENSUS) {
        (void)look(verifier, family, key, value);
        return;
    }
    verifier->result.rows++;
    verifier->result.bytes += key.length + value.length;
    cn_shortfall_found(verifier->shortfall, family, key);
    if (family == CN_FAMILY_MULTI)
        note_orphan(verifier, key);
    bool is_counted = !cn_is_summed(family) || count(verifier, family, key, value, &sum);
    if (is_counted && look(verifier, family, key, value) &&
        !(verifier->is_loss_accepted &&
          cn_record_link_mend(&verifier->kv, family, key, value, NULL))) {
        content_sum_add(&verifier->result.intact, &sum);
    } else if (verifier->unread_bytes == 0 && cn_record_is_placeholder(family, value)) {
        verifier->result.placeholders++;
        note_lost_value(verifier, key, &sum);
    } else {
        damaged(verifier, family, key, kv_gap_key_slice(&verifier->next), false);
    }
}

/* False: the record cannot be read either. */
static bool take_lost_value(struct cn_verifier *verifier, struct slice key)
{
    struct buf *head;
    struct kv_rest rest;
    struct content_sum sum;
    if (kv_get_head(&verifier->kv, CN_FAMILY_OBJECTS, key, &head, &rest) != ERR_OK)
        return false;
    verifier->unread_bytes = rest.bytes;
    bool is_counted =
        head != NULL && count(verifier, CN_FAMILY_OBJECTS, key, buf_slice(head), &sum);
    buf_unref(head);
    if (!is_counted)
        return false;
    verifier->result.rows++;
    note_lost_value(verifier, key, &sum);
    return true;
}

/* The row is there, and the store cannot read its value. */
static void take_unreadable(struct cn_verifier *verifier, unsigned family, struct slice key)
{
    kv_gap_key_after(key, &verifier->next);
    if (verifier->walk == WALK_FIRST)
        cn_shortfall_found(verifier->shortfall, family, key);
    if (family == CN_FAMILY_OBJECTS && verifier->walk == WALK_FIRST &&
        take_lost_value(verifier, key))
        return;
    if (family != CN_FAMILY_CHUNKS || !look_at_chunk(verifier, key, slice_of(NULL, 0)))
        damaged(verifier, family, key, kv_gap_key_slice(&verifier->next), false);
}

/* A block of a table is corrupt: the walk goes on behind it. */
static enum err pass_gap(struct cn_verifier *verifier, unsigned family)
{
    struct cn_key to = end_of_chain(verifier);
    struct kv_gap_key from = verifier->next;
    enum err err = kv_gap_end(&verifier->kv, family, kv_gap_key_slice(&from), cn_key_slice(&to),
                              &verifier->next);
    if (err != ERR_OK)
        return err;
    damaged(verifier, family, kv_gap_key_slice(&from), kv_gap_key_slice(&verifier->next), true);
    if (++verifier->gaps_passed > CN_GAPS_MAX ||
        slice_equal(kv_gap_key_slice(&verifier->next), cn_key_slice(&to))) {
        end_family(verifier);
    } else {
        close_rows(verifier);
        open_rows(verifier);
    }
    return ERR_OK;
}

/* R64: without a replica checksum, this scan would become one, and nothing else would show that the
 * store has ended it early. That is no gap, because the records of a gap would be given up. */
static void check_end(struct cn_verifier *verifier, unsigned family)
{
    const struct cn_verified *result = &verifier->result;
    struct cn_key to = end_of_chain(verifier);
    if (verifier->walk == WALK_FIRST && cn_is_summed(family) && result->has_chain &&
        !result->is_syncing && (!result->has_kept || result->is_kept_relative) &&
        kv_gap_is_hidden(&verifier->kv, family, kv_gap_key_slice(&verifier->next),
                         cn_key_slice(&to)))
        note_damage(verifier, family, slice_of(NULL, 0));
}

enum err cn_verifier_step(struct cn_verifier *verifier, uint32_t rows_max, bool *ret_done)
{
    enum err err = verifier->err;
    for (uint32_t i = 0; err == ERR_OK && !verifier->is_done && (i == 0 || i < rows_max); i++) {
        if (verifier->rows == NULL)
            begin_family(verifier);
        unsigned family = verifier->order[verifier->step];
        struct slice key;
        struct slice value;
        if (kv_iterator_next(&verifier->kv, verifier->rows, &key, &value)) {
            take_row(verifier, family, key, value);
        } else if (kv_iterator_pass_damaged(&verifier->kv, verifier->rows, &key)) {
            take_unreadable(verifier, family, key);
        } else if ((err = kv_iterator_err(&verifier->kv, verifier->rows)) == ERR_CORRUPT) {
            err = pass_gap(verifier, family);
        } else if (err == ERR_OK) {
            check_end(verifier, family);
            end_family(verifier);
        }
        err = err == ERR_OK ? verifier->err : err;
    }
    if (err == ERR_OK)
        *ret_done = verifier->is_done;
    return err;
}

static enum err read_state(struct cn_verifier *verifier)
{
    struct cn_verified *result = &verifier->result;
    struct cn_state_row state;
    enum err err = cn_state_row_get(&verifier->kv, result->chain, &state);
    if (err != ERR_OK)
        return err == ERR_NOT_FOUND ? ERR_OK : err;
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
    verifier->counts = sum.counts;
    verifier->is_loss_accepted = sum.is_loss_accepted;
    return ERR_OK;
}

struct cn_verifier *cn_verifier_new(const struct kv *kv, const struct uuid *cluster, uint32_t chain,
                                    enum cn_depth depth)
{
    bool with_values = depth == CN_DEPTH_ALL;
    struct cn_verifier *verifier = mem_calloc(1, sizeof *verifier);
    verifier->kv = *kv;
    verifier->kv.failure = &verifier->err;
    verifier->depth = depth;
    verifier->seed = content_sum_seed(cluster);
    verifier->order = with_values ? values_order : names_order;
    verifier->steps = with_values ? ARRAY_COUNT(values_order) : ARRAY_COUNT(names_order);
    verifier->range_rows = CN_RANGE_ROWS;
    verifier->range_bytes = CN_RANGE_BYTES;
    verifier->result.chain = chain;
    verifier->result.has_values = with_values;
    verifier->census = cn_census_new();
    verifier->shortfall = cn_shortfall_new();
    verifier->err = read_state(verifier);
    if (verifier->err == ERR_CORRUPT) {
        damaged(verifier, CN_FAMILY_META, slice_of(NULL, 0), slice_of(NULL, 0), false);
        verifier->err = ERR_OK;
    }
    verifier->findings = cn_findings_new(&verifier->kv, chain);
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
    cn_shortfall_free(verifier->shortfall);
    cn_findings_free(verifier->findings);
    cn_gaps_release(&verifier->gaps);
    cn_gaps_release(&verifier->orphans);
    cn_ranges_release(&verifier->ranges);
    mem_free(verifier);
}

bool cn_verified_has_records(const struct cn_verified *verified)
{
    bool is_counted = verified->has_kept && !verified->is_kept_relative && !verified->is_syncing;
    return verified->damaged == verified->damaged_chunks &&
           (!is_counted || content_sum_equal(&verified->kept, &verified->computed));
}

bool cn_verified_is_whole(const struct cn_verified *verified)
{
    return cn_verified_has_records(verified) && verified->damaged_chunks == 0 &&
           verified->chunks_missing == 0;
}
