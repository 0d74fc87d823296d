#include "config_master/core/state/apply_nodes.h"

#include "base/contract.h"
#include "base/features.h"
#include "base/planted.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"
#include "config_master/core/state/node_history.h"

static void copy_slice(char *out, size_t size, struct slice from)
{
    PRE(from.length < size);
    memset(out, 0, size);
    if (from.length > 0)
        memcpy(out, from.data, from.length);
}

/* A slice that can be kept as a C string. */
static bool is_text(struct slice slice)
{
    return slice.length == 0 || memchr(slice.data, 0, slice.length) == NULL;
}

/* That the newest process is gone proves nothing about one before it, which may be paused on
 * another host. True if a row still names such a one. */
static bool is_older_one_named(const struct cm_state *state, const struct cm_node *node)
{
    for (uint32_t i = 0; i < state->chain_count; i++) {
        const struct plan_row *row = &state->chains[i].active;
        for (uint32_t j = 0; j < row->members_count; j++) {
            struct wire_member member = row->members[j];
            if (member.node == node->id && member.incarnation >= node->dead_below &&
                member.incarnation < node->incarnation)
                return true;
        }
    }
    return false;
}

void cm_apply_register_node(struct cm_apply *apply, const struct cm_item *item)
{
    struct cm_state *state = apply->state;
    uint32_t id = item->u.register_node.node;
    uint64_t incarnation = item->u.register_node.incarnation;
    struct cm_node *node = cm_state_node(state, id);
    if (id == 0 || incarnation == 0 || !is_text(item->u.register_node.address) ||
        !is_text(item->u.register_node.zone))
        return;
    /* R4: an incarnation is registered once, and they only grow. */
    if (node != NULL && incarnation <= node->incarnation)
        return;
    if (node == NULL) {
        bool is_donor = cm_state_is_retired(state, &item->u.register_node.disk);
        if (state->node_count == BOUND_NODES || (is_donor && state->features < FEATURES_RETIRED))
            return;
        node = cm_state_add_node(state, id);
        node->is_draining = is_donor;
        node->disk_since = incarnation;
        cm_history_registered(state, node, apply->index);
    } else {
        bool same_disk = uuid_equal(&node->disk, &item->u.register_node.disk);
        bool same_boot = uuid_equal(&node->boot, &item->u.register_node.boot);
        bool is_proven = same_disk && same_boot; /* the directory lock changed hands on one host */
        bool is_alone = PLANTED(R4_OLDER_PROVEN) || !is_older_one_named(state, node);
        if ((is_proven && is_alone) || PLANTED(R4_HIGHER_PROVES_DEATH))
            node->dead_below = incarnation;
        if (!same_disk) {
            cm_history_disk_changes(state, node);
            node->disk_since = incarnation;
        }
    }
    node->incarnation = incarnation;
    node->disk = item->u.register_node.disk;
    node->boot = item->u.register_node.boot;
    copy_slice(node->address, sizeof node->address, item->u.register_node.address);
    copy_slice(node->zone, sizeof node->zone, item->u.register_node.zone);
    node->weight = item->u.register_node.weight;
    node->pid = item->u.register_node.pid;
    node->state = WIRE_NODE_ALIVE;
    node->expected = CM_RETURN_UNKNOWN;
    cm_state_touch_node(state, node, apply->index);
    cm_apply_on_node(apply, id, true);
}

void cm_apply_node_state(struct cm_apply *apply, const struct cm_item *item)
{
    struct cm_node *node = cm_state_node(apply->state, item->u.node_state.node);
    if (node == NULL || node->incarnation != item->u.node_state.incarnation ||
        node->state == item->u.node_state.state)
        return;
    node->state = item->u.node_state.state;
    node->expected = CM_RETURN_UNKNOWN;
    cm_state_touch_node(apply->state, node, apply->index);
    cm_apply_on_node(apply, node->id, false);
}

void cm_apply_node_space(struct cm_apply *apply, const struct cm_item *item)
{
    struct cm_node *node = cm_state_node(apply->state, item->u.node_space.node);
    if (node == NULL)
        return;
    node->space_total = item->u.node_space.total;
    node->space_free = item->u.node_space.free;
}

void cm_apply_bad_link(struct cm_apply *apply, const struct cm_item *item)
{
    if (item->u.bad_link.a == item->u.bad_link.b)
        return;
    uint32_t link =
        cm_state_strike_link(apply->state, item->u.bad_link.a, item->u.bad_link.b, apply->index);
    if (apply->observer != NULL && apply->observer->on_link != NULL)
        apply->observer->on_link(apply->observer->context, link);
}
