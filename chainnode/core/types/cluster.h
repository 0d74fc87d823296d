/* The node's view of the cluster's map: chains, peers, buckets and groups. Data only. */
#ifndef CATENA_CHAINNODE_CORE_TYPES_CLUSTER_H
#define CATENA_CHAINNODE_CORE_TYPES_CLUSTER_H

#include "base/map.h"
#include "chainnode/core/cn_core.h"

/* A copy of a wire row that owns its arrays. */
struct cn_row {
    uint64_t epoch; /* 0: not known */
    uint64_t version;
    struct wire_member members[BOUND_CHAIN_MEMBERS];
    uint32_t members_count;
    struct wire_member serving[BOUND_CHAIN_MEMBERS];
    uint32_t serving_count;
    struct wire_member joiner;
    bool frozen;
    bool any_replica;
    uint32_t write_floor;
    uint32_t replicas;
    uint32_t splits;                              /* R50 */
    struct wire_restart restarts[BOUND_RESTARTS]; /* R62 */
    uint32_t restarts_count;
};

struct cn_peer {
    uint32_t node;
    uint64_t incarnation;
    struct uuid disk;
    uint8_t *address;
    size_t address_length;
    bool is_alive; /* as the masters say */
    bool is_wanted;
    bool is_announced;
    bool is_up;
    bool is_refused;
    uint64_t heard_us;   /* when its last byte arrived; 0: never */
    uint64_t behind_us;  /* when the connection to it was last moving, but behind; 0: never */
    uint64_t backlog_us; /* the same for its connection to this node */
};

struct cn_bucket {
    uint64_t bucket;
    uint8_t state;
    uint8_t versioning; /* enum wire_versioning */
    bool has_object_lock;
    uint8_t retention; /* mode of the default (R54) */
    uint32_t retention_days;
    uint64_t history; /* not 0: it is kept (R56) */
    struct wire_coding_policy coding;
    uint8_t name_length;
    uint8_t name[BOUND_BUCKET_NAME_MAX]; /* an id has one name for good */
};

/* The coding groups of the installed map (replica/group_map.h). */
struct cn_groups {
    struct map by_id;
    uint64_t changes;         /* rises with each map that changes a group, a bucket or a node */
    uint64_t changed_version; /* of the newest map that changed a group */
    uint64_t coding_rate;     /* bytes per second that this node may code; 0: its own choice */
    uint64_t report_due_us;
    struct wire_coding_report *report; /* only while a heartbeat is being built */
    bool has_seen_coding;              /* this process has applied a coding record */
};

/* A snapshot that is being taken (R87). */
struct cn_hold {
    uint64_t snapshot;
    uint64_t bucket;
    bool is_cut; /* every chain that this node heads in the installed map has committed its cut */
};

#endif
