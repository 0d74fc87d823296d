#include "chainnode/core/fragment/fate_ask.h"

#include "chainnode/core/fragment/send.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/state.h"
#include "placement/placement.h"

struct cn_chain *cn_chain_of_stripe(const struct cn_core *core, const struct wire_stripe *stripe)
{
    uint32_t founded = cn_chains_founded(core);
    if (founded == 0 || founded > core->chain_count)
        return NULL;
    return cn_chain_get(core, pl_hashed_chain(stripe->owner, founded, core->chain_count));
}

void cn_fate_ask(struct cn_core *core, struct wire_fate_ask ask)
{
    const struct cn_chain *chain = cn_chain_of_stripe(core, &ask.stripe);
    const struct wire_message message = {.type = WIRE_FATE_ASK, .u.fate_ask = ask};
    if (chain != NULL && chain->row.members_count > 0)
        cn_send_any(core, chain->row.members[0].node, &message);
}
