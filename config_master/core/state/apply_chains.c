#include "config_master/core/state/apply_chains.h"

#include "base/contract.h"
#include "base/planted.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"
#include "config_master/core/state/node_history.h"
#include "config_master/core/state/restarts.h"
#include "config_master/core/state/retired_table.h"
#include "placement/placement.h"

/* A move is over when the one that was to go has left, or when there is nobody in its place: then
 * it stays (D31). */
static void end_move(struct cm_chain *chain)
{
    const struct plan_row *row = &chain->active;
    bool has_substitute = row->joiner.node != 0 || row->members_count > row->replicas;
    if (!has_substitute || !cm_row_has_node(row, chain->leaver))
        chain->leaver = 0;
}

/* Readers of the new row are noted; who stays keeps what was noted (R29). */
void cm_apply_install_row(struct cm_apply *apply, struct cm_chain *chain,
                          const struct plan_row *row)
{
    uint64_t epochs[BOUND_CHAIN_MEMBERS] = {0};
    for (uint32_t i = 0; i < row->members_count; i++) {
        uint32_t old =
            cm_member_find(chain->active.members, chain->active.members_count, row->members[i]);
        if (old < chain->active.members_count)
            epochs[i] = chain->reader_epochs[old];
        if (i + 1 == row->members_count || (row->any_replica && !PLANTED(R17_TAILS_NOTED)))
            epochs[i] = row->epoch;
    }
    for (uint32_t i = 0; i < chain->active.members_count; i++) {
        struct wire_member member = chain->active.members[i];
        struct cm_node *node = cm_state_node(apply->state, member.node);
        /* R28: who was removed uses no lease before its map tells it so. */
        if (node != NULL && !cm_row_has_member(row, member))
            node->fence_version = apply->index;
    }
    if (!cm_member_equal(chain->active.members[0], row->members[0]))
        apply->state->head_version = apply->index;
    if (chain->active.epoch != 0 && row->restarts_count > 0 &&
        row->restarts[row->restarts_count - 1].epoch > chain->active.epoch)
        apply->state->restart_version = apply->index;
    cm_history_row_changes(apply->state, chain, row, apply->index);
    const struct plan_row before = chain->active;
    chain->active = *row;
    cm_retired_row_changed(apply->state, &before, row);
    memcpy(chain->reader_epochs, epochs, sizeof epochs);
    end_move(chain);
    cm_state_touch_chain(apply->state, chain, apply->index);
}

static void drop_decided(struct cm_chain *chain)
{
    chain->has_decided = false;
    list_remove(&chain->decided_link);
}

/* Only a restart skips epochs (R62). */
static bool row_is_sound(const struct cm_state *state, const struct cm_chain *chain,
                         const struct plan_row *row)
{
    uint64_t next = (chain->has_decided ? chain->decided.epoch : chain->active.epoch) + 1;
    struct wire_row wire = plan_row_to_wire(row);
    struct plan_row checked;
    return row->chain == chain->active.chain && row->members_count > 0 && row->serving_count > 0 &&
           (row->epoch == next ||
            row->epoch == cm_restarts_unique_epoch(state, row->chain, next)) &&
           plan_row_from_wire(&wire, &checked) == ERR_OK;
}

/* S8: an immediate change removes no member. */
static bool keeps_members(const struct plan_row *before, const struct plan_row *after)
{
    for (uint32_t i = 0; i < before->members_count; i++) {
        if (!cm_row_has_member(after, before->members[i]))
            return false;
    }
    return true;
}

static bool split_fits(const struct cm_state *state, const struct cm_change *change)
{
    const struct plan_row *row = &state->chains[change->chain].active;
    return state->chains_wanted > state->chain_count && change->twin == state->chain_count &&
           change->chain == pl_split_parent(state->chains_founded, state->chain_count) &&
           row->frozen && row->joiner.node == 0;
}

/* The same members in an epoch of the same number, so that versions grow (S4), with the same
 * history behind them (R34). */
static void split_off(struct cm_apply *apply, const struct cm_change *change)
{
    struct cm_state *state = apply->state;
    const struct cm_chain *parent = &state->chains[change->chain];
    struct cm_chain *twin = &state->chains[state->chain_count++];
    INVARIANT(state->chain_count <= state->chain_capacity);
    twin->mark = parent->mark;
    twin->mark_digest = parent->mark_digest;
    twin->mark_since = parent->mark_since;
    twin->shrunk_index = parent->shrunk_index;
    struct plan_row row = parent->active;
    row.chain = change->twin;
    cm_apply_install_row(apply, twin, &row);
    if (state->chain_count == state->chains_wanted)
        state->chains_wanted = 0;
    cm_apply_on_chains(apply);
    cm_apply_on_row(apply, change->twin, change->kind);
}

bool cm_apply_change(struct cm_apply *apply, const struct cm_change *change)
{
    struct cm_state *state = apply->state;
    if (change->chain >= state->chain_count)
        return false;
    struct cm_chain *chain = &state->chains[change->chain];
    uint64_t decided = chain->has_decided ? chain->decided.epoch : 0;
    if (change->expected_epoch != chain->active.epoch || change->expected_decided != decided)
        return false; /* planned from a row that is not the newest any more */
    struct plan_row row = change->row;
    cm_restarts_inherit(&row, chain->has_decided ? &chain->decided : &chain->active);
    switch (change->kind) {
    case CM_CHANGE_DECIDE:
        if (!row_is_sound(state, chain, &row))
            return false;
        row.version = apply->index;
        if (chain->has_decided)
            list_remove(&chain->decided_link);
        chain->decided = row;
        chain->has_decided = true;
        list_append(&state->decided_chains, &chain->decided_link);
        break;
    case CM_CHANGE_ACTIVATE:
        if (!chain->has_decided)
            return false;
        row = chain->decided;
        memset(row.serving, 0, sizeof row.serving);
        memcpy(row.serving, row.members, row.members_count * sizeof row.members[0]);
        row.serving_count = row.members_count;
        drop_decided(chain);
        cm_apply_install_row(apply, chain, &row);
        break;
    case CM_CHANGE_SET:
    case CM_CHANGE_MOVE:
        if (chain->has_decided || !row_is_sound(state, chain, &row) ||
            !keeps_members(&chain->active, &row))
            return false;
        if (change->kind == CM_CHANGE_MOVE)
            chain->leaver = change->leaver;
        cm_apply_install_row(apply, chain, &row);
        break;
    case CM_CHANGE_SPLIT:
        if (chain->has_decided || !row_is_sound(state, chain, &row) ||
            !keeps_members(&chain->active, &row) || !split_fits(state, change))
            return false;
        cm_apply_install_row(apply, chain, &row);
        split_off(apply, change);
        break;
    }
    cm_apply_on_row(apply, change->chain, change->kind);
    return true;
}

void cm_apply_rows(struct cm_apply *apply, const struct cm_item *item)
{
    struct codec reader = item->u.rows.encoded;
    for (uint32_t i = 0; i < item->u.rows.count; i++) {
        struct cm_change change;
        cm_change_pass(&reader, &change);
        cm_apply_change(apply, &change);
    }
}

void cm_apply_chain_marks(struct cm_apply *apply, const struct cm_item *item)
{
    struct codec reader = item->u.chain_marks.encoded;
    for (uint32_t i = 0; i < item->u.chain_marks.count; i++) {
        struct cm_mark mark;
        cm_mark_pass(&reader, &mark);
        if (mark.chain >= apply->state->chain_count)
            continue;
        struct cm_chain *chain = &apply->state->chains[mark.chain];
        if (mark.epoch < chain->mark_since || mark.committed <= chain->mark ||
            PLANTED(R34_MARK_NOT_REPLICATED))
            continue;
        chain->mark = mark.committed;
        chain->mark_digest = mark.digest;
    }
}
