/* CHUNK_GET: which member of the chain is asked, and what its refusals prove.
 *
 * A chunk is immutable, so any member's good copy will do; the nearest is asked first (R180), then
 * the others. That one member's copy is damaged or gone says nothing about the others': the chunk
 * is given up only when each member of the present row has said so itself. Members that are not
 * connected are dialed and waited for until the deadline (or until the map drops them). */
#ifndef CATENA_CLIENT_CORE_OUTCOME_CHUNK_SEARCH_H
#define CATENA_CLIENT_CORE_OUTCOME_CHUNK_SEARCH_H

#include "client/core/state/op.h"

/* The replica to ask: first those not asked in this round. NULL: no replica that
 * may have the chunk is connected; they are dialed. */
struct peer *chunk_choose(struct cl_core *core, struct op *op, const struct cl_row *row);
/* The operation is repeating its request to other replicas, and has not asked this one. */
bool chunk_wants(const struct cl_core *core, const struct op *op, const struct peer *peer);
/* The replica whose answer is awaited has left the chain. */
bool chunk_lost_its_server(const struct cl_core *core, const struct op *op);
/* Records a replica's refusal, and ends the operation if no replica is left. Otherwise retries, if
 * this was the awaited answer. */
void chunk_refused(struct cl_core *core, struct op *op, uint32_t node, enum err err,
                   bool is_awaited);

#endif
