/* The place of this host in its cluster: identity, ids, addresses, certificates and masters.
 *
 * This module decides and starts no process. `catena server` runs what the plan says. It calls
 * every function from one thread, which may block; another thread restarts processes meanwhile.
 *
 * Sequence: peers_open, peers_plan until it is PEERS_OK, peers_step repeatedly, peers_close. */
#ifndef CATENA_TOOLS_CATENA_PEERS_H
#define CATENA_TOOLS_CATENA_PEERS_H

#include "base/text.h"
#include "base/uuid.h"
#include "client/include/catena.h"

enum { PEERS_DISKS_MAX = 64, PEERS_ARGUMENTS_MAX = 24 };
/* Offsets from --port. The node of disk i listens at PEERS_PORT_NODES + i. */
enum { PEERS_PORT_MASTER = 0, PEERS_PORT_JOIN = 1, PEERS_PORT_NODES = 2 };

/* A data directory. It is locked and writable, and belongs to this cluster or to none. */
struct peers_disk {
    const char *directory; /* absolute */
    uint32_t node_id;      /* 0: the directory is new */
};

struct peers_options {
    const char *peers;     /* --peers; NULL: none */
    const char *secret;    /* --cluster-secret; NULL: none */
    const char *advertise; /* --advertise; NULL: not given */
    const char *host;      /* --host; NULL: not given */
    uint16_t port;
    uint32_t chains;   /* 0: not given */
    uint32_t replicas; /* 0: not given */

    struct uuid cluster; /* of the directories; zero: all are new */
    bool has_served;     /* the cluster has had chains, so it must never be created again */
    const char *home;    /* the directory that holds master/, or will */
    bool has_master;     /* a master has run in it */
    const char *restore; /* --restore: a backup to replace lost masters from; NULL: none */
    struct peers_disk disks[PEERS_DISKS_MAX];
    size_t disk_count;
};

struct peers_process {
    uint32_t id; /* 0: it must not run */
    /* Addresses, certificate and the like, up to a NULL. The caller adds --id, --dir, --cluster
     * and --ready-fd. New arguments apply from the next start of the process. */
    const char *arguments[PEERS_ARGUMENTS_MAX + 1];
    uint32_t restarts; /* an increase restarts the process gracefully */
};

/* The strings stay valid until the next call. */
struct peers_plan {
    struct uuid cluster;
    const char *host;    /* the failure domain of the nodes */
    const char *masters; /* "host:port,...", for clients and the gateway */
    const char *operator_certificate;
    const char *gateway_certificate;
    struct peers_process master;
    struct peers_process nodes[PEERS_DISKS_MAX]; /* in the order of the disks */
    uint32_t reloads;                            /* an increase sends SIGHUP to every process */
};

enum peers_outcome {
    PEERS_OK,
    PEERS_WAITING, /* `why` says for what: "host b to answer" */
    PEERS_FAILED,  /* `why` says what is wrong and what to do; the server stops */
};

struct peers;

/* The options must outlive the result. NULL: `why` has the error. */
struct peers *peers_open(const struct peers_options *options, struct text *why);
/* Makes the first plan. Blocks for a few seconds at most. The caller stores the cluster and the
 * node ids in the directories before it starts any process. */
enum peers_outcome peers_plan(struct peers *peers, struct peers_plan *plan, struct text *why);
/* Reconciles the cluster (chains, masters, replicas, certificates), and may change the plan.
 * `client` and `view` are NULL while no master answers. PEERS_WAITING: the host is not ready. */
enum peers_outcome peers_step(struct peers *peers, struct catena_client *client,
                              const struct catena_cluster *view, struct peers_plan *plan,
                              struct text *why);
void peers_close(struct peers *peers);

#endif
