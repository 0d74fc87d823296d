/* Field lists of the structs that tell an operator how things are: in HEARTBEAT and in the answer
 * to STATUS. Only wire/messages.h includes this; its head says how such a list is read and
 * extended. */
#ifndef CATENA_WIRE_STATUS_FIELDS_H
#define CATENA_WIRE_STATUS_FIELDS_H

#include "base/bounds.h"

/* What a node found wrong in its copy of a chain. */
#define WIRE_FIELDS_damage(F)                                                                      \
    F(U32, chain, 0)                                                                               \
    F(U64, found_ms, 0)    /* wall clock */                                                        \
    F(U64, repaired_ms, 0) /* the copy was read whole again; 0: not yet */                         \
    F(BYTES, text, BOUND_DAMAGE_BYTES)                                                             \
    F(U8, repair, 0) /* enum wire_repair */

/* The scrub of one node; times by its wall clock. */
#define WIRE_FIELDS_scrub(F)                                                                       \
    F(U32, node, 0)                                                                                \
    F(U8, state, 0)    /* enum wire_scrub_state */                                                 \
    F(U64, order, 0)   /* the newest of the masters' that it has */                                \
    F(U64, pass_ms, 0) /* when the pass began that runs */                                         \
    F(U32, chains, 0)                                                                              \
    F(U32, chains_done, 0)                                                                         \
    F(U64, bytes, 0) /* of the whole pass, estimated; 0: not known yet */                          \
    F(U64, bytes_done, 0)                                                                          \
    F(U64, bytes_per_second, 0)                                                                    \
    F(U64, last_begun_ms, 0) /* of the last complete pass; 0: there was none */                    \
    F(U64, last_ended_ms, 0)                                                                       \
    F(U64, last_bytes, 0)                                                                          \
    F(U32, damaged, 0) /* chains with damage that is not repaired */                               \
    F(ARRAY, damages, damage, BOUND_DAMAGES)                                                       \
    F(U64, read_bytes, 0)  /* read by scrubs and verifications since the process started */        \
    F(U64, deadline_ms, 0) /* the scrub is overdue after this time; 0 if it never is */            \
    F(U64, late_ms, 0)     /* at its measured rate, the pass overruns its period by this much */   \
    F(U64, fragments_corrupt, 0) /* found since the process started */                             \
    F(U64, fragments_lacking, 0) /* missing or corrupt, and not rebuilt yet */                     \
    F(BOOL, is_auditing, 0)      /* it may still find more, although the pass has ended (R109) */  \
    F(BOOL, is_conclusive, 0)    /* no damage means intact; false from 0.6.0 and before (R134) */

/* A background job that is running on a node. */
#define WIRE_FIELDS_job(F)                                                                         \
    F(U8, kind, 0) /* enum wire_job_kind */                                                        \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0)         /* the chain's, for a resync or a split; else 0 */                    \
    F(U64, position, 0)      /* grows while the job works, and drops if it starts over */          \
    F(BOOL, is_verifying, 0) /* the job waits for a verification, which read_bytes shows */

/* What moves to where there is room, or away from nodes that are drained (D31). */
#define WIRE_FIELDS_moves(F)                                                                       \
    F(BOOL, is_on, 0)      /* the setting and the feature level allow them */                      \
    F(U32, under_way, 0)   /* chains */                                                            \
    F(U32, left, 0)        /* chains that are to move after those */                               \
    F(U32, done, 0)        /* chains, of the present plan */                                       \
    F(U64, elapsed_ms, 0)  /* since the first of them began */                                     \
    F(U64, bytes_left, 0)  /* of both kinds, estimated; 0: not known */                            \
    F(U64, chain_bytes, 0) /* of a chain, on average */                                            \
    F(BYTES, waits_for, 128)                                                                       \
    F(U32, old_copies, 0) /* that nodes have of chains which they left: they go (R44) */

/* A node that is being drained. */
#define WIRE_FIELDS_drain(F)                                                                       \
    F(U32, node, 0) F(U32, chains, 0) F(U32, slots, 0)                /* that it has left */
#define WIRE_FIELDS_maintenance(F) F(U32, node, 0) F(U64, left_ms, 0) /* announced (D35) */

/* When a certificate ends, in seconds since 1970. Node 0: it is a gateway's. */
#define WIRE_FIELDS_certificate(F) F(U32, node, 0) F(U64, end_s, 0) F(U32, gateway, 0)

/* A chain that is not as it should be. */
#define WIRE_FIELDS_trouble(F)                                                                     \
    F(U32, chain, 0)                                                                               \
    F(U64, since_ms, 0) /* so long at least */                                                     \
    F(BYTES, why, 128)                                                                             \
    F(BYTES, next, 128)   /* what happens by itself */                                             \
    F(BYTES, advice, 160) /* what a person should do */                                            \
    F(U64, until_ms, 0)   /* `next` holds for so long from now on; 0: no time is set */

/* How far it is when chains are split (R50). */
#define WIRE_FIELDS_split(F)                                                                       \
    F(U32, chains, 0)     /* that there are */                                                     \
    F(U32, wanted, 0)     /* 0: none is split */                                                   \
    F(U32, chain, 0)      /* the one that is split now */                                          \
    F(U32, done, 0)       /* splits that this leader has seen, ... */                              \
    F(U64, elapsed_ms, 0) /* ... in that time */                                                   \
    F(BYTES, text, 256)   /* what is done, or what it waits for */

/* What a chain has of a bucket that a quota concerns, as its head tells (R51). */
#define WIRE_FIELDS_usage(F)                                                                       \
    F(U64, bucket, 0)                                                                              \
    F(U32, chain, 0)                                                                               \
    F(U64, objects, 0)                                                                             \
    F(U64, bytes, 0)                                                                               \
    F(U8, flags, 0)       /* WIRE_USAGE_* */                                                       \
    F(U64, epoch, 0)      /* of the chain, in which the head counted */                            \
    F(U32, generation, 0) /* 1 + the number of splits of the chain then; 0: an older release */

/* What is left of the quotas that concern a bucket, as the leading master knows; below zero (as
 * int64_t) when there is more than may be. */
#define WIRE_FIELDS_room(F)                                                                        \
    F(U64, bucket, 0)                                                                              \
    F(U64, objects, 0)                                                                             \
    F(U64, bytes, 0)                                                                               \
    F(U8, flags, 0)    /* WIRE_ROOM_*; 0: no quota concerns the bucket any more */                 \
    F(U32, missing, 0) /* chains whose usage the leader does not know and has not subtracted */    \
    F(U64, owner, 0)   /* a hash of the access key that owns the bucket; 0: it has no quota */     \
    F(U32, owner_buckets, 0) /* how many buckets share that quota */                               \
    F(U64, owner_objects, 0) /* what is left of it */                                              \
    F(U64, owner_bytes, 0)

#define WIRE_FIELDS_quota(F)                                                                       \
    F(BOOL, is_key, 0) /* of an access key; else of a bucket */                                    \
    F(BYTES, name, BOUND_ACCESS_KEY_ID_MAX)                                                        \
    F(U64, bytes, 0) /* 0: any number */                                                           \
    F(U64, objects, 0)                                                                             \
    F(U64, used_bytes, 0)                                                                          \
    F(U64, used_objects, 0)                                                                        \
    F(U32, buckets, 0)   /* that it concerns */                                                    \
    F(BOOL, is_known, 0) /* every node has told what it has */                                     \
    F(U32, uncounted, 0) /* chains that have not counted their objects yet (R46) */

/* A certificate, by its number (D42). */
#define WIRE_FIELDS_serial(F) F(ID128, serial, 0)

/* The current certificate of a server. `server` is an enum wire_server. */
#define WIRE_FIELDS_certificate_use(F) F(U8, server, 0) F(U32, number, 0) F(ID128, serial, 0)

/* A node's disk in bytes, as of its latest heartbeat, and how placement sees the node. */
#define WIRE_FIELDS_node_space(F)                                                                  \
    F(U32, node, 0)                                                                                \
    F(U64, total, 0)                                                                               \
    F(U64, free, 0)                                                                                \
    F(BYTES, host, BOUND_NAME_BYTES)                                                               \
    F(U32, weight, 0)                                                                              \
    F(BOOL, is_weight_set, 0) /* by NODE_WEIGHT */                                                 \
    F(U8, used_percent, 0)    /* of the space that the node can use */                             \
    F(BOOL, is_suspect, 0) /* the map calls it alive, and the leader cannot confirm it (R162) */   \
    F(U64, volume, 0)      /* as in node_profile */

/* Failure domains and capacity of the cluster (R71, R72). */
#define WIRE_FIELDS_layout(F)                                                                      \
    F(U32, hosts, 0)                                                                               \
    F(BYTES, exposures, BOUND_CHAINS) /* an enum wire_exposure for each chain */                   \
    F(U32, chains_exposed, 0)         /* with all replicas on one host or in one zone */           \
    F(U64, usable_bytes, 0)           /* after replication; 0: unknown */                          \
    F(U64, used_bytes, 0)                                                                          \
    F(U32, nodes_nearly_full, 0)                                                                   \
    F(U32, chains_advised, 0) /* 0: the cluster has enough chains */

#define WIRE_FIELDS_revocation(F)                                                                  \
    F(ID128, serial, 0)                                                                            \
    F(U64, revoked_ms, 0)                                                                          \
    F(U64, ends_s, 0) /* since 1970, 0: not known */                                               \
    F(BYTES, holder, BOUND_HOLDER_BYTES)

#endif
