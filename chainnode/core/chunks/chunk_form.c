#include "chainnode/core/chunks/chunk_form.h"

#include "chainnode/core/format/coding_record.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/state/rows_log.h"
#include "chainnode/core/state/state.h"

/* The ranges of a full resync may be newer than the entry. If the source has purged the chunk, no
 * later entry would delete it again here. */
static bool was_purged_at_source(const struct cn_core *core, const struct cn_chain *chain,
                                 const struct cn_update *update, const struct cn_key *key)
{
    if (!chain->trust.is_unverified || update->origin.lsn > chain->content.copied_lsn)
        return false;
    struct buf *head;
    struct kv_rest rest;
    enum err err = kv_get_head(&core->kv, CN_FAMILY_CHUNKS, cn_key_slice(key), &head, &rest);
    bool is_absent = err == ERR_OK && head == NULL;
    buf_unref(head);
    return is_absent;
}

/* R101: a stale replica applies its whole log. A later head may have dropped the last entries, and
 * deleted the fragments that they name. */
static bool may_be_dropped(const struct cn_chain *chain, const struct cn_attempt *attempt)
{
    return chain->is_replaying || cn_is_restarted_since(chain, attempt->begun);
}

void cn_apply_coding_record(struct cn_core *core, struct cn_chain *chain,
                            const struct cn_entry *entry, struct kv_batch *batch)
{
    const struct cn_update *update = &entry->update;
    struct cn_key key = cn_key_object(chain->id, update->bucket, update->key);
    struct cn_attempt attempt;
    struct cn_coding_value value;
    chain->coding.changed_lsn = update->origin.lsn;
    core->groups.has_seen_coding = true;
    if (update->bucket != cn_coding_bucket(CN_CODING_CODED) ||
        !cn_attempt_key_decode(cn_key_slice(&key), &attempt) ||
        !cn_coding_value_decode(buf_slice(entry->payload), &value) || value.is_decoding ||
        may_be_dropped(chain, &attempt))
        return;
    for (uint32_t index = attempt.first; index < attempt.end; index++) {
        struct wire_stub decoded;
        struct slice stub = cn_coded_stub(&attempt, value.items, index, &decoded);
        key = cn_key_chunk(chain->id, attempt.upload, index);
        if (stub.length > 0 && !was_purged_at_source(core, chain, update, &key))
            kv_batch_put(batch, CN_FAMILY_CHUNKS, cn_key_slice(&key), stub, NULL);
    }
}

void cn_apply_decoded(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                      struct kv_batch *batch)
{
    const struct cn_update *update = &entry->update;
    struct cn_key key = cn_key_chunk(chain->id, update->stage.upload, update->stage.index);
    if (!was_purged_at_source(core, chain, update, &key))
        cn_chunk_write(entry, batch);
}
