#include "config_master/core/coding/reports.h"

#include <stdlib.h>

#include "config_master/core/state/node_profile.h"

/* A node that has nothing left to report stops sending reports. */
enum { REPORT_LIFE_US = 5000000 };

struct cm_coding_node *cm_coding_node(struct cm_core *core, uint32_t id)
{
    struct cm_coding_node *node = map_get(&core->coding->nodes, id);
    if (node == NULL) {
        node = mem_calloc(1, sizeof *node);
        (void)map_put(&core->coding->nodes, id, node);
    }
    return node;
}

void cm_coding_node_forget_report(struct cm_coding_node *node)
{
    wire_message_release(&node->message);
    node->message.type = WIRE_NONE;
    node->report = NULL;
}

static bool completes_a_slot(const struct cm_state *state, uint32_t node,
                             const struct wire_slot_report *report)
{
    const struct cm_group *group = cm_state_group(state, report->group);
    return report->is_complete && group != NULL && report->slot < cm_shape_width(group->shape) &&
           group->slots[report->slot].node == node && !group->slots[report->slot].is_complete;
}

static int compare_buckets(const void *a, const void *b)
{
    uint64_t left = ((const struct wire_coding_usage *)a)->bucket;
    uint64_t right = ((const struct wire_coding_usage *)b)->bucket;
    return (left > right) - (left < right);
}

static void keep_report(struct cm_coding_node *node, const struct wire_heartbeat *beat)
{
    const struct wire_message message = {
        .type = WIRE_HEARTBEAT,
        .u.heartbeat = {.incarnation = beat->incarnation,
                        .echo = beat->echo,
                        .coding = beat->coding,
                        .coding_count = 1},
    };
    cm_coding_node_forget_report(node);
    wire_message_copy(&message, &node->message);
    const struct wire_coding_report *copy = node->message.u.heartbeat.coding;
    if (copy->buckets_count > 0)
        qsort((void *)copy->buckets, copy->buckets_count, sizeof *copy->buckets, compare_buckets);
}

void cm_coding_heard(struct cm_core *core, const struct wire_heartbeat *beat)
{
    if (beat->coding_count == 0 && core->coding->nodes.count == 0)
        return;
    struct cm_coding_node *node = cm_coding_node(core, beat->node);
    const struct wire_heartbeat *last = &node->message.u.heartbeat;
    if (beat->coding_count == 0) {
        if (core->now_us > node->heard_us + REPORT_LIFE_US)
            cm_coding_node_forget_report(node);
        return;
    }
    /* A node gets slots only after its first report, and a rebuild may be waiting for that. */
    if (node->message.type == WIRE_NONE || last->incarnation != beat->incarnation)
        core->coding->pass_us = 0;
    keep_report(node, beat);
    node->heard_us = core->now_us;
    for (uint32_t i = 0; i < beat->coding->slots_count; i++)
        if (completes_a_slot(core->state, beat->node, &beat->coding->slots[i]))
            core->coding->pass_us = 0;
}

static const struct wire_coding_usage *usage_in(const struct wire_coding_report *report,
                                                uint64_t bucket)
{
    const struct wire_coding_usage key = {.bucket = bucket};
    if (bucket == 0)
        return &report->total;
    return report->buckets_count == 0
               ? NULL
               : bsearch(&key, report->buckets, report->buckets_count, sizeof key, compare_buckets);
}

struct wire_coding_usage cm_coding_usage(const struct cm_core *core, uint64_t bucket)
{
    struct wire_coding_usage sum = {.bucket = bucket};
    for (uint32_t i = 0; i < core->coding->holders.count; i++) {
        const struct wire_coding_report *report = core->coding->by_position[i]->report;
        const struct wire_coding_usage *usage = report == NULL ? NULL : usage_in(report, bucket);
        if (usage == NULL)
            continue;
        sum.coded_bytes += cm_disk_bytes(usage->coded_bytes);
        sum.fragment_bytes += cm_disk_bytes(usage->fragment_bytes);
        sum.backlog_bytes += cm_disk_bytes(usage->backlog_bytes);
    }
    return sum;
}
