/* A holder asks a chain what became of an attempt (R100). */
#ifndef CATENA_CHAINNODE_CORE_FRAGMENT_FATE_ASK_H
#define CATENA_CHAINNODE_CORE_FRAGMENT_FATE_ASK_H

#include "chainnode/core/types/cn_internal.h"

/* Sends FATE_ASK to the head of the chain that owns the stripe. A head that cannot answer yet stays
 * silent, so the caller repeats the question. */
void cn_fate_ask(struct cn_core *core, struct wire_fate_ask ask);
/* That chain, according to the installed map; NULL if it is not known. */
struct cn_chain *cn_chain_of_stripe(const struct cn_core *core, const struct wire_stripe *stripe);

#endif
