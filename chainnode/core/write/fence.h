/* Fencing tokens at the head (R57). The lock of a key lies in the key's chain, and says itself who
 * holds it. Of other locks a chain knows the token that their holder has shown it. */
#ifndef CATENA_CHAINNODE_CORE_FENCE_H
#define CATENA_CHAINNODE_CORE_FENCE_H

#include "chainnode/core/objects/structs.h"

/* The outcome of an update as far as its token decides: ERR_OK, also if it has none, or ERR_FENCED.
 * Anything else: the disk has failed. */
enum err cn_fence_check(struct cn_core *core, const struct cn_chain *chain,
                        const struct cn_admission *admission);
/* Orders a FENCE or UNFENCE. */
void cn_fence_order(struct cn_core *core, struct cn_chain *chain, struct cn_admission *admission,
                    const struct wire_lock *request);

#endif
