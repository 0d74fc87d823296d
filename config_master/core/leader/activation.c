#include "config_master/core/leader/activation.h"

#include "base/contract.h"
#include "base/features.h"
#include "base/planted.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/lease.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/replan.h"
#include "config_master/core/leader/rescue.h"

enum { FEEDS_PER_COMMAND = 128 };

/* R29, R31: whether what the step fences can surely not read any more; else wakes us up then. */
static bool fences_are_over(struct cm_core *core, uint32_t number, const struct plan_step *step)
{
    const struct cm_chain *chain = &core->state->chains[number];
    /* Nothing is activated before the leases of earlier leaders have run out. */
    uint64_t ready_us = core->since_us +
                        cm_with_drift(core, core->options.lease_us + core->options.election_min_us);
    if (PLANTED(R28_NO_WAIT_OF_NEW_LEADER))
        ready_us = 0;
    for (uint32_t i = 0; i < step->fences_count; i++) {
        struct wire_member member = step->fences[i];
        uint32_t position =
            cm_member_find(chain->active.members, chain->active.members_count, member);
        INVARIANT(position < chain->active.members_count);
        uint64_t read_epoch = chain->reader_epochs[position];
        /* It has entered an epoch from which on it never was a reader, or never was one at all. */
        if (read_epoch == 0 || cm_acknowledged_epoch(core, number, member) > read_epoch)
            continue;
        bool is_tail = position + 1 == chain->active.members_count;
        if (PLANTED(R29_NO_WAIT) || (PLANTED(R29_TAIL_ONLY) && !is_tail))
            continue;
        uint64_t end_us = cm_lease_end_us(core, member);
        ready_us = end_us > ready_us ? end_us : ready_us;
    }
    if (core->now_us >= ready_us)
        return true;
    cm_replan_at(core, ready_us);
    return false;
}

/* A row is activated only when one of its members has said something since it was decided. Deaths
 * come together and are noticed one after the other: a member that is dead already, but not yet
 * silent for long, would become the whole last serving set, and the chain would wait for it
 * although the others hold everything (S5). That a heartbeat comes is not enough, it
 * may be a dead member's last one: it must show something that its
 * sender can have only since then. The decision itself brings that: with it the dead node's state
 * is published, and who installs a map says so at once; a head that holds its map back (R37) echoes
 * the challenge. */
static bool is_heard(struct cm_core *core, uint32_t number, const struct plan_row *row)
{
    struct cm_chain_book *book = &core->books[number];
    bool is_found = book->decided_challenge == 0;
    uint64_t challenge = is_found ? (core->term << 32) | 1 : book->decided_challenge;
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct cm_live *live = cm_live(core, row->members[i].node);
        if (live != NULL && live->incarnation == row->members[i].incarnation &&
            (PLANTED(D14_ANY_BEAT) || cm_has_answered(live, challenge) ||
             (!is_found && live->map_version > book->decided_version)))
            return true;
    }
    book->awaits_beat = true;
    return false;
}

/* None unless the decided row is that of a restart from an intact replica. */
static struct origin restart_position(const struct plan_row *row)
{
    uint32_t count = row->restarts_count;
    return count > 0 && row->restarts[count - 1].epoch == row->epoch
               ? row->restarts[count - 1].position
               : (struct origin){0};
}

/* R186: a node may begin to change its replica for as long as its map shows a live member. A head
 * that holds its map back (R37) still stores it. */
static bool is_position_final(struct cm_core *core, uint32_t number)
{
    const struct cm_chain *chain = &core->state->chains[number];
    if (origin_is_none(restart_position(&chain->decided)))
        return true;
    const struct cm_live *live = cm_live(core, chain->decided.members[0].node);
    bool is_final = live != NULL && live->is_reported;
    for (uint32_t i = 0; i < chain->active.members_count && is_final; i++) {
        const struct cm_node *node = cm_state_node(core->state, chain->active.members[i].node);
        is_final = node == NULL || live->set_aside_version >= node->version ||
                   live->stored_map >= node->version;
    }
    if (!is_final)
        core->books[number].awaits_beat = true;
    return is_final;
}

bool cm_activation_is_due(struct cm_core *core, uint32_t chain, const struct plan_step *step)
{
    return fences_are_over(core, chain, step) && is_heard(core, chain, &step->row) &&
           is_position_final(core, chain);
}

/* No command changes a listed restart. A second one has the same effect, as the lowest position
 * counts. */
uint64_t cm_activation_correct_restart(struct cm_core *core, uint32_t number)
{
    const struct cm_chain *chain = &core->state->chains[number];
    const struct cm_node *node = cm_state_node(core->state, chain->decided.members[0].node);
    struct origin position =
        node == NULL ? (struct origin){0} : cm_rescue_position(core, node, number);
    if (origin_compare(position, restart_position(&chain->decided)) >= 0)
        return 0;
    struct cm_item item = {.kind = CM_ITEM_CHAIN_RESTART};
    item.u.chain_restart.position = position;
    struct cm_change *change = &item.u.chain_restart.change;
    change->kind = CM_CHANGE_DECIDE;
    change->chain = number;
    change->expected_epoch = chain->active.epoch;
    change->expected_decided = chain->decided.epoch;
    change->row = chain->decided;
    change->row.epoch++;
    TRACE(&core->options.trace, "restart-corrected chain=%u epoch=%llu", number,
          (unsigned long long)change->row.epoch);
    return cm_propose_item(core, &item);
}

/* The tail checks cursors if its row lists the restart and it knows the level. It was heard after
 * the decision, so it has been told a level that is older than that. */
static bool is_restart_hidden(const struct cm_state *state, const struct cm_chain *chain)
{
    _Static_assert(FEATURES_CURSOR_EPOCHS == FEATURES_DELETION_RECORDS, "they begin together");
    const struct plan_row *row = &chain->decided;
    if (chain->mark_since <= chain->active.epoch)
        return false;
    return state->features < FEATURES_CURSOR_EPOCHS ||
           row->version < state->deletions.first_ids.index || row->restarts_count == 0 ||
           row->restarts[row->restarts_count - 1].epoch != chain->mark_since;
}

/* With items that masters of every release apply. Those leave a marked bucket alone, so its
 * deletion is reverted; the client repeats it. */
static void append_new_feed(struct codec *writer, const struct cm_bucket *bucket)
{
    if (bucket->state == WIRE_BUCKET_DELETING) {
        struct cm_item revert = {.kind = CM_ITEM_BUCKET_REVERT};
        revert.u.bucket_end.bucket = bucket->id;
        revert.u.bucket_end.marked_version = bucket->version;
        cm_command_append(writer, &revert);
    }
    struct cm_item item = {.kind = CM_ITEM_BUCKET_HISTORY};
    item.u.bucket_history.name = slice_of_text(bucket->name);
    cm_command_append(writer, &item);
    item.u.bucket_history.is_kept = true;
    cm_command_append(writer, &item);
}

/* No watch of a later feed can begin before the activation: opening one waits for all heads. */
uint64_t cm_activation_end_feeds(struct cm_core *core, uint32_t chain)
{
    const struct cm_state *state = core->state;
    if (!is_restart_hidden(state, &state->chains[chain]))
        return 0;
    struct codec writer = {0};
    cm_command_begin(&writer);
    uint32_t count = 0;
    for (uint32_t i = 0; i < state->bucket_count && count < FEEDS_PER_COMMAND; i++) {
        const struct cm_bucket *bucket = state->buckets[i];
        if (bucket->history == 0 || bucket->history > state->chains[chain].decided.version)
            continue;
        append_new_feed(&writer, bucket);
        count++;
    }
    if (count == 0) {
        codec_release(&writer);
        return 0;
    }
    TRACE(&core->options.trace, "feeds-ended chain=%u count=%u", chain, count);
    return cm_propose(core, &writer);
}

void cm_activation_decided(struct cm_core *core, uint32_t chain)
{
    core->books[chain].decided_challenge = cm_challenge_new(core);
    core->books[chain].decided_version = core->state->applied; /* before this command */
    core->books[chain].awaits_beat = false;
}

void cm_activation_heard(struct cm_core *core, struct wire_member member)
{
    LIST_FOREACH (link, &core->state->decided_chains) {
        const struct cm_chain *chain = CONTAINER_OF(link, struct cm_chain, decided_link);
        const struct plan_row *decided = &chain->decided;
        struct cm_chain_book *book = &core->books[chain->active.chain];
        if (!book->awaits_beat || !cm_row_has_member(decided, member))
            continue;
        book->awaits_beat = false;
        cm_replan_chain(core, chain->active.chain);
    }
}
