#include "chainnode/core/state/membership.h"

#include "chainnode/core/state/effects.h"

void cn_row_to_wire(struct cn_core *core, const struct cn_chain *chain, struct wire_row *ret_row)
{
    struct cn_row *row = cn_arena_alloc(core, sizeof *row);
    *row = chain->row;
    *ret_row = (struct wire_row){
        .chain = chain->id,
        .epoch = row->epoch,
        .version = row->version,
        .members = row->members,
        .members_count = row->members_count,
        .joiner = row->joiner,
        .frozen = row->frozen,
        .any_replica = row->any_replica,
        .write_floor = row->write_floor,
        .replicas = row->replicas,
        .serving = row->serving,
        .serving_count = row->serving_count,
        .splits = row->splits,
        .restarts = row->restarts,
        .restarts_count = row->restarts_count,
    };
}

bool cn_member_is_me(const struct cn_core *core, const struct wire_member *member)
{
    if (PLANTED(R4_RESTART_IN_PLACE))
        return member->node == core->options.node;
    return member->node == core->options.node && member->incarnation == core->options.incarnation;
}

bool cn_row_has_member(const struct cn_row *row, uint32_t node)
{
    for (uint32_t i = 0; i < row->members_count; i++)
        if (row->members[i].node == node)
            return true;
    return false;
}

int cn_row_my_index(const struct cn_core *core, const struct cn_row *row)
{
    for (uint32_t i = 0; i < row->members_count; i++)
        if (cn_member_is_me(core, &row->members[i]))
            return (int)i;
    return -1;
}

/* A joiner's predecessor is the tail (R21). */
const struct wire_member *cn_predecessor_of(const struct cn_core *core,
                                            const struct cn_chain *chain)
{
    const struct cn_row *row = &chain->row;
    if (chain->role == CN_ROLE_JOINER)
        return row->members_count == 0 ? NULL : &row->members[row->members_count - 1];
    if (chain->role != CN_ROLE_MIDDLE && chain->role != CN_ROLE_TAIL)
        return NULL;
    return &row->members[cn_row_my_index(core, row) - 1];
}

const struct wire_member *cn_successor_of(const struct cn_core *core, const struct cn_chain *chain)
{
    if (chain->role != CN_ROLE_HEAD && chain->role != CN_ROLE_MIDDLE)
        return NULL;
    return &chain->row.members[cn_row_my_index(core, &chain->row) + 1];
}

bool cn_event_is_from(const struct cn_event *event, const struct wire_member *member)
{
    return member != NULL && event->node == member->node &&
           (event->incarnation == member->incarnation || PLANTED(R4_RESTART_IN_PLACE));
}
