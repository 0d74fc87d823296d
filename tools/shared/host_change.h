/* Starts a drain or maintenance on all nodes of a host. The masters decide node by node, so if they
 * refuse one, the change of the earlier ones is undone. */
#ifndef CATENA_TOOLS_SHARED_HOST_CHANGE_H
#define CATENA_TOOLS_SHARED_HOST_CHANGE_H

#include "base/text.h"
#include "client/include/catena.h"

struct host_change {
    const uint32_t *nodes;
    uint32_t count;         /* at most BOUND_NODES */
    uint64_t maintenance_s; /* 0: a drain */
};

/* After a failure, `why` has the error text, and *ret_is_partial tells whether some nodes stay
 * changed. Nodes that were draining or in maintenance before remain so. */
enum catena_status host_change_start(struct catena_client *client, const struct host_change *change,
                                     struct text *why, bool *ret_is_partial);

#endif
