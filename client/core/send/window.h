/* Chunks wait at their source: only so many are on their way to one server, or asked of it, as it
 * deals with in a moment (flow.h). What comes beyond waits here for its turn, one chunk of each
 * transfer after the other, since a transfer's next chunk queues behind those of the others. So a
 * small request finds a short queue on the connection, and a chunk is not timed before it leaves.
 *
 * A chunk that waits, here or in the server's line, is late only when the server has answered none
 * for as long as the operation may take. To send it again before that would only make the line
 * longer; one that was passed over by later ones is sent again as usual. */
#ifndef CATENA_CLIENT_CORE_SEND_WINDOW_H
#define CATENA_CLIENT_CORE_SEND_WINDOW_H

#include "client/core/state/op.h"

/* False: this is a chunk, and it waits for its turn at the peer. */
bool window_enter(struct cl_core *core, struct op *op, struct peer *peer);
/* A new request takes its share of the window. */
void window_take(struct cl_core *core, struct request *request);
/* The request was answered, lost or given up, and returns its share. */
void window_give(const struct cl_core *core, struct request *request);
/* The server has answered the request. */
void window_moved(struct cl_core *core, const struct request *request);
/* Wakes at most one waiting chunk of each server. False: none was woken. */
bool window_wake(struct cl_core *core);
/* The earliest time at which a chunk in the server's queue is sent again; 0: no later than other
 * requests. */
uint64_t window_copy_us(const struct cl_core *core, const struct op *op);
/* At an operation's deadline. True: it is a chunk that waits at a server which makes progress, and
 * its deadline was moved. */
bool window_excuses(struct cl_core *core, struct op *op);

#endif
