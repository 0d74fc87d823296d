#include "chainnode/core/integrity/sync_state.h"

#include "chainnode/core/integrity/sync_rows.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/types/ranges.h"

void cn_source_end(struct cn_chain *chain)
{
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
