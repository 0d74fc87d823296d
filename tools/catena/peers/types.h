/* What `catena server` tells this module (peers.h), and the plan that it gets back. */
#ifndef CATENA_TOOLS_CATENA_PEERS_TYPES_H
#define CATENA_TOOLS_CATENA_PEERS_TYPES_H

#include "base/uuid.h"

enum { PEERS_DISKS_MAX = 64, PEERS_ARGUMENTS_MAX = 24 };
/* Offsets from --cluster-port. The node of a disk listens at PEERS_PORT_NODES + its slot. */
enum { PEERS_PORT_MASTER = 0, PEERS_PORT_JOIN = 1, PEERS_PORT_NODES = 2 };

/* A data directory. It is locked and writable, and belongs to this cluster or to none. */
struct peers_disk {
    const char *directory; /* absolute */
    uint32_t node_id;      /* 0: the directory is new */
    size_t slot;           /* its position among all listed directories */
};

struct peers_options {
    const char *peers;          /* --peers; NULL: none */
    const char *secret;         /* --cluster-secret; NULL: none */
    const char *advertise;      /* --advertise; NULL: not given */
    const char *host;           /* --host; NULL: not given */
    const char *join;           /* --join: masters that no `catena server` runs; NULL: not given */
    const char *join_authority; /* the file of their certificate authority */
    uint16_t port;
    uint32_t chains;   /* 0: not given */
    uint32_t replicas; /* 0: not given */

    struct uuid cluster; /* of the directories; zero: all are new */
    bool has_served;     /* the cluster has had chains, so it must never be created again */
    const char *home;    /* the directory that holds master/, or will */
    const char *restore; /* --restore: a backup to replace lost masters from; NULL: none */
    bool wants_rebuild;  /* --rebuild-masters */

    /* The disks in service. They may change between two calls, and peers_plan then comes next. */
    struct peers_disk disks[PEERS_DISKS_MAX];
    size_t disk_count;
    size_t donor_count;       /* further disks, with nodes of other hosts (R207) */
    size_t slot_count;        /* all listed directories */
    bool lacks_disks;         /* others are listed and may return, so no node is removed */
    const char *disk_problem; /* if so, why the first of them is out of service */
    const char *home_problem; /* why the disk of the master is out of service; NULL: it is not */
    bool awaits_master;       /* that master is not to be replaced yet */
    /* Called, perhaps repeatedly, when the host gives up one of its nodes or masters. */
    void (*note_replacement)(void *context, uint32_t id, bool is_master);
    void *context;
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
    const char *warning; /* for every command on this host; "": none */
    const char *operator_certificate;
    const char *gateway_certificate;
    bool is_restoring;      /* the master is restored or rebuilt */
    const char *lost_nodes; /* if so, "id,..." of the disks that this host no longer has */
    struct peers_process master;
    struct peers_process nodes[PEERS_DISKS_MAX]; /* in the order of the disks, then the donors */
    uint32_t reloads;                            /* an increase sends SIGHUP to every process */
};

#endif
