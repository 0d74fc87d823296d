#include "chainnode/core/replica/single_writes.h"

#include "chainnode/core/state/effects.h"

void cn_single_writes_note(struct cn_core *core, const struct cn_chain *chain,
                           enum wire_entry_kind kind)
{
    /* A chunk is no write of its own: the entry that publishes it counts. */
    if (chain->row.members_count > 1 || chain->row.replicas <= 1 || kind == WIRE_ENTRY_STAGE)
        return;
    if (core->single.writes++ == 0)
        core->single.first_us = core->now_us;
    core->single.last_us = core->now_us;
}

void cn_single_writes_report(struct cn_core *core, struct wire_heartbeat *beat)
{
    if (core->single.writes == 0)
        return;
    struct wire_single_report *report = cn_arena_alloc(core, sizeof *report);
    *report = (struct wire_single_report){
        .writes = core->single.writes,
        .first_ago_ms = (core->now_us - core->single.first_us) / 1000,
        .last_ago_ms = (core->now_us - core->single.last_us) / 1000,
    };
    beat->single = report;
    beat->single_count = 1;
}
