#include "config_master/core/leader/corruption.h"

#include "base/features.h"
#include "base/text.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/rescue.h"
#include "config_master/core/state/membership.h"

/* Replicas ask a node that has returned for their lost chunks within this time. */
enum { ASKED_US = 5000000 };

/* The first replica or joiner of the chain that reports the flag; 0: none does. */
static uint32_t reporter(const struct cm_core *core, uint32_t chain, uint32_t flag)
{
    const struct plan_row *row = &core->state->chains[chain].active;
    for (uint32_t i = 0; i < CM_SEEN; i++) {
        const struct cm_seen *seen = &core->books[chain].seen[i];
        if ((seen->flags & flag) != 0 && cm_row_names_process(row, seen->member))
            return seen->member.node;
    }
    return 0;
}

static bool was_asked(const struct cm_core *core, uint32_t node)
{
    const struct cm_live *live = map_get(&core->lives, node);
    return live != NULL && cm_is_alive(core, node) &&
           core->now_us >= live->alive_since_us + ASKED_US;
}

bool cm_corruption_holds_split(const struct cm_core *core, uint32_t chain)
{
    if (reporter(core, chain, WIRE_REPORT_SEEKS) != 0)
        return true;
    if (reporter(core, chain, WIRE_REPORT_CORRUPT) == 0)
        return false;
    for (uint32_t i = 0; i < core->state->node_count; i++)
        if (!was_asked(core, core->state->nodes[i]->id))
            return true;
    return reporter(core, chain, WIRE_REPORT_LOST) == 0;
}

static bool has_reported(const struct cm_core *core, uint32_t chain, struct wire_member member,
                         uint32_t flags)
{
    for (uint32_t i = 0; i < CM_SEEN; i++)
        if (cm_member_equal(core->books[chain].seen[i].member, member))
            return (core->books[chain].seen[i].flags & flags) != 0;
    return false;
}

bool cm_corruption_lacks_records(const struct cm_core *core, uint32_t chain,
                                 struct wire_member member)
{
    return has_reported(core, chain, member, WIRE_REPORT_ROTTEN | WIRE_REPORT_SEEKS);
}

static bool head_reports(const struct cm_core *core, uint32_t chain, uint32_t flag)
{
    return has_reported(core, chain, core->state->chains[chain].active.members[0], flag);
}

/* A replica reads the chain's loss record only when it begins to serve. */
static bool is_head_serving(const struct cm_core *core, uint32_t chain)
{
    struct wire_member head = core->state->chains[chain].active.members[0];
    const struct cm_seen *seen = cm_seen_find(core, chain, head.node);
    return seen != NULL && cm_member_equal(seen->member, head) &&
           (seen->flags & WIRE_REPORT_HOLDS) == 0;
}

bool cm_corruption_spares(const struct cm_core *core, uint32_t chain, uint32_t node)
{
    if (core->state->features < FEATURES_LOSSES)
        return false;
    if (!is_head_serving(core, chain) || cm_corruption_cancels_joiner(core, chain) ||
        (head_reports(core, chain, WIRE_REPORT_SEEKS) && cm_rescue_may_donate(core, node, chain)))
        return true;
    uint32_t founded = core->state->chains_founded;
    if (founded == 0 || !cm_rescue_is_unsplit(core, node, chain))
        return false;
    for (uint32_t other = chain + founded; other < core->book_count; other += founded)
        if (head_reports(core, other, WIRE_REPORT_SEEKS))
            return true;
    return false;
}

bool cm_corruption_cancels_joiner(const struct cm_core *core, uint32_t chain)
{
    return head_reports(core, chain, WIRE_REPORT_SEEKS) &&
           head_reports(core, chain, WIRE_REPORT_ROTTEN);
}

void cm_corruption_print(const struct cm_core *core, uint32_t chain, struct text *text)
{
    const struct plan_row *row = &core->state->chains[chain].active;
    uint32_t lost = reporter(core, chain, WIRE_REPORT_LOST);
    uint32_t rotten = reporter(core, chain, WIRE_REPORT_ROTTEN);
    uint32_t corrupt = reporter(core, chain, WIRE_REPORT_CORRUPT);
    if (lost != 0)
        text_append(text,
                    "Chain %u has corrupt data of which no running node has an intact copy: start "
                    "any node that is down; `catena admin damaged` lists it. ",
                    chain);
    else if (rotten != 0 && rotten == row->joiner.node)
        text_append(text, "node %u has a corrupt replica of chain %u and does not serve it. ",
                    rotten, chain);
    else if (rotten != 0 && row->members_count > 1)
        text_append(text,
                    "node %u found corruption in its replica of chain %u, which is being repaired "
                    "from the other replicas: do not restart them until then. ",
                    rotten, chain);
    else if (rotten != 0)
        text_append(text,
                    "node %u found corruption in chain %u and has the only replica: start any node "
                    "that is down. See \"Corruption\" in docs/guides/troubleshooting.md. ",
                    rotten, chain);
    else if (corrupt != 0)
        text_append(text, "node %u is repairing corrupt chunks of chain %u from other nodes. ",
                    corrupt, chain);
}
