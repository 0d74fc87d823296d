/* The control thread of the server: brings the host into service, keeps its health current, and
 * orders the shutdown. */
#ifndef CATENA_TOOLS_CATENA_SERVER_CONTROL_H
#define CATENA_TOOLS_CATENA_SERVER_CONTROL_H

/* `context` is the struct server. Returns when all children have stopped. */
void *control_run(void *context);

#endif
