/* Field lists for deletion records, which are the masters' permission to delete what is left of a
 * bucket, a snapshot, a coding group, a loss or a chain's lost history (R144, R149-R151). Only
 * wire/messages.h includes this; its head says how such a list is read and extended. */
#ifndef CATENA_WIRE_DELETION_FIELDS_H
#define CATENA_WIRE_DELETION_FIELDS_H

enum wire_deletion_kind {
    WIRE_DELETED_BUCKET,
    WIRE_DELETED_SNAPSHOT,
    WIRE_DELETED_GROUP,
    WIRE_DELETED_HISTORY, /* the id is the number of a chain */
    WIRE_DELETED_RECORDS, /* those of a loss (R144); its head chooses the id */
};

enum {
    WIRE_DELETION_KINDS = WIRE_DELETED_RECORDS + 1,
    WIRE_DELETIONS_KEPT = 1024,     /* the newest records stay although every node has obeyed */
    WIRE_DELETIONS_MAX = 65536,     /* beyond this, the oldest go although some node has not */
    WIRE_DELETIONS_PER_PAGE = 2048, /* of a map */
    WIRE_LOST_FRAGMENTS_MAX = 1024, /* chains in one report or answer */
};

#define WIRE_FIELDS_deletion(F)                                                                    \
    F(U8, kind, 0) /* enum wire_deletion_kind */                                                   \
    F(U64, id, 0)                                                                                  \
    F(U64, version, 0) /* of the first map that had the record */                                  \
    F(U64, epoch, 0)   /* of a history: the restarts up to this epoch are meant; otherwise 0 */

/* The lowest ids that were issued at feature level 10. Older ones may have been deleted without a
 * record. Both are 0 below that level. */
#define WIRE_FIELDS_first_ids(F)                                                                   \
    F(U64, index, 0) /* for snapshots and coding groups */                                         \
    F(U64, bucket, 0)

/* The fragments of a chain's attempts whose fate a restart has made unknown. */
#define WIRE_FIELDS_lost_fragments(F)                                                              \
    F(U32, chain, 0)                                                                               \
    F(U64, bytes, 0)                                                                               \
    F(U64, epoch, 0)         /* from the masters: that of the chain's newest restart */            \
    F(BOOL, is_discarded, 0) /* from the masters: an operator has ordered their deletion */

#endif
