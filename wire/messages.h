/* Every message that Catena's processes exchange: one list.
 *
 * The lists below drive the structs, the enum, the CBOR codec (wire/codec/), the trace printer,
 * deep copies (wire/message.c), the round-trip tests and the fuzzers. To add a message, add one
 * field list and one line in WIRE_MESSAGES; to extend one, append a field at its end (receivers
 * skip what they do not know and read missing trailing fields as zero). Numbers and field order
 * never change.
 *
 * Field kinds: U8 U32 U64 BOOL; UUID (16 bytes); ORIGIN (struct origin); ID128 (struct id128);
 * BYTES(name, bytes_max); STRUCT(name, struct); ARRAY(name, struct, count_max). A message may carry
 * one raw payload besides. */
#ifndef CATENA_WIRE_MESSAGES_H
#define CATENA_WIRE_MESSAGES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bounds.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/id128.h"
#include "base/slice.h"
#include "base/uuid.h"
#include "wire/admin.h"
#include "wire/coordination_fields.h"
#include "wire/deletion_fields.h"
#include "wire/fragment_fields.h"
#include "wire/group_fields.h"
#include "wire/kinds.h"
#include "wire/master_fields.h"
#include "wire/raft_fields.h"
#include "wire/repair_fields.h"
#include "wire/rescue_fields.h"
#include "wire/snapshot_fields.h"
#include "wire/status_fields.h"
#include "wire/stub_fields.h"
#include "wire/sync_fields.h"
#include "wire/transaction_fields.h"

#define WIRE_VERSION 1u

/* Identity of an update (protocol rule R2): the epoch of the head that accepted it and its lsn.
 * Also the version of an object. Compared lexicographically; {0, 0} means none. */
struct origin {
    uint64_t epoch;
    uint64_t lsn;
};

static inline int origin_compare(struct origin a, struct origin b)
{
    if (a.epoch != b.epoch)
        return a.epoch < b.epoch ? -1 : 1;
    return a.lsn < b.lsn ? -1 : (a.lsn > b.lsn ? 1 : 0);
}

static inline bool origin_is_none(struct origin a)
{
    return a.epoch == 0 && a.lsn == 0;
}

/* ---- structs inside messages: F(kind, name, ...) ---- */

/* R1, R4: a member is a node and the incarnation that serves. */
#define WIRE_FIELDS_member(F) F(U32, node, 0) F(U64, incarnation, 0)

/* A chain's configuration (R1). Joiner node 0 = none. `version` is the Raft index of its last
 * change. */
#define WIRE_FIELDS_row(F)                                                                         \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0)                                                                               \
    F(U64, version, 0)                                                                             \
    F(ARRAY, members, member, BOUND_CHAIN_MEMBERS)                                                 \
    F(STRUCT, joiner, member)                                                                      \
    F(BOOL, frozen, 0)                                                                             \
    F(BOOL, any_replica, 0)                                                                        \
    F(U32, write_floor, 0)                                                                         \
    F(U32, replicas, 0)                            /* full length wanted */                        \
    F(ARRAY, serving, member, BOUND_CHAIN_MEMBERS) /* last serving set */                          \
    F(U32, splits, 0) /* how often its range was halved, in this epoch (R50) */                    \
    F(ARRAY, restarts, restart, BOUND_RESTARTS) /* by chain-restart-from, oldest first (R62) */

#define WIRE_FIELDS_node_info(F)                                                                   \
    F(U32, node, 0)                                                                                \
    F(U64, incarnation, 0)                                                                         \
    F(UUID, disk, 0)                                                                               \
    F(BYTES, address, BOUND_ADDRESS_BYTES)                                                         \
    F(BYTES, zone, BOUND_NAME_BYTES)                                                               \
    F(U32, weight, 0)                                                                              \
    F(U32, pid, 0)                                                                                 \
    F(U8, state, 0) /* enum wire_node_state */                                                     \
    F(U64, version, 0)                                                                             \
    F(U64, space_total, 0) /* bytes */                                                             \
    F(U64, space_free, 0)  /* bytes */

#define WIRE_FIELDS_master_info(F)                                                                 \
    F(U32, master, 0)                                                                              \
    F(BYTES, address, BOUND_ADDRESS_BYTES)                                                         \
    F(UUID, disk, 0)                                                                               \
    F(BOOL, is_leader, 0)                                                                          \
    F(BOOL, reachable, 0)                                                                          \
    F(U64, match_index, 0)                                                                         \
    F(U32, pid, 0)                                                                                 \
    F(U32, features, 0) /* the highest level that it lets the cluster use; 0: or not heard of */   \
    F(U64, certificate_end_s, 0) /* since 1970; 0: it has none, or was not heard of */             \
    F(U8, tls, 0)                /* WIRE_TLS_* */                                                  \
    F(ID128, certificate, 0)     /* serial number of its current certificate; none: not known */

#define WIRE_FIELDS_bucket_info(F)                                                                 \
    F(U64, bucket, 0)                                                                              \
    F(BYTES, name, BOUND_BUCKET_NAME_MAX)                                                          \
    F(U8, state, 0) /* enum wire_bucket_state */                                                   \
    F(U64, created_ms, 0)                                                                          \
    F(U64, version, 0)                                                                             \
    F(U8, versioning, 0)      /* enum wire_versioning */                                           \
    F(BOOL, object_lock, 0)   /* R54 */                                                            \
    F(U8, retention, 0)       /* of new versions: a mode of WIRE_PROTECT_*, 0: none */             \
    F(U32, retention_days, 0) /* one of these two */                                               \
    F(U32, retention_years, 0)                                                                     \
    F(U64, history, 0) /* not 0: changes are kept since the map of this version (R56) */           \
    F(STRUCT, coding, coding_policy)

#define WIRE_FIELDS_chain_at(F) F(U32, chain, 0) F(U64, epoch, 0)

#define WIRE_FIELDS_list_item(F)                                                                   \
    F(BYTES, key, BOUND_KEY_BYTES)                                                                 \
    F(U64, size, 0)                                                                                \
    F(ORIGIN, version, 0)                                                                          \
    F(U64, mtime_ms, 0)                                                                            \
    F(U64, checksum, 0)                                                                            \
    F(BYTES, meta, BOUND_META_BYTES) /* LIST with want_meta */                                     \
    F(U32, part_count, 0)                                                                          \
    F(ID128, multi, 0)     /* LIST of multipart uploads: which; of versions: wire/version_id.h */  \
    F(U8, version_kind, 0) /* LIST of versions: WIRE_VERSION_* */                                  \
    F(BYTES, source_id, BOUND_SOURCE_ID_BYTES) /* LIST of versions: of an imported one (R73) */

/* A part of a multipart upload that is not complete yet. */
#define WIRE_FIELDS_part_item(F)                                                                   \
    F(U32, number, 0)                                                                              \
    F(U64, size, 0)                                                                                \
    F(U64, checksum, 0)                                                                            \
    F(ORIGIN, version, 0)                                                                          \
    F(U64, mtime_ms, 0)                                                                            \
    F(BYTES, meta, BOUND_PART_META_BYTES)

#define WIRE_FIELDS_chain_report(F)                                                                \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0) /* epoch the sender has entered: acknowledges the row (R29) */                \
    F(ORIGIN, applied, 0)                                                                          \
    F(U64, committed, 0) /* lsn */                                                                 \
    F(U64, digest, 0)    /* of the committed history, see chainnode/core */                        \
    F(U32, flags, 0)     /* WIRE_REPORT_* */                                                       \
    F(BYTES, alarm, 128) /* HALTED: why */                                                         \
    F(U64, twin, 0)      /* TWIN, frozen, not 0: a hash of both halves, all on disk */

/* A member complains of a neighbour: sends or acks do not get through (cases 14 and 15). */
#define WIRE_FIELDS_link_report(F)                                                                 \
    F(U32, chain, 0) F(U64, epoch, 0) F(U32, peer, 0) F(U64, silent_ms, 0) F(BOOL, refused, 0)

/* The sender of a heartbeat has received a byte from this node so long ago (R117). */
#define WIRE_FIELDS_peer_heard(F) F(U32, node, 0) F(U32, ago_ms, 0)

/* A bucket with object lock that is being deleted, and has no version in the chains that the sender
 * heads (R54). */
#define WIRE_FIELDS_vacancy(F) F(U64, bucket, 0)

/* ---- messages ----
 * First on every connection, both ways. */
#define WIRE_FIELDS_hello(F)                                                                       \
    F(U32, wire_version, 0)                                                                        \
    F(UUID, cluster, 0) /* zero: a client that does not know yet */                                \
    F(U8, role, 0)      /* enum wire_role */                                                       \
    F(U32, id, 0)                                                                                  \
    F(U64, incarnation, 0)                                                                         \
    F(UUID, disk, 0)                                                                               \
    F(BYTES, software, BOUND_NAME_BYTES)                                                           \
    F(U32, features, 0)     /* FEATURES_KNOWN of the sender (base/features.h) */                   \
    F(U32, features_max, 0) /* masters: the highest level that this one lets the cluster use */    \
    F(U32, quiet_ms, 0) /* the sender says something at least so often, if need be by repeating    \
                           its hello; 0: no promise. Set by the transport */                       \
    F(BYTES, address, BOUND_ADDRESS_BYTES) /* masters: where others reach this one, if it is sure  \
                                            */                                                     \
    F(U64, received_bytes, 0) /* a repeated hello: a receipt (wire/transport/receipts.h) */

/* A negative answer to any request, and (request 0) the last word before a connection is closed. */
#define WIRE_FIELDS_refused(F)                                                                     \
    F(U64, request, 0)                                                                             \
    F(U32, err, 0) /* enum err */                                                                  \
    F(BYTES, text, 1024)                                                                           \
    F(ARRAY, rows, row, 1) /* the newer row, when that is the reason */                            \
    F(U32, leader, 0)      /* NOT_LEADER: who to ask, 0 = unknown */                               \
    F(BYTES, leader_address, BOUND_ADDRESS_BYTES)                                                  \
    F(U32, exactly, 0) /* not 0: enum err; `err` is what older releases know instead */            \
    F(ARRAY, nodes, node_info, BOUND_CHAIN_MEMBERS + 1) /* with a row: where others of it are */   \
    F(U32, chain_count, 0) /* with a row: of the sender's map; 0: not told (R52) */                \
    F(U32, chains_founded, 0)                                                                      \
    F(U32, part, 0)    /* of a TXN: the index of the part at fault, plus one; 0: none */           \
    F(U64, absence, 0) /* NO_KEY: equal in two replies only if the key was absent in between */    \
    F(U64, wall_ms, 0) /* not 0: the head's clock, which a TXN is ahead of (R172) */

/* What PUT and DELETE may say besides. */
#define WIRE_GUARDS(F)                                                                             \
    F(BOOL, bypass, 0)              /* of retention in governance mode (R54) */                    \
    F(BYTES, lock, BOUND_KEY_BYTES) /* not empty: only while this lock of the bucket */            \
    F(ORIGIN, fence, 0)             /* is held with this token (R57) */

/* A PUT or DELETE with a source id is an import (R73). It has no `condition`, and `match` is the
 * entry that made the key's newest version or delete marker; none: the key has neither. */
#define WIRE_IMPORT(F)                                                                             \
    F(BYTES, source_id, BOUND_SOURCE_ID_BYTES)                                                     \
    F(U64, mtime_ms, 0)                                                                            \
    F(BOOL, is_null, 0) /* it makes the null version */

/* client -> head */
#define WIRE_FIELDS_put(F)                                                                         \
    F(U64, request, 0)                                                                             \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0)                                                                               \
    F(U64, map_version, 0)                                                                         \
    F(U64, session, 0)                                                                             \
    F(U64, seq, 0)                                                                                 \
    F(U64, seq_floor, 0) /* every seq below is answered: its outcome may be forgotten */           \
    F(U64, bucket, 0)                                                                              \
    F(BYTES, key, BOUND_KEY_BYTES)                                                                 \
    F(U8, condition, 0) /* enum wire_condition */                                                  \
    F(ORIGIN, match, 0)                                                                            \
    F(U64, size, 0)                                                                                \
    F(U64, checksum, 0) /* XXH3-64 of the whole value */                                           \
    F(BYTES, meta, BOUND_META_BYTES)                                                               \
    F(ID128, upload, 0) /* both zero: the payload is the value */                                  \
    F(U32, chunk_count, 0)                                                                         \
    F(U32, chunk_bytes, 0) /* size of all chunks but the last */                                   \
    F(U8, step, 0)         /* enum wire_put_step */                                                \
    F(ID128, multi, 0)     /* OPEN, PART, COMPLETE: the multipart upload, chosen by the client */  \
    F(U32, part, 0)        /* PART: its number, from 1; COMPLETE: how many are chosen */           \
    F(BOOL, keep_mtime, 0) /* RESTAMP: mtime_ms stays */                                           \
    F(ID128, token, 0)     /* not zero: one effect for all requests with this token (D19) */       \
    F(U8, protection, 0)   /* WIRE_PROTECT_*; a new value without a mode gets the default */       \
    F(U64, retain_ms, 0)   /* until then, since 1970 */                                            \
    WIRE_GUARDS(F)                                                                                 \
    F(U64, session_owner, 0) /* the client's secret for its sessions (R63); 0: none */             \
    F(U8, cause, 0)          /* enum wire_change_cause */                                          \
    WIRE_IMPORT(F)

#define WIRE_FIELDS_delete(F)                                                                      \
    F(U64, request, 0)                                                                             \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0)                                                                               \
    F(U64, map_version, 0)                                                                         \
    F(U64, session, 0)                                                                             \
    F(U64, seq, 0)                                                                                 \
    F(U64, seq_floor, 0)                                                                           \
    F(U64, bucket, 0)                                                                              \
    F(BYTES, key, BOUND_KEY_BYTES)                                                                 \
    F(U8, condition, 0)                                                                            \
    F(ORIGIN, match, 0)                                                                            \
    F(ID128, multi, 0) /* not zero: drops this upload, not the object; THAT: wire/version_id.h */  \
    WIRE_GUARDS(F)                                                                                 \
    F(U64, session_owner, 0)                                                                       \
    F(U8, cause, 0) /* enum wire_change_cause */                                                   \
    WIRE_IMPORT(F)

/* One chunk of an upload; chunks of one upload arrive in index order (any may be repeated). */
#define WIRE_FIELDS_stage(F)                                                                       \
    F(U64, request, 0)                                                                             \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0)                                                                               \
    F(U64, map_version, 0)                                                                         \
    F(U64, bucket, 0)                                                                              \
    F(BYTES, key, BOUND_KEY_BYTES)                                                                 \
    F(ID128, upload, 0)                                                                            \
    F(U32, index, 0)                                                                               \
    F(U64, checksum, 0)

#define WIRE_FIELDS_abort(F)                                                                       \
    F(U64, request, 0)                                                                             \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0)                                                                               \
    F(U64, map_version, 0)                                                                         \
    F(U64, bucket, 0)                                                                              \
    F(BYTES, key, BOUND_KEY_BYTES)                                                                 \
    F(ID128, upload, 0)

/* head -> client, when the entry is committed: the one outcome of (session, seq). Of an append
 * `current` is {1, where the record begins}; with the outcome PROTECTED it is {WIRE_PROTECT_* that
 * forbid it, retain_ms}. */
#define WIRE_FIELDS_updated(F)                                                                     \
    F(U64, request, 0)                                                                             \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0)                                                                               \
    F(U32, outcome, 0)    /* enum err: OK, CONDITION, NO_KEY, UPLOAD_GONE, UPLOAD_ORDER ... */     \
    F(ORIGIN, version, 0) /* OK: of the new object */                                              \
    F(ORIGIN, current, 0) /* CONDITION: the version that was there, none = absent. OK, in a bucket \
                             with versions: the id of the one that was made or changed */          \
    F(U32, replicas_durable, 0)                                                                    \
    F(U32, exactly, 0) /* not 0: the outcome; `outcome` is what older releases know instead */     \
    F(U32, disk_wait_us, 0) /* as in an ACK, for the whole chain */

/* client -> tail: object and, if inline, its value. */
#define WIRE_FIELDS_get(F)                                                                         \
    F(U64, request, 0)                                                                             \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0)                                                                               \
    F(U64, map_version, 0)                                                                         \
    F(U64, bucket, 0)                                                                              \
    F(BYTES, key, BOUND_KEY_BYTES)                                                                 \
    F(BOOL, want_value, 0)                                                                         \
    F(BOOL, knows_sealed, 0)   /* the reader does not take an encrypted object's bytes for content \
                                */                                                                 \
    F(ORIGIN, id, 0)           /* of the version that is wanted (wire/version_id.h) */             \
    F(BOOL, knows_appended, 0) /* it can read a manifest with a tail (wire/manifest.h) */          \
    F(BOOL, want_lock, 0)      /* not the object, but the claims to its lock (wire/claims.h) */    \
    F(U64, snapshot, 0)        /* not 0: as the snapshot with this id shows it (R90) */            \
    F(BOOL, want_absence, 0)   /* NO_KEY comes with `absence` (R84) */                             \
    F(BOOL, knows_stubs, 0)    /* the reader can read coded chunks (R103) */                       \
    F(U8, parts_by, 0)         /* these three select parts of a manifest (wire/excerpt.h) */       \
    F(U64, parts_first, 0)                                                                         \
    F(U64, parts_length, 0)

#define WIRE_FIELDS_object(F)                                                                      \
    F(U64, request, 0)                                                                             \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0)                                                                               \
    F(ORIGIN, version, 0)                                                                          \
    F(U64, size, 0)                                                                                \
    F(U64, checksum, 0)                                                                            \
    F(U64, mtime_ms, 0)                                                                            \
    F(BYTES, meta, BOUND_META_BYTES)                                                               \
    F(ID128, upload, 0)                                                                            \
    F(U32, chunk_count, 0)                                                                         \
    F(U32, chunk_bytes, 0)                                                                         \
    F(U32, part_count, 0) /* not zero: the payload is a manifest (wire/manifest.h) */              \
    F(ID128, multi, 0)    /* the multipart upload that it came from */                             \
    F(ORIGIN, id, 0)      /* in a bucket with versions: of this one (wire/version_id.h) */         \
    F(U8, protection, 0)  /* WIRE_PROTECT_* */                                                     \
    F(U64, retain_ms, 0)                                                                           \
    F(U64, excerpt_checksum, 0) /* not 0: the payload is an excerpt of the manifest (R126) */      \
    F(U64, excerpt_offset, 0)                                                                      \
    F(U64, excerpt_content_offset, 0)

/* client -> any member: an immutable chunk named by an object reply. Needs no lease. */
#define WIRE_FIELDS_chunk_get(F)                                                                   \
    F(U64, request, 0)                                                                             \
    F(U32, chain, 0)                                                                               \
    F(ID128, upload, 0)                                                                            \
    F(U32, index, 0)                                                                               \
    F(U64, host_user, 0) /* host_user_id(): if the node has the same, a place will do (D53) */     \
    F(U32, offset, 0)                                                                              \
    F(U32, length, 0)           /* not 0: the blocks that cover these bytes are enough (R67) */    \
    F(BOOL, knows_blocks, 0)    /* the record at a place may have a block table */                 \
    F(BOOL, knows_stubs, 0)     /* the answer may be `coded` (R103) */                             \
    F(BOOL, wants_addresses, 0) /* with the addresses of the holders */                            \
    F(U32, following, 0) /* a hint: the client will ask for this many next chunks too (D227) */

/* Where the record of a chunk (wire/chunk_blocks.h) or of a fragment lies, and what to ask for
 * otherwise. */
#define WIRE_FIELDS_chunk_place(F)                                                                 \
    F(BYTES, file, BOUND_DIRECT_PATH_BYTES) /* empty: the payload is the chunk */                  \
    F(U64, offset, 0)                                                                              \
    F(U32, length, 0)                                                                              \
    F(U64, checksum, 0) /* of the row */                                                           \
    F(U32, chain, 0)                                                                               \
    F(ID128, upload, 0)                                                                            \
    F(BOOL, is_fragment, 0)                                                                        \
    F(STRUCT, stripe, stripe)                                                                      \
    F(U8, slot, 0)

#define WIRE_FIELDS_chunk(F)                                                                       \
    F(U64, request, 0)                                                                             \
    F(U32, index, 0)                                                                               \
    F(U64, checksum, 0)                                                                            \
    F(STRUCT, place, chunk_place)                                                                  \
    F(BYTES, block_table, BOUND_META_BYTES) /* not empty: the payload is only those blocks */      \
    F(ARRAY, coded, coded_chunk, 1)         /* in place of a payload */

/* client -> node: ordered listing over those chains of the bucket whose tail the node is. */
#define WIRE_FIELDS_list(F)                                                                        \
    F(U64, request, 0)                                                                             \
    F(U64, map_version, 0)                                                                         \
    F(U64, bucket, 0)                                                                              \
    F(BYTES, prefix, BOUND_KEY_BYTES)                                                              \
    F(BYTES, start_after, BOUND_KEY_BYTES)                                                         \
    F(BYTES, delimiter, 16) /* empty: none; else groups are folded into one item with size 0 */    \
    F(U32, limit, 0)                                                                               \
    F(ARRAY, chains, chain_at, BOUND_CHAINS)                                                       \
    F(BOOL, want_meta, 0)                                                                          \
    F(BOOL, uploads, 0)    /* multipart uploads by (key, id) instead of objects */                 \
    F(ID128, after_id, 0)  /* uploads: start after this id of start_after */                       \
    F(U32, chain_count, 0) /* of the sender's map; 0: it knows of no splits (R50) */               \
    F(BOOL, want_usage, 0)                                                                         \
    F(BOOL, versions, 0)   /* all versions by (key, id), newest first; after_id: start after it */ \
    F(U64, snapshot, 0)    /* not 0: as the snapshot with this id shows it (R90) */                \
    F(BOOL, is_partial, 0) /* of a snapshot's objects: leaves out what is lost (R140) */

#define WIRE_FIELDS_listed(F)                                                                      \
    F(U64, request, 0)                                                                             \
    F(ARRAY, chains, chain_at, BOUND_CHAINS) /* scanned, checked after the scan (R18) */           \
    F(ARRAY, items, list_item, BOUND_LIST_ITEMS)                                                   \
    F(BOOL, truncated, 0) /* more follows the last item */                                         \
    F(BOOL, has_usage, 0) /* want_usage: what the whole bucket has in these chains */              \
    F(U64, objects, 0)                                                                             \
    F(U64, bytes, 0)                                                                               \
    F(U64, kept_records, 0) /* has_usage: what only snapshots still show (R89) */                  \
    F(U64, kept_bytes, 0)                                                                          \
    F(ARRAY, lost, lost_range, WIRE_LOST_RANGES_MAX) /* is_partial: for this and later pages */

/* client -> tail: the parts of a multipart upload, by number. */
#define WIRE_FIELDS_parts_list(F)                                                                  \
    F(U64, request, 0)                                                                             \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0)                                                                               \
    F(U64, map_version, 0)                                                                         \
    F(U64, bucket, 0)                                                                              \
    F(BYTES, key, BOUND_KEY_BYTES)                                                                 \
    F(ID128, multi, 0)                                                                             \
    F(U32, after, 0) /* number */                                                                  \
    F(U32, limit, 0)

#define WIRE_FIELDS_parts_listed(F)                                                                \
    F(U64, request, 0)                                                                             \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0)                                                                               \
    F(U64, mtime_ms, 0) /* of the upload's beginning */                                            \
    F(BYTES, meta, BOUND_META_BYTES)                                                               \
    F(ARRAY, parts, part_item, BOUND_LIST_ITEMS)                                                   \
    F(BOOL, truncated, 0)

/* predecessor -> successor, tail -> joiner: one update (R2, R6). `epoch` is the message epoch.
 * chainnode/core/update/update_wire.c says which fields each kind uses, and for what. */
#define WIRE_FIELDS_forward(F)                                                                     \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0)                                                                               \
    F(ORIGIN, origin, 0)                                                                           \
    F(ORIGIN, previous, 0)                                                                         \
    F(U8, kind, 0) /* enum wire_entry_kind */                                                      \
    F(U64, session, 0)                                                                             \
    F(U64, seq, 0)                                                                                 \
    F(U64, seq_floor, 0)                                                                           \
    F(U32, outcome, 0) /* enum err, fixed by the head */                                           \
    F(ORIGIN, current, 0)                                                                          \
    F(U64, bucket, 0)                                                                              \
    F(BYTES, key, BOUND_KEY_BYTES)                                                                 \
    F(U64, size, 0)                                                                                \
    F(U64, checksum, 0)                                                                            \
    F(U64, mtime_ms, 0)                                                                            \
    F(BYTES, meta, BOUND_META_BYTES)                                                               \
    F(ID128, upload, 0)                                                                            \
    F(U32, chunk_count, 0) /* PUT: chunks of the upload; STAGE: index of this one */               \
    F(U32, chunk_bytes, 0)                                                                         \
    F(ID128, multi, 0) /* OPEN, PART, CLOSE, and a PUT whose payload is a manifest */              \
    F(U32, part, 0)    /* PART: number; PUT: how many parts its payload lists */                   \
    F(ID128, token, 0)                                                                             \
    F(U64, map_version, 0) /* OPEN: the head's; a map as new that lacks the bucket: it is gone */  \
    F(U64, token_ms, 0)    /* with a token or a change: the head's clock */                        \
    F(U64, token_floor, 0) /* not zero: tokens of entries below are forgotten */                   \
    F(ORIGIN, made, 0)     /* bucket with versions: the entry that made the value; none: this */   \
    F(U8, shown, 0)        /* UNCOVER: WIRE_VERSION_* of the next version; 0: there is none */     \
    F(U8, flags, 0)        /* WIRE_ENTRY_BYPASSES, ... */                                          \
    F(U8, change, 0)       /* enum wire_change_kind; not NONE: the history gets it (R56) */        \
    F(U64, history_first, 0) /* not 0: what the history of the bucket has afterwards, */           \
    F(U64, history_next, 0)                                                                        \
    F(U64, history_bytes, 0)                                                                       \
    F(U32, history_dropped, 0) /* and how many changes before the first go with this entry */      \
    F(U8, protection, 0)       /* of the version that it carries (R54) */                          \
    F(U64, retain_ms, 0)                                                                           \
    F(U64, time_ms, 0)  /* the committed time by which the head has judged (R55) */                \
    F(ID128, record, 0) /* R58: the staged upload that is appended */                              \
    F(BYTES, spill, 2 * BOUND_INLINE_BYTES) /* R58: bytes that become chunks of */                 \
    F(ID128, spill_upload, 0)               /* this upload, */                                     \
    F(U32, spill_index, 0)                  /* from this one on */                                 \
    F(U64, spill_checksum, 0)                                                                      \
    F(U64, session_owner, 0) /* not 0: the session belongs to this client from now on (R63) */     \
    F(BYTES, source_id, BOUND_SOURCE_ID_BYTES) /* of the version that it carries (R73) */          \
    F(ORIGIN, cut, 0)                          /* the newest cut of the bucket (R89) */            \
    F(ORIGIN, born, 0)                         /* of the chunks that its value takes over (R89) */ \
    F(U32, shared_bytes, 0) /* the payload lacks so many leading bytes of the key's last (R127) */

/* base/content_sum.h */
#define WIRE_CONTENT_SUM(F) F(U64, sum_rows, 0) F(U64, sum_high, 0) F(U64, sum_low, 0)

/* predecessor -> successor: all up to `stable` is durable from the head to the sender (R7, R9). */
#define WIRE_FIELDS_mark(F)                                                                        \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0)                                                                               \
    F(ORIGIN, applied, 0)                                                                          \
    F(U64, stable, 0)                                                                              \
    F(BOOL, halted, 0)  /* the sender has halted the chain (R27) */                                \
    F(U8, proof, 0)     /* WIRE_PROOF_* (R41) */                                                   \
    F(U64, sum_next, 0) /* to a joiner, not 0: the sender's content sum before this entry */       \
    WIRE_CONTENT_SUM(F)                                                                            \
    F(U64, items_sent, 0) /* to a joiner: so many SYNC_ITEMS of its copy went before this (D5) */

/* successor -> predecessor, joiner -> tail (R8, R9, R20, R21): cumulative. */
#define WIRE_FIELDS_ack(F)                                                                         \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0)                                                                               \
    F(ORIGIN, applied, 0)                                                                          \
    F(U64, durable, 0)                                                                             \
    F(U64, committed, 0)                                                                           \
    F(BOOL, resend, 0)  /* something is missing after `applied`: send it again */                  \
    F(BOOL, full, 0)    /* the sender or a member below it has reached its disk reserve */         \
    F(U64, sync, 0)     /* joiner: the copy that these positions belong to, else 0 */              \
    F(U64, digest, 0)   /* of the history up to `committed` (R27); 0: not told */                  \
    F(BOOL, halted, 0)  /* the sender has halted the chain (R27) */                                \
    F(U8, proof, 0)     /* WIRE_PROOF_* (R41) */                                                   \
    F(U64, sum_next, 0) /* not 0: the sender's content sum before this entry */                    \
    WIRE_CONTENT_SUM(F)                                                                            \
    F(U32, full_node,                                                                              \
      0)            /* with `full`: the nearest such node; 0: an older release does not say */     \
    F(U8, spare, 0) /* with `full`: enum wire_spare */                                             \
    /* How long a chunk may wait for the disks from the sender to the tail (R194); 0: unknown. */  \
    F(U32, disk_wait_us, 0)

/* Any process -> one with an older row: active rows only (R5, R28). */
#define WIRE_FIELDS_rows(F)                                                                        \
    F(ARRAY, rows, row, BOUND_ROWS_PER_MESSAGE)                                                    \
    F(U64, term_id, 0) /* of the sender's map (R153) */
/* Asks a peer for its row of a chain (R3: "makes the receiver fetch the row first"). */
#define WIRE_FIELDS_row_ask(F) F(U32, chain, 0)

/* X(name, NAME, number) */
#define WIRE_STRUCTS(X)                                                                            \
    X(stripe)                                                                                      \
    X(restart)                                                                                     \
    X(copy)                                                                                        \
    X(set_aside)                                                                                   \
    X(lost_object)                                                                                 \
    X(member)                                                                                      \
    X(row)                                                                                         \
    X(node_info)                                                                                   \
    X(master_info)                                                                                 \
    X(coding_policy)                                                                               \
    X(group_slot)                                                                                  \
    X(group)                                                                                       \
    X(slot_report)                                                                                 \
    X(deletion)                                                                                    \
    X(first_ids)                                                                                   \
    X(lost_fragments)                                                                              \
    X(coding_usage)                                                                                \
    X(retired)                                                                                     \
    X(group_use)                                                                                   \
    X(coding_report)                                                                               \
    X(tolerance)                                                                                   \
    X(bucket_coding)                                                                               \
    X(slot_status)                                                                                 \
    X(group_status)                                                                                \
    X(coding_status)                                                                               \
    X(bucket_info)                                                                                 \
    X(chain_at)                                                                                    \
    X(chunk_place)                                                                                 \
    X(slot_holder)                                                                                 \
    X(coded_chunk)                                                                                 \
    X(list_item)                                                                                   \
    X(part_item)                                                                                   \
    X(chain_report)                                                                                \
    X(link_report)                                                                                 \
    X(peer_heard)                                                                                  \
    X(peer_unreached)                                                                              \
    X(damage)                                                                                      \
    X(job)                                                                                         \
    X(scrub)                                                                                       \
    X(moves)                                                                                       \
    X(drain)                                                                                       \
    X(trouble)                                                                                     \
    X(maintenance)                                                                                 \
    X(split)                                                                                       \
    X(certificate)                                                                                 \
    X(usage)                                                                                       \
    X(room)                                                                                        \
    X(quota)                                                                                       \
    X(serial)                                                                                      \
    X(certificate_use)                                                                             \
    X(node_space)                                                                                  \
    X(node_profile)                                                                                \
    X(layout)                                                                                      \
    X(single_report)                                                                               \
    X(single_writes)                                                                               \
    X(revocation)                                                                                  \
    X(vacancy)                                                                                     \
    X(cursor)                                                                                      \
    X(change)                                                                                      \
    X(damaged)                                                                                     \
    X(map_snapshot)                                                                                \
    X(snapshot_loss)                                                                               \
    X(lost_range)                                                                                  \
    X(snapshot_gap)                                                                                \
    X(schedule)                                                                                    \
    X(cut_report)                                                                                  \
    X(txn_part)                                                                                    \
    X(txn_weight)                                                                                  \
    X(txn_key)                                                                                     \
    X(raft_entry)

#define WIRE_MESSAGES(X)                                                                           \
    X(hello, HELLO, 1)                                                                             \
    X(refused, REFUSED, 2)                                                                         \
    X(put, PUT, 10)                                                                                \
    X(delete, DELETE, 11)                                                                          \
    X(stage, STAGE, 12)                                                                            \
    X(abort, ABORT, 13)                                                                            \
    X(updated, UPDATED, 14)                                                                        \
    X(get, GET, 15)                                                                                \
    X(object, OBJECT, 16)                                                                          \
    X(chunk_get, CHUNK_GET, 17)                                                                    \
    X(chunk, CHUNK, 18)                                                                            \
    X(list, LIST, 19)                                                                              \
    X(listed, LISTED, 20)                                                                          \
    X(parts_list, PARTS_LIST, 21)                                                                  \
    X(parts_listed, PARTS_LISTED, 22)                                                              \
    X(lock, LOCK, 23)                                                                              \
    X(changes, CHANGES, 24)                                                                        \
    X(changed, CHANGED, 25)                                                                        \
    X(rescue, RESCUE, 28)                                                                          \
    X(rescued, RESCUED, 29)                                                                        \
    X(damage_list, DAMAGE_LIST, 26)                                                                \
    X(damage_listed, DAMAGE_LISTED, 27)                                                            \
    X(forward, FORWARD, 30)                                                                        \
    X(mark, MARK, 31)                                                                              \
    X(ack, ACK, 32)                                                                                \
    X(sync_begin, SYNC_BEGIN, 33)                                                                  \
    X(sync_items, SYNC_ITEMS, 34)                                                                  \
    X(sync_ack, SYNC_ACK, 35)                                                                      \
    X(rows, ROWS, 36)                                                                              \
    X(row_ask, ROW_ASK, 37)                                                                        \
    X(chunk_fetch, CHUNK_FETCH, 38)                                                                \
    X(chunk_fetched, CHUNK_FETCHED, 39)                                                            \
    X(heartbeat, HEARTBEAT, 40)                                                                    \
    X(beat_reply, BEAT_REPLY, 41)                                                                  \
    X(config, CONFIG, 42)                                                                          \
    X(decided, DECIDED, 43)                                                                        \
    X(obituary, OBITUARY, 44)                                                                      \
    X(obituary_reply, OBITUARY_REPLY, 45)                                                          \
    X(watch, WATCH, 46)                                                                            \
    X(admin, ADMIN, 47)                                                                            \
    X(admin_reply, ADMIN_REPLY, 48)                                                                \
    X(records_fetch, RECORDS_FETCH, 50)                                                            \
    X(records_fetched, RECORDS_FETCHED, 51)                                                        \
    X(txn, TXN, 52)                                                                                \
    X(resolve, RESOLVE, 53)                                                                        \
    X(fate_ask, FATE_ASK, 80)                                                                      \
    X(fate, FATE, 81)                                                                              \
    X(raft_vote, RAFT_VOTE, 60)                                                                    \
    X(raft_voted, RAFT_VOTED, 61)                                                                  \
    X(raft_append, RAFT_APPEND, 62)                                                                \
    X(raft_appended, RAFT_APPENDED, 63)                                                            \
    X(raft_snapshot, RAFT_SNAPSHOT, 64)                                                            \
    X(raft_snapshot_ack, RAFT_SNAPSHOT_ACK, 65)                                                    \
    X(raft_timeout_now, RAFT_TIMEOUT_NOW, 66)                                                      \
    X(fragment_put, FRAGMENT_PUT, 70)                                                              \
    X(fragment_delete, FRAGMENT_DELETE, 71)                                                        \
    X(fragment_done, FRAGMENT_DONE, 72)                                                            \
    X(fragment_get, FRAGMENT_GET, 73)                                                              \
    X(fragment, FRAGMENT, 74)                                                                      \
    X(fragment_list, FRAGMENT_LIST, 75)                                                            \
    X(fragment_listed, FRAGMENT_LISTED, 76)

enum wire_type {
    WIRE_NONE = 0,
#define X(name, NAME, number) WIRE_##NAME = number,
    WIRE_MESSAGES(X)
#undef X
};

/* Struct definitions from the lists. */
#define WIRE_DECLARE_U8(name, ...) uint8_t name;
#define WIRE_DECLARE_U32(name, ...) uint32_t name;
#define WIRE_DECLARE_U64(name, ...) uint64_t name;
#define WIRE_DECLARE_BOOL(name, ...) bool name;
#define WIRE_DECLARE_UUID(name, ...) struct uuid name;
#define WIRE_DECLARE_ORIGIN(name, ...) struct origin name;
#define WIRE_DECLARE_ID128(name, ...) struct id128 name;
#define WIRE_DECLARE_BYTES(name, ...) struct slice name;
#define WIRE_DECLARE_STRUCT(name, type) struct wire_##type name;
#define WIRE_DECLARE_ARRAY(name, type, max)                                                        \
    const struct wire_##type *name;                                                                \
    uint32_t name##_count;
#define WIRE_DECLARE_FIELD(kind, ...) WIRE_DECLARE_##kind(__VA_ARGS__)

#define X(name)                                                                                    \
    struct wire_##name {                                                                           \
        WIRE_FIELDS_##name(WIRE_DECLARE_FIELD)                                                     \
    };
WIRE_STRUCTS(X)
#undef X
#define X(name, NAME, number)                                                                      \
    struct wire_##name {                                                                           \
        WIRE_FIELDS_##name(WIRE_DECLARE_FIELD)                                                     \
    };
WIRE_MESSAGES(X)
#undef X

/* A message. Slices and arrays inside point either into `backing` (decoded and copied messages own
 * it) or, for a message that a core just emitted, into the core's memory: such a one is valid until
 * the next step of that core, and has to be encoded or copied before. */
struct wire_message {
    enum wire_type type;
    union {
#define X(name, NAME, number) struct wire_##name name;
        WIRE_MESSAGES(X)
#undef X
    } u;
    struct buf *payload;          /* owned reference or NULL */
    struct wire_backing *backing; /* owned or NULL */
};

/* Releases payload and backing. The struct itself belongs to the caller. */
void wire_message_release(struct wire_message *message);
/* Deep copy: owns its backing, shares the payload. */
void wire_message_copy(const struct wire_message *message, struct wire_message *ret_copy);
/* "PUT"; "UNKNOWN" outside the list. */
const char *wire_type_name(unsigned type);
/* The request id for messages that have one, else 0. */
uint64_t wire_message_request(const struct wire_message *message);

struct text;
/* One readable line: "PUT request=1 chain=3 ... payload=1024B". Never payload bytes. */
void wire_message_print(const struct wire_message *message, struct text *text);

/* Bump memory for what a message points at. */
struct wire_backing *wire_backing_new(size_t bytes_hint);
void *wire_backing_alloc(struct wire_backing *backing, size_t bytes);
/* Keeps a reference to the buffer until the backing is freed. */
void wire_backing_keep(struct wire_backing *backing, struct buf *buf);
void wire_backing_free(struct wire_backing *backing);

#endif
