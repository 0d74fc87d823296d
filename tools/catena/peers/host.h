/* The state of a running host that the drivers in this folder share. */
#ifndef CATENA_TOOLS_CATENA_PEERS_HOST_H
#define CATENA_TOOLS_CATENA_PEERS_HOST_H

#include "tools/catena/common/words.h"
#include "tools/catena/peers/greeter.h"
#include "tools/catena/peers/host_files.h"

/* Each has the last warning about one subject, so that it is not repeated. The listed hosts follow.
 */
enum host_topic {
    TOPIC_STATE,
    TOPIC_CERTIFICATES,
    TOPIC_AUTHORITY,
    TOPIC_MASTER,
    TOPIC_NODES,
    TOPIC_DONORS,
    TOPIC_SPACE,
    TOPIC_REPLICAS,
    TOPIC_NAME,
    TOPIC_UNLISTED,
    TOPIC_DISKS,
    TOPIC_PEERS,
};

struct peers {
    const struct peers_options *options;
    struct peer advertised; /* --advertise; its name is "" without */
    bool has_dual_stack;    /* a socket on [::] accepts IPv4 too */
    struct uuid process;
    uint64_t opened_us;
    struct greeter *greeter; /* NULL without a cluster secret, or with a retired one */
    struct survey survey;
    struct host_state state;
    struct certificate *authority; /* issues the certificates of this host's processes */
    uint32_t secret;               /* the fingerprint of the cluster secret; 0: not computed yet */
    uint64_t stragglers_until_us;  /* AUTHORITY_SWITCHING waits for other servers until then */
    uint64_t settle_at_us;         /* when that step ends; 0: not known yet */

    uint32_t master_id; /* 0: this host runs no master */
    bool is_master_initialized;
    bool is_master_corrupt;
    bool is_master_retired; /* it was removed, and its directory is still to be moved aside */
    bool wants_restore;     /* --restore or --rebuild-masters is given, and not ignored (R139) */
    uint32_t node_ids[PEERS_DISKS_MAX];
    uint32_t restarts;
    uint32_t reloads;
    uint64_t certificates_due_us;
    uint64_t growth_until_us; /* a new host is not ready while the cluster grows, until then */
    uint64_t removals_due_us;
    uint64_t drains_due_us;
    uint64_t warnings[TOPIC_PEERS + PEER_LIST_MAX]; /* hashes of their texts */
    struct text warning;                            /* see struct peers_plan */
    bool is_second_cluster;                         /* stays true until the server stops */

    struct words strings; /* of the current plan */
};

/* The name and port that this host's processes advertise. */
struct peer host_self(const struct peers *peers);
/* The name that they should advertise now; "": none is known. */
const char *host_current_name(const struct peers *peers);
bool host_has_node(const struct peers *peers, uint32_t id);
struct greeting host_greeting(const struct peers *peers);
/* Stores the state, then adopts it and tells other hosts. False: nothing has changed. */
bool host_commit(struct peers *peers, struct host_state *next, struct text *why);
/* What `authority` is in that state. NULL: `why` has the error. */
struct certificate *host_parse_authority(const struct host_state *state, struct text *why);
bool host_use_authority(struct peers *peers, const struct host_state *state, struct text *why);
/* Issues and renews the certificates of all processes. False: one has none; see `why`. */
bool host_certify(struct peers *peers, struct text *why);
/* The addresses at which to look for masters: those that run, then `known`, then listed hosts. */
void host_find_masters(const struct peers *peers, const char *known, char out[HOST_MASTERS_SIZE]);
/* Logs the text unless it is the topic's last one. "" resets the topic. */
void host_warn(struct peers *peers, size_t topic, const char *event, const char *text);

#endif
