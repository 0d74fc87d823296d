#include "chainnode/core/replica/halt.h"

#include "chainnode/core/replica/commit.h"
#include "chainnode/core/replica/read_wait.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"

/* R27: histories that contradict each other. Nothing is overwritten, nothing more is served. */
void cn_chain_halt(struct cn_core *core, struct cn_chain *chain, const char *why)
{
    if (chain->is_halted)
        return;
    chain->is_halted = true;
    chain->halt_why = why;
    cn_halted_tell(core, chain);
    cn_chain_changed(chain);
    core->is_beat_wanted = true;
    cn_reads_refuse(core, chain, ERR_NOT_READY);
    cn_waiters_refuse(core, chain);
    cn_alarm(core, chain, "HALTED", why);
}

void cn_halted_tell(struct cn_core *core, struct cn_chain *chain)
{
    const struct wire_member *above = cn_predecessor_of(core, chain);
    const struct wire_member *below = cn_successor_of(core, chain);
    if (above != NULL) {
        struct wire_ack *ack = &cn_send_node(core, above->node, WIRE_ACK)->u.ack;
        ack->chain = chain->id;
        ack->epoch = chain->epoch;
        ack->halted = true;
    }
    if (below != NULL) {
        struct wire_mark *mark = &cn_send_node(core, below->node, WIRE_MARK)->u.mark;
        mark->chain = chain->id;
        mark->epoch = chain->epoch;
        mark->halted = true;
    }
}
