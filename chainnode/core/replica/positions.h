/* Forwards to the successor and the joiner (R2, R20), and which messages of neighbours count (R3).
 */
#ifndef CATENA_CHAINNODE_CORE_POSITIONS_H
#define CATENA_CHAINNODE_CORE_POSITIONS_H

#include "chainnode/core/types/cn_internal.h"

/* The chain if the message's epoch is exactly ours; otherwise the peer was told, or asked (R3). */
struct cn_chain *cn_match_epoch(struct cn_core *core, const struct cn_event *event, uint32_t id,
                                uint64_t epoch);
void cn_forward_pump(struct cn_core *core, struct cn_chain *chain);
void cn_ask_resend(struct cn_core *core, struct cn_chain *chain);

#endif
