#include "chainnode/core/replica/lineage.h"

#include "base/bytes.h"
#include "base/features.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/replica/heirs.h"
#include "chainnode/core/replica/set_aside_table.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"
#include "placement/placement.h"
#include "wire/restarts.h"

enum { FORMAT = 1, RECORD_BYTES = 1 + 8 + 4 };

/* ---- the record ---- */

static struct cn_key key_of(uint32_t chain)
{
    struct cn_key key = cn_key_state(chain);
    key.bytes[0] = 'l';
    return key;
}

/* A record that cannot be decoded counts as missing: then more is kept, not less. */
enum err cn_lineage_read(const struct kv *kv, uint32_t chain, struct cn_lineage *ret_lineage)
{
    struct cn_key key = key_of(chain);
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

enum err cn_lineage_load(struct cn_core *core, struct cn_chain *chain)
{
    return cn_lineage_read(&core->kv, chain->id, CN_LINEAGE(chain));
}

void cn_lineage_put(struct cn_chain *chain, uint64_t restart_epoch, uint32_t splits,
                    struct kv_batch *batch)
{
    uint8_t value[RECORD_BYTES] = {FORMAT};
    bytes_put_u64(value + 1, restart_epoch);
    bytes_put_u32(value + 9, splits);
    struct cn_key key = key_of(chain->id);
    kv_batch_put(batch, CN_FAMILY_META, cn_key_slice(&key), slice_of(value, sizeof value), NULL);
    *CN_LINEAGE(chain) =
        (struct cn_lineage){.is_known = true, .restart_epoch = restart_epoch, .splits = splits};
}

void cn_lineage_delete(struct cn_chain *chain, struct kv_batch *batch)
{
    struct cn_key key = key_of(chain->id);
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

/* A joiner's copy stays what it was until its resync begins, which a dead source never does. */
static bool awaits_resync(const struct cn_chain *chain)
{
    return chain->role == CN_ROLE_JOINER && chain->target.state < CN_TARGET_COPYING;
}

void cn_lineage_write(const struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch)
{
    bool is_first = !CN_LINEAGE(chain)->is_known && core->features >= FEATURES_RESCUE;
    bool has_log = chain->role != CN_ROLE_NONE || (chain->is_log_kept && !chain->is_replaying);
    if (has_log && !awaits_resync(chain) && (is_first || is_outdated(chain)))
        cn_lineage_put(chain, cn_restart_epoch(chain), chain->row.splits, batch);
}

/* ---- rows ---- */

bool cn_row_counts_on_me(const struct cn_core *core, const struct cn_row *row)
{
    for (uint32_t i = 0; i < row->members_count; i++)
        if (row->members[i].node == core->options.node)
            return true;
    for (uint32_t i = 0; i < row->serving_count; i++)
        if (row->serving[i].node == core->options.node)
            return true;
    return false;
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

/* ---- restarts ---- */

/* The position speaks for a copy whose lineage record is lost. */
bool cn_is_new_to_restart(const struct cn_core *core, const struct cn_chain *chain)
{
    bool is_by_restore = core->founding != 0 && cn_restart_epoch(chain) == core->founding + 1;
    return !is_by_restore && cn_restart_epoch(chain) > CN_LINEAGE(chain)->restart_epoch &&
           cn_is_restarted_since(chain, chain->applied);
}

bool cn_is_beyond(struct origin version, struct origin position)
{
    return version.epoch > position.epoch || version.lsn > position.lsn;
}

static struct wire_restart missed_by(const struct cn_chain *copy, const struct cn_row *row)
{
    uint64_t known = CN_LINEAGE(copy)->restart_epoch;
    return wire_restarts_after(row->restarts, row->restarts_count,
                               known > copy->applied.epoch ? known : copy->applied.epoch);
}

/* Even the oldest copy may have chunks of which the restarted chain has only outdated stubs (R102).
 */
static bool is_ahead(const struct cn_core *core, const struct cn_chain *copy,
                     const struct cn_row *row, struct wire_restart *ret_restart)
{
    *ret_restart = missed_by(copy, row);
    return ret_restart->epoch != 0 && !PLANTED(R62_NOT_SET_ASIDE) &&
           (CN_RESCUE(core)->has_policies ||
            wire_may_be_ahead(*ret_restart, copy->applied, copy->is_syncing));
}

bool cn_is_ahead_of_restart(const struct cn_core *core, const struct cn_chain *chain,
                            struct wire_restart *ret_restart)
{
    return is_ahead(core, chain, &chain->row, ret_restart) && chain->is_on_disk &&
           !cn_row_counts_on_me(core, &chain->row);
}

bool cn_awaits_policies(const struct cn_core *core, const struct cn_chain *chain)
{
    return core->map_version < chain->row.version && chain->is_on_disk &&
           missed_by(chain, &chain->row).epoch != 0 && !cn_row_counts_on_me(core, &chain->row);
}

/* ---- splits ---- */

/* What an interrupted job has left, or one that could not read all of its source. */
static bool is_unfinished(const struct cn_chain *copy)
{
    return copy->is_syncing && copy->applied.lsn == 0 && !CN_LINEAGE(copy)->is_known;
}

static bool may_be_source(const struct cn_core *core, const struct cn_chain *copy)
{
    return copy->is_on_disk && !copy->is_half && !copy->is_halted && !copy->is_undeletable &&
           (copy->id < cn_chains_founded(core) || !is_unfinished(copy)) &&
           cn_set_aside_moving(core, copy->id) == NULL;
}

/* Without a lineage record, a joiner does not show whether an earlier resync has changed it. */
static bool is_stale(const struct cn_chain *copy)
{
    return copy->role == CN_ROLE_NONE || (awaits_resync(copy) && CN_LINEAGE(copy)->is_known);
}

/* The nearest stale copy that has the chain's keys and passes the test. */
static struct cn_chain *find_ancestor(const struct cn_core *core, const struct cn_chain *chain,
                                      bool (*passes)(const struct cn_core *core,
                                                     const struct cn_chain *chain,
                                                     const struct cn_chain *source))
{
    uint32_t founded = cn_chains_founded(core);
    for (uint32_t splits = chain->row.splits; founded != 0 && splits-- > 0;) {
        struct cn_chain *copy = cn_chain_get(core, pl_split_ancestor(founded, chain->id, splits));
        if (copy != NULL && copy != chain && is_stale(copy) && may_be_source(core, copy) &&
            cn_copy_splits(core, copy) <= splits && passes(core, chain, copy))
            return copy;
    }
    return NULL;
}

/* After a role or a set-aside job, the copy no longer counts as one from before the split, and the
 * keys of other chains are deleted from it. A fully replicated child can do without them. But its
 * own resync would hide them behind a partial copy, even when it has lost all replicas later. */
static bool is_share_at_risk(const struct cn_core *core, const struct cn_chain *chain,
                             const struct cn_chain *source)
{
    struct wire_restart restart;
    uint32_t me = core->options.node;
    if (!CN_LINEAGE(source)->is_known)
        return false;
    if (chain->row.joiner.node == me)
        return true;
    return chain->row.members_count < chain->row.replicas &&
           (source->row.joiner.node == me || cn_row_counts_on_me(core, &source->row) ||
            is_ahead(core, source, &source->row, &restart));
}

bool cn_needs_share_of(const struct cn_core *core, const struct cn_chain *chain,
                       const struct cn_chain *source)
{
    struct wire_restart restart;
    return chain->row.epoch != 0 &&
           (!cn_row_has_live_member(core, &chain->row) ||
            is_ahead(core, source, &chain->row, &restart) || is_share_at_risk(core, chain, source));
}

/* What the chain has on this disk is written over only if the source is at least as new: it is what
 * an abandoned split or an interrupted job has left. A complete copy gives way only to another. */
static bool is_better(const struct cn_core *core, const struct cn_chain *chain,
                      const struct cn_chain *source)
{
    (void)core;
    if ((chain->role != CN_ROLE_NONE && !awaits_resync(chain)) || chain->is_log_kept ||
        chain->is_half || chain->is_halted || chain->is_undeletable || CN_LINEAGE(chain)->is_known)
        return false;
    if (!chain->is_on_disk || is_unfinished(chain))
        return true;
    int order = origin_compare(chain->applied, source->applied);
    return CN_LINEAGE(source)->is_known &&
           (chain->is_complete ? order < 0 && source->is_complete : order <= 0);
}

bool cn_is_superseded(const struct cn_core *core, const struct cn_chain *chain)
{
    return find_ancestor(core, chain, is_better) != NULL;
}

static bool is_to_be_made(const struct cn_core *core, const struct cn_chain *chain,
                          const struct cn_chain *source)
{
    return is_better(core, chain, source) && cn_needs_share_of(core, chain, source) &&
           !PLANTED(R62_STALE_COPY_NOT_SPLIT);
}

struct cn_chain *cn_split_source(const struct cn_core *core, const struct cn_chain *chain)
{
    return find_ancestor(core, chain, is_to_be_made);
}

bool cn_must_read_whole_share(const struct cn_core *core, const struct cn_chain *chain,
                              const struct cn_chain *source)
{
    struct wire_restart restart;
    return !cn_row_counts_on_me(core, &chain->row) && !cn_row_counts_on_me(core, &source->row) &&
           (!cn_row_has_live_member(core, &chain->row) ||
            is_ahead(core, source, &chain->row, &restart));
}

bool cn_is_share_stuck(const struct cn_core *core, const struct cn_chain *chain,
                       const struct cn_chain *source)
{
    return CN_IS_SHARE_UNREADABLE(chain) && is_to_be_made(core, chain, source) &&
           cn_must_read_whole_share(core, chain, source);
}

static bool is_unsplit_source(const struct cn_core *core, const struct cn_chain *copy)
{
    return copy->row.splits > 0 && may_be_source(core, copy) &&
           cn_copy_splits(core, copy) < copy->row.splits;
}

/* Some chain that was split off since the copy was written passes the test. */
static bool has_descendant(const struct cn_core *core, const struct cn_chain *copy,
                           bool (*passes)(const struct cn_core *core, const struct cn_chain *chain,
                                          const struct cn_chain *source))
{
    uint64_t step = (uint64_t)cn_chains_founded(core) << cn_copy_splits(core, copy);
    for (uint64_t id = copy->id + step; step != 0 && id < core->chain_count; id += step) {
        const struct cn_chain *chain = cn_chain_get(core, (uint32_t)id);
        if (chain != NULL && passes(core, chain, copy))
            return true;
    }
    return false;
}

bool cn_has_share_to_give(const struct cn_core *core, const struct cn_chain *copy)
{
    return is_unsplit_source(core, copy) &&
           (core->map_version < copy->row.version || has_descendant(core, copy, is_to_be_made));
}

bool cn_has_stuck_share(const struct cn_core *core, const struct cn_chain *copy)
{
    return (is_unsplit_source(core, copy) && has_descendant(core, copy, cn_is_share_stuck)) ||
           (cn_may_have_leftovers(core, copy) && cn_set_aside_is_stuck(core, copy, NULL));
}

/* ---- what waits ---- */

static bool is_down(const struct cn_core *core, const struct cn_chain *heir)
{
    return !cn_row_has_live_member(core, &heir->row) && cn_row_my_index(core, &heir->row) < 0;
}

/* Without a lineage record a complete heir may only have been prepared, and be behind the copy. */
static bool is_covered_by(const struct cn_core *core, const struct cn_chain *copy,
                          const struct cn_chain *heir)
{
    if (heir->proof.is_rotten || heir->is_undeletable)
        return false;
    return cn_has_share_of(core, heir, copy) ||
           (heir->is_on_disk && heir->is_complete && !heir->is_syncing &&
            (CN_LINEAGE(heir)->is_known || origin_compare(heir->applied, copy->applied) >= 0));
}

/* Older feature levels record no restart, so nothing would be set aside after the wait. */
bool cn_may_have_last_share(const struct cn_core *core, const struct cn_chain *copy)
{
    if (core->features < FEATURES_RESCUE || is_unfinished(copy) || !is_unsplit_source(core, copy))
        return false;
    for (const struct cn_chain *heir = copy; (heir = cn_heir_next(core, copy, heir->id + 1));)
        if (heir->row.epoch != 0 && cn_has_missed_split(core, copy, heir) && is_down(core, heir) &&
            !is_better(core, heir, copy) && !is_covered_by(core, copy, heir))
            return true;
    return false;
}

/* The copy's chain was restarted since the split, so its replicas may lack the leftovers
 * (heirs.h), and an heir has no live replica, so it is not known yet what that one will lose. */
static bool awaits_heir(const struct cn_core *core, const struct cn_chain *copy)
{
    if (cn_may_have_last_share(core, copy))
        return true;
    if (copy->row.restarts_count == 0)
        return false;
    const struct wire_restart *newest = &copy->row.restarts[copy->row.restarts_count - 1];
    for (const struct cn_chain *heir = copy; (heir = cn_heir_next(core, copy, heir->id + 1));)
        if (!cn_row_has_restart(&heir->row, newest) && is_down(core, heir) &&
            !cn_has_missed_split(core, copy, heir))
            return true;
    return false;
}

static bool is_stuck_and_down(const struct cn_core *core, const struct cn_chain *chain,
                              const struct cn_chain *source)
{
    return cn_is_share_stuck(core, chain, source) && !cn_row_has_live_member(core, &chain->row);
}

bool cn_awaits_child(const struct cn_core *core, const struct cn_chain *copy)
{
    return awaits_heir(core, copy) ||
           (is_unsplit_source(core, copy) && has_descendant(core, copy, is_stuck_and_down));
}

/* A map that is older than the chain's configuration may lack a restart of an heir. */
static bool are_leftovers_needed(const struct cn_core *core, const struct cn_chain *copy)
{
    return cn_may_have_leftovers(core, copy) &&
           (core->map_version < copy->row.version || cn_heir_to_search_for(core, copy) != NULL ||
            awaits_heir(core, copy) || cn_set_aside_is_stuck(core, copy, NULL));
}

bool cn_joiner_must_wait(const struct cn_core *core, const struct cn_chain *chain)
{
    return cn_split_source(core, chain) != NULL ||
           (is_stale(chain) && cn_has_share_to_give(core, chain)) ||
           (awaits_resync(chain) && !is_unfinished(chain) && is_unsplit_source(core, chain) &&
            are_leftovers_needed(core, chain));
}

static bool is_in_job(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    return chain->is_replaying || cn_set_aside_moving(core, chain->id) != NULL ||
           ((job->kind == CN_JOB_SPLIT || job->kind == CN_JOB_SET_ASIDE) &&
            (job->from == chain->id || job->to == chain->id));
}

static bool has_work(const struct cn_core *core, const struct cn_chain *chain)
{
    struct wire_restart restart;
    return is_in_job(core, chain) || cn_is_ahead_of_restart(core, chain, &restart) ||
           cn_awaits_policies(core, chain) || cn_has_share_to_give(core, chain) ||
           cn_split_source(core, chain) != NULL;
}

/* The restart that has lost a copy's leftovers is an heir's, so its own chain may have had none.
 * Leftovers count in every role, because any replica may become the head that sets them aside. */
bool cn_may_have_lost_objects(const struct cn_core *core, const struct cn_chain *chain)
{
    if (cn_heir_to_search_for(core, chain) != NULL)
        return true;
    return chain->role == CN_ROLE_NONE && chain->row.restarts_count > 0 &&
           (has_work(core, chain) || are_leftovers_needed(core, chain));
}

/* A copy that was made from its ancestor's outlives that one. Otherwise it would be made and set
 * aside again and again. */
bool cn_stale_copy_is_needed(const struct cn_core *core, const struct cn_chain *chain)
{
    return has_work(core, chain) || are_leftovers_needed(core, chain) ||
           find_ancestor(core, chain, cn_needs_share_of) != NULL;
}

bool cn_role_must_wait(const struct cn_core *core, const struct cn_chain *chain, enum cn_role role)
{
    bool has_log = chain->role != CN_ROLE_NONE || (chain->is_log_kept && !chain->is_replaying);
    bool goes_on = has_log && role != CN_ROLE_JOINER;
    bool is_joiner = chain->row.joiner.node == core->options.node;
    return !goes_on && (has_work(core, chain) || (is_joiner && are_leftovers_needed(core, chain)));
}
