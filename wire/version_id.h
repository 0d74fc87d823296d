/* Ids of versions, as messages and entries carry them (D47).
 *
 * In a bucket with versions each value and each delete marker has an id: the origin of the entry
 * that made it, so newer ones are greater. What was made without versioning, or while it was
 * suspended, has none that users see: it is the *null version* of its key, of which there is one at
 * most. An id in an ORIGIN field may have a bit for a delete marker; in listings it is turned over
 * and lies in an ID128, so that newer versions come first in the order of the bytes. */
#ifndef CATENA_WIRE_VERSION_ID_H
#define CATENA_WIRE_VERSION_ID_H

#include "wire/messages.h"

/* What a version is. */
enum {
    WIRE_VERSION_THERE = 1u,
    WIRE_VERSION_NULL = 2u,
    WIRE_VERSION_MARKER = 4u, /* a delete marker */
    WIRE_VERSION_NEWEST = 8u, /* LIST: of its key */
};

/* No entry has such an origin. */
#define WIRE_ID_NULL ((struct origin){.lsn = 1})
/* GET: the newest version; if that is a delete marker, the answer says so. */
#define WIRE_ID_NEWEST ((struct origin){.lsn = 2})
/* Above all positions in a log. */
#define WIRE_ID_MARKER_BIT ((uint64_t)1 << 63)
/* DELETE with WIRE_CONDITION_THAT: `multi` is the `version` that the named one must have (none:
 * any), and in `low` this bit: only while a newer one is there. */
#define WIRE_IF_OLDER_BIT ((uint64_t)1 << 63)

static inline bool wire_id_is_marker(struct origin id)
{
    return (id.lsn & WIRE_ID_MARKER_BIT) != 0;
}

static inline struct origin wire_id_with_marker(struct origin id)
{
    return (struct origin){.epoch = id.epoch, .lsn = id.lsn | WIRE_ID_MARKER_BIT};
}

/* Without the bit. */
static inline struct origin wire_id_of(struct origin id)
{
    return (struct origin){.epoch = id.epoch, .lsn = id.lsn & ~WIRE_ID_MARKER_BIT};
}

/* kind: WIRE_VERSION_* */
static inline struct origin wire_id_of_new(struct origin made, uint8_t kind)
{
    struct origin id = (kind & WIRE_VERSION_NULL) != 0 ? WIRE_ID_NULL : made;
    return (kind & WIRE_VERSION_MARKER) != 0 ? wire_id_with_marker(id) : id;
}

static inline bool wire_id_is_null(struct origin id)
{
    return origin_compare(wire_id_of(id), WIRE_ID_NULL) == 0;
}

static inline struct id128 wire_id_turned(struct origin id)
{
    return (struct id128){.high = ~id.epoch, .low = ~id.lsn};
}

static inline struct origin wire_id_turned_back(struct id128 id)
{
    return (struct origin){.epoch = ~id.high, .lsn = ~id.low};
}

#endif
