/* The state of replica/: a replica's lineage, and reads that wait. */
#ifndef CATENA_CHAINNODE_CORE_REPLICA_STRUCTS_H
#define CATENA_CHAINNODE_CORE_REPLICA_STRUCTS_H

#include "base/list.h"
#include "base/map.h"
#include "chainnode/core/cn_core.h"

enum {
    CN_SPLITS_MAX = 16,            /* of one chain that became BOUND_CHAINS */
    CN_KEY_LOG_BYTES = 1073741824, /* of all key logs of a node */
};

/* Which history the copy of a chain on this disk belongs to (R62). */
struct cn_lineage {
    bool is_known;          /* false: the copy was last written before feature level 6 */
    uint64_t restart_epoch; /* the copy has nothing that this restart or an earlier one lost */
    uint32_t splits;        /* the copy has the keys that the chain had after this many splits */
};

/* The key log (key_log.h) has the entries in (first, last], as of the last batch emitted. */
struct cn_key_log {
    uint64_t first;
    uint64_t last;
    uint64_t bytes; /* 0: there is no log */
};

struct cn_read {
    struct list_node node;
    uint64_t conn;
    uint64_t since_us;
    uint64_t arrival_lsn;        /* it waits for no intent that is newer (R81) */
    struct wire_message message; /* copy */
};

/* The deletion records of the installed map (deletions.h). */
struct cn_deletions {
    struct map by_id[WIRE_DELETION_KINDS]; /* id -> struct wire_deletion */
    struct wire_first_ids first_ids;
    uint64_t floor;         /* the records up to this version are forgotten */
    uint64_t report_due_us; /* obedience is not reported again before */
};

/* For each job of a head that cleans up after buckets: the version of the map under which its last
 * pass began that left nothing to delete (R150). */
struct cn_obedience {
    uint64_t uploads;
    uint64_t sweep;
};

/* See single_writes.h. */
struct cn_single_writes {
    uint64_t writes;
    uint64_t first_us;
    uint64_t last_us;
};

#endif
