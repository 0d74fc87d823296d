/* Turns the plan and the settings into the command lines of the children. */
#ifndef CATENA_TOOLS_CATENA_SERVER_LAUNCH_H
#define CATENA_TOOLS_CATENA_SERVER_LAUNCH_H

#include "tools/catena/server/server.h"

/* Sets what is wanted of each child; the supervisor then acts on it. Needs the lock. */
void launch_plan(struct server *server, const struct peers_plan *plan, bool with_gateway);

#endif
