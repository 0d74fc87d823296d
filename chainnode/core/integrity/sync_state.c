#include "chainnode/core/integrity/sync_state.h"

#include "chainnode/core/integrity/sync_rows.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/types/ranges.h"

const char *cn_resync_kind_name(enum wire_resync_reason reason)
{
    return reason == WIRE_RESYNC_RETURNED ? "catch_up" : "full";
}

const char *cn_resync_reason_name(enum wire_resync_reason reason)
{
#define X(name, text) text,
    static const char *const names[] = {WIRE_RESYNC_REASONS(X)};
#undef X
    PRE(reason < WIRE_RESYNC_REASON_COUNT);
    return names[reason];
}

static void free_catch_up(struct cn_catch_up *run)
{
    if (run == NULL)
        return;
    buf_unref(run->list);
    buf_unref(run->doubts);
    map_release(&run->sent);
    mem_free(run->items);
    mem_free(run);
}

void cn_source_end(struct cn_chain *chain)
{
    free_catch_up(chain->source.catch_up);
    if (chain->source.inventory != NULL)
        map_release(&chain->source.inventory->fingerprints);
    mem_free(chain->source.inventory);
    for (unsigned i = 0; i < CN_SYNC_WINDOW; i++)
        cn_sync_message_release(&chain->source.window[i]);
    chain->source = (struct cn_source){0};
}

void cn_source_stop(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->source.is_handover || chain->source.is_damaged)
        return; /* R23: every row has been sent, each range with its sum */
    cn_source_end(chain);
    cn_ranges_release(&chain->proof.ranges);
    cn_entries_trim(core, chain);
}
