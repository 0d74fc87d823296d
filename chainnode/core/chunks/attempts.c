#include "chainnode/core/chunks/attempts.h"

#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"

struct kv_scan cn_attempts_scan(const struct kv *kv, enum cn_coding_kind kind,
                                struct cn_chunk_name from)
{
    struct cn_attempt bound = {.upload = from.upload, .end = from.index + 1};
    struct cn_key first = cn_key_attempt(from.chain, kind, &bound);
    bound.end = UINT32_MAX;
    struct cn_key end = cn_key_attempt(from.chain, kind, &bound);
    return kv_scan_begin(kv, CN_FAMILY_OBJECTS, cn_key_slice(&first), cn_key_slice(&end));
}

bool cn_attempts_next(struct kv_scan *scan, struct cn_attempt *ret_attempt)
{
    if (!kv_scan_next(scan))
        return false;
    if (cn_attempt_key_decode(scan->key, ret_attempt))
        return true;
    scan->err = ERR_CORRUPT;
    return false;
}

enum err cn_attempt_find(const struct kv *kv, enum cn_coding_kind kind, struct cn_chunk_name from,
                         struct cn_attempt_record *ret_record)
{
    *ret_record = (struct cn_attempt_record){0};
    struct kv_scan scan = cn_attempts_scan(kv, kind, from);
    struct buf *backing =
        cn_attempts_next(&scan, &ret_record->attempt) ? buf_copy(scan.value) : NULL;
    enum err err = kv_scan_end(&scan);
    if (backing == NULL)
        return err == ERR_OK ? ERR_NOT_FOUND : err;
    if (!cn_coding_record_decode(buf_slice(backing), &ret_record->value, NULL)) {
        buf_unref(backing);
        return ERR_CORRUPT;
    }
    ret_record->backing = backing;
    return ERR_OK;
}

static bool may_have(const struct kv *kv, enum cn_coding_kind kind, struct cn_chunk_name from)
{
    struct kv_scan scan = cn_attempts_scan(kv, kind, from);
    bool is_found = kv_scan_next(&scan);
    return kv_scan_end(&scan) != ERR_OK || is_found;
}

/* ERR_NOT_FOUND: there is no such record. */
static enum err version_of(const struct kv *kv, struct cn_key key, struct origin *ret_version)
{
    struct buf *record;
    struct cn_object_row row = {0};
    enum err err = cn_object_head_get(kv, cn_key_slice(&key), &record);
    if (err == ERR_OK && !cn_object_row_decode(buf_slice(record), &row))
        err = record == NULL ? ERR_NOT_FOUND : ERR_CORRUPT;
    *ret_version = row.version;
    buf_unref(record);
    return err;
}

/* A count of zero has no record (R46). */
static bool has_count(const struct kv *kv, uint32_t chain, enum cn_coding_kind kind)
{
    struct cn_key key = cn_key_count(chain, cn_coding_bucket(kind));
    struct buf *record;
    enum err err = kv_get(kv, CN_FAMILY_META, cn_key_slice(&key), &record);
    bool is_there = err != ERR_OK || record != NULL;
    buf_unref(record);
    return is_there;
}

/* A store can end a scan early without an error. One that works reaches the PASS record at least.
 * `begun` selects one attempt, and NULL any. */
static bool may_have_or_hide(const struct kv *kv, enum cn_coding_kind kind,
                             struct cn_chunk_name name, const struct origin *begun)
{
    uint32_t chain = name.chain;
    /* If the counts say that no such record is left, that scan would pass all their tombstones. */
    if (has_count(kv, chain, CN_CODING_PASS) && !has_count(kv, chain, kind))
        return may_have(kv, kind, name);
    struct cn_attempt attempt = {.upload = name.upload, .end = name.index + 1};
    struct cn_key from = cn_key_attempt(chain, kind, &attempt);
    struct cn_key to = cn_key_coding(chain, CN_CODING_PASS + 1);
    struct kv_scan scan =
        kv_scan_begin(kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    bool is_past = false;
    bool is_possible = false;
    while (!is_past && !is_possible && kv_scan_next(&scan)) {
        is_past = !cn_attempt_key_decode(scan.key, &attempt) ||
                  cn_coding_key_bucket(scan.key) != cn_coding_bucket(kind) ||
                  !id128_equal(attempt.upload, name.upload) ||
                  (begun != NULL && attempt.end - name.index > CN_RUN_CHUNKS_MAX);
        is_possible = !is_past && (begun == NULL || origin_compare(attempt.begun, *begun) == 0);
    }
    struct origin version;
    if (!is_past && !is_possible)
        is_possible = version_of(kv, cn_key_pass(chain), &version) != ERR_NOT_FOUND;
    return kv_scan_end(&scan) != ERR_OK || is_possible;
}

bool cn_may_have_coded_run(const struct kv *kv, struct cn_chunk_name name)
{
    return may_have_or_hide(kv, CN_CODING_CODED, name, NULL);
}

bool cn_attempt_may_have_record(const struct kv *kv, uint32_t chain,
                                const struct wire_stripe *stripe)
{
    const struct cn_chunk_name name = {chain, stripe->upload, stripe->index};
    return may_have_or_hide(kv, CN_CODING_BEGUN, name, &stripe->attempt) ||
           may_have_or_hide(kv, CN_CODING_CODED, name, &stripe->attempt);
}

bool cn_has_decoded_since(const struct kv *kv, uint32_t chain, struct origin position)
{
    struct origin version;
    enum err err = version_of(kv, cn_key_decoded(chain), &version);
    return err == ERR_OK ? origin_compare(version, position) > 0 : err != ERR_NOT_FOUND;
}

/* In the order in which an attempt moves, because batches are stored meanwhile. */
bool cn_upload_has_attempts(const struct kv *kv, uint32_t chain, struct id128 upload)
{
    const struct cn_chunk_name first = {chain, upload, 0};
    return may_have(kv, CN_CODING_BEGUN, first) || cn_may_have_coded_run(kv, first);
}

bool cn_references_are_coded(const struct kv *kv, uint32_t chain, struct cn_references references)
{
    struct cn_reference reference;
    while (cn_references_next(&references, &reference))
        if (may_have(kv, CN_CODING_CODED, (struct cn_chunk_name){chain, reference.upload, 0}))
            return true;
    return false;
}

enum err cn_stubs_name_attempt(const struct kv *kv, uint32_t chain,
                               const struct wire_stripe *stripe)
{
    enum err err = ERR_NOT_FOUND;
    for (uint32_t i = 0; i < CN_RUN_CHUNKS_MAX; i++) {
        /* The aligned block of indexes, beginning with the stripe's own. */
        const struct cn_chunk_name name = {chain, stripe->upload, stripe->index ^ i};
        struct wire_stub stub;
        enum cn_chunk_form form = cn_chunk_form_of(kv, name, &stub);
        if (form == CN_CHUNK_STUB && wire_stripe_same_attempt(&stub.stripe, stripe))
            return ERR_OK;
        if (form == CN_CHUNK_UNREADABLE)
            err = ERR_CORRUPT;
    }
    return err;
}

bool cn_attempt_took_effect(const struct kv *kv, uint32_t chain, const struct wire_stripe *stripe)
{
    return !has_count(kv, chain, CN_CODING_QUEUED) ||
           cn_stubs_name_attempt(kv, chain, stripe) == ERR_OK;
}

struct buf *cn_current_stub(const struct kv *kv, struct cn_chunk_name name,
                            struct wire_stub *ret_stub)
{
    struct cn_attempt_record coded;
    struct slice stub = slice_of(NULL, 0);
    if (cn_attempt_find(kv, CN_CODING_CODED, name, &coded) == ERR_OK &&
        coded.attempt.first <= name.index && !coded.value.is_decoding)
        stub = cn_coded_stub(&coded.attempt, coded.value.items, name.index, ret_stub);
    struct buf *copy = stub.length > 0 ? buf_copy(stub) : NULL;
    buf_unref(coded.backing);
    return copy;
}
