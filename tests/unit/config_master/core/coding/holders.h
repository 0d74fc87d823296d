/* Scripted holders for the masters' world. Each acts on the map that it has received: it reports
 * its slots, rebuilds them at once unless it is stalled, and deletes those that are released. */
#ifndef CATENA_TESTS_UNIT_CONFIG_MASTER_CORE_CODING_HOLDERS_H
#define CATENA_TESTS_UNIT_CONFIG_MASTER_CORE_CODING_HOLDERS_H

#include "config_master/core/state/group_table.h"
#include "tests/unit/config_master/core/health.h"

enum { GROUPS = 320, SLOTS = WORLD_NODES };
#define GIB (UINT64_C(1) << 30)

/* Arrays by group are indexed with index_of(). */
struct holder {
    struct cm_group map[GROUPS];
    uint64_t bytes[GROUPS][SLOTS];
    bool is_stalled;    /* it neither rebuilds, confirms nor hands back its slots */
    bool is_mute;       /* its heartbeats have no coding report */
    uint64_t epoch_lag; /* it reports epochs that are this much too old */
    uint64_t lacking;   /* in each slot that it holds */
    uint64_t lost;
    uint32_t intact_from; /* unless 0: those two are only for the groups before this index */
    uint64_t backlog_bytes;
    struct wire_slot_report stray; /* also reported, unless its group is 0 */
};

static struct holder holders[WORLD_NODES + 1]; /* by node id */
static uint64_t group_ids[GROUPS];
static uint64_t coded_bytes[GROUPS]; /* in one slot, as the chains know it; node 1 reports it */

static inline uint32_t index_of(uint64_t id)
{
    uint32_t i = 0;
    while (group_ids[i] != 0 && group_ids[i] != id)
        if (++i == GROUPS)
            ck_abort_msg("too many groups");
    group_ids[i] = id;
    return i;
}

static inline void install_groups(const struct world_node *node, const struct wire_config *config)
{
    struct holder *holder = &holders[node->id];
    if (config->from_version == 0 && config->page == 0)
        memset(holder->map, 0, sizeof holder->map);
    for (uint32_t i = 0; i < config->groups_count; i++)
        if (!cm_group_from_wire(&config->groups[i], &holder->map[index_of(config->groups[i].id)]))
            ck_abort_msg("an invalid group was published");
}

static inline bool is_released(const struct world_node *node, const struct cm_group *group,
                               uint8_t slot)
{
    for (uint32_t i = 0; i < node->order_count; i++)
        if (node->orders[i].subject == group->id && node->orders[i].part == slot &&
            node->orders[i].epoch == group->epoch)
            return true;
    return group->is_whole;
}

static inline bool report_slot(const struct world_node *node, uint32_t index, uint8_t slot,
                               struct wire_slot_report *ret_report)
{
    struct holder *holder = &holders[node->id];
    const struct cm_group *group = &holder->map[index];
    uint64_t *bytes = &holder->bytes[index][slot];
    bool is_held =
        group->slots[slot].node == node->id && uuid_equal(&group->slots[slot].disk, &node->disk);
    if (is_held && !group->slots[slot].is_complete && !holder->is_stalled)
        *bytes = coded_bytes[index];
    if (!is_held && is_released(node, group, slot))
        *bytes = 0;
    bool is_intact = holder->intact_from != 0 && index >= holder->intact_from;
    *ret_report = (struct wire_slot_report){
        .group = group->id,
        .slot = slot,
        .epoch = group->epoch - holder->epoch_lag,
        .bytes = *bytes,
        .is_complete = !holder->is_stalled,
        .lacking = is_intact ? 0 : holder->lacking,
        .lost = is_intact ? 0 : holder->lost,
    };
    return group->state != WIRE_GROUP_RETIRED && (is_held || *bytes > 0);
}

static inline void report_groups(const struct world_node *node, struct wire_heartbeat *beat)
{
    static struct wire_slot_report slots[GROUPS * SLOTS + 1];
    static struct wire_group_use uses[GROUPS];
    static struct wire_coding_report report;
    const struct holder *holder = &holders[node->id];
    if (holder->is_mute || node->map_version == 0 || (beat->beat % 5 != 0 && !node->is_beat_due))
        return;
    report = (struct wire_coding_report){.map_version = node->map_version,
                                         .slots = slots,
                                         .uses = uses,
                                         .total.backlog_bytes = holder->backlog_bytes};
    for (uint32_t i = 0; i < GROUPS && group_ids[i] != 0; i++) {
        struct cm_shape shape = holder->map[i].shape;
        for (uint32_t slot = 0; slot < cm_shape_width(shape); slot++)
            report.slots_count += report_slot(node, i, (uint8_t)slot, &slots[report.slots_count]);
        if (node->id != 1 || coded_bytes[i] == 0)
            continue;
        uses[report.uses_count++].group = group_ids[i];
        report.total.coded_bytes += coded_bytes[i] * shape.k;
        report.total.fragment_bytes += coded_bytes[i] * cm_shape_width(shape);
    }
    if (holder->stray.group != 0)
        slots[report.slots_count++] = holder->stray;
    beat->coding = &report;
    beat->coding_count = 1;
}

static inline const struct cm_groups *groups(void)
{
    return &cm_core_state(world.core)->groups;
}

/* One node for each letter, which names its host; and the bucket "data". */
static inline void start_on(const char *hosts)
{
    start((uint32_t)strlen(hosts));
    world.on_config = install_groups;
    world.on_beat = report_groups;
    for (uint32_t i = 0; i < world.node_count; i++)
        world.nodes[i].profile.host = slice_of(hosts + i, 1);
    run_s(1);
    ck_assert_int_eq(admin(WIRE_ADMIN_BUCKET_CREATE, 0, 0, "data"), ERR_OK);
}

static inline enum err set_coding(const char *bucket, const char *shape)
{
    world.admin_text = shape;
    return admin(WIRE_ADMIN_BUCKET_CODING_SET, WIRE_CODING_KEEP, WIRE_CODING_KEEP, bucket);
}

static inline void set(const char *name, uint64_t value)
{
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, value, 0, name), ERR_OK);
}

/* Every slot of every group gets this size. */
static inline void fill(uint64_t bytes)
{
    for (uint32_t i = 0; i < groups()->count; i++) {
        const struct cm_group *group = &groups()->items[i];
        coded_bytes[index_of(group->id)] = bytes;
        for (uint32_t slot = 0; slot < cm_shape_width(group->shape); slot++)
            holders[group->slots[slot].node].bytes[index_of(group->id)][slot] = bytes;
    }
    run_s(2);
}

static inline void start_coded(const char *hosts, const char *shape)
{
    start_on(hosts);
    ck_assert_int_eq(set_coding("data", shape), ERR_OK);
    run_s(1);
    fill(GIB);
}

static inline const struct wire_coding_status *coding(void)
{
    const struct wire_admin_reply *reply = status();
    ck_assert_uint_eq(reply->coding_count, 1);
    return reply->coding;
}

static inline int margin(void)
{
    return (int)(int64_t)coding()->margin;
}

static inline uint32_t slots_of(uint32_t node)
{
    const struct cm_state *state = cm_core_state(world.core);
    return cm_state_slots(state, cm_state_node(state, node));
}

static inline const char *reply_text(void)
{
    return text_of(world.last_reply.u.admin_reply.text);
}

static inline void set_space(uint32_t id, uint64_t used, uint64_t capacity)
{
    struct world_node *node = world_node(&world, id);
    node->data_bytes = used;
    node->profile.capacity = capacity;
    node->profile.free = capacity - used;
}

#endif
