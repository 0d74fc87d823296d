/* A stale replica may hold the only copy of a committed put that it never got to resolve. The
 * outcome is no longer known, so every put in a lost transaction record is set aside as an object
 * (R83). */
#ifndef CATENA_CHAINNODE_CORE_RESCUE_SET_ASIDE_INTENTS_H
#define CATENA_CHAINNODE_CORE_RESCUE_SET_ASIDE_INTENTS_H

#include "chainnode/core/replica/set_aside_table.h"
#include "chainnode/core/types/cn_internal.h"

/* `value` is that of the record with this key and version. False: it, or a part that it
 * completes, cannot be read. The puts that can be read are still set aside. */
bool cn_set_aside_intents(struct cn_core *core, struct cn_set_aside *aside, struct slice key,
                          struct origin version, struct slice value, struct kv_batch *batch);

#endif
