#include "config_master/core/leader/replan.h"

#include "base/contract.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/state/membership.h"

static void enqueue(struct cm_core *core, uint32_t chain)
{
    if (!core->is_leader || core->books[chain].is_dirty)
        return;
    core->books[chain].is_dirty = true;
    core->dirty[core->dirty_count++] = chain;
}

void cm_replan_chain(struct cm_core *core, uint32_t chain)
{
    PRE(chain < core->book_count);
    enqueue(core, chain);
    core->books[chain].wants_room_only = false;
}

void cm_replan_node(struct cm_core *core, uint32_t node)
{
    for (uint32_t i = 0; i < core->book_count; i++) {
        if (cm_chain_names_node(&core->state->chains[i], node))
            cm_replan_chain(core, i);
    }
}

void cm_replan_all(struct cm_core *core)
{
    for (uint32_t i = 0; i < core->book_count; i++)
        cm_replan_chain(core, i);
}

/* Resyncs are limited, and go to the chains in the order of the queue. So chains that refuse writes
 * come first (R197). */
static void enqueue_short(struct cm_core *core, bool is_for_room)
{
    for (int pass = 0; pass < 2; pass++) {
        for (uint32_t i = 0; i < core->book_count; i++) {
            const struct cm_chain *chain = &core->state->chains[i];
            struct cm_chain_book *book = &core->books[i];
            bool is_first = chain->active.members_count < chain->active.write_floor;
            if (!cm_chain_is_short(chain) || is_first != (pass == 0))
                continue;
            book->wants_room_only = is_for_room && (!book->is_dirty || book->wants_room_only);
            enqueue(core, i);
        }
    }
}

void cm_replan_short(struct cm_core *core)
{
    enqueue_short(core, false);
}

void cm_replan_room(struct cm_core *core)
{
    enqueue_short(core, true);
}

void cm_replan_at(struct cm_core *core, uint64_t when_us)
{
    if (when_us < core->plan_wake_us)
        core->plan_wake_us = when_us;
}

void cm_replan_tick(struct cm_core *core)
{
    if (!core->is_leader || core->now_us < core->plan_wake_us)
        return;
    core->plan_wake_us = UINT64_MAX;
    for (uint32_t i = 0; i < core->book_count; i++) {
        const struct cm_chain *chain = &core->state->chains[i];
        if (chain->has_decided || core->books[i].gather_since_us != 0 ||
            core->books[i].was_refused || core->books[i].spares_silent ||
            chain->active.members_count < chain->active.replicas)
            cm_replan_chain(core, i);
        core->books[i].was_refused = core->books[i].spares_silent = false;
    }
}

void cm_replan_reset(struct cm_core *core)
{
    core->dirty_count = 0;
    core->nodes_dirty = false;
    core->plan_wake_us = UINT64_MAX;
}
