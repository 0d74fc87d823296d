/* Field lists for the snapshots of buckets, between masters and nodes (R87-R92). Only
 * wire/messages.h includes this; its head says how such a list is read and extended. */
#ifndef CATENA_WIRE_SNAPSHOT_FIELDS_H
#define CATENA_WIRE_SNAPSHOT_FIELDS_H

enum wire_snapshot_state {
    WIRE_SNAPSHOT_HOLDING, /* it is being taken: heads hold its bucket and cut their chains */
    WIRE_SNAPSHOT_READY,
    WIRE_SNAPSHOT_GONE, /* deleted or called off */
};

enum {
    WIRE_SNAPSHOT_GAPS_MAX = 16,
    WIRE_SNAPSHOTS_OFFERED_MAX = 16, /* in one heartbeat */
    WIRE_SNAPSHOT_LOSSES_MAX = 256,  /* in one heartbeat */
    WIRE_LOST_RANGES_MAX = 16,       /* in one page of a partial listing */
};

/* A snapshot in the cluster map of a node. Nodes act on the first three fields, and store all. */
#define WIRE_FIELDS_map_snapshot(F)                                                                \
    F(U64, id, 0) /* the version of the first map that had it */                                   \
    F(U64, bucket, 0)                                                                              \
    F(U8, state, 0) /* enum wire_snapshot_state */                                                 \
    F(BYTES, name, BOUND_SNAPSHOT_NAME_BYTES)                                                      \
    F(U64, created_ms, 0)                                                                          \
    F(U64, locked_until_ms, 0)                                                                     \
    F(BOOL, is_scheduled, 0)                                                                       \
    F(BOOL, is_damaged, 0) /* only in answers to clients: it has lost something (R141) */

/* The bucket's snapshots with ids from `first` to `last` have lost something (R141). Bucket 0
 * stands for every bucket. */
#define WIRE_FIELDS_snapshot_loss(F) F(U64, bucket, 0) F(U64, first, 0) F(U64, last, 0)

/* A snapshot may have had further keys in [from, to). An empty bound means no bound (R140). */
#define WIRE_FIELDS_lost_range(F) F(BYTES, from, BOUND_KEY_BYTES) F(BYTES, to, BOUND_KEY_BYTES)

/* Ids above `after` and below `before` may have been issued by masters that were lost. A map that
 * lacks such a snapshot does not say that it was deleted (R91). */
#define WIRE_FIELDS_snapshot_gap(F) F(U64, after, 0) F(U64, before, 0)

/* Every chain that the sender heads has committed its cut of this snapshot (R88). */
#define WIRE_FIELDS_cut_report(F)                                                                  \
    F(U64, snapshot, 0)                                                                            \
    F(U64, map_version, 0) /* installed: the report covers configurations up to this version */

#endif
