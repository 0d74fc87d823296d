#include "config_master/core/leader/links.h"

#include "base/planted.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/disks.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/replan.h"
#include "config_master/core/state/membership.h"

void cm_links_reset(struct cm_core *core)
{
    core->accusation_count = 0;
    /* Times are not replicated: what failed before this term counts once, and is soon forgiven. */
    for (uint32_t i = 0; i < CM_BAD_LINKS; i++)
        core->link_evidence[i] = (struct cm_link_evidence){.weight = 1, .learnt_us = core->now_us};
}

/* Complaints about, and by, a process that is gone say nothing about the one that follows it. */
void cm_links_forget_node(struct cm_core *core, uint32_t node)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < core->accusation_count; i++) {
        struct cm_accusation one = core->accusations[i];
        if (one.from != node && one.to != node)
            core->accusations[kept++] = one;
    }
    core->accusation_count = kept;
}

/* Of two nodes: whichever is late, complaints and answers between them are late too. */
static uint64_t link_silence_allowed_us(const struct cm_core *core, uint32_t a, uint32_t b)
{
    const struct cm_live *one = map_get(&core->lives, a);
    const struct cm_live *other = map_get(&core->lives, b);
    uint64_t one_us = one == NULL ? core->options.silence_us : cm_silence_allowed_us(core, one);
    uint64_t other_us =
        other == NULL ? core->options.silence_us : cm_silence_allowed_us(core, other);
    return one_us > other_us ? one_us : other_us;
}

/* It has been said for long enough that the time is no usual one, and is still being said. */
static bool accusation_counts(const struct cm_core *core, const struct cm_accusation *one,
                              uint64_t now_us)
{
    const struct cm_live *from = map_get(&core->lives, one->from);
    uint64_t allowed_us = one->may_be_load ? cm_load_patience_us(core)
                                           : link_silence_allowed_us(core, one->from, one->to);
    return now_us >= one->first_us + allowed_us && (from == NULL || one->last_us >= from->beat_us);
}

/* Two or more neighbours complain about it, and it about fewer: it is the slow one (case 43).
 * A single cut link accuses each end once and is the planner's to decide (case 14). */
static void judge_accused(struct cm_core *core)
{
    size_t cursor = 0;
    struct cm_live *live;
    while ((live = map_next(&core->lives, &cursor, NULL)) != NULL) {
        uint32_t accusers = 0;
        uint32_t accuses = 0;
        for (uint32_t i = 0; i < core->accusation_count; i++) {
            const struct cm_accusation *one = &core->accusations[i];
            if (!accusation_counts(core, one, core->now_us))
                continue;
            accusers += one->to == live->node ? 1 : 0;
            accuses += one->from == live->node ? 1 : 0;
        }
        if (!live->accused)
            live->accused_us = core->now_us;
        live->accused = accusers >= 2 && accusers > accuses;
    }
}

static void expire_accusations(struct cm_core *core)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < core->accusation_count; i++) {
        struct cm_accusation one = core->accusations[i];
        /* Who complains late is still complaining. */
        if (core->now_us < one.last_us + link_silence_allowed_us(core, one.from, one.from))
            core->accusations[kept++] = one;
    }
    core->accusation_count = kept;
}

/* R68: a node that has waited for its disk needs time to answer, and its neighbour to notice. */
static void excuse_late_disks(struct cm_core *core)
{
    for (uint32_t i = 0; i < core->accusation_count; i++) {
        struct cm_accusation *one = &core->accusations[i];
        const struct cm_live *accused = cm_live(core, one->to);
        if (accused != NULL && cm_disk_is_late(accused) && !PLANTED(R68_LATE_DISK_ACCUSED))
            one->first_us = core->now_us;
    }
}

static bool is_among_the_living(const struct cm_core *core, const struct cm_accusation *one)
{
    return cm_is_alive(core, one->from) && cm_is_alive(core, one->to);
}

static bool is_in_all_complaints(const struct cm_core *core, uint32_t node)
{
    for (uint32_t i = 0; i < core->accusation_count; i++) {
        const struct cm_accusation *one = &core->accusations[i];
        if (one->from != node && one->to != node && is_among_the_living(core, one))
            return false;
    }
    return true;
}

/* R118: no single node or link explains the complaints between nodes that are alive. */
static bool are_complaints_many(const struct cm_core *core)
{
    for (uint32_t i = 0; i < core->accusation_count; i++) {
        const struct cm_accusation *one = &core->accusations[i];
        if (is_among_the_living(core, one))
            return !is_in_all_complaints(core, one->from) && !is_in_all_complaints(core, one->to);
    }
    return false;
}

static void excuse_load(struct cm_core *core)
{
    if (!cm_is_loaded(core) && (!are_complaints_many(core) || PLANTED(R118_LOAD_IGNORED)))
        return;
    for (uint32_t i = 0; i < core->accusation_count; i++)
        core->accusations[i].may_be_load = true;
}

void cm_links_tick(struct cm_core *core)
{
    if (core->accusation_count == 0)
        return;
    expire_accusations(core);
    excuse_late_disks(core);
    excuse_load(core);
    judge_accused(core);
    for (uint32_t i = 0; i < core->accusation_count; i++) {
        if (cm_link_is_cut(core, core->accusations[i].from, core->accusations[i].to))
            cm_replan_node(core, core->accusations[i].to);
    }
}

bool cm_are_neighbours(const struct plan_row *row, uint32_t a, uint32_t b)
{
    for (uint32_t i = 0; i < row->members_count; i++) {
        uint32_t next = i + 1 < row->members_count ? row->members[i + 1].node : row->joiner.node;
        uint32_t one = row->members[i].node;
        if (next != 0 && ((one == a && next == b) || (one == b && next == a)))
            return true;
    }
    return false;
}

static bool names_registered_process(const struct cm_core *core, const struct plan_row *row,
                                     uint32_t peer)
{
    const struct cm_node *known = cm_state_node(core->state, peer);
    struct wire_member member = {.node = peer,
                                 .incarnation = known == NULL ? 0 : known->incarnation};
    return cm_row_names_process(row, member);
}

void cm_links_accuse(struct cm_core *core, uint32_t from, const struct wire_link_report *report)
{
    if (report->chain >= core->state->chain_count)
        return;
    const struct plan_row *row = &core->state->chains[report->chain].active;
    /* A member that halted the chain is silent in it by intention (R27). */
    if (cm_chain_is_halted(core, report->chain))
        return;
    /* What was said about another epoch says nothing about this one. */
    if (report->epoch != row->epoch || !cm_are_neighbours(row, from, report->peer))
        return;
    /* Nor does what is said about a process that is gone say anything about the one that came after
     * it: that one has no role in this row and answers nobody (R4). It would never be taken for
     * alive, could not start its chain again (R33), and the complaints would never end. */
    if (!names_registered_process(core, row, report->peer))
        return;
    for (uint32_t i = 0; i < core->accusation_count; i++) {
        struct cm_accusation *one = &core->accusations[i];
        if (one->from == from && one->to == report->peer) {
            one->last_us = core->now_us;
            return;
        }
    }
    if (core->accusation_count == CM_ACCUSATIONS)
        return;
    TRACE(&core->options.trace, "link-reported from=%u to=%u chain=%u refused=%d", from,
          report->peer, report->chain, report->refused ? 1 : 0);
    core->accusations[core->accusation_count++] = (struct cm_accusation){
        .from = from, .to = report->peer, .first_us = core->now_us, .last_us = core->now_us};
    const struct cm_live *peer = cm_live(core, report->peer);
    const struct cm_node *known = cm_state_node(core->state, report->peer);
    if (report->refused && known != NULL && peer != NULL && peer->conn == 0) {
        struct cm_effect *effect = cm_emit(core, CM_EFFECT_PROBE);
        effect->id = report->peer;
        effect->address = slice_of_text(known->address);
    }
}

bool cm_link_is_cut_for(const struct cm_core *core, uint32_t a, uint32_t b, uint64_t least_us)
{
    for (uint32_t i = 0; i < core->accusation_count; i++) {
        const struct cm_accusation *one = &core->accusations[i];
        bool same = (one->from == a && one->to == b) || (one->from == b && one->to == a);
        if (!same || core->now_us < one->first_us + least_us)
            continue;
        /* The accused must have been heard well after the complaint began: else it is dead, not
         * cut off, and the living end must not be the one that goes. Nor is it cut off while it
         * waits for its disk. */
        const struct cm_live *accused = map_get(&core->lives, one->to);
        if (accused != NULL && accused->was_alive && !cm_disk_is_late(accused) &&
            accusation_counts(core, one, accused->beat_us))
            return true;
    }
    return false;
}

bool cm_link_is_cut(const struct cm_core *core, uint32_t a, uint32_t b)
{
    return cm_link_is_cut_for(core, a, b, 0);
}

bool cm_link_is_remembered(const struct cm_core *core, uint32_t a, uint32_t b)
{
    const struct cm_bad_link *link = cm_state_bad_link(core->state, a, b);
    if (link == NULL || PLANTED(R35_LINK_FORGOTTEN))
        return false;
    const struct cm_link_evidence *evidence = &core->link_evidence[link - core->state->bad_links];
    return core->now_us < evidence->learnt_us + cm_readmit_delay_us(core, evidence->weight);
}

uint32_t cm_link_struck(struct cm_core *core, uint32_t link)
{
    struct cm_link_evidence *evidence = &core->link_evidence[link];
    uint64_t held_us = core->now_us - evidence->learnt_us;
    if (core->state->bad_links[link].strikes <= 1 ||
        held_us > CM_EVIDENCE_AGE * cm_readmit_delay_us(core, evidence->weight))
        evidence->weight = 0; /* another pair had this place, or it has held for long enough */
    if (evidence->weight < 32)
        evidence->weight++;
    evidence->learnt_us = core->now_us;
    return evidence->weight;
}
