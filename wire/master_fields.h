/* Field lists of the messages to and from the masters. Only wire/messages.h includes this;
 * its head says how such a list is read and extended. */
#ifndef CATENA_WIRE_MASTER_FIELDS_H
#define CATENA_WIRE_MASTER_FIELDS_H

#include "base/bounds.h"

#define WIRE_SUMMARY_BYTES 1024 /* config_master/core/state/summary.h */

/* What placement needs to know about a node (R71, R72). Sizes are in bytes, and are those of the
 * file system that holds the values. Older releases send none of it. */
#define WIRE_FIELDS_node_profile(F)                                                                \
    F(BYTES, host, BOUND_NAME_BYTES) /* empty: the host in the node's address */                   \
    F(BOOL, is_weight_auto, 0)       /* the weight follows the capacity */                         \
    F(U64, volume, 0)                /* equal for nodes that share a file system; 0: unknown */    \
    F(U64, capacity, 0)              /* 0: unknown */                                              \
    F(U64, free, 0)                                                                                \
    F(U64, reserve, 0)                                                                             \
    F(BOOL, is_records_disk_low, 0) /* a separate disk for records is short of space */

/* The writes that this process has acknowledged as the only replica of a chain that should have
 * more (R130). */
#define WIRE_FIELDS_single_report(F)                                                               \
    F(U64, writes, 0) F(U64, first_ago_ms, 0) F(U64, last_ago_ms, 0)

/* Such writes in the whole cluster. All but `total` describe the recent ones, or are zero. */
#define WIRE_FIELDS_single_writes(F)                                                               \
    F(U64, total, 0)                                                                               \
    F(U64, recent, 0)                                                                              \
    F(U64, first_ms, 0) /* since 1970 */                                                           \
    F(U64, last_ms, 0)                                                                             \
    F(U32, node, 0) /* that acknowledged the last one */

/* What a node may have left behind (R146). */
enum wire_retired_kind {
    WIRE_RETIRED_REPLICA,   /* `subject` is a chain */
    WIRE_RETIRED_SLOT,      /* `subject` is a coding group, and `part` its slot */
    WIRE_RETIRED_SET_ASIDE, /* `subject` is a chain, and `part` the number of the copy */
};

enum { WIRE_RETIRED_KINDS = WIRE_RETIRED_SET_ASIDE + 1, WIRE_ORDERS_MAX = 256 };

/* A retired copy on the disk of the node that sends or receives the message. */
#define WIRE_FIELDS_retired(F)                                                                     \
    F(U8, kind, 0) /* enum wire_retired_kind */                                                    \
    F(U64, subject, 0)                                                                             \
    F(U64, part, 0)                                                                                \
    F(U64, epoch, 0) /* of the chain or group; for a set-aside copy, that of the restart */

/* A node to which the sender of a heartbeat has been unable to connect for this long (R168). */
#define WIRE_FIELDS_peer_unreached(F) F(U32, node, 0) F(U64, for_ms, 0)

/* node -> leading master */
#define WIRE_FIELDS_heartbeat(F)                                                                   \
    F(U32, node, 0)                                                                                \
    F(U64, incarnation, 0)                                                                         \
    F(UUID, disk, 0)                                                                               \
    F(UUID, boot, 0) /* host boot id (R4) */                                                       \
    F(BYTES, address, BOUND_ADDRESS_BYTES)                                                         \
    F(BYTES, zone, BOUND_NAME_BYTES)                                                               \
    F(U32, weight, 0)                                                                              \
    F(U32, pid, 0)                                                                                 \
    F(U64, beat, 0)        /* number: the reply is matched to it (R30) */                          \
    F(U64, map_version, 0) /* installed */                                                         \
    F(U64, space_total, 0)                                                                         \
    F(U64, space_free, 0)                                                                          \
    F(BOOL, full_report, 0) /* chains lists every chain on the disk; else only what changed */     \
    F(ARRAY, chains, chain_report, BOUND_CHAINS)                                                   \
    F(ARRAY, links, link_report, 1024)                                                             \
    F(U64, echo, 0)     /* highest `challenge` of a reply to this incarnation */                   \
    F(BOOL, is_full, 0) /* the disk's reserve is reached: puts that need its space are refused */  \
    F(U32, features, 0) /* FEATURES_KNOWN of the node */                                           \
    F(STRUCT, scrub, scrub)                                                                        \
    F(U64, data_bytes, 0)   /* of all its chains, about */                                         \
    F(U64, disk_wait_ms, 0) /* the oldest batch or read has waited so long; 0: none does */        \
    F(U64, disk_done_ms, 0) /* the newest batch was stored so long ago; 0: it does not know */     \
    F(U64, disk_us, 0)      /* what a batch takes lately; 0: there was none */                     \
    F(U32, old_copies, 0)   /* chains that it has left and still has on its disk (R44) */          \
    F(U32, old_chain, 0)    /* one of them: */                                                     \
    F(U64, old_epoch, 0)    /* not 0: may its copy go, now that this row is active? */             \
    F(U64, founding, 0)     /* the highest founding number that it remembers (R47) */              \
    F(U64, stored_map, 0)   /* version of the newest map on its disk, 0: there is none */          \
    F(U64, certificate_end_s, 0) /* since 1970; 0: it has none */                                  \
    F(U64, quotas_term, 0)       /* of the leader whose quotas it knows (R51), */                  \
    F(U64, quotas_heard, 0)      /* up to this change, */                                          \
    F(U64, quotas_used, 0)       /* and up to this one it has told what its chains have */         \
    F(ARRAY, usages, usage, BOUND_USAGES)                                                          \
    F(U8, tls, 0)                                 /* WIRE_TLS_* */                                 \
    F(ARRAY, vacancies, vacancy, BOUND_VACANCIES) /* as of map_version */                          \
    F(U64, wall_ms, 0)       /* its time of day, for people alone; 0: not told */                  \
    F(ID128, certificate, 0) /* serial number of its current certificate; none: not told */        \
    F(ARRAY, jobs, job, BOUND_CHAINS)          /* all that are running */                          \
    F(ARRAY, locked, vacancy, BOUND_VACANCIES) /* buckets being deleted that have locks here */    \
    F(STRUCT, set_aside, set_aside)            /* copies that are ahead of a restart (R62) */      \
    F(STRUCT, profile, node_profile)                                                               \
    F(ARRAY, cuts, cut_report, BOUND_SNAPSHOT_HOLDS)                                               \
    F(ARRAY, unknown_snapshots, map_snapshot, WIRE_SNAPSHOTS_OFFERED_MAX) /* R91 */                \
    F(ARRAY, coding, coding_report, 1)             /* about once a second */                       \
    F(ARRAY, heard, peer_heard, BOUND_PEERS_HEARD) /* since its last heartbeats (R117) */          \
    F(BOOL, is_loaded, 0) /* one of its connections was behind in the last second (R118) */        \
    F(ARRAY, single, single_report, 1) /* if there were any */                                     \
    F(BOOL, wants_time, 0) /* a request waits for the committed time to advance (R128) */          \
    F(ARRAY, snapshot_losses, snapshot_loss, WIRE_SNAPSHOT_LOSSES_MAX) /* all that it knows */     \
    F(U64, newest_map, 0)     /* version of the newest map that it stores, synced or not (R152) */ \
    F(U64, term_id, 0)        /* of that map; 0: it has none */                                    \
    F(U64, obeyed_version, 0) /* it needs no deletion record up to this one; 0: no news (R150) */  \
    F(ARRAY, given_up, retired, WIRE_ORDERS_MAX) /* set-aside copies that an operator discards */  \
    F(ARRAY, unreached, peer_unreached, BOUND_PEERS_HEARD) /* R168 */                              \
    F(U64, unrecorded_loss, 0) /* id of an open loss without a deletion record (R144), or 0 */     \
    F(U64, failed_reads, 0)    /* reads that its disk has failed since the process started (R43) */

#define WIRE_FIELDS_beat_reply(F)                                                                  \
    F(U64, beat, 0)                                                                                \
    F(U64, incarnation, 0) /* of the node it is meant for */                                       \
    F(U32, err, 0)         /* OK; DUPLICATE_ID, WRONG_DISK, WRONG_CLUSTER: stop and say so */      \
    F(BYTES, text, 1024)                                                                           \
    F(BOOL, lease, 0)                                                                              \
    F(U64, lease_ms, 0)          /* counts from the send time of heartbeat `beat` */               \
    F(U64, lease_map_version, 0) /* usable only with an installed map at least this new (R30) */   \
    F(BOOL, want_full_report, 0)                                                                   \
    F(U64, challenge, 0)   /* to be echoed: who does was alive when it was new */                  \
    F(U32, features, 0)    /* the level that the cluster has switched on */                        \
    F(U64, scrub_order, 0) /* an operator's wish; 0: none. Obeyed once */                          \
    F(U64, scrub_rate, 0)  /* bytes per second; 0: the node's choice */                            \
    F(BOOL, scrub_stop, 0) /* end the pass instead */                                              \
    F(BOOL, prove_disk, 0) /* another disk hangs: store something, to show that this one works */  \
    F(U32, old_chain, 0)   /* of the heartbeat's: */                                               \
    F(U64, old_epoch, 0)   /* not 0: its copy may go (R44) */                                      \
    F(U64, founding, 0)    /* number of these masters, 0: they were never restored (R47) */        \
    F(BOOL, want_map, 0)   /* CONFIG wanted, from the node's disk: masters are being restored */   \
    F(U64, quotas_term, 0) /* of this leader; 0: no bucket has a quota (R51) */                    \
    F(U64, quotas_told, 0) /* `rooms` are all that changed up to this change */                    \
    F(BOOL, quotas_all, 0) /* and there is no later one */                                         \
    F(ARRAY, rooms, room, BOUND_USAGES)                                                            \
    F(U64, time_ms, 0)           /* the committed time (R55); 0: no bucket has object lock */      \
    F(U64, clock_ms, 0)          /* with it: the median of the masters' clocks */                  \
    F(U64, incarnation_above, 0) /* with WRONG_DISK, not 0: restart with a higher one (D59) */     \
    F(U64, next_session, 0) /* all session ids issued so far are lower (R63); 0: not reported */   \
    F(BYTES, summary, WIRE_SUMMARY_BYTES) /* to be stored for a restore (D56) */                   \
    F(U64, summary_index, 0)              /* log index at which the summary was true */            \
    F(U64, repair_rate, 0)                /* with a lease: the setting `repair-rate` (D84) */      \
    F(U64, coding_rate, 0)                /* with a lease: the setting `coding-rate` */            \
    F(U64, rescued_version, 0) /* every node was `is_rescued` under this map or a later one */     \
    F(U64, running_ms, 0)      /* the leader would commit this time if it were asked (R128) */     \
    F(U8, history, 0)          /* enum wire_history */                                             \
    F(ARRAY, orders, retired, WIRE_ORDERS_MAX) /* with old_chain: all that may go now (R147) */    \
    F(BOOL, may_stand_by, 0) /* with WRONG_DISK: it is admitted once a repair needs it (R148) */

/* leading master -> node (push), any master -> client (watch reply). A delta from from_version.
 * node -> master that is being restored: the map on its disk; version 0: it has none. */
#define WIRE_FIELDS_config(F)                                                                      \
    F(U64, request, 0)      /* of the watch, 0 = push */                                           \
    F(U64, from_version, 0) /* 0: complete, replaces everything */                                 \
    F(U64, version, 0)                                                                             \
    F(UUID, cluster, 0)                                                                            \
    F(U32, chain_count, 0)                                                                         \
    F(U32, replicas, 0)                                                                            \
    F(ARRAY, rows, row, BOUND_ROWS_PER_MESSAGE)                                                    \
    F(ARRAY, nodes, node_info, BOUND_NODES)                                                        \
    F(ARRAY, buckets, bucket_info, BOUND_ROWS_PER_MESSAGE)                                         \
    F(ARRAY, masters, master_info, BOUND_MASTERS)                                                  \
    F(BOOL, more, 0) /* messages of the same version follow; install only after the last */        \
    F(U32, page, 0)  /* place among them, from 0: only all of them in order are a map */           \
    F(U32, chains_founded, 0) /* how many there were at first; 0: none was ever split (R50) */     \
    F(U32, chains_wanted, 0)  /* chains are split until there are so many; 0: none is */           \
    F(U64, trust_version, 0)  /* not 0: the rest is new since from_version, and complete (D42) */  \
    F(BOOL, tls_only, 0)      /* plain connections are refused */                                  \
    F(ARRAY, revoked, serial, BOUND_REVOCATIONS)                                                   \
    F(U32, features, 0)                   /* from a node: the highest level that it was told */    \
    F(BYTES, summary, WIRE_SUMMARY_BYTES) /* from a node: as in BEAT_REPLY; empty: none */         \
    F(U64, summary_index, 0)              /* from a node: as in BEAT_REPLY */                      \
    F(U64, summary_incarnation, 0) /* from a node: of its process that stored the summary */       \
    F(ARRAY, snapshots, map_snapshot, BOUND_ROWS_PER_MESSAGE)     /* to and from nodes only */     \
    F(ARRAY, snapshot_gaps, snapshot_gap, WIRE_SNAPSHOT_GAPS_MAX) /* page 0 of a complete map */   \
    F(ARRAY, groups, group, BOUND_ROWS_PER_MESSAGE)               /* to and from nodes only */     \
    F(U64, term_id, 0) /* of the leader that committed `version` (R152); 0: not known */           \
    F(ARRAY, deletions, deletion, WIRE_DELETIONS_PER_PAGE) /* to and from nodes only */            \
    F(U64, deletions_floor, 0) /* the records up to this version are forgotten */                  \
    F(STRUCT, first_ids, first_ids)                                                                \
    F(BYTES, blocked_keys, 2048) /* to nodes only: all their ids (R175) */

/* leading master -> a removed member only: the removal is decided (R28). It leaves at once. */
#define WIRE_FIELDS_decided(F) F(STRUCT, row, row)

/* supervisor -> masters: that process is dead, seen by waitpid on its own host (R4, R29). */
#define WIRE_FIELDS_obituary(F)                                                                    \
    F(U64, request, 0)                                                                             \
    F(U32, node, 0)                                                                                \
    F(U64, incarnation, 0)                                                                         \
    F(BOOL, is_clean_stop, 0) /* it was told to stop, so it is expected back (R156) */
#define WIRE_FIELDS_obituary_reply(F) F(U64, request, 0)

/* client -> any master */
#define WIRE_FIELDS_watch(F)                                                                       \
    F(U64, request, 0)                                                                             \
    F(U64, have_version, 0)  /* 0: send everything */                                              \
    F(U32, wait_ms, 0)       /* answer when the version is newer, or after this long */            \
    F(U64, gateway_end_s, 0) /* the client is a gateway with a certificate that ends then, ... */  \
    F(U32, gateway, 0)       /* ... and has this number there */                                   \
    F(ID128, certificate, 0) /* serial number of the gateway's current certificate */

#define WIRE_FIELDS_admin(F)                                                                       \
    F(U64, request, 0)                                                                             \
    F(U32, op, 0) /* enum wire_admin_op */                                                         \
    F(U64, a, 0)                                                                                   \
    F(U64, b, 0)                                                                                   \
    F(BYTES, name, BOUND_NAME_BYTES)                                                               \
    F(BYTES, text, 4096)                                                                           \
    F(U64, nonce, 0) /* same nonce, same effect: a retried create finds its own success */         \
    F(U64, wall_ms, 0)

/* A schedule of snapshots and its state, as in struct catena_schedule. */
#define WIRE_FIELDS_schedule(F)                                                                    \
    F(BYTES, name, BOUND_SCHEDULE_NAME_BYTES)                                                      \
    F(U32, every_s, 0)                                                                             \
    F(U32, keep, 0)                                                                                \
    F(U32, lock_s, 0)                                                                              \
    F(BOOL, is_paused, 0)                                                                          \
    F(U64, last_ms, 0)                                                                             \
    F(U64, next_ms, 0)                                                                             \
    F(BYTES, error, BOUND_NAME_BYTES)

#define WIRE_FIELDS_admin_reply(F)                                                                 \
    F(U64, request, 0)                                                                             \
    F(U32, err, 0)                                                                                 \
    F(BYTES, text, 1024)                                                                           \
    F(U64, value, 0)                                                                               \
    F(U64, version, 0)                                                                             \
    F(BOOL, truncated, 0)                                                                          \
    F(ARRAY, buckets, bucket_info, BOUND_ROWS_PER_MESSAGE)                                         \
    F(ARRAY, masters, master_info, BOUND_MASTERS)                                                  \
    F(U64, term, 0)                                                                                \
    F(U32, leader, 0)                                                                              \
    F(ARRAY, scrubs, scrub, BOUND_NODES)             /* STATUS: as the nodes say */                \
    F(U32, features, 0)                              /* STATUS: the level that is switched on */   \
    F(BYTES, features_text, 512)                     /* STATUS: what the next level waits for */   \
    F(STRUCT, moves, moves)                          /* STATUS; NODE_DRAIN: what it takes */       \
    F(ARRAY, drains, drain, BOUND_NODES)             /* STATUS */                                  \
    F(ARRAY, troubles, trouble, BOUND_TROUBLES)      /* STATUS: the first ones */                  \
    F(ARRAY, maintenances, maintenance, BOUND_NODES) /* STATUS */                                  \
    F(U8, stop, 0)                                   /* STATUS: enum wire_stop */                  \
    F(BYTES, stop_text, 512)                         /* STATUS: what it waits for, what to do */   \
    F(STRUCT, split, split)                          /* STATUS */                                  \
    F(ARRAY, certificates, certificate, BOUND_NODES) /* STATUS: of nodes and gateways */           \
    F(ARRAY, quotas, quota, BOUND_USAGES) /* QUOTA_LIST; STATUS: the first that are nearly full */ \
    F(U32, quotas_set, 0)                 /* STATUS: how many there are, */                        \
    F(U32, quotas_reached, 0)             /* and how many of them are full */                      \
    F(ARRAY, revocations, revocation, BOUND_REVOCATIONS) /* CERTIFICATE_LIST */                    \
    F(BOOL, tls_only, 0)      /* STATUS: plain connections are refused */                          \
    F(BYTES, plain_text, 512) /* STATUS: who takes plain connections from other hosts */           \
    F(U64, time_ms, 0)        /* STATUS: the running time (R128) */                                \
    F(ARRAY, certificate_uses, certificate_use, 2 * BOUND_NODES) /* STATUS */                      \
    F(ARRAY, spaces, node_space, BOUND_NODES)                    /* STATUS */                      \
    F(BYTES, notices, 512)    /* STATUS: sentences that do not affect health */                    \
    F(STRUCT, layout, layout) /* STATUS */                                                         \
    F(ARRAY, snapshots, map_snapshot, BOUND_BUCKET_SNAPSHOTS) /* oldest first; with time_ms */     \
    F(ARRAY, schedules, schedule, BOUND_BUCKET_SCHEDULES)                                          \
    F(ARRAY, codings, bucket_coding, WIRE_STATUS_BUCKETS_MAX) /* BUCKET_CODING_* */                \
    F(ARRAY, coding, coding_status, 1) /* STATUS, if the cluster uses erasure coding */            \
    F(U32, write_floor, 0)             /* STATUS */                                                \
    F(ARRAY, single, single_writes, 1) /* STATUS, if there ever were any */                        \
    F(U64, change_index, 0)            /* *_CHANGES: the position to ask with next, ... */         \
    F(U64, change_stamp, 0)            /* ... whose stamp is never 0 */                            \
    F(BOOL, is_listing, 0)             /* *_CHANGES: this is a page of the whole table */          \
    F(ARRAY, lost_fragments, lost_fragments, WIRE_LOST_FRAGMENTS_MAX) /* STATUS; by chain */       \
    F(U64, clock_ms, 0) /* STATUS: a majority of the masters' clocks shows at least this */

#endif
