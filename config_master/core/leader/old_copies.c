#include "config_master/core/leader/old_copies.h"

#include "base/features.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/corruption.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/moves.h"
#include "config_master/core/leader/rescue.h"
#include "config_master/core/state/membership.h"

enum { BAD_FLAGS = WIRE_REPORT_ROTTEN | WIRE_REPORT_DAMAGED | WIRE_REPORT_HALTED };

void cm_old_copies_told(struct cm_core *core, const struct wire_chain_report *report)
{
    if ((report->flags & BAD_FLAGS) != 0)
        core->books[report->chain].unsound_us = core->now_us;
}

/* The member lives, has been in reach since then, and has entered this row. It got there with a
 * copy that was proven (R40), and its neighbours compare their sums all the time (R41). */
static bool is_sound(struct cm_core *core, const struct plan_row *row, struct wire_member member,
                     uint64_t since_us)
{
    const struct cm_live *live = cm_live(core, member.node);
    if (live == NULL || live->incarnation != member.incarnation || !live->is_reported ||
        !cm_is_alive(core, member.node) || live->alive_since_us > since_us ||
        cm_acknowledged_epoch(core, row->chain, member) != row->epoch)
        return false;
    for (uint32_t i = 0; i < CM_SEEN; i++) {
        const struct cm_seen *seen = &core->books[row->chain].seen[i];
        if (cm_member_equal(seen->member, member))
            return (seen->flags & (BAD_FLAGS | WIRE_REPORT_SYNCING)) == 0;
    }
    return false;
}

static bool is_needless(struct cm_core *core, uint32_t node, uint32_t number, uint64_t epoch)
{
    if (number >= core->book_count || core->state->features < FEATURES_MOVES)
        return false;
    const struct cm_chain *chain = &core->state->chains[number];
    const struct plan_row *row = &chain->active;
    const struct cm_chain_book *book = &core->books[number];
    uint64_t grace_us =
        cm_state_setting(core->state, "delete-after", CM_DELETE_AFTER_SECONDS) * 1000000;
    uint64_t unsound_us = book->unsound_us > core->since_us ? book->unsound_us : core->since_us;
    uint32_t to = 0;
    if (row->epoch != epoch || cm_row_names_node(row, node) || chain->has_decided || row->frozen ||
        row->joiner.node != 0 || cm_moves_leaver(core, number, &to) != 0 || book->proposal != 0 ||
        row->members_count < row->replicas || row->members_count < core->state->replicas ||
        cm_chain_is_halted(core, number) || cm_corruption_needs_stale(core, number) ||
        core->now_us < unsound_us + grace_us)
        return false;
    for (uint32_t i = 0; i < row->members_count; i++)
        if (!is_sound(core, row, row->members[i], core->now_us - grace_us))
            return false;
    return true;
}

void cm_old_copies_order(struct cm_core *core, const struct wire_heartbeat *beat,
                         struct wire_beat_reply *reply)
{
    if (beat->old_epoch == 0 || !is_needless(core, beat->node, beat->old_chain, beat->old_epoch))
        return;
    cm_rescue_give_up(core, beat->node, beat->old_chain, beat->old_epoch);
    reply->old_chain = beat->old_chain;
    reply->old_epoch = beat->old_epoch;
}
