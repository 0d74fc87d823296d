#include "client/core/routing/route.h"

#include "client/core/state/map.h"
#include "client/core/state/peer.h"

uint32_t route_target(const struct cl_core *core, const struct op *op)
{
    const struct cl_row *row = op->is_routed ? map_row(core, op->chain) : NULL;
    if (row == NULL)
        return 0;
    if (!op_is_read(op) && op->in.kind != CL_OP_CHANGES)
        return row->members[0].node;
    for (uint32_t i = 0; op->reader != 0 && row->any_replica && i < row->members_count; i++)
        if (row->members[i].node == op->reader)
            return op->reader;
    return row->members[row->members_count - 1].node;
}

struct peer *route_master(struct cl_core *core)
{
    if (core->leader != NULL && core->leader->is_up)
        return core->leader;
    for (uint32_t i = 0; i < core->masters_count; i++) {
        struct peer *peer = core->masters[core->master_cursor++ % core->masters_count];
        if (peer_want(core, peer))
            return peer;
    }
    return NULL;
}

void route_note_leader(struct cl_core *core, struct peer *peer, bool is_leader, uint32_t leader,
                       struct slice leader_address)
{
    struct peer *hint = NULL;
    if (leader_address.length > 0)
        hint = peer_master_at(core, leader_address);
    for (uint32_t i = 0; hint == NULL && leader != 0 && i < core->map.masters_count; i++)
        if (core->map.masters[i].master == leader)
            hint = peer_master_at(core, slice_of_text(core->map.masters[i].address));
    if (hint != NULL) {
        hint->named_as = leader;
        core->leader = hint;
    } else if (core->leader == peer) {
        core->leader = NULL;
    }
    /* R222: the address that is given for this leader has led to a follower. */
    if (!is_leader && leader != 0 && peer->named_as == leader) {
        core->leader = NULL;
        core->leader = route_master(core);
    }
}
