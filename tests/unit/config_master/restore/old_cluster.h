/* A cluster before it loses its masters, and what a restore gets of it: a backup, the map on the
 * nodes' disks, and the nodes' heartbeats. */
#ifndef CATENA_TESTS_UNIT_OLD_CLUSTER_H
#define CATENA_TESTS_UNIT_OLD_CLUSTER_H

#include "tests/unit/config_master/core/world.h"

enum { OLD_NODES = 3, OLD_CHAINS = 4 };

struct old_cluster {
    struct world world;
    uint64_t admin;          /* an operator's connection */
    struct buf *first_state; /* a backup from before the first node registered */
    struct buf *backup;      /* the state at the last old_cluster_back_up() */
    struct wire_message map; /* one page, as of the last old_cluster_store_map() */
};

/* OLD_NODES nodes, OLD_CHAINS chains and the bucket "kept", backed up and stored. */
void old_cluster_init(struct old_cluster *old);
void old_cluster_release(struct old_cluster *old);
void old_cluster_back_up(struct old_cluster *old);
void old_cluster_store_map(struct old_cluster *old);
/* An administrative operation that has to succeed. */
void old_cluster_admin(struct old_cluster *old, enum wire_admin_op op, uint64_t a, uint64_t b,
                       const char *name);
/* The heartbeat of a node that has the map and remembers this founding number. */
struct wire_heartbeat old_cluster_heartbeat(struct old_cluster *old, uint32_t node,
                                            uint64_t founding);

#endif
