/* What a running host changes in its cluster: masters, nodes, chains and replicas (R70). Pure.
 *
 * Each decision follows from the current view, so it is simply made again after a crash or a failed
 * request. A view may be outdated. That is safe, because the masters refuse a change that would
 * cost them their quorum or a chain its data. */
#ifndef CATENA_TOOLS_CATENA_MEMBERSHIP_H
#define CATENA_TOOLS_CATENA_MEMBERSHIP_H

#include "client/include/catena.h"
#include "tools/catena/peers/survey.h"

enum {
    MEMBERSHIP_MASTERS = 3,
    MEMBERSHIP_REPLICAS = 3,
    MEMBERSHIP_WRITE_FLOOR = 2, /* of a new cluster with three hosts and three replicas, or more */
    MEMBERSHIP_FILL_PERCENT = 85, /* of the capacity that the data may take with more replicas */
    MEMBERSHIP_CHAINS_PER_NODE = 16,
    MEMBERSHIP_CHAINS_MIN = 64,
    MEMBERSHIP_CHAINS_MAX = 256,
};

struct membership_facts {
    const struct host_state *state;
    const struct survey *survey;
    const struct catena_cluster *view;
    struct peer self;
    uint32_t master_id;       /* of the master whose directory is on this host; 0: none */
    const uint32_t *node_ids; /* in the order of the disks */
    size_t disk_count;
    bool is_master_corrupt; /* that master cannot start again (R139) */
    uint32_t chains;        /* --chains; 0: not given */
    uint32_t replicas;      /* --replicas; 0: not given */
};

enum membership_change {
    MEMBERSHIP_NOTHING,
    MEMBERSHIP_SET_MASTER_ASIDE, /* it is corrupt, and the others have a quorum */
    MEMBERSHIP_REMOVE_MASTER,    /* this host ran it, and has lost its directory */
    MEMBERSHIP_START_MASTER,     /* on an empty directory, without a vote */
    MEMBERSHIP_ADD_MASTER,
    MEMBERSHIP_RESIGN_MASTER, /* remove this host's master: two hosts keep only one (R70) */
    MEMBERSHIP_RETIRE_MASTER, /* it was removed and is not needed: stop it */
};

enum membership_change membership_master_change(const struct membership_facts *facts,
                                                uint32_t *ret_id);
/* True if this host ran that node of the view on a disk that it no longer has. */
bool membership_is_replaced(const struct membership_facts *facts, const struct catena_node *node);
/* R207: whether that node of another host may run on this one, which lists so many directories. */
bool membership_may_donate(const struct membership_facts *facts, uint32_t id, size_t slot_count);
/* For a cluster without chains: true if this host should create them now. Otherwise `why`
 * completes "waiting for ...". */
bool membership_first_chains(const struct membership_facts *facts, uint32_t *ret_chains,
                             uint32_t *ret_replicas, struct text *why);
/* For a cluster whose chains are about to be created with that replication factor: true if it
 * should get MEMBERSHIP_WRITE_FLOOR as its default first (R130). */
bool membership_wants_write_floor(const struct membership_facts *facts, uint32_t replicas);
/* The replication factor that the cluster has newly grown into; 0: none. It is returned until it is
 * stored as `grown_to`, and never again, so that an operator can lower it afterwards. */
uint32_t membership_grown_to(const struct membership_facts *facts);
/* The replication factor that the cluster would grow into if its data fit; 0: none. */
uint32_t membership_lacks_space_for(const struct membership_facts *facts);
/* For a cluster with chains: true while it lacks masters or replicas that its hardware allows. */
bool membership_is_growing(const struct membership_facts *facts);
/* True if this host should turn on the setting tls-only. */
bool membership_wants_tls_only(const struct membership_facts *facts);
/* True if the cluster has other hosts but this one lists none, so that R69 does not protect it.
 * Then appends a value for --peers to `list`. */
bool membership_lacks_peers(const struct membership_facts *facts, struct text *list);
/* The lowest host number above all that the view shows. */
uint32_t membership_free_number(const struct catena_cluster *view);

#endif
