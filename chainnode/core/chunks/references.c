#include "chainnode/core/chunks/references.h"

#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/rows_log.h"

static bool of_pending(struct slice key, struct slice value, struct cn_references *references)
{
    struct cn_pending_row row;
    if (!cn_pending_row_decode(key, value, &row))
        return false;
    struct cn_chunk_span chunks = cn_update_refs_of(&row.update).chunks;
    if (chunks.first < chunks.end)
        references->single = (struct cn_reference){chunks.upload, chunks.end};
    references->is_open = true;
    return true;
}

static bool of_upload(struct slice key, struct slice value, struct cn_references *references)
{
    struct cn_upload_row row;
    if (!cn_upload_row_decode(value, &row) || !cn_purge_key(key, &references->single.upload))
        return false;
    references->single.count = row.count;
    references->is_open = true;
    return true;
}

static bool of_part(struct slice key, struct slice value, struct cn_references *references)
{
    struct cn_multi_key multi;
    struct cn_part part;
    if (!cn_multi_key_decode(key, &multi))
        return false;
    if (multi.number == 0) /* the record of the multipart upload itself */
        return true;
    if (!cn_part_row_decode(value, &part))
        return false;
    references->single = (struct cn_reference){part.part.upload, part.part.chunk_count};
    return true;
}

static bool of_object(struct slice value, struct cn_references *references)
{
    struct cn_object_row row;
    if (!cn_object_row_decode(value, &row))
        return false;
    /* A key's record only shows its newest version. The version's own record has the chunks. */
    if ((row.kind & (CN_VERSION_SHOWN | CN_VERSION_MARKER)) != 0)
        return true;
    references->single = (struct cn_reference){row.upload, row.chunk_count};
    references->has_manifest = row.part_count != 0;
    references->manifest =
        wire_manifest_of(slice_of(value.data + row.value_offset, value.length - row.value_offset));
    return true;
}

bool cn_references_of_record(unsigned family, struct slice key, struct slice value,
                             struct cn_references *ret_references)
{
    *ret_references = (struct cn_references){0};
    switch ((enum cn_family)family) {
    case CN_FAMILY_PENDING:
        return of_pending(key, value, ret_references);
    case CN_FAMILY_UPLOADS:
        return of_upload(key, value, ret_references);
    case CN_FAMILY_MULTI:
        return of_part(key, value, ret_references);
    case CN_FAMILY_OBJECTS:
        return of_object(value, ret_references);
    case CN_FAMILY_META:
    case CN_FAMILY_CHUNKS:
    case CN_FAMILY_PURGE:
    case CN_FAMILY_SESSIONS:
    case CN_FAMILY_TOKENS:
    case CN_FAMILY_COUNT:
        break;
    }
    return true;
}

struct cn_references cn_references_of_value(const struct cn_object_state *value)
{
    return (struct cn_references){.single = {value->upload, value->chunk_count},
                                  .manifest = wire_manifest_of(buf_slice(value->payload)),
                                  .has_manifest = value->part_count != 0};
}

bool cn_references_next(struct cn_references *references, struct cn_reference *ret_reference)
{
    struct cn_reference next = references->single;
    references->single.upload = (struct id128){0};
    while (id128_is_none(next.upload) && references->has_manifest) {
        struct wire_part part;
        enum err err = wire_manifest_next(&references->manifest, &part);
        if (err == ERR_OK)
            next = (struct cn_reference){part.upload, part.chunk_count};
        references->has_manifest = err == ERR_OK;
        references->is_corrupt = err != ERR_OK && err != ERR_NOT_FOUND;
    }
    *ret_reference = next;
    return !id128_is_none(next.upload);
}

bool cn_references_find(struct cn_references *references, struct cn_reference wanted)
{
    struct cn_reference reference;
    while (cn_references_next(references, &reference))
        if (id128_equal(reference.upload, wanted.upload) && reference.count >= wanted.count)
            return true;
    return false;
}

static struct id128 first_upload(const struct cn_object_state *value)
{
    struct cn_references references = cn_references_of_value(value);
    struct cn_reference first;
    return cn_references_next(&references, &first) ? first.upload : (struct id128){0};
}

bool cn_value_has_chunks(const struct cn_object_state *value)
{
    return !id128_is_none(first_upload(value));
}

bool cn_values_share_chunks(const struct cn_object_state *a, const struct cn_object_state *b)
{
    if (PLANTED(D18_RESTAMP_PURGES) || !a->exists || !b->exists)
        return false;
    if ((wire_is_appended(a->multi) || wire_is_appended(b->multi)) &&
        !PLANTED(R58_CHUNKS_GIVEN_AWAY))
        return id128_equal(first_upload(a), first_upload(b));
    if (!id128_equal(a->upload, b->upload) || a->part_count != b->part_count)
        return false;
    return a->part_count == 0 || slice_equal(buf_slice(a->payload), buf_slice(b->payload));
}

bool cn_first_chunk_in_log(const struct cn_chain *chain, struct slice from, struct slice to,
                           uint8_t ret_key[CN_CHUNK_KEY_BYTES])
{
    bool is_found = false;
    for (uint64_t lsn = chain->settled.lsn + 1; lsn <= chain->applied.lsn; lsn++) {
        struct cn_chunk_span chunks = cn_entry_at(chain, lsn)->refs.chunks;
        if (PLANTED(R58_LIVE_SPILL_DROPPED) && chunks.bytes.length > 0)
            continue;
        for (uint32_t index = chunks.first; index < chunks.end; index++) {
            uint8_t live[CN_CHUNK_KEY_BYTES];
            cn_chunk_key(chain->id, chunks.upload, index, live);
            struct slice key = slice_of(live, sizeof live);
            if (slice_compare(key, from) < 0 || slice_compare(key, to) >= 0)
                continue;
            to = slice_of(ret_key, CN_CHUNK_KEY_BYTES);
            memcpy(ret_key, live, sizeof live);
            is_found = true;
        }
    }
    return is_found;
}
