/* How the rows of a range of a copy travel: `form` in SYNC_ITEMS (protocol rule R45). */
#ifndef CATENA_WIRE_SYNC_FORM_H
#define CATENA_WIRE_SYNC_FORM_H

enum wire_sync_form {
    WIRE_SYNC_ROWS,       /* as they are */
    WIRE_SYNC_OFFER,      /* not at all: the receiver compares its own with their hash */
    WIRE_SYNC_DIFFERENCE, /* those that the receiver has not listed (core/sync_difference.h) */
    WIRE_SYNC_CHANGES,    /* not a range, but the next changes of a catch-up (R66) */
    WIRE_SYNC_INVENTORY,  /* not a range, but request `number` for an inventory of [from, to) */
};

/* The changes of a catch-up are packed like rows. Each key begins with one of these and a family.
 */
enum wire_sync_change {
    WIRE_SYNC_PUT,
    WIRE_SYNC_DELETE,  /* a value is the end of a range */
    WIRE_SYNC_ADVANCE, /* the next entry is complete; the value is its record in the key log */
};

/* Why a resync is of its kind. RETURNED is a catch-up; all others go through every record. The
 * numbers are sent, and the names appear in logs and metrics (docs/guides/operations.md). */
#define WIRE_RESYNC_REASONS(X)                                                                     \
    X(LEVEL, "feature_level")                                                                      \
    X(RETURNED, "returned")                                                                        \
    X(NEW, "new_replica")                                                                          \
    X(INCOMPLETE, "incomplete")                                                                    \
    X(DAMAGED, "corrupt")                                                                          \
    X(LINEAGE, "split_or_restarted")                                                               \
    X(FULL, "disk_full")                                                                           \
    X(TOO_OLD, "not_in_log")                                                                       \
    X(DIVERGED, "diverged")                                                                        \
    X(SOURCE, "source_suspect")                                                                    \
    X(OUTRUN, "outrun")

enum wire_resync_reason {
#define X(name, text) WIRE_RESYNC_##name,
    WIRE_RESYNC_REASONS(X)
#undef X
        WIRE_RESYNC_REASON_COUNT
};

#endif
