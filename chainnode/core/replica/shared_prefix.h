/* An append's manifest begins with most of the manifest that it replaces. Those bytes are left out
 * when the entry is first sent to a successor, which takes them from its own copy (R127).
 *
 * This is only compression. An entry in memory always has its whole payload. */
#ifndef CATENA_CHAINNODE_CORE_REPLICA_SHARED_PREFIX_H
#define CATENA_CHAINNODE_CORE_REPLICA_SHARED_PREFIX_H

#include "chainnode/core/types/cn_internal.h"

/* At the head: how many bytes of `manifest` may be left out, given the payload that it replaces. */
uint32_t cn_shared_prefix_of(const struct cn_core *core, struct slice replaced,
                             struct slice manifest);
/* Gives a FORWARD of this entry its payload. Only the first one for a successor is shortened, so a
 * successor that cannot restore the payload gets all of it when it asks again. */
void cn_shared_prefix_send(struct cn_entry *entry, bool is_for_successor,
                           struct wire_message *message);
/* The entry is next in the log, and `known` is the payload of its key before it. Puts the missing
 * bytes in front of its payload; the caller verifies the result. False: `known` is too short. */
bool cn_shared_prefix_restore(struct cn_entry *entry, struct slice known);

#endif
