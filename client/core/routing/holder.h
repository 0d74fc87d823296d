/* What a client remembers about the holders of fragments from one chunk to the next (D131).
 *
 * A fetch is *late* when it takes several times as long as this client's recent ones. So a slow
 * network or a busy cluster causes no extra requests, but one slow node does. A holder whose late
 * fetch was overtaken by parity is avoided, except for an occasional probe, until it answers in
 * time again. */
#ifndef CATENA_CLIENT_CORE_ROUTING_HOLDER_H
#define CATENA_CLIENT_CORE_ROUTING_HOLDER_H

#include "client/core/state/op.h"

/* The map has no address for the node, or the last attempt to connect has failed. The driver keeps
 * dialing it. */
bool holder_is_unreachable(const struct cl_core *core, uint32_t node);
/* The masters have lost contact with it. It may still answer this client. */
bool holder_is_down(const struct cl_core *core, uint32_t node);
/* It should be asked only if the other holders are not enough. */
bool holder_is_avoided(const struct cl_core *core, uint32_t node);
/* How long a fetch may take before it is late. */
uint64_t holder_delay_us(const struct cl_core *core);
/* The time from which the fetch is late. */
uint64_t holder_late_us(const struct cl_core *core, const struct op *fetch);

void holder_asked(struct cl_core *core, uint32_t node);
void holder_answered(struct cl_core *core, const struct op *fetch);
void holder_overtaken(struct cl_core *core, uint32_t node);

#endif
