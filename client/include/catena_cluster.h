/* libcatena: the cluster's state and its administration, as `catena status`, `locate` and `admin`
 * use them. Part of catena.h. */
#ifndef CATENA_CATENA_CLUSTER_H
#define CATENA_CATENA_CLUSTER_H

#include "catena.h"

#ifdef __cplusplus
extern "C" {
#endif

struct catena_member {
    uint32_t node;
    uint64_t incarnation;
    const char *role; /* "head", "middle", "tail", "single", "joiner" */
    const char *address;
    uint32_t pid;
};
struct catena_chain {
    uint32_t chain;
    uint64_t epoch;
    uint32_t replicas; /* wanted */
    struct catena_member *members;
    size_t member_count; /* the joiner last, if any */
    bool is_frozen;
};
struct catena_node {
    uint32_t node;
    uint64_t incarnation;
    const char *address;
    const char *zone;
    const char *state; /* "alive", "suspect", "down" */
    uint32_t pid;
    uint64_t space_total;
    uint64_t space_free;
};
struct catena_master {
    uint32_t master;
    const char *address;
    bool is_leader;
    bool is_reachable;
    uint32_t pid;
};
/* In place of a chain: the entry is about a file of the node, or is_unverified. */
#define CATENA_NO_CHAIN UINT32_MAX
/* Damage that a node found in its copy of a chain. Times are milliseconds since 1970. */
struct catena_damage {
    uint32_t chain;
    bool is_fetching;   /* the node fetches the corrupt pieces from other nodes */
    bool is_lost;       /* no running node has an intact copy: see catena_damaged_get */
    bool is_set_aside;  /* it is in a set-aside copy of the chain, which is not repaired */
    bool is_unverified; /* no damage: the scrub could not read this, and tries again */
    uint64_t found_ms;
    uint64_t repaired_ms; /* the copy was read whole again; 0: not yet */
    const char *text;     /* what cannot be read */
};
/* What a node does to find damage before a reader does. */
struct catena_scrub {
    uint32_t node;
    bool is_running;
    bool is_waiting; /* running, and standing still until the disk has space */
    /* False if the node or the leader runs 0.6.0 or older: a pass may then leave out damage. */
    bool is_conclusive;
    uint64_t pass_ms; /* when the pass began that runs */
    uint32_t chains;  /* of the node, and how many are read */
    uint32_t chains_done;
    uint64_t bytes; /* of the whole pass, estimated; 0: not known yet */
    uint64_t bytes_done;
    uint64_t bytes_per_second;
    uint64_t last_begun_ms; /* of the last complete pass; 0: there was none */
    uint64_t last_ended_ms;
    uint64_t last_bytes;
    uint32_t damaged;              /* chains with unrepaired damage; files count as one */
    struct catena_damage *damages; /* the newest ones */
    size_t damage_count;
};
/* Data on its way to nodes that have less than their share, or away from drained ones. */
struct catena_moves {
    bool is_on;            /* allowed by the setting "rebalance" */
    uint32_t under_way;    /* chains */
    uint32_t left;         /* chains that follow */
    uint32_t done;         /* since the first of them began */
    uint64_t elapsed_ms;   /* since then */
    uint64_t bytes_left;   /* estimated; 0: not known */
    const char *waits_for; /* why no move begins; "": nothing keeps them */
    uint32_t old_copies;   /* that nodes have of chains which they left; they are deleted */
};
struct catena_drain {
    uint32_t node;
    uint32_t chains; /* that it still has; it can be removed when drain_slots is 0 too */
};
/* A chain that is not as it should be. */
struct catena_trouble {
    uint32_t chain;
    uint64_t since_ms; /* so long at least */
    const char *why;
    const char *next;   /* what happens by itself */
    const char *advice; /* what a person should do; "": nothing */
};
/* What somebody shows to be let in (TLS). */
struct catena_certificate {
    const char
        *role; /* "master", "node", "gateway"; this program's own: also "operator", "client" */
    uint32_t number;
    uint64_t until_s; /* seconds since 1970 */
    bool is_own;      /* this program's */
};
/* The certificate that a server currently shows to new connections. */
struct catena_certificate_use {
    const char *role; /* "master", "node" or "gateway" */
    uint32_t number;
    char serial[33]; /* 32 hexadecimal digits */
};
/* A node that its operator has announced to be away. */
struct catena_maintenance {
    uint32_t node;
    uint64_t left_ms;
};
/* Whether the whole cluster is stopped (catena_admin_stop). */
enum catena_stop {
    CATENA_STOP_NONE,
    CATENA_STOP_DRAINING, /* it is asked for: chains take no writes and get ready */
    CATENA_STOP_DONE,     /* processes may be switched off */
    CATENA_STOP_LEAVING,  /* it is being started */
};
/* Chains that are divided, so that there are more of them (catena_admin_split_chains). */
struct catena_split {
    uint32_t wanted;     /* so many are to be there; 0: none is divided */
    uint32_t chain;      /* the one that is divided now */
    uint32_t done;       /* splits that the leading master has seen, ... */
    uint64_t elapsed_ms; /* ... in that time */
    const char *text;    /* what is done, or what it waits for */
};
/* How placement sees a node. */
struct catena_placement {
    const char *host;      /* "" if the leader does not answer, or runs an older release */
    uint32_t weight;       /* the one in effect; 0: unknown */
    bool is_weight_set;    /* by catena_admin_node_weight */
    uint32_t used_percent; /* of the space that the node can use */
};
/* What the replicas of a chain have in common. */
enum catena_exposure {
    CATENA_EXPOSURE_NONE,
    CATENA_EXPOSURE_SHARED_HOST, /* some of them are on one host */
    CATENA_EXPOSURE_ZONE,        /* all are in one of several zones */
    CATENA_EXPOSURE_HOST,        /* all are on one host */
};
/* Writes that were acknowledged on a single disk although the cluster has more replicas. They are
 * recent until there has been none for a day. All but `total` are 0 if none is recent. */
struct catena_single_disk_writes {
    uint64_t total; /* since the cluster began */
    uint64_t recent;
    uint64_t first_ms; /* the time of the first recent one, since 1970 */
    uint64_t last_ms;  /* the time of the last one, since 1970 */
    uint32_t node;     /* the node that acknowledged the last one */
};
struct catena_cluster {
    char cluster[37]; /* UUID */
    uint64_t version; /* of the map */
    uint64_t term;
    struct catena_master *masters;
    size_t master_count;
    struct catena_node *nodes;
    size_t node_count;
    struct catena_chain *chains;
    size_t chain_count;
    const char *alarms;          /* sentences about what an operator has to look at; "": nothing */
    struct catena_scrub *scrubs; /* of nodes that tell, by id; none while the masters elect */
    size_t scrub_count;
    uint32_t features;         /* the feature level that is switched on */
    const char *features_text; /* what the next one waits for; "": there is none, or no leader */
    struct catena_moves moves;
    struct catena_drain *drains; /* nodes that are being drained, or are */
    size_t drain_count;
    struct catena_trouble *troubles; /* the first ones, by chain */
    size_t trouble_count;
    uint64_t *trouble_until_ms; /* [trouble_count] so long from now on holds what is next; 0: no
                                   time is set */
    struct catena_maintenance *maintenances;
    size_t maintenance_count;
    enum catena_stop stop;
    const char *stop_text; /* what it waits for, or how it ends; "": it is not stopped */
    struct catena_split split;
    uint32_t chains_founded; /* chains there were before any was split */
    uint32_t chains_wanted;  /* chains are split until there are so many; 0: none is */
    struct catena_certificate *certificates; /* of who is heard of, and our own */
    size_t certificate_count;
    struct catena_quota *quotas; /* the first that are nearly reached */
    size_t quota_count;
    uint32_t quotas_set;     /* how many there are, */
    uint32_t quotas_reached; /* and of how many nothing is left */
    bool tls_only;           /* plain connections are refused */
    const char *plain_text;  /* which servers take them from other hosts; "": none, or no leader */
    uint64_t time_ms; /* by which retention is judged; 0: no bucket has object lock, or no leader */
    struct catena_certificate_use *certificate_uses; /* without servers of older releases */
    size_t certificate_use_count;
    const char *notices; /* sentences for an operator that do not affect health; "": none */
    struct catena_placement *placements; /* [node_count], in the order of `nodes` */
    enum catena_exposure *exposures;     /* [chain_count] */
    uint32_t host_count;                 /* hosts with a node that is not drained; 0: unknown */
    uint64_t usable_bytes;   /* estimated capacity for objects, after replication; 0: unknown */
    uint64_t used_bytes;     /* estimated size of one replica of all chains */
    uint32_t chains_advised; /* if not 0, the cluster has outgrown its chains and needs this many */
    struct catena_coding *coding; /* NULL if erasure coding is not in use, or without a leader */
    uint32_t *drain_slots; /* [drain_count] slots of coding groups that the node still holds */
    struct catena_fragment_scrub *fragment_scrubs; /* [scrub_count] */
    /* Both are zero if the leader does not answer, or runs an older release. */
    uint32_t write_floor; /* replicas that a chain needs to accept writes */
    struct catena_single_disk_writes single_disk_writes;
    uint64_t *volumes; /* [node_count] equal for nodes of a host that share a disk; 0: unknown */
    /* Since 1970: a majority of the masters' clocks shows at least this time. 0 if the leader does
     * not answer, or runs an older release. */
    uint64_t clock_ms;
};
/* During a change of leader it waits up to 2 s, or half the timeout, for the election and for the
 * nodes' reports. A node that the leader cannot vouch for by then is "suspect". */
CATENA_API enum catena_status catena_cluster_get(struct catena_client *client,
                                                 struct catena_cluster **ret_cluster);
CATENA_API void catena_cluster_free(struct catena_cluster *cluster);

/* Which cluster this is, and where its masters are now, as catena_options.masters takes it: the
 * client follows masters that move. Asks nobody. A program that keeps both finds the cluster again
 * when all masters have moved while it was off. cluster: a UUID and its zero; *ret_masters: freed
 * with free(). */
enum { CATENA_CLUSTER_TEXT_SIZE = 37 };
CATENA_API enum catena_status catena_masters_get(struct catena_client *client,
                                                 char cluster[CATENA_CLUSTER_TEXT_SIZE],
                                                 char **ret_masters);

/* Finds out whether this client's requests work, without changing anything or needing a bucket. It
 * sends a read to each chain, or to a sample of 32. A chain passes if its tail answers, its head
 * can be reached, and it is not frozen. CATENA_OK: at least half of the chains have passed within
 * timeout_ms (0: the client's timeout). Otherwise catena_error_text() names one that has not. */
CATENA_API enum catena_status catena_probe(struct catena_client *client, uint32_t timeout_ms);

/* What a master or node says of itself. */
struct catena_process {
    bool is_master;
    uint32_t id;
    char address[256];
    char release[64];  /* "0.2.0"; "": it did not answer */
    uint32_t features; /* the highest feature level that it knows */
    char error[160];   /* why there is no answer */
};
/* Asks each master and node, all at once; one that does not answer is waited for for three seconds.
 * *ret_processes: masters, then nodes, by id; freed with free(). */
CATENA_API enum catena_status catena_processes_get(struct catena_client *client,
                                                   struct catena_process **ret_processes,
                                                   size_t *ret_count);
/* Who is connected to the masters without TLS, while plain connections are taken: "catena-gateway
 * at 10.0.0.7, python3 at 10.0.0.9", or "". For operators who connect with TLS themselves; for
 * others it is "". They would be cut off by the setting "tls-only". Freed with free(). */
CATENA_API enum catena_status catena_plain_clients_get(struct catena_client *client,
                                                       char **ret_text);
/* The chain that holds a key, with its members in order. Belongs to *ret_cluster, free that. */
CATENA_API enum catena_status catena_locate(struct catena_client *client, const char *bucket,
                                            const void *key, size_t key_length,
                                            struct catena_cluster **ret_cluster,
                                            const struct catena_chain **ret_chain);

/* Administration; each says in catena_error_text() why it was refused. */
CATENA_API enum catena_status catena_admin_init_chains(struct catena_client *client,
                                                       uint32_t chains, uint32_t replicas);
CATENA_API enum catena_status catena_admin_master_add(struct catena_client *client, uint32_t id,
                                                      const char *address);
/* Means the disk that the master has at the time of the call: CATENA_CONDITION_FAILED if it was
 * added again with another one meanwhile. */
CATENA_API enum catena_status catena_admin_master_remove(struct catena_client *client, uint32_t id);
CATENA_API enum catena_status catena_admin_transfer_leader(struct catena_client *client,
                                                           uint32_t id);
CATENA_API enum catena_status catena_admin_node_remove(struct catena_client *client, uint32_t id);
/* For the supervisor of a host, such as `catena server`: replaces the sentences that the cluster's
 * status shows for that host number. Each text may be "", and has at most 480 bytes. They expire
 * after 30 s and are lost with the leader, so repeat them. A gateway reports on itself with host 0;
 * that report also ends with its connection. */
CATENA_API enum catena_status catena_admin_host_report(struct catena_client *client, uint32_t host,
                                                       const char *alarms, const char *notices);
/* The chains of a node move to others while everything goes on; afterwards it can be removed. A
 * drained node gets no copies. catena_cluster_get tells how far it is. */
CATENA_API enum catena_status catena_admin_node_drain(struct catena_client *client, uint32_t id);
/* It holds data again. */
CATENA_API enum catena_status catena_admin_node_undrain(struct catena_client *client, uint32_t id);
/* What draining the node would move; nothing is changed. *ret_bytes: estimated, 0: not known. */
CATENA_API enum catena_status catena_admin_node_drain_ask(struct catena_client *client, uint32_t id,
                                                          uint32_t *ret_chains,
                                                          uint64_t *ret_bytes);
/* The same, with the node's slots in coding groups. */
struct catena_drain_plan {
    uint32_t chains;
    uint32_t slots;
    uint64_t bytes;
};
CATENA_API enum catena_status catena_admin_node_drain_plan(struct catena_client *client,
                                                           uint32_t id,
                                                           struct catena_drain_plan *ret_plan);
/* The node will be away: for so many seconds from now on its chains wait for it, before others get
 * copies. 0: the maintenance is over. */
CATENA_API enum catena_status catena_admin_node_maintenance(struct catena_client *client,
                                                            uint32_t id, uint64_t seconds);
/* Overrides the node's weight, 1 to 1,000,000; replicas then move gradually. 0 removes the
 * override. CATENA_UNSUPPORTED below feature level 8. */
CATENA_API enum catena_status catena_admin_node_weight(struct catena_client *client, uint32_t id,
                                                       uint32_t weight);
/* The operator declares a chain's last serving set lost and restarts it from what node `id` holds.
 * Writes that only the lost members had are gone. */
CATENA_API enum catena_status catena_admin_chain_restart_from(struct catena_client *client,
                                                              uint32_t chain, uint32_t id);
/* Before everything is switched off: chains take no writes from now on, and when catena_cluster_get
 * tells CATENA_STOP_DONE all replicas are equal, and processes can be stopped in any order. When
 * they are back, the cluster goes on and copies nothing. It is called off after half a minute if a
 * chain cannot be drained. CATENA_UNSUPPORTED: a server runs older software. */
CATENA_API enum catena_status catena_admin_stop(struct catena_client *client);
/* Calls that off, or lets the cluster go on with the nodes that are there. */
CATENA_API enum catena_status catena_admin_start(struct catena_client *client);
/* Twice as many chains, for more nodes than there were. Each chain is divided on its own members,
 * one after the other, while everything goes on. *ret_chains: how many there will be;
 * catena_cluster_get tells how far it is. Programs of older releases are refused from then on, and
 * there is no way back. CATENA_UNSUPPORTED: a server runs older software. */
CATENA_API enum catena_status catena_admin_split_chains(struct catena_client *client,
                                                        uint32_t *ret_chains);
/* One of the cluster's settings: "replicas", "write-floor", "rebalance", "rebalance-roles",
 * "delete-after", "replace-after", "repair-rate", "coding-rate", "any-replica", "tls-only",
 * "features". */
CATENA_API enum catena_status catena_admin_set(struct catena_client *client, const char *name,
                                               uint64_t value);
/* What only the masters know (buckets and their configuration, access keys with their secrets,
 * settings, nodes, chains), at one moment, as the bytes of a file: base/backup.h has its form.
 * *ret_file is the caller's to free(). */
CATENA_API enum catena_status catena_admin_backup(struct catena_client *client, void **ret_file,
                                                  size_t *ret_length);
/* A node (0: all that are alive) reads and verifies all that it has, from the beginning, with at
 * most bytes_per_second (0: its own choice). Returns when the nodes have begun; catena_cluster_get
 * tells how far they are. CATENA_UNSUPPORTED: a server runs older software. */
CATENA_API enum catena_status catena_admin_scrub_start(struct catena_client *client, uint32_t node,
                                                       uint64_t bytes_per_second);
/* Ends such a pass, and a periodic one too: the next begins when it is due. */
CATENA_API enum catena_status catena_admin_scrub_stop(struct catena_client *client, uint32_t node);

#ifdef __cplusplus
}
#endif

#endif
