/* Before a former holder deletes a released slot, it compares it with the present holder's, and
 * hands back the fragments that the holder lacks and that may still be needed (R108).
 *
 * Normally there are none. But a holder cannot report that it lacks a stripe which its rebuild has
 * skipped (R105), or which only absent nodes knew of (R111, R114). */
#ifndef CATENA_CHAINNODE_CORE_HOLDER_HAND_BACK_H
#define CATENA_CHAINNODE_CORE_HOLDER_HAND_BACK_H

#include "chainnode/core/holder/slots.h"

/* Begins or continues it. True: nothing is left to hand back in the group's current epoch. */
bool cn_hand_back_step(struct cn_core *core, struct cn_slot *slot);
void cn_hand_back_cancel(struct cn_slot *slot);
/* False: the message is not an answer that a hand-back is waiting for. */
bool cn_hand_back_receive(struct cn_core *core, const struct wire_message *message);

#endif
