/* Field lists of the messages that repair corruption (R59, R60) and list it. They are sent from
 * feature level 6 on. Only wire/messages.h includes this; its head says how such a list is read and
 * extended. */
#ifndef CATENA_WIRE_REPAIR_FIELDS_H
#define CATENA_WIRE_REPAIR_FIELDS_H

#include "base/bounds.h"

/* node -> any node: asks for an intact copy of a chunk. */
#define WIRE_FIELDS_chunk_fetch(F) F(U32, chain, 0) F(ID128, upload, 0) F(U32, index, 0)

/* The answer. The payload is the chunk's record, checksum and bytes, or empty if the sender has no
 * intact copy. */
#define WIRE_FIELDS_chunk_fetched(F)                                                               \
    F(U32, chain, 0)                                                                               \
    F(ID128, upload, 0)                                                                            \
    F(U32, index, 0)                                                                               \
    F(BOOL, has_chain, 0) /* false: the sender has no other chunk of this chain either */

/* node -> any node: asks for the records of a chain with keys in [from, to). */
#define WIRE_FIELDS_records_fetch(F)                                                               \
    F(U32, chain, 0)                                                                               \
    F(U8, family, 0)                                                                               \
    F(BYTES, from, 2048)                                                                           \
    F(BYTES, to, 2048)                                                                             \
    F(U64, head_epoch, 0) /* in which the sender is the head; 0: it is not */                      \
    F(ORIGIN, since, 0)   /* a committed entry: a stale replica applies its log up to it first */  \
    F(BOOL, is_spare, 0)  /* no question: the receiver has nothing that the sender needs (R144) */

/* The answer. The payload packs the records as a resync does. */
#define WIRE_FIELDS_records_fetched(F)                                                             \
    F(U32, chain, 0)                                                                               \
    F(U8, family, 0)                                                                               \
    F(BYTES, from, 2048)     /* as in the request */                                               \
    F(BYTES, next, 2048)     /* where the next request begins; empty: the sender has no more */    \
    F(BOOL, has_position, 0) /* they are of a complete replica, as of `position` or later */       \
    F(ORIGIN, position, 0)                                                                         \
    F(U64, restart_epoch, 0) /* the lineage of that replica (R62) */                               \
    F(U32, splits, 0)                                                                              \
    F(BOOL, is_corrupt, 0) /* the sender knows that its replica lacks records */

/* client -> node: lists the corruption that the node knows of in the chains that it serves, from a
 * position on. The first request has zeros there. */
#define WIRE_FIELDS_damage_list(F)                                                                 \
    F(U64, request, 0)                                                                             \
    F(U32, chain, 0)                                                                               \
    F(ID128, upload, 0)                                                                            \
    F(BOOL, wants_names, 0) /* also lists the keys that lost ranges are known to have had */       \
    F(U32, name, 0)         /* so many of the chain's were listed already */

/* One value that is corrupt, or one range of records that cannot be read. */
#define WIRE_FIELDS_damaged(F)                                                                     \
    F(U32, chain, 0)                                                                               \
    F(U8, kind, 0) /* enum wire_damaged_kind */                                                    \
    F(BYTES, bucket, BOUND_BUCKET_NAME_MAX)                                                        \
    F(BYTES, key, BOUND_KEY_BYTES)                                                                 \
    F(ORIGIN, version, 0)                                                                          \
    F(ORIGIN, id, 0)  /* of the version, in a bucket with versions (wire/version_id.h) */          \
    F(U64, pieces, 0) /* number of corrupt chunks or records; 0: not known */                      \
    F(BOOL, lost, 0)  /* every running node was asked, and none has one of these pieces */         \
    F(BYTES, end_bucket, BOUND_BUCKET_NAME_MAX) /* a range of records ends before this key */      \
    F(BYTES, end_key, BOUND_KEY_BYTES)                                                             \
    F(BOOL, is_kept, 0)       /* only snapshots still show this value (R89) */                     \
    F(BOOL, is_coded, 0)      /* the pieces are stripes with too few fragments */                  \
    F(U64, snapshot_first, 0) /* the bucket's snapshots with ids in this range need the pieces; */ \
    F(U64, snapshot_last, 0)  /* both are 0 if none does, or if that is not known */               \
    F(BOOL, is_named, 0)      /* a key of a lost range; it has no version */                       \
    F(BOOL, may_be_deleted, 0) /* is_named: it may have been deleted before the loss */            \
    F(U64, bucket_id, 0)       /* of the bucket that has those snapshots */                        \
    F(U32, awaited, 0) /* lost: a node that could not be asked, and may have a piece; 0: none */

#define WIRE_FIELDS_damage_listed(F)                                                               \
    F(U64, request, 0)                                                                             \
    F(ARRAY, items, damaged, BOUND_DAMAGED_ITEMS)                                                  \
    F(BOOL, truncated, 0) /* the next request begins at `chain` and `upload` */                    \
    F(U32, chain, 0)                                                                               \
    F(ID128, upload, 0)                                                                            \
    F(BOOL, incomplete, 0)     /* a chain has more corrupt chunks than the node keeps track of */  \
    F(U32, name, 0)            /* truncated: for the next request */                               \
    F(BOOL, is_searching, 0)   /* the node still searches its value log for names */               \
    F(BOOL, has_more_names, 0) /* it has found more there than it keeps */

#endif
