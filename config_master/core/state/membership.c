#include "config_master/core/state/membership.h"

#include "config_master/core/state/cm_state.h"

bool cm_row_names_node(const struct plan_row *row, uint32_t node)
{
    if (row->joiner.node == node || cm_row_has_node(row, node))
        return true;
    for (uint32_t i = 0; i < row->serving_count; i++) {
        if (row->serving[i].node == node)
            return true;
    }
    return false;
}

bool cm_row_names_process(const struct plan_row *row, struct wire_member member)
{
    return cm_member_equal(row->joiner, member) || cm_row_has_member(row, member);
}

bool cm_chain_names_node(const struct cm_chain *chain, uint32_t node)
{
    return cm_row_names_node(&chain->active, node) ||
           (chain->has_decided && cm_row_names_node(&chain->decided, node));
}

bool cm_chain_is_short(const struct cm_chain *chain)
{
    return !chain->has_decided && chain->active.joiner.node == 0 &&
           chain->active.members_count < chain->active.replicas;
}
