/* An operator's questions and orders about stale and set-aside copies (R62). */
#ifndef CATENA_CHAINNODE_CORE_RECV_RESCUE_H
#define CATENA_CHAINNODE_CORE_RECV_RESCUE_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_rescue(struct cn_core *core, const struct cn_event *event);
/* Before the row replaces the chain's. A new restart of any chain may have lost what an operator
 * has recovered, or has found in the chain, so no copy counts as recovered any more. */
void cn_recovered_check_row(struct cn_core *core, const struct cn_chain *chain,
                            const struct cn_row *row);
/* The same for a loss (R144) that the stored map lacks. Call it after the deletion records of a map
 * are installed, and before its version is stored. */
void cn_recovered_check_losses(struct cn_core *core);
/* Names the copies that an operator has given up, and refuses a DISCARD that has waited too long.
 */
void cn_discards_report(struct cn_core *core, struct wire_heartbeat *beat);
/* After each reply of the masters: begins the discards that they have ordered. */
void cn_discards_ordered(struct cn_core *core);

#endif
