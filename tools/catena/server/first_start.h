/* Completes a cluster whose creation was interrupted. The masters cannot tell that from an upgrade
 * or from lost disks, and would wait for an operator. */
#ifndef CATENA_TOOLS_CATENA_SERVER_FIRST_START_H
#define CATENA_TOOLS_CATENA_SERVER_FIRST_START_H

#include "client/include/catena.h"

/* Call it repeatedly while the view has a leader, on a host that has never served. `*due_ms` is its
 * state, and starts as 0. */
void first_start_resume(struct catena_client *client, const struct catena_cluster *view,
                        uint64_t *due_ms);

#endif
