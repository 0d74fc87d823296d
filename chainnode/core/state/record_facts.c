#include "chainnode/core/state/record_facts.h"

#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/types/spaces.h"
#include "placement/placement.h"

static bool is_of(const struct cn_core *core, uint32_t chain, uint32_t splits, uint64_t bucket,
                  struct slice key)
{
    return cn_is_chain_wide(bucket) ||
           pl_chain_after(cn_without_space(bucket), key, cn_chains_founded(core), splits) == chain;
}

bool cn_record_is_of(const struct cn_core *core, uint32_t chain, uint32_t splits, unsigned family,
                     struct slice key, struct slice value, bool *ret_is_of)
{
    *ret_is_of = true;
    if (family == CN_FAMILY_OBJECTS) {
        struct cn_object_key object;
        if (!cn_object_key_decode(key, &object))
            return false;
        *ret_is_of = is_of(core, chain, splits, object.bucket, object.name);
    } else if (family == CN_FAMILY_MULTI) {
        struct cn_multi_key multi;
        if (!cn_multi_key_decode(key, &multi))
            return false;
        *ret_is_of = is_of(core, chain, splits, multi.bucket, multi.name);
    } else if (family == CN_FAMILY_UPLOADS) {
        struct cn_upload_row row;
        if (!cn_upload_row_decode(value, &row))
            return false;
        *ret_is_of = is_of(core, chain, splits, row.bucket, row.key);
    }
    return true;
}

bool cn_names_of(unsigned family, struct slice key, struct slice value, struct cn_names *names)
{
    *names = (struct cn_names){0};
    if (family == CN_FAMILY_UPLOADS) {
        struct cn_upload_row upload;
        if (!cn_upload_row_decode(value, &upload))
            return false;
        names->one = id128_get(key.data + 4);
        names->one_count = upload.count;
        return true;
    }
    if (family == CN_FAMILY_MULTI) {
        struct cn_multi_key multi;
        struct cn_part part = {0};
        if (!cn_multi_key_decode(key, &multi) ||
            (multi.number != 0 && !cn_part_row_decode(value, &part)))
            return false;
        names->one = part.part.upload;
        names->one_count = part.part.chunk_count;
        return true;
    }
    struct cn_object_row row;
    if (!cn_object_row_decode(value, &row))
        return false;
    if ((row.kind & CN_VERSION_SHOWN) != 0)
        return true; /* chunks come with the row of the version, which is copied later */
    names->one = row.upload;
    names->one_count = row.chunk_count;
    names->has_manifest = row.part_count != 0;
    if (names->has_manifest)
        names->manifest = wire_manifest_of(
            slice_of(value.data + row.value_offset, value.length - row.value_offset));
    return true;
}

bool cn_names_next(struct cn_names *names, struct id128 *ret_id, uint32_t *ret_count, enum err *err)
{
    struct wire_part part;
    if (!id128_is_none(names->one)) {
        *ret_id = names->one;
        *ret_count = names->one_count;
        names->one = (struct id128){0};
        return true;
    }
    while (names->has_manifest && (*err = wire_manifest_next(&names->manifest, &part)) == ERR_OK) {
        *ret_id = part.upload;
        *ret_count = part.chunk_count;
        if (!id128_is_none(part.upload))
            return true;
    }
    if (*err == ERR_NOT_FOUND)
        *err = ERR_OK;
    return false;
}
