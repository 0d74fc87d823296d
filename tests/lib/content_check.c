#include "tests/lib/content_check.h"

#include "base/buf.h"
#include "base/bytes.h"
#include "base/contract.h"
#include "base/text.h"
#include "chainnode/core/format/coding_record.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/verify.h"

static void bucket_check(const struct kv *kv, uint32_t chain, uint64_t counts, uint64_t bucket,
                         uint64_t objects, uint64_t bytes, struct text *ret_fault)
{
    struct cn_key key = cn_key_count(chain, bucket);
    struct buf *value = NULL;
    struct cn_count_row row = {0};
    bool is_sound = kv_get(kv, CN_FAMILY_META, cn_key_slice(&key), &value) == ERR_OK &&
                    (value == NULL || cn_count_row_decode(buf_slice(value), &row));
    buf_unref(value);
    if (row.counts != counts)
        row = (struct cn_count_row){0};
    if (!is_sound || row.rows != objects || row.bytes != bytes)
        text_append(ret_fault, "bucket %llu has %llu objects of %llu bytes and counts %llu of %llu",
                    (unsigned long long)bucket, (unsigned long long)objects,
                    (unsigned long long)bytes, (unsigned long long)row.rows,
                    (unsigned long long)row.bytes);
}

/* Each bucket has as many objects as are counted (R46), also one whose last object has gone. */
static void counts_check(const struct kv *kv, uint32_t chain, uint64_t counts,
                         struct text *ret_fault)
{
    struct cn_key from = cn_key_chain(chain);
    struct cn_key to = cn_key_chain(chain + 1);
    struct kv_scan rows =
        kv_scan_begin(kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    uint64_t bucket = 0;
    uint64_t objects = 0;
    uint64_t bytes = 0;
    uint64_t total = 0;
    struct cn_object_row object;
    while (kv_scan_next(&rows) && ret_fault->length == 0) {
        uint64_t next = bytes_get_u64(rows.key.data + from.length);
        if (next != bucket && objects > 0)
            bucket_check(kv, chain, counts, bucket, objects, bytes, ret_fault);
        if (!cn_object_row_decode(rows.value, &object) || (object.kind & CN_VERSION_SHOWN) != 0)
            object.size = 0;
        objects = next == bucket ? objects + 1 : 1;
        bytes = next == bucket ? bytes + object.size : object.size;
        bucket = next;
        struct cn_coding_count more[CN_CODING_COUNTS_MAX];
        total += 1 + cn_coding_counts(rows.key, more);
    }
    (void)kv_scan_end(&rows);
    if (objects > 0 && ret_fault->length == 0)
        bucket_check(kv, chain, counts, bucket, objects, bytes, ret_fault);
    from = cn_key_count(chain, 0);
    to = cn_key_count(chain + 1, 0);
    rows = kv_scan_begin(kv, CN_FAMILY_META, cn_key_slice(&from), cn_key_slice(&to));
    struct cn_count_row row;
    uint64_t counted = 0;
    while (kv_scan_next(&rows))
        if (cn_count_row_decode(rows.value, &row) && row.counts == counts)
            counted += row.rows;
    (void)kv_scan_end(&rows);
    if (ret_fault->length == 0 && counted != total)
        text_append(ret_fault, "its buckets have %llu objects and count %llu",
                    (unsigned long long)total, (unsigned long long)counted);
}

static uint64_t counts_of(const struct kv *kv, uint32_t chain)
{
    struct cn_key key = cn_key_sum(chain);
    struct buf *value = NULL;
    struct cn_sum_row sum = {0};
    if (kv_get(kv, CN_FAMILY_META, cn_key_slice(&key), &value) == ERR_OK && value != NULL)
        (void)cn_sum_row_decode(buf_slice(value), &sum);
    buf_unref(value);
    return sum.counts;
}

bool content_check(const struct kv *kv, const struct uuid *cluster, uint32_t chain,
                   struct text *ret_fault)
{
    struct cn_verifier *verifier = cn_verifier_new(kv, cluster, chain, CN_DEPTH_OBJECTS);
    bool is_done = false;
    enum err err = ERR_OK;
    while (err == ERR_OK && !is_done)
        err = cn_verifier_step(verifier, 1000, &is_done);
    const struct cn_verified *verified = err == ERR_OK ? cn_verifier_result(verifier) : NULL;
    if (err != ERR_OK)
        text_append(ret_fault, "its rows cannot be read: %s", err_text(err));
    else if (verified->is_syncing || !verified->has_chain)
        ; /* half-copied */
    else if (!verified->has_kept)
        text_append(ret_fault, "no sum beside its state at %llu",
                    (unsigned long long)verified->position.lsn);
    else if (verified->chunks_missing > 0)
        text_append(ret_fault, "at %llu it lacks %llu chunks, first of upload %llx%016llx",
                    (unsigned long long)verified->position.lsn,
                    (unsigned long long)verified->chunks_missing,
                    (unsigned long long)verified->missing.high,
                    (unsigned long long)verified->missing.low);
    else if (verified->chunks_shared > 0)
        text_append(ret_fault, "at %llu it has %llu chunks with two owners",
                    (unsigned long long)verified->position.lsn,
                    (unsigned long long)verified->chunks_shared);
    else if (!cn_verified_is_whole(verified))
        text_append(
            ret_fault, "at %llu it holds %llu rows and counts %llu, or the same number of others",
            (unsigned long long)verified->position.lsn, (unsigned long long)verified->computed.rows,
            (unsigned long long)verified->kept.rows);
    bool has_counts = err == ERR_OK && verified->has_kept && counts_of(kv, chain) != 0;
    cn_verifier_free(verifier);
    if (ret_fault->length == 0 && has_counts)
        counts_check(kv, chain, counts_of(kv, chain), ret_fault);
    return ret_fault->length == 0;
}
