#include "config_master/core/coding/survey.h"

#include <stdlib.h>

#include "base/planted.h"
#include "config_master/core/coding/reports.h"
#include "config_master/core/leader/disks.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/space.h"
#include "config_master/core/leader/topology.h"
#include "config_master/core/state/node_profile.h"

/* Keeps the chance differences between nearly empty groups from moving slots. */
enum { GROWTH_BYTES_MIN = 1 << 30 };
/* A full node gives nothing away while freed space returns. Less than this is not worth the wait.
 */
enum { RECLAIM_BYTES_MIN = 1 << 20 };

bool cm_holder_is_fit(const struct cm_core *core, const struct cm_coding_node *node)
{
    return cm_holder_runs(node) && node->holder->weight > 0 && !node->live->is_full &&
           !cm_disk_is_bad(core, node->live);
}

const struct wire_slot_report *cm_slot_report(const struct cm_group_facts *facts, uint32_t slot)
{
    const struct wire_slot_report *report = facts->slots[slot].report;
    return report != NULL && (report->epoch == facts->group->epoch || PLANTED(R111_OLD_REPORT))
               ? report
               : NULL;
}

uint64_t cm_slot_bytes_left(const struct cm_group_book *book, uint32_t slot)
{
    const struct wire_slot_report *report = book->facts.slots[slot].report;
    uint64_t stored = report == NULL ? 0 : report->bytes;
    return stored < book->slot_bytes ? book->slot_bytes - stored : 0;
}

struct pl_group cm_group_members(const struct cm_group_facts *facts, uint32_t except)
{
    struct pl_group members = {.m = facts->group->shape.m};
    for (uint32_t i = 0; i < cm_shape_width(facts->group->shape); i++)
        if (i != except && facts->slots[i].holder != NULL)
            members.members[members.count++] = facts->slots[i].holder->holder;
    return members;
}

uint32_t cm_unreported_holder(const struct cm_coding *coding, uint32_t except)
{
    for (uint32_t i = 0; i < coding->group_count; i++) {
        const struct cm_group_facts *facts = &coding->by_margin[i]->facts;
        for (uint32_t j = 0; j < cm_shape_width(facts->group->shape); j++) {
            const struct cm_coding_node *source = facts->slots[j].source;
            if (source != NULL && source->report == NULL && source->node->id != except)
                return source->node->id;
        }
    }
    return 0;
}

static void note_progress(const struct cm_core *core, struct cm_coding_progress *progress,
                          uint64_t position, bool is_expected)
{
    if (!is_expected || position != progress->position || progress->advanced_us == 0)
        *progress = (struct cm_coding_progress){position, core->now_us};
}

/* ---- nodes ---- */

static void survey_node(struct cm_core *core, uint32_t position)
{
    const struct cm_node *known = core->state->nodes[position];
    struct cm_coding_node *node = cm_coding_node(core, known->id);
    struct cm_live *live = cm_live(core, known->id);
    core->coding->by_position[position] = node;
    node->node = known;
    node->live = live;
    node->holder = &core->coding->holders.items[position];
    node->is_running = live != NULL && cm_is_alive(core, known->id) &&
                       !(cm_disk_is_bad(core, live) && cm_disk_is_late(live));
    if (node->is_running)
        node->away_since_us = 0;
    else if (node->away_since_us == 0)
        node->away_since_us = core->now_us;
    const struct wire_heartbeat *beat = &node->message.u.heartbeat;
    bool has_report = node->is_running && node->message.type != WIRE_NONE &&
                      beat->incarnation == known->incarnation;
    node->report = has_report ? beat->coding : NULL;
    node->rebuilds = 0;
    if (live != NULL)
        live->space.fragments_incoming = 0;
    note_progress(core, &node->backlog, has_report ? node->report->position : 0,
                  has_report && node->report->total.backlog_bytes > 0 &&
                      cm_stop_state(core->state) == WIRE_STOP_NONE);
}

/* Until its next heartbeat, a node that has just registered looks like a host of its own. */
static bool is_host_known(struct cm_core *core, const struct cm_node *node)
{
    const struct cm_live *live = cm_live(core, node->id);
    return node->profile.host[0] != '\0' || !cm_is_alive(core, node->id) ||
           (live != NULL && live->has_profile);
}

static void survey_nodes(struct cm_core *core)
{
    struct pl_node nodes[BOUND_NODES] = {{0}};
    cm_topology_weigh(core);
    cm_space_count(core);
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        nodes[i] = cm_topology_node(core, core->state->nodes[i]);
        if (!is_host_known(core, core->state->nodes[i]))
            nodes[i].weight = 0;
        if (PLANTED(R110_HOSTS_IGNORED))
            nodes[i].host = 0;
    }
    pl_holders_init(&core->coding->holders, nodes, core->state->node_count);
    uint32_t running = 0;
    uint32_t percent = 0;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        survey_node(core, i);
        const struct cm_coding_node *node = core->coding->by_position[i];
        if (node->is_running && node->holder->weight > 0) {
            running++;
            percent += cm_space_used_percent(node->live);
        }
    }
    core->coding->used_percent = running == 0 ? 0 : percent / running;
}

/* A report from before a change of heads may leave a chain to the other head. */
static bool have_heads_reported(const struct cm_core *core)
{
    const struct cm_state *state = core->state;
    for (uint32_t i = 0; i < state->chain_count; i++) {
        struct wire_member head = state->chains[i].active.members[0];
        const struct cm_coding_node *node = map_get(&core->coding->nodes, head.node);
        if (node == NULL || node->report == NULL || node->node->incarnation != head.incarnation ||
            node->report->is_counting || node->report->map_version < state->head_version ||
            node->report->map_version < state->groups.policy_version)
            return false;
    }
    return true;
}

/* ---- groups ---- */

static struct cm_coding_node *node_with_disk(const struct cm_core *core, uint32_t id,
                                             const struct uuid *disk)
{
    struct cm_coding_node *node = map_get(&core->coding->nodes, id);
    return node != NULL && uuid_equal(&node->node->disk, disk) ? node : NULL;
}

static void begin_group(struct cm_core *core, const struct cm_group *group)
{
    struct cm_coding *coding = core->coding;
    struct cm_group_book *book = map_get(&coding->books, group->id);
    if (book == NULL) {
        book = mem_calloc(1, sizeof *book);
        book->unsound_us = core->now_us;
        (void)map_put(&coding->books, group->id, book);
    }
    coding->by_margin[coding->group_count++] = book;
    book->facts = (struct cm_group_facts){.group = group};
    book->surveyed_version = group->version;
    for (uint32_t i = 0; i < cm_shape_width(group->shape); i++) {
        const struct wire_group_slot *slot = &group->slots[i];
        struct cm_slot_facts *facts = &book->facts.slots[i];
        facts->holder = node_with_disk(core, slot->node, &slot->disk);
        facts->outgoing = node_with_disk(core, slot->outgoing, &slot->outgoing_disk);
        const struct cm_coding_node *complete = slot->is_complete ? facts->holder : facts->outgoing;
        facts->is_available = cm_holder_runs(complete);
        facts->source = facts->is_available ? complete : NULL;
        book->facts.sources += facts->is_available;
    }
}

/* Returns whether the node is the slot's holder. */
static bool enter_slot(struct cm_core *core, struct cm_coding_node *node,
                       const struct wire_slot_report *report)
{
    struct cm_group_book *book = map_get(&core->coding->books, report->group);
    if (book == NULL || report->slot >= cm_shape_width(book->facts.group->shape))
        return false;
    struct cm_slot_facts *slot = &book->facts.slots[report->slot];
    if (node == slot->source && report->lacking > 0)
        slot->is_available = false;
    if (node == slot->holder) {
        slot->report = report;
        book->facts.has_lost = book->facts.has_lost || report->lost > 0;
    } else if (node != slot->outgoing && report->bytes > slot->former_bytes) {
        slot->former = node;
        slot->former_bytes = report->bytes;
    }
    return node == slot->holder;
}

static void enter_report(struct cm_core *core, struct cm_coding_node *node)
{
    static const struct wire_coding_report none;
    const struct wire_coding_report *report = node->report != NULL ? node->report : &none;
    uint64_t stale = 0;
    uint64_t all = 0;
    for (uint32_t i = 0; i < report->slots_count; i++) {
        uint64_t bytes = cm_disk_bytes(report->slots[i].bytes);
        all += bytes;
        stale += enter_slot(core, node, &report->slots[i]) ? 0 : bytes;
    }
    if (stale + RECLAIM_BYTES_MIN <= node->stale_bytes)
        cm_space_reclaims(core, node->live);
    node->stale_bytes = stale;
    node->live->space.fragments = cm_disk_bytes(all);
    for (uint32_t i = 0; i < report->uses_count; i++) {
        struct cm_group_book *book = map_get(&core->coding->books, report->uses[i].group);
        if (book != NULL)
            book->facts.is_used = true;
    }
}

/* Holders that lack single fragments rarely lack those of one stripe. They lower the margin, but
 * only a stripe that was found undecodable takes it below zero. */
static int margin_of(const struct cm_group_facts *facts)
{
    struct cm_shape shape = facts->group->shape;
    int margin = -shape.k;
    for (uint32_t i = 0; i < cm_shape_width(shape); i++)
        margin += facts->slots[i].is_available;
    if (facts->sources < shape.k)
        return (int)facts->sources - shape.k;
    if (facts->has_lost)
        return -1;
    return margin < 0 ? 0 : margin;
}

/* A holder that lacks a fragment may not have found out yet that it cannot rebuild it. */
static bool may_be_short(const struct cm_group_facts *facts)
{
    for (uint32_t i = 0; i < cm_shape_width(facts->group->shape); i++) {
        const struct cm_slot_facts *slot = &facts->slots[i];
        if ((slot->source != NULL && !slot->is_available) ||
            (slot->report != NULL && slot->report->lacking > 0))
            return true;
    }
    return facts->margin < 0;
}

static bool has_confirmed(const struct cm_group_facts *facts, uint32_t slot)
{
    const struct wire_slot_report *report = cm_slot_report(facts, slot);
    return facts->group->slots[slot].is_complete ? report != NULL && report->is_complete
                                                 : facts->slots[slot].source->report != NULL;
}

static bool is_confirmed(const struct cm_group_facts *facts)
{
    for (uint32_t i = 0; i < cm_shape_width(facts->group->shape); i++)
        if (facts->slots[i].source != NULL && !has_confirmed(facts, i))
            return false;
    return true;
}

static bool is_readable(const struct cm_group_facts *facts)
{
    uint32_t intact = 0;
    for (uint32_t i = 0; i < cm_shape_width(facts->group->shape); i++)
        intact += facts->slots[i].is_available && has_confirmed(facts, i);
    return intact >= facts->group->shape.k && !facts->has_lost;
}

static void measure_group(struct cm_core *core, struct cm_group_book *book)
{
    struct cm_group_facts *facts = &book->facts;
    struct cm_shape shape = facts->group->shape;
    uint32_t reported = 0;
    uint64_t largest = 0;
    for (uint32_t i = 0; i < cm_shape_width(shape); i++) {
        const struct wire_slot_report *report = facts->slots[i].report;
        if (report == NULL)
            continue;
        reported += facts->group->slots[i].is_complete;
        largest = report->bytes > largest ? report->bytes : largest;
    }
    if (reported > 0)
        book->slot_bytes = cm_disk_bytes(largest);
    facts->margin = margin_of(facts);
    facts->has_data =
        facts->is_used || largest > 0 || (reported == 0 && !core->coding->is_usage_known);
    facts->is_short = facts->has_data && may_be_short(facts);
    const struct pl_group members = cm_group_members(facts, BOUND_FRAGMENTS);
    facts->is_exposed = core->coding->holders.hosts > 1 && members.count > 0 &&
                        pl_group_hosts_tolerated(&members) == 0;
    facts->is_confirmed = is_confirmed(facts);
    facts->is_readable = is_readable(facts);
    if (facts->margin < shape.m || !facts->is_confirmed || !cm_group_is_complete(facts->group))
        book->unsound_us = core->now_us;
}

static void count_work(struct cm_core *core, struct cm_group_book *book)
{
    struct cm_group_facts *facts = &book->facts;
    const struct cm_group *group = facts->group;
    facts->load = book->slot_bytes +
                  (cm_shapes_have(&core->coding->shapes, group->shape) ? core->coding->growth : 0);
    uint64_t position = 0;
    bool is_working = false;
    for (uint32_t i = 0; i < cm_shape_width(group->shape); i++) {
        const struct cm_slot_facts *slot = &facts->slots[i];
        if (slot->holder != NULL)
            slot->holder->holder->load += facts->load;
        /* A rebuild that cannot finish must not keep others from starting. */
        if (group->slots[i].is_complete || !cm_holder_runs(slot->holder) || facts->margin < 0)
            continue;
        slot->holder->rebuilds++;
        slot->holder->live->space.fragments_incoming += cm_slot_bytes_left(book, i);
        position += slot->report == NULL ? 0 : slot->report->position;
        is_working = is_working || slot->report == NULL || !slot->report->is_waiting;
    }
    note_progress(core, &book->rebuild, position, is_working);
}

static int compare_margins(const void *a, const void *b)
{
    const struct cm_group_facts *left = &(*(struct cm_group_book *const *)a)->facts;
    const struct cm_group_facts *right = &(*(struct cm_group_book *const *)b)->facts;
    if (left->has_data != right->has_data)
        return left->has_data ? -1 : 1;
    if (left->margin != right->margin)
        return left->margin - right->margin;
    return (left->group->id > right->group->id) - (left->group->id < right->group->id);
}

void cm_coding_survey(struct cm_core *core)
{
    struct cm_coding *coding = core->coding;
    const struct cm_state *state = core->state;
    if (coding->shapes_version != state->version)
        coding->shapes = cm_state_shapes(state, NULL);
    coding->shapes_version = state->version;
    survey_nodes(core);
    coding->group_count = 0;
    for (uint32_t i = 0; i < state->groups.count; i++)
        if (state->groups.items[i].state != WIRE_GROUP_RETIRED)
            begin_group(core, &state->groups.items[i]);
    coding->is_usage_known =
        coding->group_count + coding->shapes.count == 0 || have_heads_reported(core);
    for (uint32_t i = 0; i < state->node_count; i++)
        if (coding->by_position[i]->is_running)
            enter_report(core, coding->by_position[i]);
    coding->growth = GROWTH_BYTES_MIN;
    for (uint32_t i = 0; i < coding->group_count; i++) {
        measure_group(core, coding->by_margin[i]);
        coding->growth += coding->by_margin[i]->slot_bytes / coding->group_count;
    }
    for (uint32_t i = 0; i < coding->group_count; i++)
        count_work(core, coding->by_margin[i]);
    qsort((void *)coding->by_margin, coding->group_count, sizeof(struct cm_group_book *),
          compare_margins);
}
