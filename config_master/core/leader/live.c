#include "config_master/core/leader/live.h"

#include "base/buf.h"
#include "base/features.h"
#include "base/generic/u64.h"
#include "base/planted.h"
#include "config_master/core/leader/context.h"

/* On a busy machine heartbeats come late. A node may be silent for so many times the longest wait
 * of the last half minute or so, and for so many times the usual limit at most. */
enum { WAITS_ALLOWED = 3, SILENCE_STRETCHED = 5, WAIT_FADES_US = 30000000 };
/* In heartbeat timeouts: TCP sends a lost packet again four times in 3 s. */
enum { LOAD_PATIENCE = 10 };

struct cm_live *cm_live(struct cm_core *core, uint32_t node)
{
    return map_get(&core->lives, node);
}

struct cm_live *cm_live_add(struct cm_core *core, uint32_t node)
{
    struct cm_live *live = map_get(&core->lives, node);
    if (live != NULL || core->lives.count >= (size_t)2 * BOUND_NODES)
        return live;
    live = mem_calloc(1, sizeof *live);
    live->node = node;
    map_put(&core->lives, node, live);
    return live;
}

void cm_live_begin(struct cm_live *live, uint64_t incarnation)
{
    if (live->incarnation == incarnation)
        return;
    live->older_lease_end_us = u64_max(live->older_lease_end_us, live->lease_end_us);
    live->lease_end_us = 0;
    live->incarnation = incarnation;
    live->is_reported = false;
    live->map_version = 0;
    live->beat = 0;
    live->echo = 0;
    live->features = FEATURES_NONE;
}

void cm_live_heard(struct cm_core *core, struct cm_live *live)
{
    uint64_t wait_us = live->beat_us == 0 ? 0 : core->now_us - live->beat_us;
    live->beat_us = core->now_us;
    /* What lasted longer was an outage: it says nothing about the next one. */
    if (wait_us > SILENCE_STRETCHED * core->options.silence_us)
        return;
    live->wait_us -= live->wait_us * wait_us / WAIT_FADES_US;
    live->wait_us = u64_max(live->wait_us, wait_us);
}

bool cm_is_alive(const struct cm_core *core, uint32_t node)
{
    const struct cm_live *live = map_get(&core->lives, node);
    const struct cm_node *known = cm_state_node(core->state, node);
    return known != NULL && (live == NULL ? known->state == WIRE_NODE_ALIVE : live->was_alive);
}

bool cm_is_suspect(const struct cm_core *core, const struct cm_node *node)
{
    const struct cm_live *live = map_get(&core->lives, node->id);
    bool is_confirmed = core->is_leader && live != NULL && live->was_alive && live->is_reported &&
                        live->incarnation == node->incarnation;
    return node->state == WIRE_NODE_ALIVE && !is_confirmed && !PLANTED(R162_SILENCE_IS_HEALTH);
}

bool cm_member_is_alive(const struct cm_core *core, struct wire_member member)
{
    const struct cm_node *node = cm_state_node(core->state, member.node);
    return node != NULL && node->incarnation == member.incarnation && cm_is_alive(core, node->id);
}

bool cm_has_live_member(const struct cm_core *core, const struct plan_row *row)
{
    for (uint32_t i = 0; i < row->members_count; i++)
        if (cm_member_is_alive(core, row->members[i]))
            return true;
    return false;
}

uint64_t cm_silence_allowed_us(const struct cm_core *core, const struct cm_live *live)
{
    uint64_t usual_us = core->options.silence_us;
    uint64_t allowed_us = WAITS_ALLOWED * live->wait_us;
    if (allowed_us > SILENCE_STRETCHED * usual_us)
        return SILENCE_STRETCHED * usual_us;
    return allowed_us > usual_us ? allowed_us : usual_us;
}

void cm_live_peers_heard(struct cm_core *core, const struct wire_heartbeat *beat)
{
    if (beat->is_loaded && !PLANTED(R118_LOAD_IGNORED))
        core->loaded_until_us = core->now_us + cm_load_patience_us(core);
    for (uint32_t i = 0; i < beat->heard_count; i++) {
        struct cm_live *peer = cm_live(core, beat->heard[i].node);
        uint64_t ago_us = (uint64_t)beat->heard[i].ago_ms * 1000;
        if (peer != NULL && ago_us < core->now_us && core->now_us - ago_us > peer->heard_us)
            peer->heard_us = core->now_us - ago_us;
    }
}

bool cm_live_is_closed(const struct cm_core *core, const struct cm_live *live)
{
    return core->now_us < live->reach.closed_until_us;
}

bool cm_is_loaded(const struct cm_core *core)
{
    return core->now_us < core->loaded_until_us;
}

uint64_t cm_load_patience_us(const struct cm_core *core)
{
    return LOAD_PATIENCE * core->options.silence_us;
}

/* Under load the timeout grows to twice its usual length. With the defaults that delays no
 * failover much, because the lease of a silent node has to expire first. A node that only its peers
 * hear gets no lease and soon serves no reads, so their word counts for a limited time. */
bool cm_live_is_silent(const struct cm_core *core, const struct cm_live *live)
{
    uint64_t allowed_us = cm_silence_allowed_us(core, live);
    uint64_t most_us = SILENCE_STRETCHED * core->options.silence_us;
    if (cm_is_loaded(core)) {
        most_us = cm_load_patience_us(core);
        allowed_us = u64_max(allowed_us, 2 * core->options.silence_us);
    }
    uint64_t since_us = live->beat_us != 0 ? live->beat_us : core->since_us;
    bool is_heard = live->heard_us != 0 && core->now_us < live->heard_us + allowed_us &&
                    core->now_us < since_us + most_us;
    return core->now_us >= since_us + allowed_us && !is_heard;
}

uint64_t cm_silent_since_us(const struct cm_core *core, struct wire_member member)
{
    const struct cm_live *live = map_get(&core->lives, member.node);
    const struct cm_node *node = cm_state_node(core->state, member.node);
    if (live == NULL || node == NULL || node->incarnation != member.incarnation ||
        live->was_alive || live->obituary == member.incarnation || live->refused)
        return 0;
    if (live->accused)
        return live->accused_us;
    if (cm_live_is_closed(core, live))
        return live->reach.closed_since_us;
    if (live->beat_us == 0)
        return live->was_inherited ? core->since_us : 0;
    return live->incarnation == member.incarnation ? live->beat_us : 0;
}

/* Who fails often waits longer before it is given work again (case 16). */
uint64_t cm_readmit_delay_us(const struct cm_core *core, uint32_t failures)
{
    uint64_t delay_us = core->options.readmit_min_us;
    for (uint32_t i = 1; i < failures && delay_us < core->options.readmit_max_us; i++)
        delay_us *= 2;
    return delay_us < core->options.readmit_max_us ? delay_us : core->options.readmit_max_us;
}

bool cm_has_answered(const struct cm_live *live, uint64_t challenge)
{
    return live->echo >= challenge && live->echo >> 32 == challenge >> 32;
}
