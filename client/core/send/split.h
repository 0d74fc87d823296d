/* A chain was split (R50): half of its keys have another one now.
 *
 * The new chain began with all sessions of the old one. So an update that may have been executed
 * there keeps its number and finds its outcome here, and new ones go on behind it. */
#ifndef CATENA_CLIENT_CORE_SEND_SPLIT_H
#define CATENA_CLIENT_CORE_SEND_SPLIT_H

#include "client/core/state/op.h"

/* The map has this chain now: operations on its keys move to it, with their sequence numbers. */
void split_follow(struct cl_core *core, uint32_t chain);
/* The next chain above `after` that descends from `chain` by splits; 0: there is none. */
uint32_t split_next_half(const struct cl_core *core, uint32_t chain, uint32_t after);

#endif
