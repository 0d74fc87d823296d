#include "chainnode/core/write/orphan_parts.h"

#include "base/features.h"
#include "base/hash.h"
#include "chainnode/core/chunks/upload_owner.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/objects/multipart.h"
#include "chainnode/core/objects/structs.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/types/verified.h"
#include "chainnode/core/write/admission.h"

enum { VERIFY_AGAIN_US = 1000000 };

/* Only then is a record that the scan did not find really absent. */
static bool has_all_records(const struct cn_chain *chain, const struct cn_verified *verified)
{
    return verified->has_kept && !verified->is_kept_relative && !verified->is_syncing &&
           content_sum_equal(&verified->kept, &verified->computed) &&
           verified->damaged == verified->damaged_chunks + verified->lost_values &&
           !cn_losses_are_open(chain);
}

/* The manifest of the parts that the upload's completion has published. */
static struct buf *published_parts(struct cn_core *core, const struct cn_chain *chain,
                                   const struct cn_multi_name *name, const struct cn_parts *parts)
{
    struct buf *manifest = buf_new((size_t)parts->highest * WIRE_PART_BYTES_MAX);
    size_t used = 0;
    for (uint32_t number = 1; number <= parts->highest; number++) {
        const struct cn_part *part = parts->items[number];
        if (part != NULL && !PLANTED(R163_PUBLISHED_RELEASED) &&
            !id128_is_none(part->part.upload) &&
            cn_upload_may_be_published(core, chain, name->bucket, name->key, part->part.upload))
            used += wire_part_encode(&part->part, manifest->data + used);
    }
    struct buf *exact = used == 0 ? NULL : buf_copy(slice_of(manifest->data, used));
    buf_unref(manifest);
    return exact;
}

static void end_again(struct cn_core *core, struct cn_chain *chain, const struct cn_multi_key *key)
{
    const struct cn_multi_name name = {key->bucket, key->name, key->id};
    bool is_open = false;
    struct cn_parts *parts = NULL;
    enum err err = cn_multi_is_open(core, chain, &name, &is_open);
    if (err == ERR_OK && !is_open)
        err = cn_parts_collect(core, chain, &name, UINT64_MAX, &parts);
    if (err != ERR_OK && err != ERR_CORRUPT)
        cn_disk_failed(core, err);
    if (err != ERR_OK || is_open || parts->highest == 0)
        return;
    struct cn_admission admission = {
        .update = {.kind = WIRE_ENTRY_CLOSE,
                   .bucket = key->bucket,
                   .key = key->name,
                   .close.multi = key->id},
        .payload = published_parts(core, chain, &name, parts),
    };
    if (admission.payload != NULL)
        admission.update.close.checksum = checksum_bytes(buf_slice(admission.payload));
    if (!core->is_dead)
        cn_admit(core, chain, &admission);
    buf_unref(admission.payload);
    /* Chunks that a part and an object both name make the replica corrupt until then. */
    if (chain->proof.is_rotten)
        chain->proof.again_us = core->now_us + VERIFY_AGAIN_US;
}

void cn_orphan_parts_end(struct cn_core *core, const struct cn_event *event)
{
    struct cn_chain *chain = cn_chain_get(core, event->chain);
    if (event->err != ERR_OK || core->features < FEATURES_ORPHAN_PARTS || chain == NULL ||
        !cn_is_head(chain) || chain->is_halted || chain->settled.lsn < chain->inherited ||
        !has_all_records(chain, event->verified))
        return;
    for (uint32_t i = 0;
         i < event->verified->orphans_count && !core->is_dead && cn_may_admit_own(chain); i++) {
        struct cn_multi_key key;
        if (cn_multi_key_decode(buf_slice(event->verified->orphans[i].from), &key))
            end_again(core, chain, &key);
    }
}
