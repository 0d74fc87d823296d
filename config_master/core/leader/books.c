#include "config_master/core/leader/books.h"

#include "base/buf.h"
#include "config_master/core/leader/context.h"

const struct cm_seen *cm_seen_find(const struct cm_core *core, uint32_t chain, uint32_t node)
{
    for (uint32_t i = 0; i < CM_SEEN; i++) {
        if (core->books[chain].seen[i].member.node == node)
            return &core->books[chain].seen[i];
    }
    return NULL;
}

uint64_t cm_acknowledged_epoch(const struct cm_core *core, uint32_t chain,
                               struct wire_member member)
{
    const struct cm_seen *seen = cm_seen_find(core, chain, member.node);
    return seen != NULL && cm_member_equal(seen->member, member) ? seen->epoch : 0;
}

bool cm_seen_is_member(const struct cm_core *core, uint32_t chain, const struct cm_seen *seen)
{
    const struct plan_row *row = &core->state->chains[chain].active;
    return cm_row_has_member(row, seen->member);
}

bool cm_chain_is_halted(const struct cm_core *core, uint32_t chain)
{
    if (chain >= core->book_count)
        return false;
    for (uint32_t i = 0; i < CM_SEEN; i++) {
        const struct cm_seen *seen = &core->books[chain].seen[i];
        if ((seen->flags & WIRE_REPORT_HALTED) != 0 && cm_seen_is_member(core, chain, seen))
            return true;
    }
    return false;
}

uint32_t cm_planned_joiner(const struct cm_core *core, uint32_t chain)
{
    uint32_t joiner = core->state->chains[chain].active.joiner.node;
    return joiner == 0 && core->books[chain].proposal != 0 ? core->books[chain].target : joiner;
}

void cm_books_row_changed(struct cm_core *core, uint32_t chain)
{
    const struct plan_row *row = &core->state->chains[chain].active;
    struct cm_chain_book *book = &core->books[chain];
    book->changed_us = core->now_us;
    if (row->members_count >= row->replicas)
        book->short_since_us = 0;
    else if (book->short_since_us == 0)
        book->short_since_us = core->now_us;
    if (row->joiner.node == 0)
        book->joiner_copy = JOIN_COPY_NONE;
    if (book->is_alarm_of_halt && !cm_chain_is_halted(core, chain)) {
        book->is_alarm_of_halt = false;
        book->alarm[0] = '\0';
    }
}

void cm_books_grow(struct cm_core *core)
{
    const struct cm_state *state = core->state;
    core->books = mem_realloc(core->books, (state->chain_capacity + 1u) * sizeof *core->books);
    core->dirty = mem_realloc(core->dirty, (state->chain_capacity + 1u) * sizeof *core->dirty);
    memset(&core->books[core->book_count], 0,
           (state->chain_count - core->book_count) * sizeof *core->books);
    core->book_count = state->chain_count;
}

void cm_books_reset(struct cm_core *core)
{
    core->book_count = 0;
    cm_books_grow(core);
    for (uint32_t i = 0; i < core->book_count; i++) {
        core->books[i].leaver = core->state->chains[i].leaver;
        cm_books_row_changed(core, i);
    }
}
