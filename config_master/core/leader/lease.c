#include "config_master/core/leader/lease.h"

#include "base/contract.h"
#include "base/planted.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/publish.h"
#include "config_master/core/state/bucket_snapshots.h"

/* R28: as long as a decided removal of this member is not acknowledged by it, no lease is granted
 * to it at all: it could use it with the older row. Tells it again. */
bool cm_lease_is_withheld(struct cm_core *core, struct wire_member member)
{
    /* Each removal was sent when it was decided. Repeating thousands for every queued heartbeat
     * would stall the leader; the rest follow as these are acknowledged. */
    enum { REPEATED_MAX = 128 };
    unsigned repeated = 0;
    LIST_FOREACH (link, &core->state->decided_chains) {
        const struct cm_chain *chain = CONTAINER_OF(link, struct cm_chain, decided_link);
        const struct plan_row *active = &chain->active;
        const struct plan_row *decided = &chain->decided;
        if (!cm_row_has_member(active, member) || cm_row_has_member(decided, member))
            continue;
        if (cm_acknowledged_epoch(core, active->chain, member) >= decided->epoch)
            continue;
        cm_send_decided(core, chain, member.node);
        if (++repeated == REPEATED_MAX)
            break;
    }
    return repeated > 0;
}

/* The newest change that has not waited for nodes without a lease: that of a snapshot (R96), or
 * the removal of a bucket (R183). */
static uint64_t version_not_awaited(const struct cm_state *state)
{
    uint64_t changed = cm_snapshots_version(state);
    uint64_t removed = cm_state_bucket_removed(state, slice_of(NULL, 0));
    return changed > removed ? changed : removed;
}

bool cm_lease_grant(struct cm_core *core, const struct cm_node *node, struct cm_live *live,
                    struct wire_beat_reply *reply)
{
    /* R31: only while this leader surely leads. */
    if (core->now_us >= core->lease_until_us)
        return false;
    reply->lease = true;
    reply->lease_ms = core->options.lease_us / 1000;
    if (core->now_us >= live->lease_end_us)
        live->needed_version = version_not_awaited(core->state);
    reply->lease_map_version =
        node->fence_version > live->needed_version ? node->fence_version : live->needed_version;
    /* It counts from when the heartbeat was sent (R30): before now. */
    live->lease_end_us = core->now_us + cm_with_drift(core, core->options.lease_us);
    return true;
}

uint64_t cm_lease_end_us(const struct cm_core *core, struct wire_member member)
{
    /* R31: what the leaders before us granted has run out by then. */
    uint64_t end_us = core->since_us +
                      cm_with_drift(core, core->options.lease_us + core->options.election_min_us);
    if (PLANTED(R28_NO_WAIT_OF_NEW_LEADER))
        end_us = 0;
    const struct cm_live *live = map_get(&core->lives, member.node);
    if (live == NULL)
        return end_us;
    uint64_t own_us =
        live->incarnation == member.incarnation ? live->lease_end_us : live->older_lease_end_us;
    return own_us > end_us ? own_us : end_us;
}

uint64_t cm_dead_through(const struct cm_core *core, struct wire_member member)
{
    const struct cm_live *live = map_get(&core->lives, member.node);
    const struct cm_node *node = cm_state_node(core->state, member.node);
    if (live != NULL && live->obituary == member.incarnation)
        return member.incarnation;
    return node != NULL && node->dead_below > 0 ? node->dead_below - 1 : 0;
}

static bool may_use_older_map(const struct cm_core *core, struct wire_member member,
                              uint64_t version)
{
    const struct cm_live *live = map_get(&core->lives, member.node);
    if (live != NULL && live->incarnation == member.incarnation && live->map_version >= version)
        return false;
    return core->now_us < cm_lease_end_us(core, member) &&
           cm_dead_through(core, member) < member.incarnation;
}

uint32_t cm_lease_holder_before(const struct cm_core *core, uint64_t version)
{
    const struct cm_state *state = core->state;
    /* A node without a role counts too: a peer can give it one without a map (R5). */
    for (uint32_t i = 0; i < state->node_count; i++) {
        struct wire_member member = {.node = state->nodes[i]->id,
                                     .incarnation = state->nodes[i]->incarnation};
        if (may_use_older_map(core, member, version))
            return member.node;
    }
    /* A chain may still name an earlier process of a node (R4). */
    for (uint32_t i = 0; i < state->chain_count; i++) {
        const struct plan_row *row = &state->chains[i].active;
        for (uint32_t k = 0; k < row->members_count; k++)
            if (may_use_older_map(core, row->members[k], version))
                return row->members[k].node;
    }
    return 0;
}
