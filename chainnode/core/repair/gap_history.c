#include "chainnode/core/repair/gap_history.h"

#include "chainnode/core/format/gap_log.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/key_list.h"
#include "chainnode/core/format/loss_record.h"
#include "chainnode/core/replica/key_log.h"
#include "chainnode/core/replica/structs.h"

enum { STEP_ENTRIES = 512, NAMES_TRIED_MAX = 4096 };

/* Without a key log it is still known that nothing has changed since the gaps were made. */
static bool ends_without_key_log(struct cn_lost_records *lost)
{
    cn_gap_log_begin(&lost->log, lost->frozen);
    return true;
}

uint64_t cn_gap_history_begin(struct cn_chain *chain)
{
    if (CN_KEY_LOG(chain)->first > chain->lost.frozen.lsn)
        cn_gap_log_begin(&chain->lost.log, chain->lost.frozen);
    return CN_KEY_LOG(chain)->first;
}

/* A donor from before a LOSS entry may have records that the chain has written off since. So the
 * history begins again there. */
static void take_entry(struct cn_chain *chain, const struct cn_logged *logged)
{
    struct cn_gap_log *log = &chain->lost.log;
    struct cn_key losses = cn_key_losses(chain->id);
    struct cn_key_reader keys = {.chain = chain->id, .rest = logged->keys};
    bool is_start = false;
    cn_gap_log_add_entry(log, logged->origin);
    while (cn_key_list_next(&keys)) {
        struct slice key = cn_key_slice(&keys.key);
        is_start = is_start ||
                   (keys.family == CN_FAMILY_OBJECTS && slice_equal(key, cn_key_slice(&losses)));
        if (cn_gaps_find(&chain->lost.salvaged, keys.family, key) != NULL)
            cn_gap_log_add_change(log, keys.family, key, logged->origin.lsn, keys.is_put);
    }
    if (is_start || keys.rest.length > 0)
        cn_gap_log_begin(log, logged->origin);
}

bool cn_gap_history_read(struct cn_core *core, struct cn_chain *chain, uint64_t *cursor)
{
    struct cn_lost_records *lost = &chain->lost;
    if (CN_KEY_LOG(chain)->bytes == 0)
        return ends_without_key_log(lost);
    for (unsigned i = 0; i < STEP_ENTRIES && *cursor <= chain->settled.lsn; i++) {
        struct cn_logged logged;
        struct buf *record = cn_key_log_read(core, chain, (*cursor)++, &logged);
        if (record == NULL)
            cn_gap_log_release(&lost->log); /* it begins again with the next readable entry */
        else
            take_entry(chain, &logged);
        buf_unref(record);
    }
    if (*cursor <= chain->settled.lsn)
        return false;
    cn_gap_log_sort(&lost->log);
    return lost->log.epochs_count > 0 || ends_without_key_log(lost);
}

void cn_gap_history_name_missing(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_lost_records *lost = &chain->lost;
    unsigned tried = 0;
    cn_gaps_release(&lost->names);
    for (uint32_t i = 0;
         i < lost->log.changes_count && tried < NAMES_TRIED_MAX && lost->names.count < CN_GAPS_MAX;
         i++) {
        const struct cn_gap_change *change = &lost->log.changes[i];
        struct buf *head = NULL;
        struct kv_rest rest;
        tried += change->is_put;
        if (change->is_put &&
            kv_get_head(&core->kv, change->family, buf_slice(change->key), &head, &rest) ==
                ERR_OK &&
            head == NULL)
            cn_gaps_add_key(&lost->names, change->family, buf_slice(change->key));
        buf_unref(head);
    }
}
