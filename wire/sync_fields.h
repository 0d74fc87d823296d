/* Field lists of the messages of a resync. Only wire/messages.h includes this;
 * its head says how such a list is read and extended. */
#ifndef CATENA_WIRE_SYNC_FIELDS_H
#define CATENA_WIRE_SYNC_FIELDS_H

#include "base/bounds.h"

/* tail -> joiner: a copy begins (R21, R24). Sync messages match both incarnations (R3). */
#define WIRE_FIELDS_sync_begin(F)                                                                  \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0)                                                                               \
    F(U64, source_incarnation, 0)                                                                  \
    F(U64, target_incarnation, 0)                                                                  \
    F(U64, sync, 0)    /* number of this copy */                                                   \
    F(ORIGIN, base, 0) /* live entries follow this one */                                          \
    F(U64, digest, 0)  /* of the history up to base */                                             \
    F(U64, session_floor, 0)                                                                       \
    F(BOOL, has_sums, 0) /* the source has shown its sum, and each range brings its own (R40) */   \
    F(BOOL, only_deletes, 0) /* for a full joiner: it adds nothing, and stays incomplete (D21) */  \
    F(U8, reason, 0)         /* enum wire_resync_reason; RETURNED: a catch-up from `base` (R66) */

/* One range of rows of one family, in key order; the payload packs them (chainnode/core/sync). */
#define WIRE_FIELDS_sync_items(F)                                                                  \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0)                                                                               \
    F(U64, source_incarnation, 0)                                                                  \
    F(U64, target_incarnation, 0)                                                                  \
    F(U64, sync, 0)                                                                                \
    F(U64, number, 0) /* of this message, from 1 */                                                \
    F(U8, family, 0)                                                                               \
    F(BYTES, from, 2048) /* the range that the rows cover completely */                            \
    F(BYTES, to, 2048)                                                                             \
    F(ORIGIN, as_of, 0) /* source's position at reading: what an absence means (R25) */            \
    F(BOOL, last, 0)                                                                               \
    WIRE_CONTENT_SUM(F)  /* of the range, if its family has one (R40) */                           \
    F(U8, form, 0)       /* WIRE_SYNC_*: what the payload is */                                    \
    F(U64, hash_high, 0) /* of the packed rows (R45) */                                            \
    F(U64, hash_low, 0)                                                                            \
    F(U64, session_floor, 0) /* in a catch-up: at `as_of` */

#define WIRE_FIELDS_sync_ack(F)                                                                    \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0)                                                                               \
    F(U64, source_incarnation, 0)                                                                  \
    F(U64, target_incarnation, 0)                                                                  \
    F(U64, sync, 0)                                                                                \
    F(U64, number, 0)     /* durable up to this one; 0 = ready to begin */                         \
    F(BOOL, compares, 0)  /* ranges may be offered to the sender (R45) */                          \
    F(U64, differs, 0)    /* not 0: the offered range that is not the sender's; payload: a list */ \
    F(BOOL, echoes, 0)    /* the sender knows the next two */                                      \
    F(U64, items_sent, 0) /* of the last MARK: those have arrived, or never will */                \
    F(U32, held, 0)       /* bit i: range `number` + 1 + i is here, whole */                       \
    F(U8, reason, 0)      /* enum wire_resync_reason; RETURNED: the next two are set */            \
    F(U64, position, 0)   /* the LSN of the sender's records (R66) */                              \
    F(U64, pending, 0)    /* the LSN of the last entry on its disk */                              \
    F(BOOL, has_inventory, 0)     /* the sender may be asked for inventories (R45) */              \
    F(U64, inventory, 0)          /* not 0: the payload answers this request for one */            \
    F(BYTES, inventory_end, 2048) /* the key at which that inventory ends */

#endif
