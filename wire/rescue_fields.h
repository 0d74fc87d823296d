/* Field lists for chain-restart-from and the copies that it sets aside (R62). Only wire/messages.h
 * includes this; its head says how such a list is read and extended. */
#ifndef CATENA_WIRE_RESCUE_FIELDS_H
#define CATENA_WIRE_RESCUE_FIELDS_H

#include "base/bounds.h"

/* In `epoch` the chain was restarted from a copy that had every update up to `position`. The
 * position is none if that copy was empty, incomplete or corrupt. */
#define WIRE_FIELDS_restart(F) F(U64, epoch, 0) F(ORIGIN, position, 0)

enum wire_copy_state {
    WIRE_COPY_STALE,     /* what the node has of a chain that it does not serve */
    WIRE_COPY_SPLITTING, /* being made from a copy that is older than a split */
    WIRE_COPY_WAITING,   /* stale, and ahead of a restart: it will be set aside */
    WIRE_COPY_MOVING,    /* being set aside; these numbers are also stored on disk */
    WIRE_COPY_SET_ASIDE,
    WIRE_COPY_RECOVERED,
    WIRE_COPY_DISCARDING,
};

enum {
    WIRE_COPY_INCOMPLETE = 1u, /* it may lack objects from before its position */
    WIRE_COPY_UNREADABLE = 2u, /* it has records that cannot be read */
    WIRE_COPY_NO_SPACE = 4u,   /* the work on it waits for free space */
    WIRE_COPY_UNCOUNTED = 8u,  /* objects and bytes are not known */
    WIRE_COPY_UNSPLIT = 16u,   /* objects and bytes include keys of chains that were split off */
    /* Only in heartbeats: a copy is kept for a chain that has no live replica. */
    WIRE_COPY_AWAITS_CHILD = 32u,
};

/* One copy on a node. Numbers below BOUND_CHAINS are those of chains; the others are set aside. */
#define WIRE_FIELDS_copy(F)                                                                        \
    F(U32, number, 0)                                                                              \
    F(U32, chain, 0)                                                                               \
    F(U8, state, 0) /* enum wire_copy_state */                                                     \
    F(U8, flags, 0) /* WIRE_COPY_INCOMPLETE, ... */                                                \
    F(ORIGIN, position, 0)                                                                         \
    F(STRUCT, restart, restart) /* from WAITING on: the restart that it is ahead of */             \
    F(U64, objects, 0)                                                                             \
    F(U64, bytes, 0)                                                                               \
    F(U64, locked, 0)     /* set aside: versions with a retention or a legal hold */               \
    F(U64, written_ms, 0) /* not set aside: when it committed its last write; 0: not known */

/* What a heartbeat says about them. */
#define WIRE_FIELDS_set_aside(F)                                                                   \
    F(U32, waiting, 0)      /* copies that are WAITING or MOVING */                                \
    F(U32, undecided, 0)    /* copies that are SET_ASIDE */                                        \
    F(U64, objects, 0)      /* in the undecided ones */                                            \
    F(U8, flags, 0)         /* WIRE_COPY_UNREADABLE, _NO_SPACE and _AWAITS_CHILD, of any copy */   \
    F(U64, pinned_bytes, 0) /* of its disk, that only preserved copies use */

enum wire_rescue_step {
    WIRE_RESCUE_COPIES,    /* list the copies from `number` on */
    WIRE_RESCUE_NEXT,      /* the object after (bucket, key, made); bucket 0: the first one */
    WIRE_RESCUE_CHUNK,     /* upload, index */
    WIRE_RESCUE_RECOVERED, /* every object of the copy exists elsewhere */
    WIRE_RESCUE_DISCARD,   /* `locked` versions were found to exist elsewhere, or have expired */
    WIRE_RESCUE_GIVE_UP,   /* to the head of `chain`: give up its open losses (R144) */
};

/* operator -> node. Except for COPIES and GIVE_UP, number, chain and restart_epoch name one
 * set-aside copy. */
#define WIRE_FIELDS_rescue(F)                                                                      \
    F(U64, request, 0)                                                                             \
    F(U8, step, 0) /* enum wire_rescue_step */                                                     \
    F(U32, number, 0)                                                                              \
    F(U32, chain, 0)                                                                               \
    F(U64, restart_epoch, 0)                                                                       \
    F(U64, bucket, 0)                                                                              \
    F(BYTES, key, BOUND_KEY_BYTES)                                                                 \
    F(ORIGIN, made, 0)                                                                             \
    F(ID128, upload, 0)                                                                            \
    F(U32, index, 0)                                                                               \
    F(U64, locked, 0)                                                                              \
    F(BOOL, knows_stubs, 0)  /* the answer to CHUNK may be `coded` (R103) */                       \
    F(BOOL, if_recovered, 0) /* DISCARD is refused unless the copy is RECOVERED */

/* An object, version or delete marker of a set-aside copy. */
#define WIRE_FIELDS_lost_object(F)                                                                 \
    F(U64, bucket, 0)                            /* 0: there is no further one */                  \
    F(BYTES, bucket_name, BOUND_BUCKET_NAME_MAX) /* empty: the bucket was deleted */               \
    F(BYTES, key, BOUND_KEY_BYTES)                                                                 \
    F(ORIGIN, made, 0)     /* the update that wrote the value */                                   \
    F(U8, version_kind, 0) /* WIRE_VERSION_*; an object without versions is a null version */      \
    F(U64, size, 0)                                                                                \
    F(U64, checksum, 0)                                                                            \
    F(BYTES, meta, BOUND_META_BYTES)                                                               \
    F(ID128, upload, 0)                                                                            \
    F(U32, chunk_count, 0)                                                                         \
    F(U32, part_count, 0)                                                                          \
    F(ID128, multi, 0)                                                                             \
    F(U8, protection, 0)                                                                           \
    F(U64, retain_ms, 0)                                                                           \
    F(U64, mtime_ms, 0)   /* this and the next are zero from earlier releases */                   \
    F(ORIGIN, version, 0) /* the update that changed it last */

/* node -> operator. The payload is the inline value or the manifest (NEXT), or the chunk. */
#define WIRE_FIELDS_rescued(F)                                                                     \
    F(U64, request, 0)                                                                             \
    F(ARRAY, copies, copy, BOUND_LIST_ITEMS)                                                       \
    F(BOOL, truncated, 0)                                                                          \
    F(STRUCT, object, lost_object)                                                                 \
    F(U64, checksum, 0)             /* of the chunk, as its writer computed it */                  \
    F(ARRAY, coded, coded_chunk, 1) /* in place of the chunk */

#endif
