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

bool cn_may_have_leftovers(const struct cn_core *core, const struct cn_chain *copy)
{
    return copy->row.splits > copy->pruned && (copy->is_on_disk || cn_is_serving(copy)) &&
           !copy->is_half && !copy->is_halted && !copy->is_undeletable &&
           oldest_splits(core, copy) < copy->row.splits;
}

struct cn_chain *cn_heir_next(const struct cn_core *core, const struct cn_chain *copy,
                              uint32_t from)
{
    uint32_t founded = cn_chains_founded(core);
    if (founded == 0 || !cn_may_have_leftovers(core, copy))
        return NULL;
    uint64_t step = (uint64_t)founded << oldest_splits(core, copy);
    uint64_t passed = from > copy->id ? (from - copy->id - 1) / step : 0;
    for (uint64_t id = copy->id + (passed + 1) * step; id < core->chain_count; id += step) {
        struct cn_chain *heir = cn_chain_get(core, (uint32_t)id);
        if (heir != NULL && pl_split_ancestor(founded, heir->id, copy->row.splits) != copy->id)
            return heir;
    }
    return NULL;
}

bool cn_has_missed_split(const struct cn_core *core, const struct cn_chain *copy,
                         const struct cn_chain *heir)
{
    uint32_t splits = cn_copy_splits(core, copy);
    return !cn_is_serving(copy) &&
           pl_split_ancestor(cn_chains_founded(core), heir->id, splits) == copy->id;
}

bool cn_has_share_of(const struct cn_core *core, const struct cn_chain *heir,
                     const struct cn_chain *copy)
{
    return CN_COPIED_FROM(heir) == copy->id + 1 && cn_has_missed_split(core, copy, heir);
}

struct cn_chain *cn_heir_of_key(const struct cn_core *core, const struct cn_chain *copy,
                                uint64_t bucket, struct slice key)
{
    uint32_t id = pl_chain(bucket, key, cn_chains_founded(core), core->chain_count);
    return id == copy->id ? NULL : cn_chain_get(core, id);
}

static bool is_same(const struct wire_restart *a, const struct wire_restart *b)
{
    return a->epoch == b->epoch && origin_compare(a->position, b->position) == 0;
}

bool cn_row_has_restart(const struct cn_row *row, const struct wire_restart *restart)
{
    for (uint32_t i = 0; i < row->restarts_count; i++)
        if (is_same(&row->restarts[i], restart))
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

/* How many of the heir's restarts can be taken for the copy's own even if they came after the
 * split. A copy that has taken part in equal restarts has nothing beyond their positions. Without a
 * position it may have anything. */
static uint32_t count_equivalent(const struct cn_row *own, const struct cn_row *heir)
{
    uint32_t count = 0;
    while (count < own->restarts_count && count < heir->restarts_count &&
           is_same(&own->restarts[count], &heir->restarts[count]) &&
           !origin_is_none(heir->restarts[count].position))
        count++;
    return count;
}

/* A restart in both lists is from before the split, because the masters give later ones different
 * epochs. Below feature level 10 they do not, and no restart shows the level it was ordered at. */
struct wire_restart cn_heir_restart(const struct cn_core *core, const struct cn_chain *copy,
                                    const struct cn_chain *heir)
{
    const struct cn_row *row = &heir->row;
    uint32_t count =
        CN_RESCUE(core)->may_share_epochs ? count_equivalent(&copy->row, row) : row->restarts_count;
    uint64_t inherited = 0;
    for (uint32_t i = 0; i < count; i++)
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

/* The position of a copy from before the split belongs to the heir's history too. */
static bool may_have_lost(const struct cn_core *core, const struct cn_chain *copy,
                          const struct cn_chain *heir)
{
    struct wire_restart restart = cn_heir_restart(core, copy, heir);
    if (restart.epoch == 0 || !cn_has_missed_split(core, copy, heir))
        return restart.epoch != 0;
    return !PLANTED(R62_STALE_COPY_NOT_SPLIT) &&
           (CN_RESCUE(core)->has_policies ||
            wire_may_be_ahead(restart, copy->applied, copy->is_syncing));
}

struct cn_chain *cn_heir_to_search_for(const struct cn_core *core, const struct cn_chain *copy)
{
    const struct cn_leftovers *done = CN_LEFTOVERS(copy);
    uint32_t from = done->restarts == cn_heirs_restarts(core, copy) ? done->next_heir : 0;
    struct cn_chain *heir = cn_heir_next(core, copy, from);
    while (heir != NULL && !may_have_lost(core, copy, heir))
        heir = cn_heir_next(core, copy, heir->id + 1);
    return heir;
}

/* A map that is older than an heir's configuration may lack a coding policy (R102). */
bool cn_heirs_are_searched(const struct cn_core *core, const struct cn_chain *copy)
{
    for (const struct cn_chain *heir = copy; (heir = cn_heir_next(core, copy, heir->id + 1));)
        if (core->map_version < heir->row.version)
            return false;
    return cn_heir_to_search_for(core, copy) == NULL;
}

void cn_heirs_note_searched(const struct cn_core *core, struct cn_chain *copy)
{
    struct cn_leftovers *done = CN_LEFTOVERS(copy);
    uint64_t restarts = cn_heirs_restarts(core, copy);
    if (done->restarts != restarts)
        *done = (struct cn_leftovers){.restarts = restarts};
    done->next_heir = core->chain_count;
}
