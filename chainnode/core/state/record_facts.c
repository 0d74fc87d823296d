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
           cn_record_chain(bucket, key, cn_chains_founded(core), splits) == chain;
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
