#include "config_master/core/status/coding_status.h"

#include "config_master/core/coding/checks.h"
#include "config_master/core/coding/reports.h"
#include "config_master/core/coding/survey.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/moves.h"
#include "config_master/core/leader/space.h"
#include "config_master/core/status/jobs.h"

static bool is_in_use(const struct cm_core *core)
{
    return core->is_leader && (cm_state_has_coding(core->state) || core->coding->nodes.count > 0);
}

static bool is_stuck(const struct cm_core *core, const struct cm_coding_progress *progress)
{
    return core->now_us >= progress->advanced_us + CM_JOB_STUCK_US;
}

/* Without margin, a stripe can be decoded only if every holder that runs has its fragment. */
static bool is_unreadable(const struct cm_group_facts *facts)
{
    bool has_gap = false;
    for (uint32_t i = 0; i < cm_shape_width(facts->group->shape); i++)
        has_gap = has_gap || (facts->slots[i].source != NULL && !facts->slots[i].is_available);
    return facts->has_data &&
           (facts->margin < 0 || (has_gap && facts->sources == facts->group->shape.k));
}

static void count_group(const struct cm_core *core, const struct cm_group_book *book,
                        struct wire_coding_status *status)
{
    const struct cm_group_facts *facts = &book->facts;
    status->groups_degraded += facts->has_data && facts->margin < facts->group->shape.m;
    status->groups_unreadable += is_unreadable(facts);
    status->jobs_stuck += is_stuck(core, &book->rebuild);
    for (uint32_t i = 0; i < cm_shape_width(facts->group->shape); i++) {
        bool is_complete = facts->group->slots[i].is_complete;
        status->slots_rebuilding += !is_complete && cm_holder_runs(facts->slots[i].holder);
        if (!is_complete || facts->slots[i].source == NULL)
            status->rebuild_bytes += cm_slot_bytes_left(book, i);
    }
}

/* A report that echoes the challenge was made after the recount was asked for. */
static bool is_recounted(const struct cm_core *core)
{
    for (uint32_t i = 0; core->coding->recount != 0 && i < core->state->chain_count; i++) {
        const struct cm_coding_node *head =
            map_get(&core->coding->nodes, core->state->chains[i].active.members[0].node);
        if (head == NULL || head->report == NULL ||
            head->message.u.heartbeat.echo < core->coding->recount)
            return false;
    }
    return true;
}

static struct wire_coding_status count_all(const struct cm_core *core)
{
    const struct cm_coding *coding = core->coding;
    struct wire_coding_status status = {
        .total = cm_coding_usage(core, 0),
        .is_known = coding->is_usage_known && is_recounted(core),
        .groups_total = coding->group_count,
    };
    uint64_t replicated = status.total.coded_bytes * core->state->replicas;
    if (replicated > status.total.fragment_bytes)
        status.saved_bytes = replicated - status.total.fragment_bytes;
    if (coding->group_count > 0) {
        const struct cm_group_facts *worst = &coding->by_margin[0]->facts;
        status.margin = worst->has_data ? (uint64_t)(int64_t)worst->margin : worst->group->shape.m;
    }
    for (uint32_t i = 0; i < coding->group_count; i++)
        count_group(core, coding->by_margin[i], &status);
    for (uint32_t i = 0; i < coding->holders.count; i++)
        status.jobs_stuck += is_stuck(core, &coding->by_position[i]->backlog);
    return status;
}

bool cm_core_coding(struct cm_core *core, struct wire_coding_status *ret_status)
{
    if (!is_in_use(core))
        return false;
    cm_coding_survey(core);
    *ret_status = count_all(core);
    return core->coding->group_count + core->coding->shapes.count > 0;
}

static struct wire_group_status describe_group(const struct cm_group_book *book,
                                               struct wire_message *message)
{
    const struct cm_group *group = book->facts.group;
    uint32_t width = cm_shape_width(group->shape);
    struct wire_slot_status *slots = cm_message_alloc(message, width * sizeof *slots);
    for (uint32_t i = 0; i < width; i++)
        slots[i] = (struct wire_slot_status){
            .node = group->slots[i].node,
            .outgoing = group->slots[i].outgoing,
            .is_complete = group->slots[i].is_complete,
            .is_available = book->facts.slots[i].is_available,
        };
    return (struct wire_group_status){
        .id = group->id,
        .k = group->shape.k,
        .m = group->shape.m,
        .is_open = group->state == WIRE_GROUP_OPEN,
        .margin = (uint64_t)(int64_t)book->facts.margin,
        .bytes = book->slot_bytes * width,
        .slots = slots,
        .slots_count = width,
    };
}

void cm_coding_status(struct cm_core *core, struct wire_message *message)
{
    struct wire_coding_status totals;
    if (!cm_core_coding(core, &totals))
        return;
    uint32_t count =
        totals.groups_total < WIRE_STATUS_GROUPS_MAX ? totals.groups_total : WIRE_STATUS_GROUPS_MAX;
    struct wire_group_status *groups = cm_message_alloc(message, count * sizeof *groups);
    for (uint32_t i = 0; i < count; i++)
        groups[i] = describe_group(core->coding->by_margin[i], message);
    struct wire_coding_status *status = cm_message_alloc(message, sizeof *status);
    *status = totals;
    status->groups = groups;
    status->groups_count = count;
    message->u.admin_reply.coding = status;
    message->u.admin_reply.coding_count = 1;
}

/* ---- alarms ---- */

static void print_unreadable(const struct cm_group_facts *worst, uint32_t count, struct text *text)
{
    text_append(text,
                "%u coding group(s) have too few fragments, so objects are unreadable: catena "
                "admin damaged lists them. ",
                count);
    uint32_t named = 0;
    for (uint32_t i = 0; i < cm_shape_width(worst->group->shape); i++) {
        const struct wire_group_slot *slot = &worst->group->slots[i];
        uint32_t node = slot->is_complete ? slot->node : slot->outgoing;
        if (worst->slots[i].source == NULL && node != 0)
            text_append(text, "%s%u", named++ == 0 ? "To bring them back, start node(s) " : ", ",
                        node);
    }
    if (named > 0)
        text_append(text, " with their old disks. ");
}

static void print_degraded(const struct wire_coding_status *status, const char *advice,
                           struct text *text)
{
    text_append(text, "%u coding group(s) lack fragments, and the smallest margin is %lld: %s. ",
                status->groups_degraded - status->groups_unreadable, (long long)status->margin,
                advice);
}

/* Only a restore without the group's holders leaves a chain with such a group (R114). */
static uint64_t find_unknown_group(const struct cm_core *core)
{
    for (uint32_t i = 0; i < core->coding->holders.count; i++) {
        const struct wire_coding_report *report = core->coding->by_position[i]->report;
        for (uint32_t j = 0; report != NULL && j < report->uses_count; j++)
            if (map_get(&core->coding->books, report->uses[j].group) == NULL)
                return report->uses[j].group;
    }
    return 0;
}

void cm_coding_print_margins(const struct cm_core *core, struct text *text)
{
    if (!is_in_use(core))
        return;
    const struct cm_coding *coding = core->coding;
    const struct wire_coding_status status = count_all(core);
    uint64_t unknown = find_unknown_group(core);
    if (unknown != 0)
        text_append(text,
                    "Objects are coded in group %llu, which the masters do not have: start any "
                    "nodes that a restore left out, and see catena admin damaged. ",
                    (unsigned long long)unknown);
    for (uint32_t i = 0; i < coding->group_count; i++) {
        if (!is_unreadable(&coding->by_margin[i]->facts))
            continue;
        print_unreadable(&coding->by_margin[i]->facts, status.groups_unreadable, text);
        break;
    }
    if (status.groups_degraded > status.groups_unreadable && coding->slots_homeless > 0)
        print_degraded(&status,
                       coding->slots_without_space > 0
                           ? "no other node can take them without using the space that is kept for "
                             "puts, so start their holders, add a node or free space"
                           : "no other node can take them, so start their holders or add a node",
                       text);
    uint32_t unreported = cm_unreported_holder(coding, 0);
    if (unreported != 0)
        text_append(text,
                    "Node %u has not reported its fragments yet, so margins may be lower than "
                    "shown: check again in a few seconds. ",
                    unreported);
}

void cm_coding_print_for_old_client(const struct cm_core *core, struct text *text)
{
    if (!is_in_use(core))
        return;
    const struct wire_coding_status status = count_all(core);
    if (status.groups_degraded > status.groups_unreadable)
        print_degraded(&status, "upgrade this program to see the details", text);
}

static void print_stuck(const struct cm_core *core, struct text *text)
{
    const struct cm_coding *coding = core->coding;
    for (uint32_t i = 0; i < coding->group_count; i++) {
        if (!is_stuck(core, &coding->by_margin[i]->rebuild))
            continue;
        text_append(text,
                    "The rebuild of coding group %llu is stuck: start or remove nodes that are "
                    "down, and see catena admin damaged and the logs of its holders. ",
                    (unsigned long long)coding->by_margin[i]->facts.group->id);
        break;
    }
    for (uint32_t i = 0; i < coding->holders.count; i++) {
        if (!is_stuck(core, &coding->by_position[i]->backlog))
            continue;
        text_append(text,
                    "Erasure coding on node %u is stuck: check that enough nodes for the shape are "
                    "running and have space, and see its log. ",
                    coding->holders.items[i].id);
        break;
    }
}

void cm_coding_print_jobs(const struct cm_core *core, struct text *text)
{
    if (!is_in_use(core))
        return;
    const struct cm_coding *coding = core->coding;
    uint32_t exposed = 0;
    for (uint32_t i = 0; i < coding->group_count; i++)
        exposed += coding->by_margin[i]->facts.is_exposed && coding->by_margin[i]->facts.has_data;
    if (exposed > 0)
        text_append(text, "%u coding group(s) would not survive the loss of one host: %s. ",
                    exposed,
                    cm_moves_are_on(core)
                        ? "if rebalancing does not spread them, add hosts or choose another shape"
                        : "to spread them, run catena admin set rebalance on");
    if (coding->slots_undrained > 0)
        text_append(
            text,
            "A drain cannot finish, because no other node can take its fragments and stay within "
            "%u %% of its space: start or add nodes, or run catena admin node-undrain. ",
            CM_SPACE_FILL_PERCENT);
    print_stuck(core, text);
}
