/* One effect for all requests with one token (D19).
 *
 * A chain remembers for (token, key) the first outcome that said something about the object, for an
 * hour. Repeats are answered with it, when it is committed; they are not updates. What is committed
 * stays true, so a deposed head may say it too.
 *
 * Which ones are forgotten is decided by the head and travels with the next remembered entry: all
 * that are older than `token_floor` (R2: every member does the same). */
#ifndef CATENA_CHAINNODE_CORE_TOKEN_H
#define CATENA_CHAINNODE_CORE_TOKEN_H

#include "chainnode/core/objects/structs.h"

/* True: nothing is known of it. False: it was answered, or waits with the first. */
bool cn_token_is_new(struct cn_core *core, struct cn_chain *chain,
                     const struct cn_admission *admission);
/* At admission: when, and which older ones are forgotten with it. */
void cn_token_stamp(struct cn_core *core, struct cn_chain *chain, struct cn_update *update);
void cn_token_apply(struct cn_core *core, const struct cn_chain *chain,
                    const struct cn_entry *entry, struct kv_batch *batch);
/* Whether an accepted entry has the token and the key of `update`; if so, the `current` of its
 * outcome is returned. Nobody is answered. */
bool cn_token_is_known(struct cn_core *core, const struct cn_chain *chain,
                       const struct cn_update *update, struct origin *ret_current);

#endif
