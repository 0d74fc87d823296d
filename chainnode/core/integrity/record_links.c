#include "chainnode/core/integrity/record_links.h"

#include "base/bytes.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/types/spaces.h"
#include "wire/version_id.h"

enum { NUMBER_BYTES = 8, LEDGER_BYTES_MIN = 16 };

static bool is_absent(const struct kv *kv, unsigned family, struct cn_key key)
{
    struct buf *record = NULL;
    struct kv_rest rest;
    bool is_there =
        kv_get_head(kv, family, cn_key_slice(&key), &record, &rest) != ERR_OK || record != NULL;
    buf_unref(record);
    return !is_there;
}

/* The null version comes first, whatever its age; the others follow, newest first. */
static bool is_newest(const struct kv *kv, uint32_t chain, const struct cn_object_key *name,
                      struct origin made)
{
    struct cn_key from = cn_key_version(chain, name->bucket, name->name, WIRE_ID_NULL);
    struct cn_key to = cn_key_versions_end(chain, name->bucket, name->name);
    struct kv_scan versions =
        kv_scan_heads(kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    bool has_newer = false;
    struct cn_object_row row;
    for (unsigned i = 0; i < 2 && !has_newer && kv_scan_next(&versions); i++)
        has_newer =
            !cn_object_row_decode(versions.value, &row) || origin_compare(row.made, made) > 0;
    return kv_scan_end(&versions) == ERR_OK && !has_newer;
}

static bool mend_version(const struct kv *kv, uint32_t chain, const struct cn_object_key *name,
                         struct slice value, struct kv_batch *batch)
{
    struct cn_object_row row;
    if (!cn_object_row_decode(value, &row) || row.kind == 0 || (row.kind & CN_VERSION_MARKER) != 0)
        return false;
    struct origin id = (row.kind & CN_VERSION_NULL) != 0 ? WIRE_ID_NULL : row.made;
    struct cn_key other = name->is_version ? cn_key_object(chain, name->bucket, name->name)
                                           : cn_key_version(chain, name->bucket, name->name, id);
    if (!is_absent(kv, CN_FAMILY_OBJECTS, other) ||
        (name->is_version && !is_newest(kv, chain, name, row.made)))
        return false;
    if (batch != NULL) {
        struct buf *bytes =
            buf_copy(slice_of(value.data + row.value_offset, value.length - row.value_offset));
        row.kind ^= CN_VERSION_SHOWN;
        cn_version_row_put(batch, &other, &row, bytes);
        buf_unref(bytes);
    }
    return true;
}

/* A ledger begins with the numbers of its first and its next change (history.h). */
static bool is_uncovered_change(const struct kv *kv, uint32_t chain,
                                const struct cn_object_key *name)
{
    uint8_t bucket[NUMBER_BYTES];
    bytes_put_u64(bucket, cn_without_space(name->bucket));
    struct cn_key key =
        cn_key_object(chain, cn_in_space(CN_SPACE_LEDGERS, 0), slice_of(bucket, sizeof bucket));
    struct buf *ledger = NULL;
    struct cn_object_row row;
    if (name->name.length != NUMBER_BYTES ||
        kv_get(kv, CN_FAMILY_OBJECTS, cn_key_slice(&key), &ledger) != ERR_OK)
        return false;
    bool is_uncovered = ledger == NULL || (cn_object_row_decode(buf_slice(ledger), &row) &&
                                           ledger->length - row.value_offset >= LEDGER_BYTES_MIN &&
                                           bytes_get_u64(name->name.data) >=
                                               bytes_get_u64(ledger->data + row.value_offset + 8));
    buf_unref(ledger);
    return is_uncovered;
}

bool cn_record_link_mend(const struct kv *kv, unsigned family, struct slice key, struct slice value,
                         struct kv_batch *batch)
{
    struct cn_object_key object;
    struct cn_multi_key part;
    bool is_orphan = false;
    if (family == CN_FAMILY_MULTI && cn_multi_key_decode(key, &part)) {
        is_orphan = part.number != 0 && is_absent(kv, family,
                                                  cn_key_multi(bytes_get_u32(key.data), part.bucket,
                                                               part.name, part.id));
    } else if (family == CN_FAMILY_OBJECTS && cn_object_key_decode(key, &object)) {
        if (cn_space_of(object.bucket) == CN_SPACE_OBJECTS)
            return origin_is_none(object.ended) &&
                   mend_version(kv, bytes_get_u32(key.data), &object, value, batch);
        is_orphan = cn_space_of(object.bucket) == CN_SPACE_CHANGES &&
                    is_uncovered_change(kv, bytes_get_u32(key.data), &object);
    }
    if (is_orphan && batch != NULL)
        kv_batch_delete(batch, family, key);
    return is_orphan;
}
