#include "config_master/core/coding/checks.h"

#include "base/text.h"
#include "config_master/core/coding/reports.h"
#include "config_master/core/coding/survey.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/space.h"
#include "config_master/core/leader/topology.h"
#include "config_master/core/state/node_profile.h"

static uint32_t smaller(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

/* Makes the running nodes eligible, except for `without` and drained ones. Returns their number. */
static uint32_t select_nodes(struct cm_coding *coding, uint32_t without)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < coding->holders.count; i++) {
        struct pl_holder *holder = &coding->holders.items[i];
        holder->is_eligible =
            coding->by_position[i]->is_running && holder->weight > 0 && holder->id != without;
        holder->lacks_space = holder->is_busy = false;
        count += holder->is_eligible;
    }
    return count;
}

/* A node that has just registered counts once it has named its host, so a refusal for too few nodes
 * is not final before that. */
static bool awaits_new_node(const struct cm_coding *coding, struct cm_why *why)
{
    for (uint32_t i = 0; i < coding->holders.count; i++) {
        const struct cm_coding_node *node = coding->by_position[i];
        if (!node->is_running || node->holder->weight > 0 || node->live->has_profile)
            continue;
        text_format(why->text, sizeof why->text, "node %u has not reported its host yet; try again",
                    node->node->id);
        return true;
    }
    return false;
}

/* ---- shapes ---- */

/* Suggests no shape that takes more space than 2+2. One parity fragment is too few for an only
 * copy, so that is for those who asked for it, or the last resort. */
static void append_what_fits(const struct pl_holders *holders, struct cm_shape asked,
                             struct text *text)
{
    uint32_t count = 0;
    for (uint32_t m = 1; m <= BOUND_PARITY_FRAGMENTS; m++) {
        uint32_t width = pl_group_width_max(holders, m);
        bool is_relevant = m == 2 || m == asked.m || (m == 1 && pl_group_width_max(holders, 2) < 4);
        if (is_relevant && width >= m + 2 && width >= 2 * m)
            text_append(text, "%s%u+%u%s", count++ == 0 ? "Add nodes, or use at most " : " or ",
                        width - m, m, m == 1 ? " (which survives only one lost disk)" : "");
    }
    if (count == 0)
        text_append(text, "Add nodes or hosts first");
}

/* How many nodes could hold slots if they ran. */
static uint32_t count_absent(const struct cm_coding *coding)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < coding->holders.count; i++)
        count += !coding->by_position[i]->is_running && !coding->by_position[i]->node->is_draining;
    return count;
}

enum err cm_coding_check_shape(struct cm_core *core, struct cm_shape shape, struct cm_why *why)
{
    const struct pl_holders *holders = &core->coding->holders;
    uint32_t nodes = select_nodes(core->coding, 0);
    uint32_t width = cm_shape_width(shape);
    if (width <= pl_group_width_max(holders, shape.m))
        return ERR_OK;
    if (awaits_new_node(core->coding, why))
        return ERR_BUSY;
    struct text text;
    text_init(&text);
    text_append(&text, "%u+%u needs %u nodes", shape.k, shape.m, width);
    if (holders->hosts > 1)
        text_append(&text, ", at most %u of them on one host", shape.m);
    text_append(&text, "; the cluster has %u running node(s) and %u host(s). ", nodes,
                holders->hosts);
    if (count_absent(core->coding) > 0)
        text_append(&text, "%u more node(s) are down, and count once you start them. ",
                    count_absent(core->coding));
    append_what_fits(holders, shape, &text);
    text_format(why->text, sizeof why->text, "%s", text_cstr(&text));
    text_release(&text);
    return ERR_CONDITION;
}

/* The worst of the shape's groups, and of one that would be created now. 0 if there is neither. */
static uint32_t tolerated(struct cm_coding *coding, struct cm_shape shape,
                          uint32_t (*of_group)(const struct pl_group *))
{
    struct pl_group members = {.m = shape.m};
    (void)select_nodes(coding, 0);
    uint32_t least = pl_group_fill(&coding->holders, &members, cm_shape_width(shape), 0, 0)
                         ? of_group(&members)
                         : UINT32_MAX;
    for (uint32_t i = 0; i < coding->group_count; i++) {
        const struct cm_group_facts *facts = &coding->by_margin[i]->facts;
        if (!cm_shape_equal(facts->group->shape, shape))
            continue;
        members = cm_group_members(facts, BOUND_FRAGMENTS);
        least = smaller(least, of_group(&members));
    }
    return least == UINT32_MAX ? 0 : least;
}

struct wire_tolerance cm_coding_tolerance(struct cm_core *core, struct cm_shape shape)
{
    uint32_t disks = smaller(core->state->replicas, core->state->node_count);
    uint32_t hosts = smaller(disks, core->coding->holders.hosts);
    struct wire_tolerance tolerance = {disks > 0 ? disks - 1 : 0, hosts > 0 ? hosts - 1 : 0};
    if (shape.k != 0) {
        tolerance.disks = smaller(tolerance.disks, shape.m);
        tolerance.hosts =
            smaller(tolerance.hosts, tolerated(core->coding, shape, pl_group_hosts_tolerated));
    }
    return tolerance;
}

bool cm_coding_needs_all_zones(struct cm_core *core, struct cm_shape shape)
{
    return shape.k != 0 && core->coding->holders.has_zones &&
           tolerated(core->coding, shape, pl_group_zones_tolerated) == 0;
}

bool cm_coding_lacks_spare(struct cm_core *core, struct cm_shape shape)
{
    return shape.k != 0 && select_nodes(core->coding, 0) <= cm_shape_width(shape);
}

/* ---- back to replicas ---- */

/* Everything that the heads do not attribute to a bucket which stays coded. */
static struct wire_coding_usage usage_to_decode(const struct cm_core *core,
                                                const struct cm_bucket *bucket)
{
    struct wire_coding_usage left = cm_coding_usage(core, 0);
    for (uint32_t i = 0; i < core->state->bucket_count; i++) {
        const struct cm_bucket *other = core->state->buckets[i];
        if (other == bucket || other->coding.k == 0)
            continue;
        struct wire_coding_usage stays = cm_coding_usage(core, other->id);
        if (stays.coded_bytes <= left.coded_bytes && stays.fragment_bytes <= left.fragment_bytes) {
            left.coded_bytes -= stays.coded_bytes;
            left.fragment_bytes -= stays.fragment_bytes;
        }
    }
    return left;
}

static struct wire_coding_usage usage_of_holders(const struct cm_coding *coding)
{
    struct wire_coding_usage usage = {0};
    for (uint32_t i = 0; i < coding->group_count; i++) {
        const struct cm_group_book *book = coding->by_margin[i];
        if (book->facts.has_data && book->slot_bytes == 0)
            return (struct wire_coding_usage){.coded_bytes = UINT64_MAX};
        usage.coded_bytes += book->slot_bytes * book->facts.group->shape.k;
        usage.fragment_bytes += book->slot_bytes * cm_shape_width(book->facts.group->shape);
    }
    return usage;
}

/* The bytes of objects that fit as replicas once that many bytes of fragments are deleted. */
static uint64_t replica_room(struct cm_core *core, uint64_t freed_bytes)
{
    struct pl_node nodes[BOUND_NODES] = {{0}};
    uint64_t bytes[BOUND_NODES] = {0};
    uint32_t running = select_nodes(core->coding, 0);
    uint32_t replicas = smaller(core->state->replicas, running);
    if (running == 0 || replicas == 0)
        return 0;
    uint32_t count = 0;
    for (uint32_t i = 0; i < core->coding->holders.count; i++) {
        const struct cm_coding_node *node = core->coding->by_position[i];
        if (!node->holder->is_eligible)
            continue;
        uint64_t spare =
            cm_disk_bytes(cm_space_spare_bytes(core, node->live, CM_SPACE_LEAVE_PERCENT));
        nodes[count] = cm_topology_node(core, node->node);
        bytes[count++] = cm_disk_bytes(spare + freed_bytes / running);
    }
    return pl_capacity(nodes, count, replicas, bytes);
}

enum err cm_coding_check_off(struct cm_core *core, const struct cm_bucket *bucket,
                             struct cm_why *why)
{
    bool is_known = core->coding->is_usage_known;
    struct wire_coding_usage usage =
        is_known ? usage_to_decode(core, bucket) : usage_of_holders(core->coding);
    uint64_t room = replica_room(core, usage.fragment_bytes);
    if (usage.coded_bytes <= room)
        return ERR_OK;
    if (!is_known) {
        text_format(why->text, sizeof why->text,
                    "not every chain has reported how much is coded, so the space for replicas "
                    "cannot be checked; see `catena status`, then try again");
        return ERR_BUSY;
    }
    text_format(why->text, sizeof why->text,
                "%llu MiB of coded objects would need %u replicas, but there is room for only %llu "
                "MiB of them with disks up to %u %% full: add disks or delete objects first",
                (unsigned long long)((usage.coded_bytes - 1) >> 20) + 1, core->state->replicas,
                (unsigned long long)(room >> 20), CM_SPACE_LEAVE_PERCENT);
    return ERR_CONDITION;
}

/* ---- nodes ---- */

void cm_coding_await(struct cm_core *core, uint64_t proposal)
{
    core->coding->node_proposal = proposal;
}

/* A survey sees only what is committed, so two changes could each spend the same margin. */
static bool must_wait(const struct cm_core *core, struct cm_why *why)
{
    if (core->state->groups.live_count == 0 ||
        (core->coding->node_proposal == 0 && core->coding->pending == 0))
        return false;
    text_format(why->text, sizeof why->text,
                "another change of the nodes or coding groups is being committed; try again");
    return true;
}

static bool lacks_reports(const struct cm_core *core, const struct cm_node *node,
                          struct cm_why *why)
{
    uint32_t holder = cm_unreported_holder(core->coding, node->id);
    if (holder != 0)
        text_format(why->text, sizeof why->text,
                    "node %u has not reported its fragments yet; try again", holder);
    return holder != 0;
}

static enum err refuse_drain(const struct cm_node *node, struct cm_shape shape, uint32_t nodes,
                             struct cm_why *why)
{
    text_format(why->text, sizeof why->text,
                "without node %u, too few %s would be left for objects coded as %u+%u: add a "
                "node, or first convert them to a narrower shape (catena admin bucket-coding)",
                node->id, cm_shape_width(shape) > nodes ? "running nodes" : "hosts", shape.k,
                shape.m);
    return ERR_INVALID;
}

enum err cm_coding_check_drain(struct cm_core *core, const struct cm_node *node, struct cm_why *why)
{
    struct cm_coding *coding = core->coding;
    if (must_wait(core, why))
        return ERR_BUSY;
    if (node->is_draining || !cm_state_has_coding(core->state))
        return ERR_OK;
    cm_coding_survey(core);
    if (lacks_reports(core, node, why) || awaits_new_node(coding, why))
        return ERR_BUSY;
    uint32_t nodes = select_nodes(coding, node->id);
    uint32_t widths[BOUND_PARITY_FRAGMENTS + 1] = {0};
    for (uint32_t m = 1; m <= BOUND_PARITY_FRAGMENTS; m++)
        widths[m] = pl_group_width_max(&coding->holders, m);
    bool is_holder = cm_state_slots(core->state, node) > 0;
    for (uint32_t i = 0; is_holder && i < coding->group_count; i++) {
        const struct cm_group_facts *facts = &coding->by_margin[i]->facts;
        struct cm_shape shape = facts->group->shape;
        uint32_t width = cm_shape_width(shape);
        if (width <= (facts->is_exposed ? nodes : widths[shape.m]) ||
            (!facts->has_data && !cm_shapes_have(&coding->shapes, shape)))
            continue;
        return refuse_drain(node, shape, nodes, why);
    }
    /* A policy that was just set has no groups yet. One that does not fit anyway is no reason. */
    (void)select_nodes(coding, 0);
    for (uint32_t i = 0; i < coding->shapes.count; i++) {
        struct cm_shape shape = coding->shapes.items[i];
        uint32_t width = cm_shape_width(shape);
        if (width > widths[shape.m] && width <= pl_group_width_max(&coding->holders, shape.m))
            return refuse_drain(node, shape, nodes, why);
    }
    return ERR_OK;
}

/* Nodes in maintenance count as away already, and so does a slot that is moving to one. */
static bool needs_node(const struct cm_group_facts *facts, const struct cm_node *node)
{
    bool is_involved = false;
    uint32_t left = 0;
    for (uint32_t i = 0; i < cm_shape_width(facts->group->shape); i++) {
        const struct cm_slot_facts *slot = &facts->slots[i];
        if (slot->source == NULL)
            continue;
        const struct cm_node *now = slot->source->node;
        const struct cm_node *later = slot->holder != NULL ? slot->holder->node : now;
        if (now == node || later == node)
            is_involved = true;
        else
            left += slot->is_available && now->maintenance_s == 0 && later->maintenance_s == 0;
    }
    return is_involved && left < facts->group->shape.k;
}

enum err cm_coding_check_maintenance(struct cm_core *core, const struct cm_node *node,
                                     struct cm_why *why)
{
    if (must_wait(core, why))
        return ERR_BUSY;
    if (node->maintenance_s > 0 || cm_state_slots(core->state, node) == 0)
        return ERR_OK;
    cm_coding_survey(core);
    if (lacks_reports(core, node, why))
        return ERR_BUSY;
    for (uint32_t i = 0; i < core->coding->group_count; i++) {
        const struct cm_group_facts *facts = &core->coding->by_margin[i]->facts;
        if ((!facts->has_data && facts->group->state != WIRE_GROUP_OPEN) ||
            !needs_node(facts, node))
            continue;
        text_format(why->text, sizeof why->text,
                    "without node %u, the objects in coding group %llu would be unreadable, "
                    "because other holders are down, rebuilding or in maintenance: wait for them, "
                    "or end their maintenance",
                    node->id, (unsigned long long)facts->group->id);
        return ERR_INVALID;
    }
    return ERR_OK;
}
