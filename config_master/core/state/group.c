#include "config_master/core/state/group.h"

bool cm_shape_is_valid(struct cm_shape shape)
{
    return shape.k >= 2 && shape.k <= BOUND_DATA_FRAGMENTS && shape.m >= 1 &&
           shape.m <= BOUND_PARITY_FRAGMENTS;
}

bool cm_policy_is_valid(const struct wire_coding_policy *policy)
{
    return (policy->k == 0 && policy->m == 0) || cm_shape_is_valid(cm_policy_shape(policy));
}

bool cm_group_is_complete(const struct cm_group *group)
{
    for (uint32_t i = 0; i < cm_shape_width(group->shape); i++)
        if (!group->slots[i].is_complete)
            return false;
    return true;
}

static bool is_slot_valid(const struct cm_group *group, uint32_t index)
{
    const struct wire_group_slot *slot = &group->slots[index];
    for (uint32_t i = 0; i < index && slot->node != 0; i++)
        if (group->slots[i].node == slot->node && uuid_equal(&group->slots[i].disk, &slot->disk))
            return false;
    if (slot->is_complete && (slot->node == 0 || slot->outgoing != 0))
        return false;
    return slot->since <= group->epoch && slot->is_outgoing_complete == (slot->outgoing != 0);
}

bool cm_group_is_valid(const struct cm_group *group)
{
    if (!cm_shape_is_valid(group->shape) || group->epoch == 0 || group->state > WIRE_GROUP_RETIRED)
        return false;
    for (uint32_t i = 0; i < cm_shape_width(group->shape); i++)
        if (!is_slot_valid(group, i))
            return false;
    return !group->is_whole || cm_group_is_complete(group);
}

struct wire_group cm_group_to_wire(const struct cm_group *group)
{
    return (struct wire_group){
        .id = group->id,
        .epoch = group->epoch,
        .k = group->shape.k,
        .m = group->shape.m,
        .state = (uint8_t)group->state,
        .is_whole = group->is_whole,
        .slots = group->slots,
        .slots_count = cm_shape_width(group->shape),
    };
}

bool cm_group_from_wire(const struct wire_group *wire, struct cm_group *ret_group)
{
    *ret_group = (struct cm_group){
        .id = wire->id,
        .epoch = wire->epoch,
        .shape = {wire->k, wire->m},
        .state = (enum wire_group_state)wire->state,
        .is_whole = wire->is_whole,
    };
    if (!cm_shape_is_valid(ret_group->shape) ||
        wire->slots_count != cm_shape_width(ret_group->shape))
        return false;
    memcpy(ret_group->slots, wire->slots, wire->slots_count * sizeof *wire->slots);
    return cm_group_is_valid(ret_group);
}

void cm_group_write(struct cm_writer *writer, const struct cm_group *group)
{
    cm_write_u64(writer, group->id);
    cm_write_u64(writer, group->version);
    cm_write_u64(writer, group->epoch);
    cm_write_u8(writer, group->shape.k);
    cm_write_u8(writer, group->shape.m);
    cm_write_u8(writer, (uint8_t)group->state);
    cm_write_u8(writer, group->is_whole);
    cm_write_u32(writer, group->moving);
    for (uint32_t i = 0; i < cm_shape_width(group->shape); i++) {
        const struct wire_group_slot *slot = &group->slots[i];
        cm_write_u32(writer, slot->node);
        cm_write_uuid(writer, &slot->disk);
        cm_write_u64(writer, slot->since);
        cm_write_u8(writer, slot->is_complete);
        cm_write_u32(writer, slot->outgoing);
        if (slot->outgoing != 0)
            cm_write_uuid(writer, &slot->outgoing_disk);
    }
}

void cm_group_read(struct cm_reader *reader, struct cm_group *ret_group)
{
    *ret_group = (struct cm_group){.id = cm_read_u64(reader)};
    ret_group->version = cm_read_u64(reader);
    ret_group->epoch = cm_read_u64(reader);
    ret_group->shape.k = cm_read_u8(reader);
    ret_group->shape.m = cm_read_u8(reader);
    ret_group->state = (enum wire_group_state)cm_read_u8(reader);
    ret_group->is_whole = cm_read_bool(reader);
    ret_group->moving = cm_read_u32(reader);
    for (uint32_t i = 0; i < cm_shape_width(ret_group->shape) && i < BOUND_FRAGMENTS; i++) {
        struct wire_group_slot *slot = &ret_group->slots[i];
        slot->node = cm_read_u32(reader);
        slot->disk = cm_read_uuid(reader);
        slot->since = cm_read_u64(reader);
        slot->is_complete = cm_read_bool(reader);
        slot->outgoing = cm_read_u32(reader);
        slot->is_outgoing_complete = slot->outgoing != 0;
        if (slot->outgoing != 0)
            slot->outgoing_disk = cm_read_uuid(reader);
    }
    if (!cm_group_is_valid(ret_group))
        reader->failed = true;
}

void cm_policy_write(struct cm_writer *writer, const struct wire_coding_policy *policy)
{
    cm_write_u8(writer, policy->k);
    cm_write_u8(writer, policy->m);
    cm_write_u32(writer, policy->after_s);
    cm_write_u64(writer, policy->min_bytes);
    cm_write_u64(writer, policy->version);
}

void cm_policy_read(struct cm_reader *reader, struct wire_coding_policy *ret_policy)
{
    ret_policy->k = cm_read_u8(reader);
    ret_policy->m = cm_read_u8(reader);
    ret_policy->after_s = cm_read_u32(reader);
    ret_policy->min_bytes = cm_read_u64(reader);
    ret_policy->version = cm_read_u64(reader);
    if (!cm_policy_is_valid(ret_policy))
        reader->failed = true;
}
