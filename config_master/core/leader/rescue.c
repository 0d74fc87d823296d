#include "config_master/core/leader/rescue.h"

#include "base/buf.h"
#include "base/text.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/replan.h"
#include "config_master/core/leader/space.h"

enum { NAMED_MAX = 4, TEXT_BYTES_MAX = 800 }; /* a status reply has room for 1,024 bytes */

struct stale_copy {
    uint64_t incarnation;    /* that reported it */
    struct origin position;  /* none unless the copy is complete and intact */
    uint64_t given_up_epoch; /* in which the node was permitted to delete it; 0: never */
    enum join_copy kind;
    bool is_blocked;
    bool is_unsplit;
    uint64_t spare_epoch; /* in which the head needs no record of it (R144); 0: none */
};

static uint64_t key_of(uint32_t node, uint32_t chain)
{
    return (uint64_t)node << 32 | chain;
}

static enum join_copy kind_of(uint32_t flags, bool is_intact)
{
    if ((flags & WIRE_REPORT_HOLDS) == 0)
        return (flags & WIRE_REPORT_SYNCING) != 0 ? JOIN_COPY_PART : JOIN_COPY_NONE;
    return is_intact && (flags & WIRE_REPORT_NEEDS_FULL) == 0 ? JOIN_COPY_CURRENT
                                                              : JOIN_COPY_COMPLETE;
}

/* Returns whether the copy has become blocked or unblocked. */
static bool note_report(struct cm_core *core, const struct wire_heartbeat *beat,
                        const struct wire_chain_report *report)
{
    uint64_t key = key_of(beat->node, report->chain);
    /* R62: a missing value fails the read that needs it, and does not change the position. */
    bool is_corrupt =
        (report->flags & (WIRE_REPORT_ROTTEN | WIRE_REPORT_UNCHECKED)) == WIRE_REPORT_ROTTEN;
    bool is_intact = (report->flags & WIRE_REPORT_HOLDS) != 0 && !is_corrupt;
    bool is_blocked = (report->flags & WIRE_REPORT_BLOCKED) != 0;
    enum join_copy kind = kind_of(report->flags, is_intact);
    uint64_t spare_epoch = (report->flags & WIRE_REPORT_SPARE) != 0 ? report->epoch : 0;
    struct stale_copy *copy = map_remove(&core->stale_copies, key);
    bool is_newly_spare = copy != NULL && copy->spare_epoch < spare_epoch;
    bool was_blocked = copy != NULL && copy->is_blocked;
    bool has_returned = kind >= JOIN_COPY_COMPLETE && (copy == NULL || copy->kind < kind ||
                                                       copy->incarnation != beat->incarnation);
    /* A report from that epoch may have been sent before the permission arrived. */
    bool is_given_up = copy != NULL && copy->incarnation == beat->incarnation &&
                       copy->given_up_epoch != 0 && report->epoch <= copy->given_up_epoch;
    uint64_t given_up_epoch = is_given_up ? copy->given_up_epoch : 0;
    mem_free(copy);
    if (report->chain >= core->state->chain_count)
        return false;
    if (is_blocked != was_blocked || is_newly_spare || has_returned)
        cm_replan_chain(core, report->chain);
    if (kind == JOIN_COPY_NONE && !is_blocked && !is_given_up)
        return was_blocked;
    copy = mem_alloc(sizeof *copy);
    *copy = (struct stale_copy){.incarnation = beat->incarnation,
                                .position = is_intact ? report->applied : (struct origin){0},
                                .given_up_epoch = given_up_epoch,
                                .kind = kind,
                                .is_blocked = is_blocked,
                                .is_unsplit = (report->flags & WIRE_REPORT_UNSPLIT) != 0,
                                .spare_epoch = spare_epoch};
    (void)map_put(&core->stale_copies, key, copy);
    return is_blocked != was_blocked;
}

bool cm_rescue_told(struct cm_core *core, struct cm_live *live, const struct wire_heartbeat *beat)
{
    if (beat->beat == 0)
        return false; /* a pulse has no news */
    bool has_changed = (live->set_aside.flags == 0) != (beat->set_aside.flags == 0);
    if (live->set_aside.flags != beat->set_aside.flags)
        cm_replan_all(core);
    live->set_aside = beat->set_aside;
    live->set_aside_version = beat->map_version;
    /* R100: only the latest report counts, because a resync can bring the node leftovers. */
    if (beat->coding_count > 0)
        live->rescued_version = beat->coding->is_rescued ? beat->coding->map_version : 0;
    if (!live->is_reported)
        return has_changed; /* a former leader's permission may still delete a copy (R44) */
    for (uint32_t i = 0; i < beat->chains_count; i++)
        has_changed = note_report(core, beat, &beat->chains[i]) || has_changed;
    return has_changed;
}

void cm_rescue_give_up(struct cm_core *core, uint32_t node, uint32_t chain, uint64_t epoch)
{
    struct stale_copy *copy = map_get(&core->stale_copies, key_of(node, chain));
    if (copy != NULL)
        copy->given_up_epoch = epoch;
}

uint64_t cm_rescued_version(const struct cm_core *core)
{
    uint64_t lowest = UINT64_MAX;
    for (uint32_t i = 0; i < core->state->node_count && lowest > 0; i++) {
        const struct cm_live *live = map_get(&core->lives, core->state->nodes[i]->id);
        uint64_t version = live == NULL ? 0 : live->rescued_version;
        lowest = version < lowest ? version : lowest;
    }
    return lowest;
}

struct origin cm_rescue_position(const struct cm_core *core, const struct cm_node *node,
                                 uint32_t chain)
{
    const struct stale_copy *copy = map_get(&core->stale_copies, key_of(node->id, chain));
    return copy != NULL && copy->incarnation == node->incarnation && copy->given_up_epoch == 0
               ? copy->position
               : (struct origin){0};
}

/* A node stops reporting a chain of which it has nothing, so its summary has to agree. */
bool cm_rescue_blocks(const struct cm_core *core, uint32_t node, uint32_t chain)
{
    const struct cm_live *live = map_get(&core->lives, node);
    if (live == NULL || live->set_aside.flags == 0)
        return false;
    const struct stale_copy *copy = map_get(&core->stale_copies, key_of(node, chain));
    return copy != NULL && copy->incarnation == live->incarnation && copy->is_blocked;
}

static const struct stale_copy *copy_on(const struct cm_core *core, uint32_t node, uint32_t chain)
{
    const struct cm_live *live = map_get(&core->lives, node);
    const struct stale_copy *copy = map_get(&core->stale_copies, key_of(node, chain));
    return live != NULL && copy != NULL && copy->incarnation == live->incarnation &&
                   copy->kind != JOIN_COPY_NONE && copy->given_up_epoch == 0
               ? copy
               : NULL;
}

enum join_copy cm_rescue_copy(const struct cm_core *core, uint32_t node, uint32_t chain)
{
    const struct stale_copy *copy = copy_on(core, node, chain);
    return copy == NULL ? JOIN_COPY_NONE : copy->kind;
}

bool cm_rescue_may_donate(const struct cm_core *core, uint32_t node, uint32_t chain)
{
    const struct stale_copy *copy = copy_on(core, node, chain);
    return copy != NULL && copy->spare_epoch != core->state->chains[chain].active.epoch;
}

bool cm_rescue_is_unsplit(const struct cm_core *core, uint32_t node, uint32_t chain)
{
    const struct stale_copy *copy = copy_on(core, node, chain);
    return copy != NULL && copy->is_unsplit;
}

static bool is_undecided(const struct cm_live *live)
{
    return live->set_aside.undecided > 0;
}

static bool is_waiting(const struct cm_live *live)
{
    return live->set_aside.waiting > 0 && live->set_aside.flags == 0;
}

static bool lacks_space(const struct cm_live *live)
{
    return (live->set_aside.flags & WIRE_COPY_NO_SPACE) != 0;
}

static bool is_unreadable(const struct cm_live *live)
{
    return (live->set_aside.flags & WIRE_COPY_UNREADABLE) != 0;
}

static bool awaits_child(const struct cm_live *live)
{
    return (live->set_aside.flags & WIRE_COPY_AWAITS_CHILD) != 0;
}

static bool pins_space(const struct cm_live *live)
{
    return live->set_aside.pinned_bytes >= 1 << 20;
}

bool cm_rescue_keeps_space(const struct cm_live *live)
{
    return live->set_aside.pinned_bytes > 0;
}

/* However little the copies take so far: every overwrite adds to it, and no deletion helps. */
static bool fills_disk(const struct cm_live *live)
{
    return live->was_alive && cm_rescue_keeps_space(live) &&
           (live->is_full || cm_space_used_percent(live) >= CM_SPACE_WARN_PERCENT);
}

static void print_nodes(const struct cm_core *core, struct text *text,
                        bool (*applies)(const struct cm_live *live), const char *what)
{
    uint32_t count = 0;
    if (text->length + strlen(what) > TEXT_BYTES_MAX)
        return;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_live *live = map_get(&core->lives, core->state->nodes[i]->id);
        if (live != NULL && applies(live) && ++count <= NAMED_MAX)
            text_append(text, "%s%u", count == 1 ? "node " : ", ", live->node);
    }
    if (count > NAMED_MAX)
        text_append(text, " and %u more", count - NAMED_MAX);
    if (count > 0)
        text_append(text, ": %s. ", what);
}

void cm_rescue_print(const struct cm_core *core, struct text *text)
{
    if (!core->is_leader)
        return;
    print_nodes(
        core, text, is_undecided,
        "objects that a restore or chain restart lost are set aside; run catena admin recover");
    print_nodes(core, text, fills_disk,
                "the disk is filling up, and set-aside copies keep the space of deleted objects; "
                "recover and discard them now, or move or salvage them to another disk (\"No space "
                "to recover\" in the troubleshooting guide)");
    print_nodes(core, text, is_waiting,
                "copies that are newer than a restore or chain restart are being set aside; see "
                "catena admin "
                "set-aside");
    print_nodes(core, text, lacks_space,
                "a stale replica cannot be split or set aside, and cannot rejoin; free disk space, "
                "or see the node's log");
    print_nodes(core, text, is_unreadable,
                "a set-aside copy has unreadable records, or its folder is missing; restart the "
                "node to try the reads again, or run catena admin recover, then catena admin "
                "discard --force");
    print_nodes(core, text, awaits_child,
                "a copy is set aside for a chain that has no live replica; start that chain's "
                "nodes, or see catena admin chain-restart-from if they are lost");
}

void cm_rescue_print_notice(const struct cm_core *core, struct text *text)
{
    uint64_t bytes = 0;
    size_t cursor = 0;
    for (const struct cm_live *live; (live = map_next(&core->lives, &cursor, NULL)) != NULL;)
        bytes += live->set_aside.pinned_bytes;
    char what[160];
    text_format(what, sizeof what,
                "set-aside copies take %llu MiB in all, and grow with every overwrite or deletion "
                "until catena admin discard deletes them",
                (unsigned long long)(bytes >> 20));
    print_nodes(core, text, pins_space, what);
}
