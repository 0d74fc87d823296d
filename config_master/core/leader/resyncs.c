#include "config_master/core/leader/resyncs.h"

#include <string.h>

#include "base/contract.h"
#include "base/generic/u64.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/rescue.h"
#include "config_master/core/leader/space.h"
#include "config_master/core/leader/topology.h"

enum cm_resync_kind cm_resync_kind_for(enum join_copy copy)
{
    return copy >= JOIN_COPY_COMPLETE ? CM_RESYNC_RETURN : CM_RESYNC_FULL;
}

enum join_copy cm_resync_began_with(const struct cm_core *core, const struct plan_row *row)
{
    enum join_copy copy = core->books[row->chain].joiner_copy;
    return copy == JOIN_COPY_NONE ? JOIN_COPY_PART : copy;
}

static void count_at_both_ends(struct cm_core *core, const struct plan_row *row, uint32_t node,
                               enum cm_resync_kind kind, uint64_t advanced_us)
{
    struct cm_live *tail = cm_live(core, row->members[row->members_count - 1].node);
    struct cm_live *joiner = cm_live(core, node);
    struct cm_live *const ends[] = {tail, joiner};
    for (size_t i = 0; i < ARRAY_COUNT(ends); i++) {
        if (ends[i] == NULL)
            continue;
        struct cm_resyncs *resyncs = &ends[i]->resyncs[kind];
        resyncs->count++;
        resyncs->advanced_us = u64_max(resyncs->advanced_us, advanced_us);
    }
    if (joiner != NULL)
        joiner->load++;
}

void cm_resyncs_count(struct cm_core *core)
{
    size_t cursor = 0;
    struct cm_live *live;
    while ((live = map_next(&core->lives, &cursor, NULL)) != NULL) {
        live->load = 0;
        memset(live->resyncs, 0, sizeof live->resyncs);
    }
    for (uint32_t i = 0; i < core->state->chain_count; i++) {
        const struct cm_chain *chain = &core->state->chains[i];
        const struct cm_chain_book *book = &core->books[i];
        const struct plan_row *row = &chain->active;
        for (uint32_t k = 0; k < row->members_count; k++) {
            live = cm_live(core, row->members[k].node);
            if (live != NULL)
                live->load++;
        }
        if (row->joiner.node != 0)
            count_at_both_ends(core, row, row->joiner.node,
                               chain->leaver != 0
                                   ? CM_RESYNC_MOVE
                                   : cm_resync_kind_for(cm_resync_began_with(core, row)),
                               u64_max(book->changed_us, book->jobs.copy.advanced_us));
    }
    cm_topology_weigh(core);
    cm_space_count(core);
}

void cm_resyncs_add(struct cm_core *core, const struct plan_row *row, uint32_t node,
                    enum cm_resync_kind kind)
{
    count_at_both_ends(core, row, node, kind, core->now_us);
    cm_space_claim(core, cm_live(core, node), row->chain);
}

static bool has_room(struct cm_core *core, uint32_t node, enum cm_resync_kind kind)
{
    const struct cm_live *live = cm_live(core, node);
    return live != NULL && live->resyncs[kind].count < core->options.joins_per_node_max;
}

bool cm_resyncs_have_room(struct cm_core *core, const struct plan_row *row)
{
    uint32_t tail = row->members[row->members_count - 1].node;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        uint32_t node = core->state->nodes[i]->id;
        enum cm_resync_kind kind = cm_resync_kind_for(cm_rescue_copy(core, node, row->chain));
        if (!cm_row_has_node(row, node) && has_room(core, tail, kind) && has_room(core, node, kind))
            return true;
    }
    return false;
}
