#include "chainnode/core/integrity/content.h"

#include "base/features.h"
#include "base/generic/u64.h"
#include "chainnode/core/format/key_list.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/counts.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/integrity/structs.h"
#include "chainnode/core/integrity/sync_rows.h"
#include "chainnode/core/state/twin_state.h"

/* While the chain is copied to this disk, what the copy has not reached is of another time: it is
 * no part of the sum before its range replaces it. */
bool cn_content_has(const struct cn_chain *chain, unsigned family, struct slice key)
{
    const struct cn_target *target = &chain->target;
    if (chain->role != CN_ROLE_JOINER || target->state != CN_TARGET_COPYING ||
        target->is_last_received || target->is_catching_up)
        return true;
    unsigned step = 0;
    while (cn_sync_family(step) != family)
        step++;
    return step < target->step ||
           (step == target->step && slice_compare(key, cn_key_slice(&target->cursor)) < 0);
}

static struct content_sum count_row(struct cn_core *core, struct cn_chain *chain, unsigned family,
                                    struct slice name, const struct cn_row_facts *row,
                                    bool is_there)
{
    struct content_sum sum = content_sum_of(core->content_seed, family, name, row->version.epoch,
                                            row->version.lsn, row->checksum);
    struct content_sum delta = {0};
    if (is_there)
        content_sum_add(&delta, &sum);
    else
        content_sum_subtract(&delta, &sum);
    cn_counts_row(core, chain, family, name, row->bytes, is_there);
    content_sum_add(&chain->content.sum, &delta);
    cn_proof_change(chain, family, name, &delta);
    return delta;
}

void cn_content_row(struct cn_core *core, struct cn_chain *chain, unsigned family,
                    const struct cn_key *key, const struct cn_row_facts *row, bool is_there)
{
    struct slice name = cn_key_slice(key);
    if (!cn_content_has(chain, family, name))
        return;
    struct content_sum delta = count_row(core, chain, family, name, row, is_there);
    struct cn_twin *twin = chain->twin;
    if (twin == NULL || !twin->is_swept || !cn_twin_has(twin, family, name))
        return;
    content_sum_add(&twin->seen, &delta);
    if (!cn_twin_gets(twin, family, name))
        return;
    struct cn_key copy = cn_key_in_chain(twin->half->id, name);
    (void)count_row(core, twin->half, family, cn_key_slice(&copy), row, is_there);
}

bool cn_content_is_comparable(const struct cn_chain *chain)
{
    return !chain->content.is_relative && chain->apply_emitted >= chain->content.copied_lsn;
}

bool cn_content_of_range(const struct cn_core *core, unsigned family, struct slice rows,
                         struct content_sum *ret_sum)
{
    *ret_sum = (struct content_sum){0};
    struct cn_sync_cursor cursor = {.rest = rows};
    struct slice key;
    struct slice value;
    while (cn_is_summed(family) && cn_sync_next(&cursor, &key, &value)) {
        struct content_sum sum;
        struct cn_row_facts row;
        if (!cn_sync_row_sum(&cursor, core->content_seed, family, key, value, &row, &sum))
            return false;
        content_sum_add(ret_sum, &sum);
    }
    return true;
}

/* Only the rows of a copy without sums may be newer than its `as_of`. In any other, a higher LSN is
 * left of a history that a restart gave up (R62), and an idle chain would never reach it. */
void cn_content_copied(struct cn_core *core, struct cn_chain *chain,
                       const struct cn_sync_message *range)
{
    const struct wire_sync_items *items = &range->items;
    struct cn_target *target = &chain->target;
    struct cn_content *content = &chain->content;
    for (target->step = 0; cn_sync_family(target->step) != items->family;)
        target->step++;
    memcpy(target->cursor.bytes, items->to.data, items->to.length);
    target->cursor.length = items->to.length;
    content->copied_lsn = u64_max(content->copied_lsn, items->as_of.lsn);
    struct cn_sync_cursor cursor = {.rest = buf_slice(range->payload)};
    struct slice key;
    struct slice value;
    while (cn_is_summed(items->family) && cn_sync_next(&cursor, &key, &value)) {
        struct content_sum sum;
        struct cn_row_facts row;
        if (!cn_sync_row_sum(&cursor, core->content_seed, items->family, key, value, &row, &sum))
            continue; /* refused when it came */
        cn_counts_row(core, chain, items->family, key, row.bytes, true);
        content_sum_add(&content->sum, &sum);
        if (!target->has_sums)
            content->copied_lsn = u64_max(content->copied_lsn, row.version.lsn);
    }
}

void cn_content_begin(struct cn_core *core, struct cn_chain *chain)
{
    cn_proof_drop(core, chain);
    cn_counts_drop(chain, 0);
    chain->content = (struct cn_content){0};
}

enum err cn_content_load(struct cn_core *core, struct cn_chain *chain,
                         const struct cn_state_row *state)
{
    struct cn_sum_row row;
    enum err err = cn_sum_row_get(&core->kv, chain->id, state, &row);
    if (err != ERR_OK && err != ERR_NOT_FOUND)
        return err;
    bool is_rotten = chain->proof.is_rotten; /* the rows are the same */
    bool is_lossy = chain->proof.is_lossy;
    bool needs_values = chain->proof.needs_values;
    cn_proof_drop(core, chain);
    chain->proof.is_rotten = is_rotten;
    chain->proof.is_lossy = is_lossy;
    chain->proof.needs_values = needs_values;
    cn_counts_drop(chain, err == ERR_OK ? row.counts : 0);
    chain->pruned = err == ERR_OK ? row.pruned : 0;
    chain->coding.has_unqueued |= err == ERR_OK && row.has_unqueued;
    chain->content = (struct cn_content){.is_relative = true};
    if (err == ERR_OK)
        chain->content = (struct cn_content){.sum = row.sum,
                                             .is_relative = row.is_relative,
                                             .is_provisional = row.is_provisional,
                                             .is_loss_accepted = row.is_loss_accepted,
                                             .is_prefix = row.is_prefix,
                                             .written_ms = row.written_ms};
    return ERR_OK;
}

void cn_content_write(const struct cn_core *core, const struct cn_chain *chain,
                      const struct cn_state_row *state, struct kv_batch *batch)
{
    if (state->is_syncing && !state->trust.is_resumable)
        return;
    struct cn_sum_row row = {
        .at = state->committed,
        .epoch = state->epoch,
        .sum = chain->content.sum,
        .is_relative = chain->content.is_relative,
        .is_provisional = chain->content.is_provisional,
        .is_loss_accepted = chain->content.is_loss_accepted,
        .has_unqueued = core->features >= FEATURES_UNQUEUED && chain->coding.has_unqueued,
        .counts = CN_COUNTS(chain)->id,
        .pruned = core->features < FEATURES_PRUNED ? 0 : chain->pruned,
        .written_ms = core->features < FEATURES_WRITE_TIME ? 0 : chain->content.written_ms,
    };
    cn_sum_row_put(batch, chain->id, &row);
}
