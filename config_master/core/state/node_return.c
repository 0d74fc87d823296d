#include "config_master/core/state/node_return.h"

#include "base/features.h"

void cm_return_raise(struct cm_apply *apply, struct cm_node *node, enum cm_return expected)
{
    if (node->state == WIRE_NODE_ALIVE || expected <= node->expected ||
        apply->state->features < FEATURES_EXPECTED_NODES)
        return;
    node->expected = expected;
    if (apply->observer != NULL && apply->observer->on_return != NULL)
        apply->observer->on_return(apply->observer->context, node->id);
}

void cm_apply_node_return(struct cm_apply *apply, const struct cm_item *item)
{
    struct cm_node *node = cm_state_node(apply->state, item->u.node_return.node);
    if (node != NULL && node->incarnation == item->u.node_return.incarnation)
        cm_return_raise(apply, node, item->u.node_return.expected);
}

uint32_t cm_returns_count(const struct cm_state *state)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < state->node_count; i++)
        count += state->nodes[i]->expected != CM_RETURN_UNKNOWN;
    return count;
}

void cm_returns_write(struct cm_writer *writer, const struct cm_state *state)
{
    cm_write_u32(writer, cm_returns_count(state));
    for (uint32_t i = 0; i < state->node_count; i++) {
        if (state->nodes[i]->expected == CM_RETURN_UNKNOWN)
            continue;
        cm_write_u32(writer, state->nodes[i]->id);
        cm_write_u8(writer, (uint8_t)state->nodes[i]->expected);
    }
}

void cm_returns_read(struct cm_reader *reader, struct cm_state *state)
{
    uint32_t count = cm_read_count(reader, BOUND_NODES, 5);
    for (uint32_t i = 0; i < count && !reader->failed; i++) {
        struct cm_node *node = cm_state_node(state, cm_read_u32(reader));
        uint8_t expected = cm_read_u8(reader);
        if (node == NULL || expected == CM_RETURN_UNKNOWN || expected > CM_RETURN_GIVEN_UP)
            reader->failed = true;
        else
            node->expected = (enum cm_return)expected;
    }
}
