#include "chainnode/core/integrity/record_links.h"

#include "base/bytes.h"
#include "chainnode/core/chunks/upload_owner.h"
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

/* The head of a record, decoded. */
struct stored {
    enum err err;     /* ERR_NOT_FOUND: there is no such record */
    struct buf *head; /* `row` points into it */
    struct cn_object_row row;
};

static struct stored read_stored(const struct kv *kv, const struct cn_key *key)
{
    struct stored stored = {0};
    stored.err = cn_object_head_get(kv, cn_key_slice(key), &stored.head);
    if (stored.err == ERR_OK && stored.head == NULL)
        stored.err = ERR_NOT_FOUND;
    else if (stored.err == ERR_OK && !cn_object_row_decode(buf_slice(stored.head), &stored.row))
        stored.err = ERR_CORRUPT;
    return stored;
}

/* An object from before versioning is its key's null version. */
static struct origin made_of(const struct cn_object_row *row)
{
    return row->kind != 0 ? row->made : row->version;
}

static struct cn_key version_key(uint32_t chain, const struct cn_object_key *name,
                                 const struct cn_object_row *row)
{
    bool is_null = row->kind == 0 || (row->kind & CN_VERSION_NULL) != 0;
    return cn_key_version(chain, name->bucket, name->name, is_null ? WIRE_ID_NULL : row->made);
}

/* Whether `other` is absent, an older version, or an older state of the same version. */
static bool is_behind(const struct stored *other, const struct cn_object_row *row)
{
    if (other->err != ERR_OK)
        return other->err == ERR_NOT_FOUND;
    const struct cn_object_row *old = &other->row;
    int order = origin_compare(made_of(old), made_of(row));
    bool is_same = old->size == row->size && old->checksum == row->checksum &&
                   slice_equal(old->meta, row->meta) && old->protection == row->protection &&
                   old->retain_ms == row->retain_ms;
    return order < 0 || (order == 0 && !is_same && origin_compare(old->version, row->version) < 0);
}

/* ERR_NOT_FOUND: no version of the key was made later. The null version comes first, whatever its
 * age; the others follow, newest first. */
static enum err find_newer(const struct kv *kv, uint32_t chain, const struct cn_object_key *name,
                           struct origin made)
{
    struct cn_key from = cn_key_version(chain, name->bucket, name->name, WIRE_ID_NULL);
    struct cn_key to = cn_key_versions_end(chain, name->bucket, name->name);
    struct kv_scan versions =
        kv_scan_heads(kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    bool has_newer = false;
    struct cn_object_row row;
    for (unsigned i = 0; i < 2 && !has_newer && kv_scan_next(&versions); i++) {
        if (!cn_object_row_decode(versions.value, &row))
            versions.err = ERR_CORRUPT;
        else
            has_newer = origin_compare(row.made, made) > 0;
    }
    enum err err = kv_scan_end(&versions);
    return err == ERR_OK && !has_newer ? ERR_NOT_FOUND : err;
}

static bool lacks_version(const struct kv *kv, uint32_t chain, const struct cn_object_key *name,
                          const struct cn_object_row *object)
{
    if (object->kind == 0 && find_newer(kv, chain, name, object->version) != ERR_OK)
        return false;
    struct cn_key key = version_key(chain, name, object);
    struct stored version = read_stored(kv, &key);
    bool lacks = is_behind(&version, object);
    buf_unref(version.head);
    return lacks;
}

/* An object that is the only record of its version stays until that has been written from it. */
static bool is_not_shown(const struct kv *kv, uint32_t chain, const struct cn_object_key *name,
                         const struct cn_object_row *version)
{
    struct cn_key key = cn_key_object(chain, name->bucket, name->name);
    struct stored object = read_stored(kv, &key);
    bool is_wrong = is_behind(&object, version) &&
                    (object.err == ERR_OK ? !lacks_version(kv, chain, name, &object.row)
                                          : (version->kind & CN_VERSION_MARKER) == 0);
    buf_unref(object.head);
    return is_wrong && find_newer(kv, chain, name, version->made) == ERR_NOT_FOUND;
}

static struct id128 first_upload(const struct cn_object_row *row, struct slice record)
{
    struct wire_manifest manifest = wire_manifest_of(
        slice_of(record.data + row->value_offset, record.length - row->value_offset));
    struct wire_part part;
    while (row->part_count != 0 && wire_manifest_next(&manifest, &part) == ERR_OK)
        if (!id128_is_none(part.upload))
            return part.upload;
    return row->upload;
}

/* The key shows a later version with the same chunks. So this one was removed and then restored
 * (R177), and would release those chunks as their second owner. */
static bool was_taken_over(const struct kv *kv, uint32_t chain, const struct cn_object_key *name,
                           const struct cn_object_row *version, struct slice record)
{
    struct id128 upload = first_upload(version, record);
    if (id128_is_none(upload))
        return false;
    struct cn_key key = cn_key_object(chain, name->bucket, name->name);
    struct stored object = read_stored(kv, &key);
    bool is_taken = object.err == ERR_OK &&
                    origin_compare(made_of(&object.row), version->made) > 0 &&
                    id128_equal(first_upload(&object.row, buf_slice(object.head)), upload);
    buf_unref(object.head);
    return is_taken;
}

/* The same, seen from a restored version that the key no longer shows. Only restored versions
 * search, because a search from every version would be quadratic in their number. */
static bool find_taken_over(const struct kv *kv, uint32_t chain, const struct cn_object_key *name,
                            const struct cn_object_row *version, struct slice record,
                            struct cn_key *ret_key)
{
    struct id128 upload = first_upload(version, record);
    if (id128_is_none(upload) || origin_is_none(version->born) ||
        origin_compare(version->born, version->made) >= 0)
        return false;
    struct cn_key from = cn_key_version(chain, name->bucket, name->name, WIRE_ID_NULL);
    struct cn_key to = cn_key_versions_end(chain, name->bucket, name->name);
    struct kv_scan versions =
        kv_scan_heads(kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    bool is_found = false;
    struct cn_object_row old;
    while (!is_found && kv_scan_next(&versions)) {
        is_found = cn_object_row_decode(versions.value, &old) &&
                   origin_compare(old.made, version->made) < 0 &&
                   id128_equal(first_upload(&old, versions.value), upload) &&
                   !was_taken_over(kv, chain, name, &old, versions.value);
        if (is_found)
            *ret_key = version_key(chain, name, &old);
    }
    return kv_scan_end(&versions) == ERR_OK && is_found;
}

static bool mend_version(const struct kv *kv, uint32_t chain, const struct cn_object_key *name,
                         struct slice value, struct kv_batch *batch)
{
    struct cn_object_row row;
    if (!cn_object_row_decode(value, &row))
        return false;
    struct cn_key removed = version_key(chain, name, &row);
    if (name->is_version && (was_taken_over(kv, chain, name, &row, value) ||
                             find_taken_over(kv, chain, name, &row, value, &removed))) {
        if (batch != NULL)
            kv_batch_delete(batch, CN_FAMILY_OBJECTS, cn_key_slice(&removed));
        return true;
    }
    if (!(name->is_version ? is_not_shown : lacks_version)(kv, chain, name, &row))
        return false;
    if (batch == NULL)
        return true;
    struct cn_key other = name->is_version ? cn_key_object(chain, name->bucket, name->name)
                                           : version_key(chain, name, &row);
    if ((row.kind & CN_VERSION_MARKER) != 0) {
        kv_batch_delete(batch, CN_FAMILY_OBJECTS, cn_key_slice(&other));
        return true;
    }
    struct buf *bytes =
        buf_copy(slice_of(value.data + row.value_offset, value.length - row.value_offset));
    row.made = made_of(&row);
    row.kind = row.kind == 0 ? CN_VERSION_HAS | CN_VERSION_NULL : row.kind ^ CN_VERSION_SHOWN;
    cn_version_row_put(batch, &other, &row, bytes);
    buf_unref(bytes);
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

/* Such an open upload would never be collected (R12). Such a part would release the chunks of an
 * object when its multipart upload is aborted. */
static bool has_later_owner(const struct kv *kv, unsigned family, struct slice key,
                            struct slice value, uint64_t bucket, struct slice name)
{
    struct cn_references references;
    struct cn_reference own;
    return cn_references_of_record(family, key, value, &references) &&
           cn_references_next(&references, &own) &&
           cn_upload_has_later_owner(kv, family, bytes_get_u32(key.data), bucket, name, own.upload);
}

bool cn_record_link_mend(const struct kv *kv, unsigned family, struct slice key, struct slice value,
                         struct kv_batch *batch)
{
    struct cn_object_key object;
    struct cn_multi_key part;
    struct cn_upload_row upload;
    bool is_orphan = false;
    if (family == CN_FAMILY_MULTI && cn_multi_key_decode(key, &part)) {
        is_orphan = part.number != 0 && is_absent(kv, family,
                                                  cn_key_multi(bytes_get_u32(key.data), part.bucket,
                                                               part.name, part.id));
        is_orphan = is_orphan || has_later_owner(kv, family, key, value, part.bucket, part.name);
    } else if (family == CN_FAMILY_UPLOADS && cn_upload_row_decode(value, &upload)) {
        is_orphan = has_later_owner(kv, family, key, value, upload.bucket, upload.key);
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
