#include "chainnode/core/objects/apply_loss.h"

#include "base/hash.h"
#include "chainnode/core/format/loss_record.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/content.h"
#include "chainnode/core/integrity/counts.h"

/* False: the key has no record, or none that can be read. Such a replica is corrupt already, and
 * its next verification shows that its checksum is wrong. */
static bool read_facts(struct cn_core *core, unsigned family, const struct cn_key *key,
                       struct cn_row_facts *ret_facts)
{
    struct buf *head;
    struct kv_rest rest;
    struct content_sum sum;
    bool is_there = kv_get_head(&core->kv, family, cn_key_slice(key), &head, &rest) == ERR_OK &&
                    head != NULL &&
                    cn_row_sum(0, family, cn_key_slice(key), buf_slice(head), ret_facts, &sum);
    buf_unref(head);
    return is_there;
}

/* At a joining replica a record may be newer than the entry, and then stays (R25). */
static void replace_loss_record(struct cn_core *core, struct cn_chain *chain, struct origin origin,
                                struct slice value, struct kv_batch *batch)
{
    struct cn_key key = cn_key_losses(chain->id);
    struct cn_row_facts facts;
    if (read_facts(core, CN_FAMILY_OBJECTS, &key, &facts)) {
        if (origin_compare(facts.version, origin) >= 0)
            return;
        cn_content_row(core, chain, CN_FAMILY_OBJECTS, &key, &facts, false);
    }
    struct buf *payload = buf_copy(value);
    facts = (struct cn_row_facts){origin, checksum_bytes(value), value.length};
    cn_inline_row_put(batch, &key, &facts, payload);
    cn_content_row(core, chain, CN_FAMILY_OBJECTS, &key, &facts, true);
    buf_unref(payload);
}

static void change_record(struct cn_core *core, struct cn_chain *chain, struct origin origin,
                          unsigned family, const struct cn_key *key, struct slice value,
                          struct kv_batch *batch)
{
    struct cn_row_facts facts;
    struct content_sum sum;
    bool is_there = read_facts(core, family, key, &facts);
    if (value.length == 0 && is_there && origin_compare(facts.version, origin) < 0) {
        kv_batch_delete(batch, family, cn_key_slice(key));
        cn_content_row(core, chain, family, key, &facts, false);
    } else if (!is_there && cn_row_sum(0, family, cn_key_slice(key), value, &facts, &sum)) {
        struct buf *record = buf_copy(value);
        kv_batch_put(batch, family, cn_key_slice(key), slice_of(NULL, 0), record);
        buf_unref(record);
        cn_content_row(core, chain, family, key, &facts, true);
    }
}

void cn_apply_loss(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                   struct kv_batch *batch)
{
    struct origin origin = entry->update.origin;
    struct cn_loss_entry loss;
    if (!cn_loss_entry_decode(buf_slice(entry->payload), &loss))
        return;
    chain->loss_lsns.applied = origin.lsn;
    chain->lost.has_deficit = false; /* the next verification says how it stands */
    if (!content_sum_equal(&loss.written_off, &(struct content_sum){0})) {
        content_sum_subtract(&chain->content.sum, &loss.written_off);
        cn_counts_lose(core, chain);
    }
    replace_loss_record(core, chain, origin, loss.record, batch);
    unsigned family;
    struct cn_key key;
    struct slice value;
    while (cn_loss_entry_next(&loss, chain->id, &family, &key, &value))
        change_record(core, chain, origin, family, &key, value, batch);
}
