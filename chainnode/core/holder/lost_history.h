/* The fragments of histories that chain restarts have lost (R151). A restarted chain does not know
 * of them, so their holders have to find them: after a restart they ask for the fate of each older
 * attempt of that chain. Those of unknown fate stay marked, and are counted for the operator. */
#ifndef CATENA_CHAINNODE_CORE_HOLDER_LOST_HISTORY_H
#define CATENA_CHAINNODE_CORE_HOLDER_LOST_HISTORY_H

#include "chainnode/core/holder/slots.h"

/* After the slots have followed a new map. */
void cn_lost_history_follow_map(struct cn_core *core);
/* Marks some more attempts, if a restart has not been searched for yet. */
void cn_lost_history_search(struct cn_core *core);

/* Before each round of a slot's unconfirmed marks. */
void cn_lost_history_begin_round(struct cn_slot *slot);
/* The fate of the stripe's attempt is unknown. False: the slot has no fragment of it. */
bool cn_lost_history_count(struct cn_core *core, struct cn_slot *slot,
                           const struct wire_stripe *stripe);

bool cn_lost_history_is_stored(const struct cn_core *core, uint64_t chain);
void cn_lost_history_report(struct cn_core *core, struct wire_coding_report *report);

#endif
