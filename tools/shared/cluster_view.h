/* What follows from a cluster's state, for all who show it. */
#ifndef CATENA_TOOLS_SHARED_CLUSTER_VIEW_H
#define CATENA_TOOLS_SHARED_CLUSTER_VIEW_H

#include "base/text.h"
#include "client/include/catena.h"
#include "tools/shared/json.h"

/* Members that serve: without the joiner. */
size_t view_serving_count(const struct catena_chain *chain);
bool view_has_joiner(const struct catena_chain *chain);
/* True if every member is an incarnation that is alive now: the chain can answer. */
bool view_chain_serves(const struct catena_cluster *cluster, const struct catena_chain *chain);
/* Some member is alive: the chain goes on by itself. */
bool view_chain_lives(const struct catena_cluster *cluster, const struct catena_chain *chain);
bool view_has_dead_chain(const struct catena_cluster *cluster);
const struct catena_node *view_node(const struct catena_cluster *cluster, uint32_t node);
const struct catena_master *view_master(const struct catena_cluster *cluster, uint32_t master);
/* A new cluster has no feature level until just after its chains were created, and refuses
 * versioning and much else until then. */
bool view_awaits_first_features(const struct catena_cluster *cluster);
/* False if a follower has answered, which knows nothing of drains or erasure coding. Leaders from
 * before feature level 8 cannot be recognized, so any answer counts there. */
bool view_is_from_leader(const struct catena_cluster *cluster);
/* R153. The rest of such a view is out of date. */
bool view_is_rolled_back(const struct catena_cluster *cluster);
/* R162. A suspect node is alive, so its silence permits nothing; only a confirmed one counts
 * towards good health. */
bool view_node_is_alive(const struct catena_node *node);
bool view_node_is_confirmed(const struct catena_node *node);
/* a and b are indexes of nodes. A node whose host is unknown counts as a host of its own. */
bool view_share_host(const struct catena_cluster *cluster, size_t a, size_t b);
bool view_is_first_of_host(const struct catena_cluster *cluster, size_t a);
/* Appends "nodes 3, 4 on host b are down" for the host whose first node is a. Returns the first of
 * them; NULL: none is down. */
const struct catena_node *view_absent_nodes(const struct catena_cluster *cluster, size_t a,
                                            struct text *text);
/* Chains that have too few replicas to accept writes. */
size_t view_chains_below_floor(const struct catena_cluster *cluster);
/* NULL if the node is not drained. */
const struct catena_drain *view_drain(const struct catena_cluster *cluster, uint32_t node);
/* The slots of coding groups that the drained node still holds. */
uint32_t view_drain_slots(const struct catena_cluster *cluster, const struct catena_drain *drain);
/* NULL if the masters have nothing to say about the chain. */
const struct catena_trouble *view_trouble(const struct catena_cluster *cluster, uint32_t chain);
/* So long from now on holds what status says comes next; 0: no time is set. */
uint64_t view_until_ms(const struct catena_cluster *cluster, const struct catena_trouble *trouble);
/* What is left of the node's maintenance; 0: it is in none. */
uint64_t view_maintenance_ms(const struct catena_cluster *cluster, uint32_t node);
/* At the speed of those that are done; 0: none is. */
uint64_t view_moves_seconds_left(const struct catena_moves *moves);
uint64_t view_split_seconds_left(const struct catena_cluster *cluster);

enum view_repair {
    VIEW_REPAIRED,   /* the copy was read whole again */
    VIEW_COPYING,    /* the node is out of the chain and gets a copy */
    VIEW_WAITING,    /* it is still a member: another one has to show first that it is whole */
    VIEW_ALONE,      /* no other member has the chain: a person is needed */
    VIEW_FETCHING,   /* the node fetches the corrupt pieces from other nodes */
    VIEW_LOST,       /* no running node has an intact copy: a person is needed */
    VIEW_SET_ASIDE,  /* it is in a set-aside copy, and stays until that is discarded */
    VIEW_UNVERIFIED, /* no damage is known: the scrub could not read it */
    VIEW_GIVEN_UP,   /* the copy is intact without the records, which an operator gave up */
};
enum view_repair view_repair(const struct catena_cluster *cluster, uint32_t node,
                             const struct catena_damage *damage);
/* The chain's last vacancy goes to another node, which joins or is down and awaited. So this node's
 * stale replica is neither repaired nor deleted for now. */
bool view_is_displaced(const struct catena_cluster *cluster, uint32_t node, uint32_t chain_id);
const struct catena_scrub *view_scrub(const struct catena_cluster *cluster, uint32_t node);
uint64_t view_scrub_seconds_left(const struct catena_scrub *scrub);

/* Days before the end of a certificate: who looks should know, and who is on call. */
enum { VIEW_CERTIFICATE_DAYS = 30, VIEW_CERTIFICATE_URGENT_DAYS = 7 };
/* How many end within so many days from now_s on, or have ended. */
size_t view_certificates_ending(const struct catena_cluster *cluster, uint64_t now_s,
                                unsigned days);

/* Follows "start a majority of the masters". */
#define VIEW_RESTORE_ADVICE                                                                        \
    "if their disks are lost, restore them from a backup: see \"Restore the masters\" in "         \
    "docs/guides/backup.md"

struct view_health {
    size_t chains_down;    /* a member is not alive: no writes until it is replaced */
    size_t chains_short;   /* fewer members than wanted */
    size_t chains_joining; /* a copy is under way */
    size_t chains_frozen;  /* outside a planned stop, each is quiesced for under a second */
    bool is_stopped;       /* a planned stop keeps chains from taking writes */
    size_t nodes_not_alive;
    size_t masters_unreachable;
    bool has_leader;
    bool has_chains; /* false: a new cluster, which stores nothing yet */
    bool has_alarms;
    size_t copies_damaged;  /* a scrub found them, and they are not repaired yet */
    size_t groups_degraded; /* coding groups that lack fragments */
};
struct view_health view_health(const struct catena_cluster *cluster);
bool view_is_healthy(const struct view_health *health);

void view_json_members(struct json *json, const struct catena_chain *chain);

#endif
