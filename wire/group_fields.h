/* Field lists for coding policies and coding groups: in the cluster map, in heartbeats and in the
 * masters' answers (R110-R114). Only wire/messages.h includes this; its head says how such a list
 * is read and extended. */
#ifndef CATENA_WIRE_GROUP_FIELDS_H
#define CATENA_WIRE_GROUP_FIELDS_H

#include "base/bounds.h"

enum wire_group_state {
    WIRE_GROUP_OPEN,   /* it takes new stripes whenever all its slots are complete */
    WIRE_GROUP_CLOSED, /* it takes none: no bucket has its shape, or a holder is short of space */
    WIRE_GROUP_RETIRED,
};

enum {
    WIRE_CODING_AFTER_S_DEFAULT = 3600,
    WIRE_CODING_MIN_BYTES_DEFAULT = 1048576,
    WIRE_SLOT_REPORTS_MAX = 2 * BOUND_CODING_GROUPS,
    WIRE_STATUS_GROUPS_MAX = 256,
    WIRE_STATUS_BUCKETS_MAX = 256,
};

/* In a request: the bucket's present value, or the default if it has never had a policy. */
#define WIRE_CODING_KEEP UINT64_MAX
/* As `a` of a BUCKET_CODING_GET without a shape: `is_known` waits for new reports of all heads. */
#define WIRE_CODING_RECOUNT (UINT64_MAX - 1)

/* ---- the cluster map ---- */

/* All zero if the bucket has never had a policy. With a version but k = 0, coding was switched
 * off, and coded chunks go back to replicas. */
#define WIRE_FIELDS_coding_policy(F)                                                               \
    F(U8, k, 0)                                                                                    \
    F(U8, m, 0)                                                                                    \
    F(U32, after_s, 0)   /* younger objects are not coded */                                       \
    F(U64, min_bytes, 0) /* smaller objects are not coded */                                       \
    F(U64, version, 0)   /* of the map in which the policy last changed */

#define WIRE_FIELDS_group_slot(F)                                                                  \
    F(U32, node, 0)         /* the holder; 0 if the masters know none */                           \
    F(UUID, disk, 0)        /* the same node on another disk is not the holder */                  \
    F(U64, since, 0)        /* the epoch in which the holder was last told to rebuild the slot */  \
    F(BOOL, is_complete, 0) /* the holder has reported that it has every fragment */               \
    F(U32, outgoing, 0)     /* a former holder to copy and read from, which may be down; or 0 */   \
    F(UUID, outgoing_disk, 0)                                                                      \
    F(BOOL, is_outgoing_complete, 0)

#define WIRE_FIELDS_group(F)                                                                       \
    F(U64, id, 0)    /* the version of the first map that had it */                                \
    F(U64, epoch, 0) /* rises with the state and with any `since`; not when a slot completes */    \
    F(U8, k, 0)                                                                                    \
    F(U8, m, 0)                                                                                    \
    F(U8, state, 0)      /* enum wire_group_state */                                               \
    F(BOOL, is_whole, 0) /* former holders may delete their fragments (R112) */                    \
    F(ARRAY, slots, group_slot, BOUND_FRAGMENTS) /* k + m */

/* ---- heartbeats ---- */

/* A slot that the node holds, or of which it still stores fragments. */
#define WIRE_FIELDS_slot_report(F)                                                                 \
    F(U64, group, 0)                                                                               \
    F(U8, slot, 0)                                                                                 \
    F(U8, k, 0) /* the shape, for a group that the node's map lacks; 0 if not known */             \
    F(U8, m, 0)                                                                                    \
    F(U64, epoch, 0)        /* of the group; the node refuses fragments of older ones */           \
    F(BOOL, is_complete, 0) /* its rebuild, or its comparison (R109), has ended */                 \
    F(U64, lacking, 0)      /* fragments known to be missing or corrupt, `lost` included */        \
    F(U64, lost, 0)         /* fragments of live stripes that too few siblings can rebuild */      \
    F(U64, bytes, 0)        /* stored or being stored; 0 only if the slot is empty */              \
    F(U64, position, 0)     /* changes while a rebuild makes progress */                           \
    F(BOOL, is_waiting, 0)  /* its rebuild is queued behind another one on the node */

/* Sizes count one replica. */
#define WIRE_FIELDS_coding_usage(F)                                                                \
    F(U64, bucket, 0)         /* 0 in totals */                                                    \
    F(U64, coded_bytes, 0)    /* of the chunks that are coded */                                   \
    F(U64, fragment_bytes, 0) /* of their fragments, parity included */                            \
    F(U64, backlog_bytes, 0)  /* of the chunks that are due to be coded or decoded */

/* A group that a coding record names which is not dead. */
#define WIRE_FIELDS_group_use(F) F(U64, group, 0)

/* Each report replaces the previous one. All but `slots` covers the chains that the node heads. */
#define WIRE_FIELDS_coding_report(F)                                                               \
    F(U64, map_version, 0) /* installed */                                                         \
    F(ARRAY, slots, slot_report, WIRE_SLOT_REPORTS_MAX)                                            \
    F(STRUCT, total, coding_usage)                                                                 \
    F(ARRAY, buckets, coding_usage, BOUND_USAGES) /* as many as fit */                             \
    F(ARRAY, uses, group_use, BOUND_CODING_GROUPS)                                                 \
    F(BOOL, is_counting, 0) /* the three fields above may omit something */                        \
    F(U64, position, 0)     /* changes whenever a chunk has been coded or decoded */               \
    F(BOOL, is_rescued, 0)  /* the node has nothing left that a chain restart lost (R100) */       \
    F(ARRAY, lost_fragments, lost_fragments, WIRE_LOST_FRAGMENTS_MAX) /* in all its slots */

/* ---- answers ---- */

/* How many may be lost together, whichever they are, without the loss of an object. */
#define WIRE_FIELDS_tolerance(F) F(U32, disks, 0) F(U32, hosts, 0)

#define WIRE_FIELDS_bucket_coding(F)                                                               \
    F(BYTES, name, BOUND_BUCKET_NAME_MAX)                                                          \
    F(STRUCT, policy, coding_policy)                                                               \
    F(STRUCT, usage, coding_usage)                                                                 \
    F(STRUCT, before, tolerance) /* with the policy that the request found */                      \
    F(STRUCT, after, tolerance)  /* with `policy`; at most what the replicated records tolerate */

#define WIRE_FIELDS_slot_status(F)                                                                 \
    F(U32, node, 0)                                                                                \
    F(U32, outgoing, 0)                                                                            \
    F(BOOL, is_complete, 0)                                                                        \
    F(BOOL, is_available, 0) /* a running node has all its fragments */

#define WIRE_FIELDS_group_status(F)                                                                \
    F(U64, id, 0)                                                                                  \
    F(U8, k, 0)                                                                                    \
    F(U8, m, 0)                                                                                    \
    F(BOOL, is_open, 0)                                                                            \
    F(U64, margin, 0) /* as int64_t: available slots less k */                                     \
    F(U64, bytes, 0)  /* of fragments, when all slots are complete */                              \
    F(ARRAY, slots, slot_status, BOUND_FRAGMENTS)

#define WIRE_FIELDS_coding_status(F)                                                               \
    F(STRUCT, total, coding_usage)                                                                 \
    F(U64, saved_bytes, 0) /* compared with replicas */                                            \
    F(BOOL, is_known, 0)   /* the heads of all chains have reported their usage */                 \
    F(U32, groups_total, 0)                                                                        \
    F(U32, groups_degraded, 0)   /* with data and a margin below m */                              \
    F(U32, groups_unreadable, 0) /* those of them with a margin below 0 */                         \
    F(U64, margin, 0)            /* as int64_t: the smallest; meaningless without groups */        \
    F(U32, slots_rebuilding, 0)  /* moves included */                                              \
    F(U64, rebuild_bytes, 0)     /* left to rebuild or to copy, estimated */                       \
    F(U32, jobs_stuck, 0)        /* rebuilds, and nodes whose backlog does not move */             \
    F(ARRAY, groups, group_status, WIRE_STATUS_GROUPS_MAX) /* smallest margin first */

#endif
