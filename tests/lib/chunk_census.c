#include "tests/lib/chunk_census.h"

#include "base/bytes.h"
#include "base/text.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/types/cn_internal.h"
#include "chainnode/core/types/cn_rows.h"

struct upload {
    struct upload *next; /* same hash */
    struct id128 id;
    uint32_t chunks;
    uint32_t found;
    bool is_purged; /* some may be gone */
};

struct census {
    const struct kv *kv;
    uint32_t chain;
    struct map uploads;
    struct cn_multi_key open; /* the multipart upload whose parts come next */
    bool (*has_lost_owner)(uint32_t chain, struct id128 upload); /* may be NULL */
    struct text *fault;
};

static uint64_t hash_of(struct id128 id)
{
    return id.high * 0x9e3779b97f4a7c15u ^ id.low;
}

static struct upload *find(const struct census *census, struct id128 id)
{
    struct upload *at = map_get(&census->uploads, hash_of(id));
    while (at != NULL && (!id128_equal(at->id, id)))
        at = at->next;
    return at;
}

static void complain(struct census *census, const char *what, struct id128 id)
{
    if (census->fault->length == 0)
        text_append(census->fault, "upload %016llx%016llx: %s", (unsigned long long)id.high,
                    (unsigned long long)id.low, what);
}

static struct upload *name(struct census *census, struct id128 id, uint32_t chunks)
{
    struct upload *upload = find(census, id);
    if (upload != NULL) {
        complain(census, "is named twice", id);
        return upload;
    }
    upload = mem_calloc(1, sizeof *upload);
    *upload = (struct upload){.id = id, .chunks = chunks};
    upload->next = map_put(&census->uploads, hash_of(id), upload);
    return upload;
}

static bool name_object(struct census *census, struct slice value)
{
    struct cn_object_row row;
    if (!cn_object_row_decode(value, &row))
        return false;
    if ((row.kind & CN_VERSION_SHOWN) != 0)
        return true; /* the version has a row of its own (D47) */
    if (row.chunk_count > 0)
        (void)name(census, row.upload, row.chunk_count);
    if (row.part_count == 0)
        return true;
    struct wire_manifest manifest =
        wire_manifest_of(slice_of(value.data + row.value_offset, value.length - row.value_offset));
    struct wire_part part;
    enum err err;
    while ((err = wire_manifest_next(&manifest, &part)) == ERR_OK)
        if (part.chunk_count > 0)
            (void)name(census, part.upload, part.chunk_count);
    return err == ERR_NOT_FOUND && manifest.count == row.part_count;
}

static bool name_part(struct census *census, struct slice key, struct slice value)
{
    struct cn_multi_key at;
    struct cn_part part;
    if (!cn_multi_key_decode(key, &at))
        return false;
    if (at.number == 0) {
        census->open = at;
        return true;
    }
    if (!id128_equal(at.id, census->open.id))
        complain(census, "has a part and is not open", at.id);
    if (!cn_part_row_decode(value, &part))
        return false;
    if (part.part.chunk_count > 0)
        (void)name(census, part.part.upload, part.part.chunk_count);
    return true;
}

static bool name_row(struct census *census, unsigned family, struct slice key, struct slice value)
{
    struct cn_upload_row upload;
    if (family == CN_FAMILY_OBJECTS)
        return name_object(census, value);
    if (family == CN_FAMILY_MULTI)
        return name_part(census, key, value);
    struct id128 id = id128_get(key.data + 4);
    if (family == CN_FAMILY_PURGE) {
        name(census, id, 0)->is_purged = true;
        return true;
    }
    if (!cn_upload_row_decode(value, &upload))
        return false;
    (void)name(census, id, upload.count);
    return true;
}

static bool find_chunk(struct census *census, unsigned family, struct slice key, struct slice value)
{
    (void)family;
    (void)value;
    struct id128 id = id128_get(key.data + 4);
    struct upload *upload = find(census, id);
    if (upload == NULL && census->has_lost_owner != NULL &&
        census->has_lost_owner(census->chain, id))
        return true;
    if (upload == NULL)
        complain(census, "its chunks belong to nobody", id);
    else if (!upload->is_purged && bytes_get_u32(key.data + 20) >= upload->chunks)
        complain(census, "has more chunks than it should", id);
    else
        upload->found++;
    return true;
}

static void walk(struct census *census, unsigned family,
                 bool (*visit)(struct census *, unsigned, struct slice, struct slice))
{
    struct cn_key from = cn_key_chain(census->chain);
    struct cn_key to = cn_key_chain(census->chain + 1);
    struct kv_iterator *rows =
        kv_iterate(census->kv, family, cn_key_slice(&from), cn_key_slice(&to));
    struct slice key;
    struct slice value;
    while (census->kv->ops->iterator_next(rows, &key, &value))
        if (!visit(census, family, key, value))
            complain(census, "a row cannot be decoded, family", (struct id128){0, family});
    if (census->kv->ops->iterator_err(rows) != ERR_OK)
        complain(census, "rows cannot be read, family", (struct id128){0, family});
    census->kv->ops->iterator_free(rows);
}

static void census_begin(struct census *census)
{
    static const unsigned families[] = {CN_FAMILY_OBJECTS, CN_FAMILY_UPLOADS, CN_FAMILY_MULTI,
                                        CN_FAMILY_PURGE};
    map_init(&census->uploads);
    for (unsigned i = 0; i < ARRAY_COUNT(families); i++)
        walk(census, families[i], name_row);
}

static void census_end(struct census *census)
{
    size_t cursor = 0;
    struct upload *upload;
    while ((upload = map_next(&census->uploads, &cursor, NULL)) != NULL) {
        while (upload != NULL) {
            struct upload *next = upload->next;
            if (!upload->is_purged && upload->found != upload->chunks)
                complain(census, "lacks a chunk", upload->id);
            mem_free(upload);
            upload = next;
        }
    }
    map_release(&census->uploads);
}

bool chunk_census(const struct kv *kv, uint32_t chain, struct text *ret_fault)
{
    return chunk_census_after_loss(kv, chain, NULL, ret_fault);
}

bool chunk_census_after_loss(const struct kv *kv, uint32_t chain,
                             bool (*has_lost_owner)(uint32_t chain, struct id128 upload),
                             struct text *ret_fault)
{
    struct census census = {
        .kv = kv, .chain = chain, .has_lost_owner = has_lost_owner, .fault = ret_fault};
    census_begin(&census);
    walk(&census, CN_FAMILY_CHUNKS, find_chunk);
    census_end(&census);
    return ret_fault->length == 0;
}

bool chunk_census_may_name(const struct kv *kv, uint32_t chain, struct id128 upload)
{
    struct text fault;
    text_init(&fault);
    struct census census = {.kv = kv, .chain = chain, .fault = &fault};
    census_begin(&census);
    bool may_name = fault.length > 0 || find(&census, upload) != NULL;
    census_end(&census);
    text_release(&fault);
    return may_name;
}
