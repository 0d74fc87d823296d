/* The cluster's replicated state: what the Raft log's commands build, the same on every master.
 *
 * What it is: nodes, chains, buckets, access keys, counters, settings, and the answers already
 * given to administrative requests. What it is not: liveness, leases, connections, clocks
 * (leader-local, see leader/context.h). It changes only in cm_state_apply() and cm_state_restore();
 * both are pure functions of their input, so masters that applied the same commands hold the same
 * bytes (snapshot.c).
 *
 * Versions: `version` is the Raft index of the last change to the published map (active rows,
 * nodes, buckets); each element carries the index of its own last change, and sits in a list
 * ordered by it, so a delta is a walk from the newest end. A decided row (R28), a bucket's
 * configuration and the access keys are no part of the published map. */
#ifndef CATENA_CONFIG_MASTER_CORE_CM_STATE_H
#define CATENA_CONFIG_MASTER_CORE_CM_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/blocked_keys.h"
#include "base/bounds.h"
#include "base/list.h"
#include "base/uuid.h"
#include "config_master/core/state/change_log.h"
#include "config_master/core/state/command.h"
#include "config_master/core/state/single_writes.h"
#include "config_master/core/state/terms.h"
#include "config_master/core/state/trust.h"
#include "wire/access_key.h"
#include "wire/admin.h"
#include "wire/messages.h"

enum {
    CM_NONCES = 4096,     /* answers remembered; the oldest is forgotten first */
    CM_TOMBSTONES = 1024, /* removed buckets and nodes told in deltas */
    CM_BAD_LINKS = 1024,  /* pairs remembered; the least recently changed is forgotten first */
    CM_SETTINGS = 16,
    CM_RETIRED = 256, /* disks of drained nodes remembered; the oldest is forgotten first */
    CM_ANSWER_TEXT_BYTES = 160,
    /* Default of "delete-after": how long nodes keep their data of chains that they have left. */
    CM_DELETE_AFTER_SECONDS = 600,
};

/* The setting that holds the phase of a planned stop, an enum wire_stop (R49). */
#define CM_STOP_SETTING "stop"
/* Added to the phase, in that setting and in its items, for a stop that a host ordered (R166). */
enum { CM_STOP_BY_HOST = 4 };

/* To programs that know no splits, once there are any (R50). */
#define CM_SPLIT_REFUSAL                                                                           \
    "the cluster's chains were split, and this program would not find all objects: start one of "  \
    "the newer release"

enum { CM_FORMER_DISKS = 4 };

/* All incarnations of the node from `first` to `last`, inclusive, ran on `disk`. */
struct cm_former_disk {
    struct uuid disk;
    uint64_t first;
    uint64_t last;
};

/* The past of a node (node_history.h). */
struct cm_node_history {
    uint64_t registered_index; /* log index that created the node's record; 0 if not recorded */
    struct cm_former_disk disks[CM_FORMER_DISKS]; /* oldest first; a disk may appear repeatedly */
    uint32_t disk_count;
};

/* What a node reported for placement (node_profile.h). All zero if it reported nothing. */
struct cm_node_profile {
    char host[BOUND_NAME_BYTES + 1]; /* empty: the host in the node's address */
    bool is_weight_auto;
    uint64_t volume;   /* equal for nodes that share a file system */
    uint64_t capacity; /* of that file system, in bytes */
};

struct cm_node {
    struct list_node change; /* in cm_state.node_changes */
    uint32_t id;
    uint64_t incarnation; /* the newest registered */
    uint64_t dead_below;  /* every lower incarnation is proven dead, or no member (R4) */
    uint64_t disk_since;  /* first incarnation on the present disk: older members' data are gone */
    /* Leases must not be used with a map below this: it tells of a removal of this node (R28). */
    uint64_t fence_version;
    struct uuid disk;
    struct uuid boot;
    char address[BOUND_ADDRESS_BYTES + 1];
    char zone[BOUND_NAME_BYTES + 1];
    uint32_t weight;
    uint32_t pid;
    enum wire_node_state state;
    uint64_t space_total; /* about: for status, no change of the map */
    uint64_t space_free;
    uint64_t version;
    bool is_draining; /* it gets no copies, and its chains move away (D31) */
    /* What was left of its maintenance when it was written down last; 0: it is in none (D35). */
    uint32_t maintenance_s;
    enum cm_return expected; /* reset whenever `state` or `incarnation` changes */
    struct cm_node_history history;
    struct cm_node_profile profile;
    uint32_t weight_override; /* set by an operator; 0: none */
};

struct cm_chain {
    struct list_node change; /* in cm_state.chain_changes */
    struct plan_row active;
    /* For each active member: the last epoch in which it was a reader (tail, or any member while
     * any-replica reads were on), 0 = never. R29 compares it with the epoch acknowledged. */
    uint64_t reader_epochs[BOUND_CHAIN_MEMBERS];
    /* R34: some member had committed this far, so each member of the serving set had it on its disk
     * (R8). A disk that returns with less, or with another digest there, went back in time. */
    uint64_t mark;
    uint64_t mark_digest;
    uint64_t mark_since; /* what was said in older epochs counts no more: CHAIN_FORGET */
    uint32_t leaver;     /* node of the member whose place a joiner takes (D31), 0: nobody moves */
    /* Log index at which the chain last lost a member; 0 if it has all, or if not recorded. */
    uint64_t shrunk_index;
    struct list_node decided_link; /* in cm_state.decided_chains */
    bool has_decided;
    struct plan_row decided; /* published to nobody but the members that it removes (R28) */
};

/* 0: any number. */
struct cm_limit {
    uint64_t bytes;
    uint64_t objects;
};

struct cm_bucket {
    struct list_node change; /* in cm_state.bucket_changes */
    uint64_t id;             /* never used twice (R37) */
    char name[BOUND_BUCKET_NAME_MAX + 1];
    enum wire_bucket_state state;
    enum wire_versioning versioning; /* never OFF again (D47) */
    bool has_object_lock;            /* for good, and versioning stays ON (R54) */
    struct cm_retention retention;
    uint64_t history; /* version of the map from which on its changes are kept, 0: not (R56) */
    uint64_t created_ms;
    uint64_t version;
    /* Configuration: bytes that mean nothing here; no part of the published map (D20). */
    uint8_t *config;
    uint32_t config_length;
    uint64_t config_version;    /* index of its last change, 0 = there is none */
    struct cm_limit quota;      /* of its objects (R51) */
    struct list_node snapshots; /* those that are not GONE, by ascending id */
    uint32_t snapshot_count;
    struct wire_coding_policy coding;
};

/* The snapshots of all buckets (bucket_snapshots.h). They are in the maps of nodes only. */
struct cm_snapshots {
    struct cm_snapshot **by_id; /* ascending, tombstones included */
    uint32_t count;
    uint32_t capacity;
    uint32_t live_count; /* those that are not GONE */
    uint32_t hold_count; /* those that are HOLDING */
    uint32_t lock_count; /* live ones with a lock date, even if it has passed */
    struct list_node changes;
    struct list_node tombstones; /* those that may be forgotten, oldest first */
    uint32_t tombstone_count;
    uint64_t floor; /* removals at or below this version may be forgotten */
    struct wire_snapshot_gap gaps[WIRE_SNAPSHOT_GAPS_MAX]; /* one per restore (R91) */
    uint32_t gap_count;
};

/* The coding groups (group_table.h). They are in the maps of nodes only. */
struct cm_groups {
    struct cm_group *items; /* ascending id, retired ones included */
    uint32_t count;
    uint32_t capacity;
    uint32_t live_count;     /* those that are not retired */
    uint64_t version;        /* no group has a higher one */
    uint64_t floor;          /* retirements at or below this version may be forgotten */
    uint64_t policy_version; /* index of the last change of any bucket's policy, 0 = never any */
};

/* The deletion records (deletions.h). They are in the maps of nodes only. */
struct cm_deletions {
    struct wire_deletion *items; /* ascending by version, then by kind and id */
    uint32_t count;
    uint32_t capacity;
    uint64_t floor; /* the records up to this version are forgotten */
    struct wire_first_ids first_ids;
};

/* A retired copy (retired_table.h). */
struct cm_retired_copy {
    struct wire_retired name;
    bool is_ordered; /* its deletion is committed, for name.epoch */
};

/* The retired copies on one disk, which a node has or had. */
struct cm_retired_disk {
    uint32_t node;
    struct uuid disk;
    struct cm_retired_copy *copies; /* ascending by kind, subject and part; never empty */
    uint32_t count;
    uint32_t capacity;
};

struct cm_retired_table {
    struct cm_retired_disk *disks; /* oldest first */
    uint32_t count;
};

/* An access key: its record (wire/access_key.h), which begins with its id. */
struct cm_key {
    uint8_t *record;
    uint32_t length;
    struct cm_limit quota; /* of the buckets that it owns together (R51) */
};

/* Something that was in the map and is not any more. */
struct cm_tombstone {
    uint64_t version;
    uint64_t bucket; /* 0: a node */
    uint32_t node;
    char name[BOUND_BUCKET_NAME_MAX + 1];
};

/* What an administrative request was answered. */
struct cm_answer {
    uint64_t nonce;
    enum err err;
    uint64_t value;
    uint64_t version;
    char text[CM_ANSWER_TEXT_BYTES];
};

/* Two nodes that could not talk (R35); low < high. */
struct cm_bad_link {
    uint32_t low;
    uint32_t high;
    uint32_t strikes;
    uint64_t version;
};

struct cm_setting {
    char name[32];
    uint64_t value;
};

struct cm_state {
    struct uuid cluster;
    uint64_t applied; /* index of the last command applied */
    uint64_t version;
    uint64_t head_version; /* index of the last change of any chain's head (R37) */
    /* A map of this version has every chain restart and later loss (R62, R148); 0: there was no
     * restart. It is not stored, so after a snapshot it is that snapshot's version. */
    uint64_t restart_version;
    uint32_t replicas;
    uint32_t chain_count;
    uint32_t chain_capacity;
    struct cm_chain *chains;         /* [chain_capacity]; they move when there are to be more */
    uint32_t chains_founded;         /* there were at first, 0: none was ever to be split (R50) */
    uint32_t chains_wanted;          /* they are split until there are so many, 0: none is */
    struct list_node decided_chains; /* with a decided row, oldest decision first */
    uint32_t node_count;
    struct cm_node *nodes[BOUND_NODES]; /* ascending id */
    uint32_t bucket_count;
    uint32_t bucket_capacity;
    struct cm_bucket **buckets; /* ascending name */
    uint64_t last_bucket;
    uint64_t configs_bytes; /* of all buckets' configurations */
    uint32_t key_count;
    uint32_t key_capacity;
    struct cm_key *keys;   /* ascending id */
    uint64_t keys_bytes;   /* of all records */
    uint64_t keys_version; /* index of the last change of any key, 0 = never any */
    uint64_t last_session;
    uint64_t quotas_version; /* index of the last change of any quota, 0 = never any */
    uint64_t quotas_changes; /* of quotas, and of buckets and their owners; not in snapshots */
    struct list_node chain_changes;
    struct list_node node_changes;
    struct list_node bucket_changes;
    uint32_t tombstone_count;
    struct cm_tombstone tombstones[CM_TOMBSTONES]; /* ascending version */
    uint64_t tombstone_floor; /* removals at or below this version may be forgotten */
    uint32_t answer_count;
    uint32_t answer_next; /* where the next answer goes */
    struct cm_answer answers[CM_NONCES];
    uint32_t bad_link_count;
    struct cm_bad_link bad_links[CM_BAD_LINKS];
    uint32_t setting_count;
    struct cm_setting settings[CM_SETTINGS];
    uint64_t founding; /* index at which these masters were restored, 0: never (R47) */
    uint32_t features; /* the level that is switched on (base/features.h): it never sinks */
    uint32_t retired_count;
    struct uuid retired[CM_RETIRED]; /* disks of nodes that were drained and removed (R148) */
    struct cm_retired_table retired_copies;
    struct cm_trust trust;
    uint64_t time_ms; /* the committed time (R55); 0 unless cm_state_needs_time() */
    struct cm_snapshots snapshots;
    struct cm_groups groups;
    struct cm_deletions deletions;
    struct cm_single_writes single;
    struct cm_terms terms;
    struct blocked_keys blocked_keys;
    struct cm_change_log key_log;    /* not in snapshots */
    struct cm_change_log bucket_log; /* not in snapshots */
};

struct cm_state *cm_state_new(const struct uuid *cluster);
void cm_state_free(struct cm_state *state);
/* Overwrites the key's record, which holds its secrets, and frees it. */
void cm_key_release(struct cm_key *key);

/* The whole state as bytes, and back. Restore gives a state that cm_state_check() accepts, or
 * ERR_CORRUPT, ERR_UNSUPPORTED (another format) or ERR_WRONG_CLUSTER and nothing. */
struct buf *cm_state_snapshot(const struct cm_state *state);
enum err cm_state_restore(struct slice bytes, const struct uuid *cluster, uint64_t index,
                          struct cm_state **ret_state);
/* NULL, or the first fact that does not hold. */
const char *cm_state_problem(const struct cm_state *state);
/* Asserts that there is none. */
void cm_state_check(const struct cm_state *state);

/* ---- look-ups; NULL when absent ---- */
struct cm_node *cm_state_node(const struct cm_state *state, uint32_t id);
struct cm_bucket *cm_state_bucket(const struct cm_state *state, struct slice name);
struct cm_bucket *cm_state_bucket_by_id(const struct cm_state *state, uint64_t id);
/* No bucket of that name was removed after this map version. An empty name matches all buckets. */
uint64_t cm_state_bucket_removed(const struct cm_state *state, struct slice name);
/* Whether a snapshot has a lock date or a bucket has object lock; may look at all buckets. */
bool cm_state_needs_time(const struct cm_state *state);
/* Index of the first bucket whose name is greater. */
uint32_t cm_state_bucket_after(const struct cm_state *state, struct slice name);
const struct cm_key *cm_state_key(const struct cm_state *state, struct slice id);
/* Index of the first key whose id is greater. */
uint32_t cm_state_key_after(const struct cm_state *state, struct slice id);
struct slice cm_key_id(const struct cm_key *key);
/* The slices point into the key. */
void cm_key_read(const struct cm_key *key, struct wire_access_key *ret_record);
/* To be changed by the apply functions; NULL: no such key. */
struct cm_limit *cm_state_key_quota(struct cm_state *state, struct slice id);
/* A section of its configuration (base/sections.h); data is NULL if there is none. */
struct slice cm_bucket_section(const struct cm_bucket *bucket, unsigned number);
/* The access key that made the bucket, or was given it: empty if nobody is named. */
struct slice cm_bucket_owner(const struct cm_bucket *bucket);
/* Position of the first node whose id is greater. */
uint32_t cm_state_node_after(const struct cm_state *state, uint32_t id);
const struct cm_answer *cm_state_answer(const struct cm_state *state, uint64_t nonce);
const struct cm_bad_link *cm_state_bad_link(const struct cm_state *state, uint32_t a, uint32_t b);
bool cm_state_is_retired(const struct cm_state *state, const struct uuid *disk);
/* In how many chains the node is a member or joiner, of the active or the decided row; the first of
 * them in *ret_chain (may be NULL). */
uint32_t cm_state_memberships(const struct cm_state *state, uint32_t node, uint32_t *ret_chain);
/* As a member, under whatever incarnation. */
bool cm_row_has_node(const struct plan_row *row, uint32_t node);
/* As a member, under this very incarnation. */
bool cm_row_has_member(const struct plan_row *row, struct wire_member member);
uint64_t cm_state_setting(const struct cm_state *state, const char *name, uint64_t otherwise);
enum wire_stop cm_stop_state(const struct cm_state *state);
bool cm_stop_is_by_host(const struct cm_state *state);
/* The position of a member in the list, or count. Compares node and incarnation (R4). */
uint32_t cm_member_find(const struct wire_member *members, uint32_t count,
                        struct wire_member member);
static inline bool cm_member_equal(struct wire_member a, struct wire_member b)
{
    return a.node == b.node && a.incarnation == b.incarnation;
}

/* ---- changes, for the apply functions only ---- */
struct cm_node *cm_state_add_node(struct cm_state *state, uint32_t id);
void cm_state_remove_node(struct cm_state *state, struct cm_node *node, uint64_t index);
void cm_state_touch_node(struct cm_state *state, struct cm_node *node, uint64_t index);
struct cm_bucket *cm_state_add_bucket(struct cm_state *state, struct slice name);
void cm_state_remove_bucket(struct cm_state *state, struct cm_bucket *bucket, uint64_t index);
void cm_state_touch_bucket(struct cm_state *state, struct cm_bucket *bucket, uint64_t index);
/* Forgets all snapshots of buckets, and leaves no tombstones. */
void cm_state_clear_snapshots(struct cm_state *state);
/* False: over BOUND_BUCKET_CONFIGS_BYTES; nothing is changed. */
bool cm_state_set_bucket_config(struct cm_state *state, struct cm_bucket *bucket,
                                struct slice config, uint64_t index);
/* Adds the key, or replaces the one with that id. False: over BOUND_ACCESS_KEYS or
 * BOUND_ACCESS_KEYS_BYTES; nothing is changed. */
bool cm_state_put_key(struct cm_state *state, const struct wire_access_key *key, uint64_t index);
/* Advances the last use of the key with that id and creation time, if there is one. keys_version
 * stays: gateways do not fetch the table again for this, and no backup becomes outdated. */
void cm_state_note_key_use(struct cm_state *state, const struct wire_access_key *use);
void cm_state_remove_key(struct cm_state *state, const struct cm_key *key, uint64_t index);
void cm_state_touch_chain(struct cm_state *state, struct cm_chain *chain, uint64_t index);
void cm_state_init_chains(struct cm_state *state, uint32_t count);
/* Room for so many: pointers to chains are not valid any more. */
void cm_state_reserve_chains(struct cm_state *state, uint32_t capacity);
void cm_state_add_answer(struct cm_state *state, const struct cm_answer *answer);
/* Returns its position in bad_links; a and b differ. */
uint32_t cm_state_strike_link(struct cm_state *state, uint32_t a, uint32_t b, uint64_t index);
void cm_state_retire(struct cm_state *state, const struct uuid *disk);
void cm_state_unretire(struct cm_state *state, const struct uuid *disk);
void cm_state_clear_retired_copies(struct cm_state *state);
bool cm_state_set_setting(struct cm_state *state, struct slice name, uint64_t value);

/* One wire view of each element; slices and arrays point into the state, or into `row`. */
struct wire_row cm_row_to_wire(const struct cm_state *state, const struct plan_row *row);
void cm_node_to_wire(const struct cm_node *node, struct wire_node_info *ret_wire);
void cm_bucket_to_wire(const struct cm_bucket *bucket, struct wire_bucket_info *ret_wire);

#endif
