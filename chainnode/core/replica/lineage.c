#include "chainnode/core/replica/lineage.h"

#include "base/bytes.h"
#include "base/features.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"

enum { FORMAT = 1, RECORD_BYTES = 1 + 8 + 4 };

/* ---- the record ---- */

enum { LINEAGE_KIND = 'l' }; /* of its key in META */

/* A record that cannot be decoded counts as missing: then more is kept, not less. */
enum err cn_lineage_read(const struct kv *kv, uint32_t chain, struct cn_lineage *ret_lineage)
{
    struct cn_key key = cn_key_meta(LINEAGE_KIND, chain);
    struct buf *value;
    enum err err = kv_get(kv, CN_FAMILY_META, cn_key_slice(&key), &value);
    *ret_lineage = (struct cn_lineage){0};
    if (value != NULL && value->length == RECORD_BYTES && value->data[0] == FORMAT &&
        bytes_get_u32(value->data + 9) <= CN_SPLITS_MAX)
        *ret_lineage = (struct cn_lineage){.is_known = true,
                                           .restart_epoch = bytes_get_u64(value->data + 1),
                                           .splits = bytes_get_u32(value->data + 9)};
    buf_unref(value);
    return err;
}

void cn_lineage_put(struct cn_chain *chain, uint64_t restart_epoch, uint32_t splits,
                    struct kv_batch *batch)
{
    uint8_t value[RECORD_BYTES] = {FORMAT};
    bytes_put_u64(value + 1, restart_epoch);
    bytes_put_u32(value + 9, splits);
    struct cn_key key = cn_key_meta(LINEAGE_KIND, chain->id);
    kv_batch_put(batch, CN_FAMILY_META, cn_key_slice(&key), slice_of(value, sizeof value), NULL);
    *CN_LINEAGE(chain) =
        (struct cn_lineage){.is_known = true, .restart_epoch = restart_epoch, .splits = splits};
}

void cn_lineage_delete(struct cn_chain *chain, struct kv_batch *batch)
{
    struct cn_key key = cn_key_meta(LINEAGE_KIND, chain->id);
    if (CN_LINEAGE(chain)->is_known)
        kv_batch_delete(batch, CN_FAMILY_META, cn_key_slice(&key));
    *CN_LINEAGE(chain) = (struct cn_lineage){0};
}

static bool is_outdated(const struct cn_chain *chain)
{
    return CN_LINEAGE(chain)->restart_epoch != cn_restart_epoch(chain) ||
           (CN_LINEAGE(chain)->is_known && CN_LINEAGE(chain)->splits != chain->row.splits);
}

bool cn_lineage_is_current(const struct cn_chain *chain)
{
    return !is_outdated(chain) && (CN_LINEAGE(chain)->is_known || chain->row.splits == 0);
}

/* Pending entries are written without a state record: none of the new history may come first. */
void cn_lineage_enter(struct cn_chain *chain)
{
    if (is_outdated(chain))
        chain->is_state_dirty = true;
}

bool cn_awaits_resync(const struct cn_chain *chain)
{
    return chain->role == CN_ROLE_JOINER && chain->target.state < CN_TARGET_COPYING;
}

void cn_lineage_write(const struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch)
{
    bool is_first = !CN_LINEAGE(chain)->is_known && core->features >= FEATURES_RESCUE;
    bool has_log = chain->role != CN_ROLE_NONE || (chain->is_log_kept && !chain->is_replaying);
    if (has_log && !cn_awaits_resync(chain) && (is_first || is_outdated(chain)))
        cn_lineage_put(chain, cn_restart_epoch(chain), chain->row.splits, batch);
}

/* ---- rows ---- */

bool cn_row_counts_on_me(const struct cn_core *core, const struct cn_row *row)
{
    for (uint32_t i = 0; i < row->serving_count; i++)
        if (row->serving[i].node == core->options.node)
            return true;
    return cn_row_has_member(row, core->options.node);
}

bool cn_row_has_live_member(const struct cn_core *core, const struct cn_row *row)
{
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct cn_peer *peer = map_get(&core->peers, row->members[i].node);
        if (peer != NULL && peer->is_alive && peer->incarnation == row->members[i].incarnation)
            return true;
    }
    return false;
}

bool cn_is_down(const struct cn_core *core, const struct cn_chain *chain)
{
    return !cn_row_has_live_member(core, &chain->row) && cn_row_my_index(core, &chain->row) < 0;
}

/* The position speaks for a copy whose lineage record is lost. */
bool cn_is_new_to_restart(const struct cn_core *core, const struct cn_chain *chain)
{
    bool is_by_restore = core->founding != 0 && cn_restart_epoch(chain) == core->founding + 1;
    return !is_by_restore && cn_restart_epoch(chain) > CN_LINEAGE(chain)->restart_epoch &&
           cn_is_restarted_since(chain, chain->applied);
}
