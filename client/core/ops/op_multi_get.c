#include "client/core/ops/op_multi_get.h"

#include "base/planted.h"
#include "client/core/outcome/finish.h"
#include "client/core/routing/group_route.h"

static void read_round(struct cl_core *core, struct group *group)
{
    group->phase = GROUP_READING;
    group->rounds++;
    group->has_changed = false;
    for (uint32_t i = 0; i < group->count; i++) {
        const struct member *member = &group->members[i];
        group_start_read(core, group, i, member->has_result ? CL_OP_STAT : member->in.kind);
    }
}

static void reserve(struct cl_core *core, struct op *op)
{
    struct group *group = op->group;
    if (!group_route(core, op))
        return;
    if (id128_is_none(group->id))
        group->id = group_new_id(core);
    group->phase = GROUP_RESERVING;
    group->rounds = 0;
    group->has_reservation = true;
    op_note_reason(op, ERR_BUSY, "the keys kept changing");
    group_broadcast(core, group, WIRE_TXN_RESERVE);
}

static void unreserve(struct cl_core *core, struct op *op)
{
    if (!group_route(core, op))
        return;
    op->group->has_reservation = true; /* which the end of the operation gives up */
    op_fail(core, op, ERR_OK);
}

static bool is_consistent(const struct group *group)
{
    return group->phase == GROUP_READING &&
           (!group->has_changed || group->count == 1 || PLANTED(R84_ONE_ROUND));
}

void multi_get_advance(struct cl_core *core, struct op *op)
{
    struct group *group = op->group;
    bool is_for_update = !id128_is_none(op->in.owner);
    if (group->failure.err != ERR_OK) {
        op_end(core, op, &group->failure, NULL);
        return;
    }
    op_wait(op, OP_WAIT_CHAINS);
    if (group->steps_open > 0)
        return;
    if (op->in.txn_step == WIRE_TXN_UNRESERVE) {
        unreserve(core, op);
    } else if (is_consistent(group)) {
        group->has_reservation = group->has_reservation && !is_for_update;
        op_fail(core, op, ERR_OK);
    } else if (group->rounds == 2 || (group->phase == GROUP_IDLE && is_for_update)) {
        reserve(core, op);
    } else {
        read_round(core, group);
    }
}
