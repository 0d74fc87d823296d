#include "config_master/core/leader/detector.h"

#include "base/contract.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/links.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/node_start.h"
#include "config_master/core/leader/replan.h"
#include "config_master/core/leader/swap.h"

void cm_detector_reset(struct cm_core *core)
{
    size_t cursor = 0;
    struct cm_live *live;
    while ((live = map_next(&core->lives, &cursor, NULL)) != NULL) {
        /* The obituary is a fact about a process that is gone, whoever leads. */
        struct cm_live kept = {.node = live->node,
                               .obituary = live->obituary,
                               .was_removed = live->was_removed,
                               .stopped = live->stopped,
                               .down_us = live->down_us,
                               .maintenance_end_us = live->maintenance_end_us};
        const struct cm_node *node = cm_state_node(core->state, live->node);
        *live = kept;
        live->was_alive = node != NULL && node->state == WIRE_NODE_ALIVE;
        live->was_inherited = live->was_alive;
    }
    cm_links_reset(core);
    core->grace_until_us = core->now_us + cm_with_drift(core, core->options.lease_us);
}

/* Whether the newest registered incarnation of that node is believed to be alive. */
static bool judge(const struct cm_core *core, const struct cm_node *node,
                  const struct cm_live *live, bool is_tick)
{
    PRE(live != NULL);
    if (live->obituary == node->incarnation || live->refused || live->accused ||
        cm_live_is_closed(core, live))
        return false;
    if (live->beat_us == 0 || live->incarnation != node->incarnation)
        return live->was_alive && (core->now_us < core->grace_until_us ||
                                   (live->beat_us == 0 && !cm_live_is_silent(core, live)));
    /* A timeout that has grown since does not bring a failed node back. */
    if (live->was_alive ? !cm_live_is_silent(core, live)
                        : core->now_us < live->beat_us + cm_silence_allowed_us(core, live))
        return true;
    /* Only a tick, which comes after every message that was there, and no pause of our own, makes
     * silence a verdict. */
    return live->was_alive && (!is_tick || core->now_us < core->grace_until_us);
}

static const char *why_dead(const struct cm_core *core, const struct cm_node *node,
                            const struct cm_live *live)
{
    if (live->obituary == node->incarnation)
        return "obituary";
    if (live->refused)
        return "refused";
    if (live->accused)
        return "accused";
    if (cm_live_is_closed(core, live))
        return "unreachable";
    return core->now_us >= core->grace_until_us || live->beat_us != 0 ? "silent" : "unknown";
}

static void count_failure(struct cm_core *core, struct cm_live *live)
{
    uint64_t up_us = core->now_us - live->alive_since_us;
    /* It has behaved for long enough. */
    if (live->alive_since_us != 0 &&
        up_us > CM_EVIDENCE_AGE * cm_readmit_delay_us(core, live->failures))
        live->failures = 0;
    if (live->failures < 32)
        live->failures++;
    live->stalls = 0;
}

static void count_return(struct cm_core *core, struct cm_live *live)
{
    live->alive_since_us = core->now_us;
    if (live->failures == 0)
        return;
    live->readmit_us = core->now_us + cm_readmit_delay_us(core, live->failures);
    cm_replan_at(core, live->readmit_us);
}

/* The id may register again with any disk and a lower incarnation, so nothing that is known of the
 * removed process may stay. Leases and proposals are the exceptions: they end by themselves. */
void cm_detector_removed(struct cm_core *core, uint32_t node)
{
    struct cm_live *live = cm_live(core, node);
    cm_links_forget_node(core, node);
    if (live == NULL)
        return;
    cm_live_begin(live, 0);
    *live = (struct cm_live){.node = node,
                             .was_removed = true,
                             .older_lease_end_us = live->older_lease_end_us,
                             .state_proposal = live->state_proposal};
    for (uint32_t i = 0; i < core->book_count; i++)
        for (uint32_t k = 0; k < CM_SEEN; k++)
            if (core->books[i].seen[k].member.node == node)
                core->books[i].seen[k] = (struct cm_seen){0};
}

void cm_detector_registered(struct cm_core *core, const struct cm_node *node)
{
    struct cm_live *live = cm_live_add(core, node->id);
    cm_links_forget_node(core, node->id);
    cm_start_registered(core, node);
    if (live == NULL || live->obituary == node->incarnation)
        return;
    if (live->was_alive)
        count_failure(core, live); /* it was gone too short a time to be missed */
    cm_live_begin(live, node->incarnation);
    live->pretender = (struct cm_pretender){0};
    live->is_known = true;
    live->beat_us = core->now_us;
    live->refused = false;
    live->accused = false;
    live->reach = (struct cm_reach){0};
    live->was_alive = true;
    count_return(core, live);
}

void cm_detector_judge_node(struct cm_core *core, const struct cm_node *node, bool is_tick)
{
    struct cm_live *live = cm_live(core, node->id);
    if (live == NULL) {
        live = cm_live_add(core, node->id);
        if (live == NULL)
            return;
        /* The verdict of the leaders before us stands until there is evidence. */
        live->was_alive = node->state == WIRE_NODE_ALIVE;
        live->was_inherited = live->was_alive;
    }
    bool is_alive = judge(core, node, live, is_tick);
    if (is_alive != live->was_alive) {
        live->was_alive = is_alive;
        if (is_alive) {
            TRACE(&core->options.trace, "node-alive node=%u incarnation=%llu", node->id,
                  (unsigned long long)node->incarnation);
            count_return(core, live);
        } else {
            TRACE(&core->options.trace, "node-down node=%u incarnation=%llu why=%s", node->id,
                  (unsigned long long)node->incarnation, why_dead(core, node, live));
            count_failure(core, live);
        }
        cm_swap_disturbed(core);
        cm_replan_node(core, node->id);
        cm_replan_short(core);
    }
    enum wire_node_state wanted = is_alive ? WIRE_NODE_ALIVE : WIRE_NODE_DOWN;
    if (node->state != wanted && live->state_proposal == 0)
        core->nodes_dirty = true;
}

void cm_detector_judge(struct cm_core *core, bool is_tick)
{
    PRE(core->is_leader);
    if (is_tick)
        cm_links_tick(core);
    for (uint32_t i = 0; i < core->state->node_count; i++)
        cm_detector_judge_node(core, core->state->nodes[i], is_tick);
}

void cm_detector_refused(struct cm_core *core, uint32_t node)
{
    struct cm_live *live = cm_live(core, node);
    if (!core->is_leader || cm_state_node(core->state, node) == NULL)
        return;
    if (live == NULL)
        live = cm_live_add(core, node);
    /* Its own connection to us says more than its host's refusal. */
    if (live == NULL || live->conn != 0)
        return;
    live->refused = true;
    cm_detector_judge_node(core, cm_state_node(core->state, node), false);
}

void cm_detector_damaged(struct cm_core *core, uint32_t node, bool is_stall)
{
    struct cm_live *live = cm_live(core, node);
    if (live == NULL || core->now_us < live->readmit_us)
        return; /* one bad disk damages many chains */
    uint32_t stalls = live->stalls;
    count_failure(core, live);
    count_return(core, live);
    live->stalls = is_stall ? stalls + 1 : 0;
}

void cm_detector_reads_told(struct cm_core *core, struct cm_live *live, uint64_t failed_reads)
{
    bool has_failed = failed_reads > live->failed_reads;
    live->failed_reads = failed_reads;
    if (!has_failed || live->stalls == 0)
        return;
    live->failures -= live->stalls < live->failures ? live->stalls : live->failures;
    live->stalls = 0;
    live->readmit_us = 0;
    cm_replan_short(core);
}

void cm_detector_disconnected(struct cm_core *core, uint32_t node, uint64_t conn)
{
    struct cm_live *live = cm_live(core, node);
    const struct cm_node *known = cm_state_node(core->state, node);
    if (live == NULL || live->conn != conn)
        return;
    live->conn = 0;
    if (!core->is_leader || known == NULL || !live->was_alive)
        return;
    struct cm_effect *effect = cm_emit(core, CM_EFFECT_PROBE);
    effect->id = node;
    effect->address = slice_of_text(known->address);
}

void cm_detector_obituary(struct cm_core *core, uint64_t conn, const struct wire_obituary *obituary)
{
    cm_emit_message(core, conn, WIRE_OBITUARY_REPLY)->u.obituary_reply.request = obituary->request;
    const struct cm_node *node = cm_state_node(core->state, obituary->node);
    struct cm_live *live = node == NULL ? NULL : cm_live_add(core, obituary->node);
    /* A higher incarnation may have been one of a node that was removed since. */
    if (live == NULL || obituary->incarnation == live->obituary ||
        (obituary->incarnation < live->obituary && obituary->incarnation != node->incarnation))
        return;
    TRACE(&core->options.trace, "obituary node=%u incarnation=%llu", obituary->node,
          (unsigned long long)obituary->incarnation);
    live->obituary = obituary->incarnation;
    live->stopped = obituary->is_clean_stop ? obituary->incarnation : 0;
    /* A refused connection may have come first: then the removal is decided already and waits for a
     * lease that this proof ends. */
    cm_replan_node(core, obituary->node);
}

uint64_t cm_detector_deadline_us(const struct cm_core *core)
{
    if (!core->is_leader || core->state->node_count == 0)
        return UINT64_MAX;
    return core->last_tick_us + core->options.silence_us / 4;
}
