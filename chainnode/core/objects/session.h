/* At most once (R10, R11): duplicates are answered before any condition is looked at. */
#ifndef CATENA_CHAINNODE_CORE_SESSION_H
#define CATENA_CHAINNODE_CORE_SESSION_H

#include "chainnode/core/objects/structs.h"

/* Whether a duplicate may get the outcome that was ordered at `first`. The history that a restart
 * gave up may have lacked that entry, and listed its bucket as empty (R37). False: it was refused.
 */
bool cn_may_answer(struct cn_core *core, const struct cn_chain *chain,
                   const struct cn_admission *admission, uint32_t outcome, struct origin first);
/* Another copy of `entry` gets its outcome, at once or when it is committed. */
void cn_answer_with(struct cn_core *core, struct cn_chain *chain,
                    const struct cn_admission *admission, struct cn_entry *entry);
/* True: the update is new. False: it was answered, refused, or waits with its first copy.
 * The first update of a session in a chain is marked to bind the session to its sender (R63). */
bool cn_session_is_new(struct cn_core *core, struct cn_chain *chain,
                       struct cn_admission *admission);
/* Once `note` is ordered, no request of `owner` with this session and number can run any more
 * (R80). The note takes the number only if it could still be used. False: try again later. */
bool cn_session_spend(struct cn_core *core, struct cn_chain *chain, uint64_t id, uint64_t seq,
                      uint64_t owner, struct cn_update *note);

#endif
