#include "config_master/core/leader/timeline.h"

#include "base/planted.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/live.h"

bool cm_timeline_is_stopped(const struct cm_core *core)
{
    return core->timeline.is_elected && !core->is_leader;
}

/* A deposed leader sees newer maps too. Its proposal never commits, so only the committed record
 * stops the masters and raises the alarm. */
static void propose_record(struct cm_core *core, uint32_t node)
{
    if (!core->is_leader || core->timeline.proposal != 0)
        return;
    struct cm_item item = {.kind = CM_ITEM_SETTING_SET};
    item.u.setting_set.name = slice_of_text(CM_ROLLBACK_SETTING);
    item.u.setting_set.value = cm_rollback_value(core->state, node);
    core->timeline.proposal = cm_propose_item(core, &item);
}

enum cm_map_origin cm_timeline_check(struct cm_core *core, const struct wire_heartbeat *beat)
{
    if (beat->founding > core->state->founding || PLANTED(R152_NOT_CHECKED))
        return CM_MAP_PASSES; /* R47 refuses the node */
    /* A node of an older release tells only the version. */
    uint64_t version = beat->newest_map != 0 ? beat->newest_map : beat->stored_map;
    enum cm_map_origin origin = cm_map_origin(core->state, version, beat->term_id);
    /* After a silence the time stays, so that the next command takes a new id. */
    uint64_t heard_us = core->timeline.heard_us;
    bool was_silent = heard_us != 0 && core->now_us > heard_us + core->options.silence_us / 2;
    if (origin == CM_MAP_PASSES && !was_silent)
        core->timeline.heard_us = core->now_us;
    if (origin == CM_MAP_AHEAD || origin == CM_MAP_FORKED)
        propose_record(core, beat->node);
    return origin;
}

void cm_timeline_proposed(struct cm_core *core, uint64_t id)
{
    if (core->timeline.proposal == id)
        core->timeline.proposal = 0;
}

bool cm_timeline_is_unchecked(const struct cm_core *core)
{
    bool has_replicas = false;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        uint32_t node = core->state->nodes[i]->id;
        if (cm_state_memberships(core->state, node, NULL) == 0)
            continue;
        const struct cm_live *live = map_get(&core->lives, node);
        if (live != NULL && live->beat_us != 0)
            return false;
        has_replicas = true;
    }
    return has_replicas;
}

/* Of the masters that do not follow this one, the one that has committed most; NULL if there is
 * none. Without a quorum this master names nobody: those that refuse it may be the old ones. */
static const struct wire_master_info *newest_kept(const struct cm_core *core)
{
    const struct wire_master_info *newest = NULL;
    uint64_t index = 0;
    for (uint32_t i = 0; core->timeline.is_elected && i < core->masters_count; i++) {
        if (core->master_stores[i].kept_index > index) {
            index = core->master_stores[i].kept_index;
            newest = &core->masters[i];
        }
    }
    return newest;
}

/* No node has contradicted the leader, so only the operator knows which side was rolled back. */
static void print_disagreement(const struct wire_master_info *kept, struct text *text)
{
    text_append(
        text,
        "Master %u at %.*s has committed changes that the leader lacks, and does not follow "
        "it. If the other masters were started from older copies, revoked access keys may "
        "work again: stop the masters, and put those current directories back, or else "
        "restore a current backup, or else rebuild from master %u. If master %u was the "
        "one that was started from a copy, replace it. See "
        "docs/guides/troubleshooting.md. ",
        kept->master, (int)kept->address.length, (const char *)kept->address.data, kept->master,
        kept->master);
}

void cm_timeline_print(const struct cm_core *core, struct text *text)
{
    const struct wire_master_info *kept = newest_kept(core);
    uint32_t node = cm_rollback_witness(core->state);
    if (node == 0) {
        if (kept != NULL)
            print_disagreement(kept, text);
        return;
    }
    text_append(text,
                "The masters were ROLLED BACK to an older copy of their state: node %u has a "
                "cluster map that they do not know. They serve and delete nothing. ",
                node);
    if (kept != NULL)
        text_append(text,
                    "Master %u at %.*s has kept a newer state: do not delete its directory. Stop "
                    "the masters, and put the current directories of the others back. ",
                    kept->master, (int)kept->address.length, (const char *)kept->address.data);
    else
        text_append(text, "Stop them, and put their current directories back. ");
    text_append(text,
                "If those are lost, restore a current backup (`--restore`), such as the "
                "master.backup that `catena server` keeps on each disk. Only without one, use "
                "`catena-master --rebuild` (`catena server --rebuild-masters`)");
    if (kept != NULL)
        text_append(text, " on master %u: a rebuild on another one", kept->master);
    else
        text_append(text, " on the master with the newest state, which");
    text_append(text,
                " loses later changes of access keys and bucket configuration. See "
                "docs/guides/troubleshooting.md. Only if they were not rolled back and node %u is "
                "wrong: stop that node, then run `catena admin set %s off`. ",
                node, CM_ROLLBACK_SETTING);
}
