/* The main thread of the server: signals, child processes and the local sockets. */
#ifndef CATENA_TOOLS_CATENA_SERVER_SUPERVISOR_H
#define CATENA_TOOLS_CATENA_SERVER_SUPERVISOR_H

#include "tools/catena/server/server.h"

/* Call it before any file is opened and any thread is started. Signals wait from then on. */
void supervisor_prepare(void);
/* Runs the control thread and the children until the shutdown is complete. False: the shutdown has
 * timed out; the caller must exit without releasing the server, which kills the children. */
bool supervisor_run(struct server *server);

#endif
