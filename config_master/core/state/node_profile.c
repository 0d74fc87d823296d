#include "config_master/core/state/node_profile.h"

#include <string.h>

#include "base/contract.h"

struct cm_node_profile cm_profile_make(struct slice host, bool is_weight_auto, uint64_t volume,
                                       uint64_t capacity)
{
    PRE(host.length <= BOUND_NAME_BYTES);
    struct cm_node_profile profile = {
        .is_weight_auto = is_weight_auto,
        .volume = volume,
        .capacity = capacity < CM_DISK_BYTES_MAX ? capacity : CM_DISK_BYTES_MAX,
    };
    if (host.length > 0)
        memcpy(profile.host, host.data, host.length);
    return profile;
}

bool cm_profile_equal(const struct cm_node_profile *a, const struct cm_node_profile *b)
{
    return strcmp(a->host, b->host) == 0 && a->is_weight_auto == b->is_weight_auto &&
           a->volume == b->volume && a->capacity == b->capacity;
}

void cm_apply_node_profile(struct cm_apply *apply, const struct cm_item *item)
{
    struct cm_node *node = cm_state_node(apply->state, item->u.node_profile.node);
    if (node == NULL)
        return;
    node->profile = cm_profile_make(item->u.node_profile.host, item->u.node_profile.is_weight_auto,
                                    item->u.node_profile.volume, item->u.node_profile.capacity);
    cm_apply_on_placement(apply, node->id);
}

bool cm_profiles_are_empty(const struct cm_state *state)
{
    static const struct cm_node_profile none;
    for (uint32_t i = 0; i < state->node_count; i++) {
        const struct cm_node *node = state->nodes[i];
        if (node->weight_override != 0 || !cm_profile_equal(&node->profile, &none))
            return false;
    }
    return true;
}

void cm_profiles_write(struct cm_writer *writer, const struct cm_state *state)
{
    for (uint32_t i = 0; i < state->node_count; i++) {
        const struct cm_node *node = state->nodes[i];
        cm_write_bytes(writer, slice_of_text(node->profile.host));
        cm_write_u8(writer, node->profile.is_weight_auto ? 1 : 0);
        cm_write_u64(writer, node->profile.volume);
        cm_write_u64(writer, node->profile.capacity);
        cm_write_u32(writer, node->weight_override);
    }
}

void cm_profiles_read(struct cm_reader *reader, struct cm_state *state)
{
    for (uint32_t i = 0; i < state->node_count && !reader->failed; i++) {
        struct cm_node *node = state->nodes[i];
        struct slice host = cm_read_bytes(reader, BOUND_NAME_BYTES);
        bool is_weight_auto = cm_read_bool(reader);
        uint64_t volume = cm_read_u64(reader);
        uint64_t capacity = cm_read_u64(reader);
        node->profile = cm_profile_make(host, is_weight_auto, volume, capacity);
        node->weight_override = cm_read_u32(reader);
        if (strlen(node->profile.host) != host.length || capacity > CM_DISK_BYTES_MAX ||
            node->weight_override > WIRE_WEIGHT_MAX)
            reader->failed = true;
    }
}
