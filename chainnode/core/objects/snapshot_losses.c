#include "chainnode/core/objects/snapshot_losses.h"

#include "base/hash.h"
#include "chainnode/core/format/cut_list.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/state/losses.h"

static struct cn_snapshot_loss *add(struct cn_snapshot_losses *losses, struct slice from,
                                    struct slice to, struct origin until, bool is_located)
{
    losses->items = mem_realloc(losses->items, (losses->count + 1) * sizeof *losses->items);
    uint32_t at = losses->count++;
    for (; at > 0 && slice_compare(buf_slice(losses->items[at - 1].to), to) > 0; at--)
        losses->items[at] = losses->items[at - 1];
    losses->items[at] =
        (struct cn_snapshot_loss){buf_copy(from), buf_copy(to), until, until, is_located};
    return &losses->items[at];
}

static void add_everything(struct cn_snapshot_losses *losses, struct origin until)
{
    struct cn_key from = cn_key_chain(losses->chain);
    struct cn_key to = cn_key_chain(losses->chain + 1);
    add(losses, cn_key_slice(&from), cn_key_slice(&to), until, false);
}

/* A single key is no further loss if it only names a record of a range, or if only its value is
 * corrupt. */
static void add_range(struct cn_snapshot_losses *losses, const struct cn_chain *chain,
                      const struct cn_lost_range *range)
{
    bool is_open = origin_is_none(range->given_up);
    struct origin until = is_open ? CN_ENDED_LAST : range->given_up;
    for (uint32_t i = 0; range->is_key && i < losses->count; i++) {
        const struct cn_snapshot_loss *loss = &losses->items[i];
        if (loss->is_located && origin_compare(loss->until, until) >= 0 &&
            slice_compare(buf_slice(loss->from), range->from) <= 0 &&
            slice_compare(range->to, buf_slice(loss->to)) <= 0)
            return;
    }
    if (is_open && !cn_losses_meet(chain, range->family, range->from, range->to, CN_PRESENT))
        return;
    struct cn_snapshot_loss *loss = add(losses, range->from, range->to, until, true);
    if (!origin_is_none(range->declared))
        loss->kept_until = range->declared;
}

struct cn_snapshot_losses cn_snapshot_losses_of(const struct cn_chain *chain)
{
    struct cn_snapshot_losses losses = {.chain = chain->id};
    for (uint32_t i = 0; i < chain->row.restarts_count; i++) {
        const struct wire_restart *restart = &chain->row.restarts[i];
        /* A loss record explains one restart, not the older ones that were merged into it. */
        bool may_be_merged = i == 0 && chain->row.restarts_count == BOUND_RESTARTS;
        bool is_explained = !may_be_merged && cn_losses_explain_restart(chain, restart->epoch);
        if (origin_is_none(restart->position) && !is_explained && !PLANTED(R90_RESTART_IGNORED))
            add_everything(&losses, (struct origin){restart->epoch, 0});
    }
    if (cn_losses_are_unbounded(chain))
        add_everything(&losses, CN_ENDED_LAST);
    uint32_t cursor = 0;
    for (struct cn_lost_range range; cn_losses_next(chain, &cursor, &range);)
        if (range.family == CN_FAMILY_OBJECTS)
            add_range(&losses, chain, &range);
    return losses;
}

void cn_snapshot_losses_release(struct cn_snapshot_losses *losses)
{
    for (uint32_t i = 0; i < losses->count; i++) {
        buf_unref(losses->items[i].from);
        buf_unref(losses->items[i].to);
    }
    mem_free(losses->items);
    *losses = (struct cn_snapshot_losses){0};
}

uint64_t cn_snapshot_losses_digest(const struct cn_chain *chain)
{
    struct cn_snapshot_losses losses = cn_snapshot_losses_of(chain);
    uint64_t digest = 0;
    for (uint32_t i = 0; i < losses.count; i++) {
        const struct cn_snapshot_loss *loss = &losses.items[i];
        digest = hash_bytes(
            buf_slice(loss->from),
            hash_bytes(buf_slice(loss->to), digest + loss->until.lsn + loss->kept_until.lsn));
    }
    cn_snapshot_losses_release(&losses);
    return digest;
}

bool cn_snapshot_loss_concerns(const struct cn_snapshot_loss *loss, struct origin cut, bool is_kept)
{
    bool is_real = origin_compare(cut, CN_CUT_TO_COME) != 0;
    return origin_compare(cut, is_kept && is_real ? loss->kept_until : loss->until) < 0;
}

bool cn_snapshot_losses_meet(const struct cn_snapshot_losses *losses, struct origin cut,
                             struct cn_key from, struct cn_key to)
{
    if (slice_compare(cn_key_slice(&from), cn_key_slice(&to)) >= 0)
        return false;
    bool is_kept = cn_is_kept(bytes_get_u64(from.bytes + sizeof losses->chain));
    for (uint32_t i = 0; i < losses->count; i++) {
        const struct cn_snapshot_loss *loss = &losses->items[i];
        if (cn_snapshot_loss_concerns(loss, cut, is_kept) &&
            slice_compare(cn_key_slice(&from), buf_slice(loss->to)) < 0 &&
            slice_compare(buf_slice(loss->from), cn_key_slice(&to)) < 0)
            return true;
    }
    return false;
}

static struct cn_key bound_of(uint32_t chain, uint64_t range, struct slice name)
{
    return (range & CN_SHADOW_BIT) != 0 ? cn_key_versions(chain, range, name)
                                        : cn_key_object(chain, range, name);
}

bool cn_snapshot_losses_meet_names(const struct cn_snapshot_losses *losses, struct origin cut,
                                   uint64_t range, struct slice first, struct slice end)
{
    if (losses->count == 0)
        return false;
    struct cn_key from = bound_of(losses->chain, range, first);
    struct cn_key to = bound_of(losses->chain, end.length > 0 ? range : range + 1, end);
    return cn_snapshot_losses_meet(losses, cut, from, to) ||
           (cn_snapshot_losses_meet(losses, cut, cn_key_kept_bound(range, cn_key_slice(&from)),
                                    cn_key_kept_bound(range, cn_key_slice(&to))) &&
            !PLANTED(R140_KEPT_LOSS_IGNORED));
}

bool cn_snapshot_losses_meet_cuts(const struct cn_snapshot_losses *losses, struct origin cut,
                                  uint64_t bucket)
{
    if (losses->count == 0)
        return false;
    struct cn_key key = cn_key_object(losses->chain, cn_in_space(CN_SPACE_CUTS, bucket),
                                      slice_of_text(CN_CUT_LIST_NAME));
    struct cn_key behind = key;
    behind.bytes[behind.length++] = 0;
    return cn_snapshot_losses_meet(losses, cut, key, behind);
}

bool cn_snapshot_losses_spare(const struct cn_snapshot_losses *losses, struct origin cut,
                              struct slice key, struct origin ended)
{
    for (uint32_t i = 0; i < losses->count; i++) {
        const struct cn_snapshot_loss *loss = &losses->items[i];
        if (!loss->is_located && origin_compare(loss->until, CN_ENDED_LAST) == 0)
            continue; /* such a replica serves what it can read (R42) */
        if (origin_compare(cut, loss->until) < 0 && origin_compare(ended, loss->until) >= 0 &&
            slice_compare(key, buf_slice(loss->from)) >= 0 &&
            slice_compare(key, buf_slice(loss->to)) < 0)
            return false;
    }
    return true;
}
