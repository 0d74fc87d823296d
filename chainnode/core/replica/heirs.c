#include "chainnode/core/replica/heirs.h"

#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"
#include "placement/placement.h"
#include "wire/restarts.h"

uint32_t cn_copy_splits(const struct cn_core *core, const struct cn_chain *copy)
{
    uint32_t splits = CN_LINEAGE(copy)->is_known ? CN_LINEAGE(copy)->splits : copy->pruned;
    uint64_t founded = cn_chains_founded(core);
    while (founded != 0 && copy->id >= founded << splits)
        splits++;
    return splits;
}

/* The copy has no records of keys that its chain gave away before this many splits. */
static uint32_t oldest_splits(const struct cn_core *core, const struct cn_chain *copy)
{
    uint64_t founded = cn_chains_founded(core);
    uint32_t splits = copy->pruned;
    while (founded != 0 && copy->id >= founded << splits)
        splits++;
    return splits;
}

/* The keys of a split that a stale replica has missed are copied out as a whole (lineage.h). */
static uint32_t newest_splits(const struct cn_core *core, const struct cn_chain *copy)
{
    return copy->role == CN_ROLE_NONE ? cn_copy_splits(core, copy) : copy->row.splits;
}

bool cn_may_have_leftovers(const struct cn_core *core, const struct cn_chain *copy)
{
    return copy->row.splits > copy->pruned && (copy->is_on_disk || cn_is_serving(copy)) &&
           !copy->is_half && !copy->is_halted && !copy->is_undeletable &&
           oldest_splits(core, copy) < newest_splits(core, copy);
}

struct cn_chain *cn_heir_next(const struct cn_core *core, const struct cn_chain *copy,
                              uint32_t from)
{
    uint32_t founded = cn_chains_founded(core);
    if (founded == 0 || !cn_may_have_leftovers(core, copy))
        return NULL;
    uint32_t splits = newest_splits(core, copy);
    uint64_t step = (uint64_t)founded << oldest_splits(core, copy);
    uint64_t passed = from > copy->id ? (from - copy->id - 1) / step : 0;
    for (uint64_t id = copy->id + (passed + 1) * step; id < core->chain_count; id += step) {
        struct cn_chain *heir = cn_chain_get(core, (uint32_t)id);
        if (heir != NULL && pl_split_ancestor(founded, heir->id, splits) != copy->id)
            return heir;
    }
    return NULL;
}

struct cn_chain *cn_heir_of_key(const struct cn_core *core, const struct cn_chain *copy,
                                uint64_t bucket, struct slice key)
{
    uint32_t id = pl_chain(bucket, key, cn_chains_founded(core), core->chain_count);
    return id == copy->id ? NULL : cn_chain_get(core, id);
}

bool cn_row_has_restart(const struct cn_row *row, const struct wire_restart *restart)
{
    for (uint32_t i = 0; i < row->restarts_count; i++)
        if (row->restarts[i].epoch == restart->epoch &&
            origin_compare(row->restarts[i].position, restart->position) == 0)
            return true;
    return false;
}

/* The lineage record also names a restart for which the copy has only set its own keys aside. That
 * leaves the copy incomplete, at a position from before the restart. */
static bool has_taken_part(const struct cn_chain *copy, const struct wire_restart *restart)
{
    return restart->epoch <= CN_LINEAGE(copy)->restart_epoch &&
           (!copy->is_syncing || restart->epoch <= copy->applied.epoch);
}

/* A restart in both lists is from before the split, because the masters give later ones different
 * epochs. Below feature level 10 they do not; the copy's own history then has to show it. */
struct wire_restart cn_heir_restart(const struct cn_chain *copy, const struct cn_chain *heir)
{
    const struct cn_row *row = &heir->row;
    uint64_t inherited = 0;
    for (uint32_t i = 0; i < row->restarts_count; i++)
        if (has_taken_part(copy, &row->restarts[i]) &&
            cn_row_has_restart(&copy->row, &row->restarts[i]))
            inherited = row->restarts[i].epoch;
    if (PLANTED(R62_NOT_SET_ASIDE))
        return (struct wire_restart){0};
    return wire_restarts_after(row->restarts, row->restarts_count, inherited);
}

uint64_t cn_heirs_restarts(const struct cn_core *core, const struct cn_chain *copy)
{
    uint64_t sum = 0;
    for (const struct cn_chain *heir = copy; (heir = cn_heir_next(core, copy, heir->id + 1));)
        sum += cn_restart_epoch(heir);
    return sum;
}

struct cn_chain *cn_heir_to_search_for(const struct cn_core *core, const struct cn_chain *copy)
{
    const struct cn_leftovers *done = CN_LEFTOVERS(copy);
    uint32_t from = done->restarts == cn_heirs_restarts(core, copy) ? done->next_heir : 0;
    struct cn_chain *heir = cn_heir_next(core, copy, from);
    while (heir != NULL && cn_heir_restart(copy, heir).epoch == 0)
        heir = cn_heir_next(core, copy, heir->id + 1);
    return heir;
}
