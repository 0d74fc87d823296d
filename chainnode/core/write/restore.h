/* A restore by reference at the head (R177, R179): a put of what a snapshot shows, which takes the
 * value over from the kept record that owns it. objects/kept.h applies that part of the entry. */
#ifndef CATENA_CHAINNODE_CORE_WRITE_RESTORE_H
#define CATENA_CHAINNODE_CORE_WRITE_RESTORE_H

#include "chainnode/core/objects/structs.h"

/* Fills the body of the update. *ret_shown: what the entry points at, the caller's.
 * ERR_UNSUPPORTED: the client has to copy the object. That is also the outcome if the snapshot
 * cannot be read, so that the copy reports why. ERR_NO_KEY: there is nothing to restore.
 * ERR_BUSY is no outcome: the client asks again. */
enum err cn_decide_restore(struct cn_core *core, struct cn_chain *chain,
                           struct cn_admission *admission, uint64_t snapshot,
                           struct cn_object_state *ret_shown);
/* What can be checked only once the value is known. False: it was refused. */
bool cn_restore_admits(struct cn_core *core, const struct cn_chain *chain,
                       const struct cn_admission *admission);

#endif
