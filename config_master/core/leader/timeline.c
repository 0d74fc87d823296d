#include "config_master/core/leader/timeline.h"

#include "base/planted.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"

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

void cm_timeline_print(const struct cm_core *core, struct text *text)
{
    uint32_t node = cm_rollback_witness(core->state);
    if (node == 0)
        return;
    text_append(text,
                "The masters were ROLLED BACK to an older copy of their state: node %u has a "
                "cluster map that they do not know. They serve and delete nothing. Stop them, and "
                "put their current directories back. If those are lost, restore a current backup "
                "(`--restore`), such as the master.backup that `catena server` keeps on each disk. "
                "Only without one, use `catena-master --rebuild` (`catena server "
                "--rebuild-masters`), which loses later changes of access keys and bucket "
                "configuration. See docs/guides/troubleshooting.md. Only if they were not rolled "
                "back and node %u is wrong: stop that node, then run `catena admin set %s off`. ",
                node, node, CM_ROLLBACK_SETTING);
}
