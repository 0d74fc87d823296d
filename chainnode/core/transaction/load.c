#include "chainnode/core/transaction/load.h"

#include "base/features.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/integrity/counts.h"
#include "chainnode/core/integrity/structs.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/intents.h"
#include "chainnode/core/types/spaces.h"

enum { RELOAD_US = 500000, NAME_OFFSET = 4 + 8 /* chain, bucket */ };

static bool load_record(struct cn_core *core, struct cn_chain *chain, const struct kv_scan *records)
{
    struct cn_object_state state;
    if (records->key.length < NAME_OFFSET ||
        !cn_object_state_of_row(buf_copy(records->value), &state))
        return false;
    struct slice key = slice_of(records->key.data + NAME_OFFSET, records->key.length - NAME_OFFSET);
    bool is_loaded = !cn_object_state_is_corrupt(&state) &&
                     cn_intents_add(core, chain, key, state.version, state.payload) != NULL;
    cn_object_state_release(&state);
    return is_loaded;
}

static enum err load_records(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->content.sum.rows == 0 && !chain->content.is_relative)
        return ERR_OK;
    struct cn_key from = cn_key_object(chain->id, CN_TXN_BUCKET, slice_of(NULL, 0));
    struct cn_key to = cn_key_object(chain->id, CN_TXN_BUCKET + 1, slice_of(NULL, 0));
    struct kv_scan records =
        kv_scan_begin(&core->kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    while (kv_scan_next(&records))
        if (!load_record(core, chain, &records))
            cn_intents_set_state(core, chain, CN_TXNS_INCOMPLETE);
    return kv_scan_end(&records);
}

/* The store may show some of these entries already. Following them again ends in the same table. */
static void follow_log(struct cn_core *core, struct cn_chain *chain, uint64_t after, uint64_t last)
{
    for (uint64_t lsn = after + 1; lsn <= last; lsn++) {
        const struct cn_entry *entry = cn_entry_at(chain, lsn);
        if (entry->update.bucket == CN_TXN_BUCKET)
            cn_intents_appended(core, chain, entry);
    }
}

/* The table and the count are both as of apply_emitted. */
static enum cn_txns_state compare_with_count(const struct cn_core *core,
                                             const struct cn_chain *chain)
{
    struct cn_count_row count = {0};
    bool is_counted =
        CN_COUNTS(chain)->id != 0 && cn_counts_newest(core, chain, CN_TXN_BUCKET, &count) == ERR_OK;
    if (is_counted && chain->txns.open_count < count.rows && !PLANTED(R83_LOST_RECORD_UNNOTICED))
        return CN_TXNS_INCOMPLETE;
    return chain->txns.is_unreadable || (!is_counted && chain->proof.is_lossy) ? CN_TXNS_UNVERIFIED
                                                                               : CN_TXNS_COMPLETE;
}

void cn_txns_load(struct cn_core *core, struct cn_chain *chain)
{
    cn_intents_drop(core, chain);
    cn_intents_set_state(core, chain, CN_TXNS_COMPLETE);
    if (PLANTED(R81_INTENTS_NOT_LOADED))
        return;
    enum err err = load_records(core, chain);
    if (err != ERR_OK && err != ERR_CORRUPT)
        cn_disk_failed(core, err);
    chain->txns.is_unreadable = err != ERR_OK;
    follow_log(core, chain, chain->settled.lsn, chain->apply_emitted);
    if (chain->txns.state == CN_TXNS_COMPLETE)
        cn_intents_set_state(core, chain, compare_with_count(core, chain));
    follow_log(core, chain, chain->apply_emitted, chain->applied.lsn);
}

void cn_txns_reload(struct cn_core *core, struct cn_chain *chain)
{
    if (core->now_us < chain->txns.reload_us || core->features < FEATURES_TRANSACTIONS)
        return;
    chain->txns.reload_us = core->now_us + RELOAD_US;
    cn_txns_load(core, chain);
    bool is_corrupt = chain->txns.is_unreadable || chain->txns.state == CN_TXNS_INCOMPLETE;
    if (is_corrupt && !chain->proof.is_lossy)
        cn_unreadable(core, chain, true, ERR_CORRUPT);
}
